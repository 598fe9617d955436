#!/usr/bin/env bash
#
# Compares ordering by homes with ordering by the leader, on a temporary cluster of three servers on this machine.
#
#   scripts/bench/homes.sh [--runs N] [--seconds N]
#
# Runs each workload in both modes, alternating, and prints the medians of several runs (default: 5, of 4 seconds each).
# Then three rooms on three homes take writes while each server is killed in turn. Reports if writers at their room's home
# get less than 80% of the default mode's throughput, or if a pause exceeds a second. Fails if a history is wrong.
# Requires jq.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

runs=5 seconds=4
parse_counts 'runs seconds' "$@"
command -v jq >/dev/null || { echo "install jq" >&2; exit 2; }

address() { echo "127.0.0.1:$((base + $1))"; }

await_homes() {
    local deadline=$((SECONDS + 30))
    until status | jq -e '[.homes.servers[]?.is_active] == [true, true, true]' >/dev/null; do
        ((SECONDS < deadline)) || die "the rooms did not return to their homes"
        sleep 0.1
    done
}

# publish SERVER OPTION…: prints the messages per second of writers at that server.
publish() {
    "$bin/syncnetctl" bench publish --json --timeout 30 --seconds "$seconds" -s "$(address "$1")" "${@:2}" 2>>"$work/bench.log" |
        jq .messages_per_s
}

# Prints the messages per second of three `syncnet send`, each at the home of its own room.
send_at_three_homes() {
    local n began senders=() count=$((seconds * 30000))
    began=$(now)
    for n in 1 2 3; do
        seq "$count" | "$bin/syncnet" send --only -s "$(address $n)" -u "writer$n" "bench-$n" 2>>"$work/send.log" &
        senders+=($!)
    done
    for n in "${senders[@]}"; do wait "$n" || die "syncnet send failed"; done
    echo $((3 * count * 1000000 / ($(now) - began)))
}

# compare TITLE MINIMUM_PERCENT COMMAND…
compare() {
    local run ordering percent
    rm -f "$work"/rates.*
    for ((run = 0; run < runs; run++)); do
        for ordering in leader home; do
            "$bin/syncnetctl" config set ordering $ordering --config "$work/cluster.toml" >/dev/null
            [[ $ordering == leader ]] || await_homes
            "${@:3}" >>"$work/rates.$ordering"
        done
    done
    percent=$(awk -v a="$(median rates.leader)" -v b="$(median rates.home)" 'BEGIN { printf "%d", 100 * b / a }')
    printf '%-52s %9.0f %9.0f %5d%%\n' "$1" "$(median rates.leader)" "$(median rates.home)" "$percent"
    ((percent >= $2)) || miss "$1: $percent% of the default mode's throughput"
}

# feed ROOM SERVER: posts a line every 10 ms until the file `stop` exists, and records when each is acknowledged.
feed() {
    local line=0
    while [[ ! -e $work/stop ]]; do
        echo $((++line))
        sleep 0.01
    done | tee "$work/sent.$1" | "$bin/syncnet" send --json -s "$(address "$2")" -u "$1" "$1" 2>>"$work/send.log" |
        while read -r _; do now; done >"$work/acknowledged.$1"
}

kill_each_server() {
    local n pause
    for n in 1 2 3; do
        feed "room$n" $n &
        background_pids+=($!)
    done
    for n in 1 2 3; do
        sleep 2
        "$bin/syncnetctl" room list --json | jq -es --arg n $n 'any(.name == "room" + $n and .ordered_by == "server" + $n)' >/dev/null ||
            die "room$n is not ordered by server$n"
        kill_server "server$n"
        sleep 2
        start "server$n"
        await_preferred_leader
        await_homes
    done
    touch "$work/stop"
    for n in "${background_pids[@]}"; do wait "$n" || fail "a sender failed"; done
    background_pids=()
    compare_histories room1 room2 room3
    for n in 1 2 3; do
        jq -r .text "$work/history.room$n.server1" | cmp - "$work/sent.room$n" || fail "room$n differs from what was sent"
        pause=$(awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { printf "%d", most / 1000 }' "$work/acknowledged.room$n")
        echo "room$n: $(wc -l <"$work/sent.room$n") messages, longest pause $pause ms"
        ((pause <= 1000)) || miss "room$n paused for $pause ms"
    done
}

setup_cluster homes 3
write_configuration homes </dev/null
start_all
await_preferred_leader
for n in 1 2 3; do "$bin/syncnet" send --only -s "$(address $n)" -u "writer$n" "bench-$n" first; done

printf '%-52s %9s %9s\n' "Messages per second" leader home
compare "At the home, a follower; 1,024 in flight" 80 publish 1 --in-flight 1024
compare "At the home, a follower; 64 in flight" 80 publish 1
compare "At the home, a follower; one at a time" 80 publish 1 --connections 1 --in-flight 1
compare "Three senders at three homes" 80 send_at_three_homes
compare "At another follower; 1,024 in flight" 0 publish 2 --in-flight 1024
compare "At another follower; one at a time" 0 publish 2 --connections 1 --in-flight 1
compare "Each message to another home; 64 in flight" 0 publish 1 --rooms 3
"$bin/syncnetctl" room move bench-1 server3 --config "$work/cluster.toml" >/dev/null
compare "At the home, the leader; 1,024 in flight" 80 publish 3 --in-flight 1024
echo
kill_each_server
finish
