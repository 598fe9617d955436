#!/usr/bin/env bash
#
# Runs one server from conf/cluster.toml in the foreground. Ctrl-C stops it. So does closing the terminal, except under
# nohup. SIGHUP to the server alone reloads its configuration.
#
#   scripts/start_server.sh ID [SYNCNETD_OPTIONS...]
#
# Logs are written to the terminal and to logs/ID.log, and data to data/ID.

set -euo pipefail
# shellcheck source=common.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/common.sh"

if [[ $# -lt 1 || $1 == -* ]]; then
    echo "usage: scripts/start_server.sh ID [SYNCNETD_OPTIONS...]" >&2
    echo "servers in conf/cluster.toml: $(server_ids | tr '\n' ' ')" >&2
    exit 2
fi
id=$1
shift
if ! server_ids | grep -qxF -- "$id"; then
    echo "Unknown server $id. Servers in conf/cluster.toml: $(server_ids | tr '\n' ' ')" >&2
    exit 2
fi

build
lock
if pid=$(running_pid "$id"); then
    echo "$id is already running (pid $pid). To stop it: scripts/stop_all_servers.sh $id" >&2
    exit 3
fi
mkdir -p "$root/logs" "$root/data"

# Stops the server if its terminal is closed before stdin ends. A shell then sends SIGHUP to the whole job. Without a
# shell, only the server gets the signal, so the terminal is polled too.
stop_on_hangup() {
    local is_closed=false terminal=
    trap '' INT
    trap 'is_closed=true' HUP
    { exec {terminal}</dev/tty; } 2>/dev/null || true
    until $is_closed || [[ $terminal && ! -t $terminal ]]; do
        # A status above 128 is a timeout or a signal.
        read -r -t 0.2 || (($? > 128)) || return 0
    done
    kill -TERM "$$" 2>/dev/null
}

# Copies the server's log to the file and the terminal until the server exits, so that the shutdown is logged too.
copy_log() {
    trap : HUP INT
    (trap '' HUP INT PIPE && exec tee -a "$root/logs/$id.log" 3>&1 >&2) | { $is_nohup || stop_on_hangup; }
}

# The lowest bit of the ignored signals is SIGHUP.
is_nohup=false
if grep -q '^SigIgn:.*[13579bdf]$' "/proc/$$/status"; then is_nohup=true; fi

# exec preserves the PID, so this shell's PID becomes the server's.
echo "$$" >"$root/run/$id.pid"
echo "$id: configuration conf/cluster.toml, data data/$id, log logs/$id.log. Press Ctrl-C to stop."
exec 9>&-
exec "$bin/syncnetd" --config "$config" --server-id "$id" --data-dir "$root/data/$id" "$@" 2> >(copy_log)
