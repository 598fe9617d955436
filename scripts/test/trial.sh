# shellcheck shell=bash
#
# Helpers that run a temporary test cluster on free local ports with default timeouts. Source this file.
#
# Call setup_cluster and write_configuration, start servers with start, record failures with fail, and end with finish.
# However the script exits, it kills the servers and the processes in `background_pids`, removes the temporary
# directory, and touches nothing else. Set SYNCNET_BIN to a directory with prebuilt binaries to skip the build.

root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." && pwd -P)
bin=${SYNCNET_BIN:-$root/target/release}

work='' base=0 servers=0 keep='' daemon=''
ids=() addresses=() background_pids=() pipe_fds=() failures=()
declare -A pid_of=()

# parse_counts NAMES ARGUMENT...: sets the variable NAME for each option `--NAME N`, where N is a positive number. NAMES is
# separated by spaces. Prints the usage and exits on any other argument.
parse_counts() {
    local names=$1
    shift
    while (($# > 0)); do
        if [[ $1 =~ ^--(${names// /|})$ && ${2:-} =~ ^[1-9][0-9]*$ ]]; then
            declare -g "${1#--}=$2"
            shift 2
        else
            echo "usage: $(realpath --relative-to="$root" "$0") [--${names// / N] [--} N]"
            [[ $1 == --help || $1 == -h ]] && exit 0
            exit 2
        fi
    done
}

# setup_cluster NAME SERVERS: creates the directory `work`, chooses ports, and sets `ids` and `addresses` (an -s option
# for each server).
setup_cluster() {
    local n
    servers=$2
    if [[ -z ${SYNCNET_BIN:-} ]]; then
        (cd "$root" && cargo build --release --locked --bins --target-dir "$root/target")
    fi
    work=$(mktemp -d "${TMPDIR:-/tmp}/syncnet-$1.XXXXXX")
    trap cleanup EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM
    choose_ports
    SYNCNET_SERVERS=''
    for ((n = 1; n <= servers; n++)); do
        ids+=("server$n")
        addresses+=(-s "127.0.0.1:$((base + n))")
        SYNCNET_SERVERS+="127.0.0.1:$((base + n)),"
    done
    export SYNCNET_SERVERS
}

# Kills the child processes, and removes the directory unless `keep` is set.
# shellcheck disable=SC2317  # called by the trap
cleanup() {
    local pid
    trap - EXIT
    for pid in "${background_pids[@]}" "${pid_of[@]}"; do
        # Continue if a process has already exited.
        [[ -z $pid ]] || kill -KILL "$pid" 2>/dev/null || true
    done
    wait 2>/dev/null || true
    if [[ -n $keep ]]; then
        echo "Kept directory $work"
    else
        rm -rf "$work"
    fi
}

die() {
    echo "$1" >&2
    local log
    for log in "$work"/*.log; do
        [[ -e $log ]] || continue
        echo "--- last lines of ${log##*/}:" >&2
        tail -n 10 "$log" >&2
    done
    exit 1
}

# fail MESSAGE: records a failure and continues.
fail() {
    failures+=("$1")
    echo "FAILED: $1"
}

# miss MESSAGE: reports a figure that is worse than its target. That depends on the machine, so it is not a failure.
miss() {
    echo "MISSED: $1"
}

# Prints the result, and exits with 1 if any failure was recorded.
finish() {
    if ((${#failures[@]} > 0)); then
        printf '\nFAILED:\n'
        printf '  %s\n' "${failures[@]}"
        exit 1
    fi
    printf '\nPASSED\n'
}

# ports_unused PORT…: succeeds if no local socket uses any of the ports.
ports_unused() {
    local port
    for port; do
        if grep -qi ":$(printf %04X "$port") " /proc/net/tcp /proc/net/tcp6 /proc/net/udp /proc/net/udp6 2>/dev/null; then
            return 1
        fi
    done
}

# Chooses a block of ports below the ephemeral port range.
choose_ports() {
    local try
    for ((try = 0; try < 200; try++)); do
        base=$((12000 + RANDOM % 180 * 100))
        # shellcheck disable=SC2046
        ports_unused $(seq "$base" $((base + 40))) && return
    done
    die "cannot find a block of free ports"
}

# write_configuration NAME: writes cluster.toml, inserting standard input before the [[server]] sections.
write_configuration() {
    local n
    {
        printf '[cluster]\nname = "%s"\n[heartbeat]\nmulticast = "239.255.83.78:%d"\n' "$1" $((base + 40))
        cat
        for ((n = 1; n <= servers; n++)); do
            cat <<TOML
[[server]]
id = "server$n"
ring_position = $((n - 1))
host = "127.0.0.1"
client_port = $((base + n))
http_port = $((base + 10 + n))
heartbeat_port = $((base + 20 + n))
peer_port = $((base + 30 + n))
TOML
        done
    } >"$work/cluster.toml"
}

# file_limits MIB: prints the configuration that admits a file of that size.
file_limits() {
    printf '[files]\nsize_max = "%dMiB"\nuser_quota = "%dMiB"\ntotal_quota = "%dMiB"\n' "$1" $((2 * $1)) $((2 * $1))
}

# Adds a cluster secret to the configuration, so that the links between servers are encrypted.
add_secret() {
    sed -i '/^name = /a secret_file = "cluster.secret"' "$work/cluster.toml"
    [[ -e $work/cluster.secret ]] || "$bin/syncnetctl" secret "$work/cluster.secret" >/dev/null
}

# write_closed_configuration NAME: like write_configuration, for a cluster such as `syncnetctl init` creates: closed, with
# TLS and encrypted links. Start it with start_closed.
write_closed_configuration() {
    {
        cat
        printf '[chat]\nauth = "closed"\n[tls]\ncertificate_file = "tls/server.crt"\nkey_file = "tls/server.key"\n'
    } | write_configuration "$1"
    add_secret
    [[ -e $work/tls ]] || "$bin/syncnetctl" cert --config "$work/cluster.toml" >/dev/null
}

# Starts a new closed cluster, and logs in as its user `bench`. The login is kept in the directory `home`.
start_closed() {
    start_all
    export XDG_CONFIG_HOME=$work/home XDG_STATE_HOME=$work/home
    echo 'correct horse battery' >"$work/password"
    {
        "$bin/syncnetctl" user add bench --config "$work/cluster.toml" --password-file "$work/password" &&
            "$bin/syncnet" login bench --tls "$work/tls/ca.crt" --password-file "$work/password"
    } >>"$work/login.log" 2>&1 || die "cannot log in"
}

# exec_without_pipes COMMAND…: closes the descriptors in `pipe_fds` and executes the command. The reader of a pipe sees
# EOF only after every copy of the write end is closed.
exec_without_pipes() {
    local descriptor
    for descriptor in "${pipe_fds[@]}"; do exec {descriptor}>&-; done
    exec "$@"
}

# start ID: starts a server, appending to its log file. `daemon` selects another program.
start() {
    exec_without_pipes "${daemon:-$bin/syncnetd}" --config "$work/cluster.toml" --server-id "$1" --data-dir "$work/$1" \
        </dev/null >>"$work/$1.log" 2>&1 &
    pid_of[$1]=$!
}

# kill_server ID: kills a server with SIGKILL.
kill_server() {
    kill -KILL "${pid_of[$1]}"
    { wait "${pid_of[$1]}" || true; } 2>/dev/null
    pid_of[$1]=''
}

start_all() {
    local id
    for id in "${ids[@]}"; do start "$id"; done
}

kill_all() {
    local id
    for id in "${ids[@]}"; do kill_server "$id"; done
}

# Kills everything in `pid_of`, and removes the directories of the same names and the login.
discard_servers() {
    local id
    for id in "${!pid_of[@]}"; do
        [[ -z ${pid_of[$id]} ]] || kill_server "$id"
        rm -rf "${work:?}/$id"
    done
    rm -rf "${work:?}/home"
    # Keep the removal of these files from slowing the next run's syncs.
    sync -f "$work"
}

# bench ARGUMENT…: prints the JSON report of `syncnetctl bench`.
bench() {
    local options=(--json --timeout 30)
    "$bin/syncnetctl" bench "$@" "${options[@]}" 2>>"$work/bench.log" || die "syncnetctl bench $* failed"
}

status() {
    "$bin/syncnetctl" status --json --timeout 2 "${addresses[@]}"
}

# Waits until the cluster is healthy and led by its preferred leader, the server with the highest ring position.
await_preferred_leader() {
    local deadline=$((SECONDS + 60)) json
    until json=$(status 2>/dev/null) && [[ $json == *"\"leader\":\"server$servers\""* ]]; do
        ((SECONDS < deadline)) || { status || true; die "the cluster was not healthy within 60 seconds"; }
        sleep 0.1
    done
}

# Waits until every server has a complete file.
await_all_copies() {
    local id deadline=$((SECONDS + 300))
    for id in "${ids[@]}"; do
        until compgen -G "$work/$id/files/*[0-9]" >/dev/null; do
            ((SECONDS < deadline)) || die "$id has no copy of the file"
            sleep 0.02
        done
    done
}

# Prints the Unix time in microseconds.
now() { echo "${EPOCHREALTIME/[.,]/}"; }

# Prints each server's processor time in nanoseconds, on one line.
processor_times() {
    local id
    for id in "${ids[@]}"; do cat "/proc/${pid_of[$id]}"/task/*/schedstat | awk '{ sum += $1 } END { printf " %.0f", sum }'; done
    echo
}

# median NAME [COLUMN]: prints the median of a column (default: the first) of the file NAME.
median() {
    cut -d ' ' -f "${2:-1}" "$work/$1" | sort -g | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2 }'
}

# read_history ID ROOM FILE: saves the room's full history from one server. Retries on exit code 4: even in a healthy
# cluster, a server that has just started may still be waiting for the leader to confirm that it is up to date.
read_history() {
    local deadline=$((SECONDS + 30)) code
    while :; do
        code=0
        "$bin/syncnet" tail --only -s "127.0.0.1:$((base + ${1#server}))" --json --no-follow --timeout 60 --after 0 "$2" \
            >"$3" 2>>"$work/tail.log" || code=$?
        ((code != 0)) || return 0
        ((code == 4 && SECONDS < deadline)) || die "cannot read $2 from $1: syncnet tail exited with $code"
        retried_reads=$((retried_reads + 1))
        sleep 0.2
    done
}

# compare_histories ROOM…: saves each room from every server to history.ROOM.ID, and checks that the copies are
# identical. Starts over if retention removes messages between two reads.
compare_histories() {
    local try room id changed retried_reads=0
    for ((try = 0; try < 10; try++)); do
        for room; do
            for id in "${ids[@]}"; do read_history "$id" "$room" "$work/history.$room.$id"; done
            read_history server1 "$room" "$work/history.$room.again"
        done
        changed=''
        for room; do
            cmp -s "$work/history.$room.server1" "$work/history.$room.again" || changed=yes
        done
        [[ -n $changed ]] || break
        sleep 1
    done
    [[ -z $changed ]] || fail "the histories were still changing after 10 attempts"
    ((retried_reads == 0)) || echo "note: $retried_reads reads exited with 4 (no quorum) although the cluster was healthy"
    for room; do
        for id in "${ids[@]:1}"; do
            cmp "$work/history.$room.server1" "$work/history.$room.$id" || fail "$room differs between server1 and $id"
        done
    done
}
