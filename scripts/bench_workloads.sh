#!/usr/bin/env bash
#
# Measures common workloads and a large log with a temporary cluster of three servers on this machine.
#
#   scripts/bench_workloads.sh [--runs N] [--seconds N] [--messages N]
#
# Prints the medians of several runs (default: 3) of each workload, each on a new cluster and for a few seconds (default:
# 4). Then it posts N messages (default: 10 million), and measures reads, restarts and catching up. The temporary directory
# needs about 1 GB per million messages. Requires jq.

set -euo pipefail
export LC_ALL=C
# shellcheck source=trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/trial.sh"

runs=3 seconds=4 messages=10000000
parse_counts 'runs seconds messages' "$@"
command -v jq >/dev/null || { echo "install jq" >&2; exit 2; }

start_all() {
    local id
    for id in "${ids[@]}"; do start "$id"; done
}

kill_all() {
    local id
    for id in "${ids[@]}"; do kill_server "$id"; done
}

bench() {
    "$bin/syncnetctl" bench "$@" --json --timeout 30 2>>"$work/bench.log" || die "syncnetctl bench $* failed"
}

# workload TITLE ARGUMENT…: prints the medians of `syncnetctl bench ARGUMENT…`.
workload() {
    local run
    rm -f "$work/results"
    for ((run = 0; run < runs; run++)); do
        start_all
        await_preferred_leader
        bench "${@:2}" --seconds "$seconds" | jq -r '"\(.deliveries_per_s // .messages_per_s) \(.latency_ms.p50) \(.latency_ms.p99)"
            + " \(.cpu_s_per_million_deliveries // .cpu_s_per_million_messages)"' >>"$work/results"
        kill_all
        rm -rf "$work"/server?
        sync -f "$work"
    done
    printf '%-48s %9.0f %7.2f %7.2f %8.2f\n' "$1" "$(median results)" "$(median results 2)" "$(median results 3)" "$(median results 4)"
}

# idle TITLE OPTION…: prints the leader's memory per idle connection.
idle() {
    local run
    rm -f "$work/results"
    for ((run = 0; run < runs; run++)); do
        start_all
        await_preferred_leader
        bench idle "${leader[@]}" --connections 5000 --seconds 1 "${@:2}" |
            jq '[.servers[].bytes_per_connection // 0] | max / 1024' >>"$work/results"
        kill_all
        rm -rf "$work"/server?
    done
    printf '%-48s %9.2f KiB\n' "$1" "$(median results)"
}

# timed TITLE PREPARATION COMMAND…: prints the median time of a command. PREPARATION runs before each, and is not timed.
timed() {
    local run began
    rm -f "$work/results"
    for ((run = 0; run < runs; run++)); do
        "$2"
        began=$(now)
        "${@:3}" >/dev/null 2>>"$work/command.log" || die "failed: ${*:3}"
        echo $((($(now) - began) / 1000)) >>"$work/results"
    done
    printf '%-48s %9.0f ms\n' "$1" "$(median results)"
}

restart_and_post() {
    start_all
    "$bin/syncnet" send -u bench restarts again
}

fall_behind() {
    await_preferred_leader
    kill_server server1
    bench publish "${leader[@]}" --connections 64 --in-flight 1024 --count $((messages / 10)) >/dev/null
}

# A server answers this read only once it has applied everything that was committed.
catch_up() {
    local deadline=$((SECONDS + 120))
    start server1
    until "$bin/syncnet" tail --only "${follower[@]}" --no-follow --last 1 bench-1; do
        ((SECONDS < deadline)) || return 1
        sleep 0.02
    done
}

tail_anywhere() {
    local after=$((SRANDOM % messages))
    "$bin/syncnet" tail --no-follow --after "$after" --count 50 bench-1
}

setup_cluster workloads 3
write_configuration workloads </dev/null
export XDG_CONFIG_HOME=$work/home XDG_STATE_HOME=$work/home
leader=(-s "127.0.0.1:$((base + 3))") follower=(-s "127.0.0.1:$((base + 1))")

printf '%-48s %9s %7s %7s %8s\n' "" "per s" "p50 ms" "p99 ms" "CPU us"
workload "1 in flight, at the leader" publish "${leader[@]}" --connections 1 --in-flight 1
workload "1 in flight, at a follower" publish "${follower[@]}" --connections 1 --in-flight 1
workload "1,024 in flight, at the leader" publish "${leader[@]}" --connections 64 --in-flight 1024
workload "1,024 in flight, at a follower" publish "${follower[@]}" --connections 64 --in-flight 1024
workload "1,024 in flight, at the leader, in 10,000 rooms" publish "${leader[@]}" --connections 64 --in-flight 1024 --rooms 10000
workload "Deliveries to 10,000 readers on three servers" fanout --readers 10000
for option in "" --hang; do
    SYNCNET_SERVERS='' bench failover --runs $((runs * 3)) $option |
        jq -r --arg option "$option" '"Longest pause, failover \($option): median \(.gap_median_ms) ms, worst \(.gap_worst_ms) ms"'
done

echo "Posting $messages messages"
start_all
await_preferred_leader
"$bin/syncnet" send -u bench bench-1 "a rare word"
bench publish "${leader[@]}" --connections 64 --in-flight 1024 --count "$messages" |
    jq -r '"Memory of the largest server: \([.servers[].memory_after] | max / 1048576 | round) MiB"'
timed "Reading 50 messages at a random position" true tail_anywhere
timed "Searching for a word of the first message" true "$bin/syncnet" search rare
timed "Restarting all servers, until a message is stored" kill_all restart_and_post
timed "Catching up on $((messages / 10)) messages" fall_behind catch_up
kill_all
rm -rf "$work"/server?

"$bin/syncnetctl" cert --config "$work/cluster.toml" --out "$work/tls" >/dev/null
write_configuration workloads <<TOML
[tls]
certificate_file = "tls/server.crt"
key_file = "tls/server.key"
TOML
idle "Memory per idle TLS connection" --tls "$work/tls/ca.crt"
