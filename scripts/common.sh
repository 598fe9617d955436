# shellcheck shell=bash
#
# Helpers shared by the start and stop scripts: paths, and identifying the servers that the scripts started.
#
# Set SYNCNET_BIN to a directory with prebuilt binaries. Otherwise they are built from this source tree.

root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd -P)
config=$root/conf/cluster.toml
# shellcheck disable=SC2034  # used by the scripts that source this file
bin=${SYNCNET_BIN:-$root/target/release}

# Prints the configured server IDs, one per line.
server_ids() {
    sed -nE "s/^[[:space:]]*id[[:space:]]*=[[:space:]]*[\"']([^\"']*)[\"'].*/\1/p" "$config"
}

# server_addresses [KEY]: prints each server's host:port, one per line. KEY is client_port (default) or http_port.
server_addresses() {
    awk -F'=' -v "key=${1:-client_port}" '
        function value(text) { sub(/#.*/, "", text); gsub(/[[:space:]"\047]/, "", text); return text }
        function flush() { if (host != "" && port != "") print (host ~ /:/ ? "[" host "]" : host) ":" port; host = port = "" }
        /^[[:space:]]*\[/                      { flush() }
        /^[[:space:]]*host[[:space:]]*=/        { host = value($2) }
        $1 ~ "^[[:space:]]*" key "[[:space:]]*$" { port = value($2) }
        END                                     { flush() }
    ' "$config"
}

# build [PROFILE]: builds the binaries with PROFILE (default: release) and points `bin` at them, unless SYNCNET_BIN is set.
# shellcheck disable=SC2120  # most scripts use the default profile
build() {
    local profile=${1:-release}
    if [[ -n ${SYNCNET_BIN:-} ]]; then
        [[ -x $bin/syncnetd ]] && return
        echo "SYNCNET_BIN is set, but $bin/syncnetd does not exist: unset it to build SyncNet." >&2
        return 1
    fi
    if ! command -v cargo >/dev/null; then
        echo "cargo not found: install Rust (https://rustup.rs), or set SYNCNET_BIN to the directory with the binaries." >&2
        return 1
    fi
    case $profile in
    dev | test) bin=$root/target/debug ;;
    *) bin=$root/target/$profile ;;
    esac
    if [[ $profile == release && ! -x $bin/syncnetctl ]]; then
        echo "Building SyncNet. The first release build takes several minutes; scripts/demo.sh starts sooner."
    fi
    # Override any custom target directory, so that the binaries end up where the scripts expect them.
    (cd "$root" && SYNCNET_INTERNALS=0 cargo build --profile "$profile" --locked --bins --target-dir "$root/target")
}

# running_pid ID: prints the PID of the server if these scripts started it, and fails otherwise. The PID in the file may
# have been reused, so the process must be a syncnetd that uses our data directory.
running_pid() {
    local id=$1 pid arguments=()
    { read -r pid <"$root/run/$id.pid"; } 2>/dev/null || return 1
    [[ $pid =~ ^[0-9]+$ ]] || return 1
    { mapfile -d '' -t arguments <"/proc/$pid/cmdline"; } 2>/dev/null || return 1
    [[ ${#arguments[@]} -gt 0 && ${arguments[0]##*/} == syncnetd ]] || return 1
    local i
    for ((i = 1; i + 1 < ${#arguments[@]}; i++)); do
        if [[ ${arguments[i]} == --data-dir && ${arguments[i + 1]} == "$root/data/$id" ]]; then
            echo "$pid"
            return 0
        fi
    done
    return 1
}

# request_stop ID: sends SIGTERM to the server and prints its PID. Returns 1 if the server is not running, and 2 if it
# belongs to another user.
request_stop() {
    local pid
    pid=$(running_pid "$1") || return 1
    # A process suspended by SIGSTOP handles SIGTERM only after SIGCONT.
    if ! kill -TERM "$pid" 2>/dev/null && running_pid "$1" >/dev/null; then
        echo "$1 (pid $pid) belongs to another user. Stop it as that user." >&2
        return 2
    fi
    kill -CONT "$pid" 2>/dev/null || true
    echo "$pid"
}

# await_stop ID PID: waits for the server to exit, sends SIGKILL after 6 seconds, and removes the PID file.
await_stop() {
    local id=$1 pid=$2 waited=0
    while [[ $(running_pid "$id") == "$pid" ]] && ((waited < 60)); do
        sleep 0.1
        waited=$((waited + 1))
    done
    if [[ $(running_pid "$id") == "$pid" ]]; then
        echo "$id (pid $pid) did not stop within 6 seconds; sending SIGKILL." >&2
        kill -KILL "$pid" 2>/dev/null || true
        while [[ $(running_pid "$id") == "$pid" ]]; do sleep 0.05; done
    fi
    rm -f "$root/run/$id.pid"
}

# stop_servers ID…: stops the servers simultaneously, so that leadership is not transferred from one to the next. Sets
# `stopped` to the number of servers stopped, and `not_owned` to the number that belong to another user.
stop_servers() {
    local id pid code stopping=()
    stopped=0 not_owned=0
    for id; do
        code=0
        pid=$(request_stop "$id") || code=$?
        case $code in
        0) stopping+=("$id" "$pid") ;;
        1) rm -f "$root/run/$id.pid" ;;
        *) not_owned=$((not_owned + 1)) ;;
        esac
    done
    set -- "${stopping[@]}"
    while [[ $# -gt 0 ]]; do
        await_stop "$1" "$2"
        echo "$1 stopped"
        stopped=$((stopped + 1))
        shift 2
    done
}

# Acquires the lock that prevents concurrent start and stop scripts, and holds it until the script exits. Servers are
# started with file descriptor 9 closed so that they do not inherit the lock.
lock() {
    mkdir -p "$root/run"
    exec 9>"$root/run/lock"
    if ! flock -w 60 9; then
        echo "Timed out after 60 seconds waiting for run/lock: another start or stop script is running." >&2
        return 1
    fi
}
