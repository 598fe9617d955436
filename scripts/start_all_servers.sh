#!/usr/bin/env bash
#
# Builds SyncNet, starts every server in conf/cluster.toml in the background on this machine, and waits until the
# cluster is healthy.
#
#   scripts/start_all_servers.sh [--wait SECS] [SYNCNETD_OPTIONS...]
#
# Logs are written to logs/ID.log, data to data/ID, and PIDs to run/ID.pid. If the cluster does not become healthy, the
# servers that this run started are stopped. Otherwise they outlive the terminal, until scripts/stop_all_servers.sh.

set -euo pipefail
# shellcheck source=common.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/common.sh"

wait_s=15
if [[ ${1:-} == --wait && ${2:-} =~ ^[0-9]+$ ]]; then
    wait_s=$2
    shift 2
elif [[ ${1:-} == --wait || ${1:-} == --help || ${1:-} == -h ]]; then
    echo "usage: scripts/start_all_servers.sh [--wait SECS] [SYNCNETD_OPTIONS...]"
    [[ $1 == --wait ]] && exit 2
    exit 0
fi

build
lock
mkdir -p "$root/logs" "$root/data"
mapfile -t ids < <(server_ids)
mapfile -t addresses < <(server_addresses)
if [[ ${#ids[@]} -eq 0 || ${#ids[@]} -ne ${#addresses[@]} ]]; then
    echo "conf/cluster.toml has ${#ids[@]} server IDs and ${#addresses[@]} client addresses: each [[server]] needs id, host and client_port." >&2
    exit 2
fi
servers=()
for address in "${addresses[@]}"; do servers+=(-s "$address"); done

status() {
    "$bin/syncnetctl" status --timeout 2 --config "$config" "${servers[@]}"
}

# is_listening PID PORT: succeeds if that process has a listening socket on the TCP port.
is_listening() {
    local inode sockets
    sockets=$(readlink "/proc/$1/fd/"* 2>/dev/null) || true
    while read -r inode; do
        [[ $sockets == *"socket:[$inode]"* ]] && return 0
    done < <(awk -v "port=$(printf ':%04X$' "$2")" '$2 ~ port && $4 == "0A" { print $10 }' /proc/net/tcp*)
    return 1
}

started=()
declare -A pids ports log_starts
abort_start() {
    local id
    echo >&2
    echo "$1" >&2
    for id in "${started[@]}"; do
        echo >&2
        echo "--- last lines of logs/$id.log:" >&2
        tail -c "+$((log_starts[$id] + 1))" "$root/logs/$id.log" | tail -n 15 >&2 || true
    done
    stop_servers "${started[@]}" >&2
    exit 1
}
trap 'abort_start "Interrupted."' INT TERM

for n in "${!ids[@]}"; do
    id=${ids[n]}
    if pid=$(running_pid "$id"); then
        echo "$id is already running (pid $pid)"
        continue
    fi
    log_starts[$id]=$(stat -Lc %s "$root/logs/$id.log" 2>/dev/null || echo 0)
    # Use a new session, so that Ctrl-C in this terminal does not reach the servers.
    setsid "$bin/syncnetd" --config "$config" --server-id "$id" --data-dir "$root/data/$id" "$@" \
        </dev/null >>"$root/logs/$id.log" 2>&1 9>&- &
    pid=$!
    echo "$pid" >"$root/run/$id.pid"
    started+=("$id")
    pids[$id]=$pid
    ports[$id]=${addresses[n]##*:}
    echo "$id started (pid $pid)"
done

# Succeeds if each started server holds its client port. Until then, another cluster on those ports could answer `status`.
all_listening() {
    local id code result=0
    for id in "${started[@]}"; do
        # Check the PID directly: setsid may not have executed syncnetd yet, but the PID stays the same.
        if ! kill -0 "${pids[$id]}" 2>/dev/null; then
            code=0
            wait "${pids[$id]}" || code=$?
            abort_start "$id exited with code $code."
        fi
        is_listening "${pids[$id]}" "${ports[$id]//_/}" || { report="$id is not listening yet." result=1; }
    done
    return "$result"
}

deadline=$((SECONDS + wait_s))
until all_listening && report=$(status 2>&1) && all_listening; do
    ((SECONDS < deadline)) || { echo "$report"; abort_start "The cluster is not healthy after $wait_s seconds."; }
    sleep 0.2
done
trap - INT TERM

echo
echo "$report"
bin_dir=${bin#"$PWD"/}
http=$(server_addresses http_port | head -n 1)
{
    echo
    echo "Next steps:"
    printf '  %-42s %s\n' \
        "$bin_dir/syncnet lobby" "chat in the lobby (/help lists commands, /quit exits)" \
        "$bin_dir/syncnetctl watch" "show cluster status, refreshed every 5 seconds" \
        ${http:+"curl -d hello $http/lobby" "post a message over HTTP"} \
        "scripts/stop_all_servers.sh" "stop the cluster"
}
