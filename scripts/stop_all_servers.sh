#!/usr/bin/env bash
#
# Stops the servers that the start scripts launched from this source tree. Other processes are never signaled.
#
#   scripts/stop_all_servers.sh [ID…]
#
# Sends SIGTERM, then SIGKILL after 6 seconds. Succeeds if no server is running.

set -euo pipefail
# shellcheck source=common.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/common.sh"

if [[ ${1:-} == --help || ${1:-} == -h ]]; then
    echo "usage: scripts/stop_all_servers.sh [ID…]"
    exit 0
fi

lock
if [[ $# -gt 0 ]]; then
    ids=("$@")
else
    # Include servers that were removed from the configuration after they started.
    mapfile -t ids < <({
        server_ids
        for file in "$root"/run/*.pid; do [[ -e $file ]] && basename "$file" .pid; done
    } | awk '!seen[$0]++')
fi

for id in "${ids[@]}"; do
    if [[ ! $id =~ ^[A-Za-z0-9._-]+$ ]]; then
        echo "Invalid server ID: $id" >&2
        exit 2
    fi
    if [[ ! -e $root/run/$id.pid ]] && ! server_ids | grep -qxF -- "$id"; then
        echo "Unknown server $id. Servers in conf/cluster.toml: $(server_ids | paste -sd ' ')" >&2
        exit 2
    fi
done
stop_servers "${ids[@]}"
((not_owned == 0)) || exit 1
((stopped > 0)) || echo "Nothing to stop: no server started by these scripts is running."
