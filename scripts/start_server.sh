#!/usr/bin/env bash
#
# Runs one server from conf/cluster.toml in the foreground. Press Ctrl-C to stop it.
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
# exec preserves the PID, so this shell's PID becomes the server's. tee ignores Ctrl-C so that the shutdown is logged.
echo "$$" >"$root/run/$id.pid"
echo "$id: configuration conf/cluster.toml, data data/$id, log logs/$id.log. Press Ctrl-C to stop."
exec "$bin/syncnetd" --config "$config" --server-id "$id" --data-dir "$root/data/$id" "$@" \
    9>&- 2> >(exec tee -ia "$root/logs/$id.log" 9>&- >&2)
