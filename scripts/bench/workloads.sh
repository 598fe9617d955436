#!/usr/bin/env bash
#
# Measures common workloads with a temporary, closed TLS cluster of three servers on this machine.
#
#   scripts/bench/workloads.sh [--runs N] [--seconds N]
#
# Prints the medians of several runs (default: 3) of each workload, each on a new cluster and for some seconds (default:
# 15). Requires jq.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

runs=3 seconds=15
parse_counts 'runs seconds' "$@"
command -v jq >/dev/null || { echo "install jq" >&2; exit 2; }

# measure JQ_FILTER ARGUMENT…: runs `syncnetctl bench ARGUMENT…` on new clusters, and writes a line per run to `results`.
measure() {
    local run
    rm -f "$work/results"
    for ((run = 0; run < runs; run++)); do
        start_closed
        await_preferred_leader
        bench "${@:2}" | jq -r "$1" >>"$work/results"
        discard_servers
    done
}

# workload TITLE ARGUMENT…: prints the medians of the rate, the latencies and the CPU time.
workload() {
    measure '"\(.deliveries_per_s // .messages_per_s) \(.latency_ms.p50) \(.latency_ms.p99)"
        + " \(.cpu_s_per_million_deliveries // .cpu_s_per_million_messages)"' "${@:2}" --seconds "$seconds"
    printf '%-48s %9.0f %7.2f %7.2f %8.2f\n' "$1" "$(median results)" "$(median results 2)" "$(median results 3)" "$(median results 4)"
}

setup_cluster workloads 3
write_closed_configuration workloads </dev/null
export XDG_CONFIG_HOME=$work/home XDG_STATE_HOME=$work/home
leader=(-s "127.0.0.1:$((base + 3))") follower=(-s "127.0.0.1:$((base + 1))")

printf '%-48s %9s %7s %7s %8s\n' "" "per s" "p50 ms" "p99 ms" "CPU us"
workload "1 in flight, at the leader" publish "${leader[@]}" --connections 1 --in-flight 1
workload "1 in flight, at a follower" publish "${follower[@]}" --connections 1 --in-flight 1
workload "1,024 in flight, at the leader" publish "${leader[@]}" --connections 64 --in-flight 1024
workload "1,024 in flight, at a follower" publish "${follower[@]}" --connections 64 --in-flight 1024
workload "1,024 in flight, at the leader, in 10,000 rooms" publish "${leader[@]}" --connections 64 --in-flight 1024 --rooms 10000
workload "Deliveries to 10,000 readers on three servers" fanout --readers 10000
