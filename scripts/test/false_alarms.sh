#!/usr/bin/env bash
#
# Checks that a healthy cluster causes no warning, on a temporary cluster of three servers on this machine.
#
#   scripts/test/false_alarms.sh [--minutes N]
#
# Runs `syncnetctl check` four times a second, first at full load and then idle, each for N minutes (default: 10). Fails
# if a result is not OK. Requires jq.

set -euo pipefail
export LC_ALL=C
# shellcheck source=trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/trial.sh"

minutes=10
parse_counts minutes "$@"
command -v jq >/dev/null || { echo "install jq" >&2; exit 2; }

# check_repeatedly PHASE
check_repeatedly() {
    local end=$((SECONDS + minutes * 60)) checks=0 alarms=0 result
    while ((SECONDS < end)); do
        checks=$((checks + 1))
        if ! result=$("$bin/syncnetctl" check "${addresses[@]}"); then
            alarms=$((alarms + 1))
            echo "$(date -u +%T) $result"
        fi
        sleep 0.25
    done
    echo "$1: $checks checks, $alarms not OK"
    ((alarms == 0)) || { keep=yes; fail "$1: $alarms results were not OK"; }
}

setup_cluster false-alarms 3
write_configuration false-alarms <<<$'[log]\nretention = "256MiB"'
export XDG_CONFIG_HOME=$work/home XDG_STATE_HOME=$work/home
start_all
await_preferred_leader

"$bin/syncnetctl" bench publish --json --timeout 30 --connections 64 --in-flight 1024 --seconds $((minutes * 60)) \
    >"$work/bench.json" 2>"$work/bench.log" &
background_pids=($!)
check_repeatedly "full load"
wait "${background_pids[0]}" || die "syncnetctl bench publish failed"
background_pids=()
echo "full load: $(jq '.messages_per_s | round' "$work/bench.json") messages per second"
check_repeatedly idle
finish
