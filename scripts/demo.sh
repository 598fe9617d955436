#!/usr/bin/env bash
#
# Builds SyncNet without optimization, which is the quickest build, and runs a temporary three-server cluster until
# Ctrl-C. For a cluster that is fast and keeps its data, use scripts/start_all_servers.sh.

set -euo pipefail
# shellcheck source=common.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/common.sh"

build demo
# The demo's hints repeat this path, so keep it absolute: they must work in any directory.
exec "$bin/syncnetctl" demo "$@"
