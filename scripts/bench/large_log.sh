#!/usr/bin/env bash
#
# Measures reads, restarts and catching up with a large log, on a temporary cluster of three servers on this machine.
#
#   scripts/bench/large_log.sh [--messages N] [--runs N]
#
# Posts N messages (default: 10 million), and prints the medians of several runs (default: 3). The temporary directory
# needs about 1 GB per million messages. Requires jq.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

runs=3 messages=10000000
parse_counts 'runs messages' "$@"
command -v jq >/dev/null || { echo "install jq" >&2; exit 2; }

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

count() { find "$work" -name "*.$1" | wc -l; }

# Waits until the checkpoints have indexed the segments, and each of those also has a search index. Besides its active and its
# preallocated segment, a server may have two that wait for the next checkpoint.
await_indexes() {
    local deadline=$((SECONDS + 3600))
    until (($(count idx) >= $(count seg) - 4 * servers && $(count wrd) >= $(count idx))); do
        ((SECONDS < deadline)) || return 1
        sleep 0.5
    done
}

setup_cluster large-log 3
write_configuration large-log </dev/null
export XDG_CONFIG_HOME=$work/home XDG_STATE_HOME=$work/home
leader=(-s "127.0.0.1:$((base + 3))") follower=(-s "127.0.0.1:$((base + 1))")

echo "Posting $messages messages"
start_all
await_preferred_leader
"$bin/syncnet" send -u bench bench-1 "a rare word"
bench publish "${leader[@]}" --connections 64 --in-flight 1024 --count "$messages" |
    jq -r '"Memory of the largest server: \([.servers[].memory_after] | max / 1048576 | round) MiB"'
# Under full load the servers postpone indexing, and a search then reads the log itself.
runs=1 timed "Searching before the log is indexed" true "$bin/syncnet" search rare
runs=1 timed "Waiting for the search indexes" true await_indexes
timed "Reading 50 messages at a random position" true tail_anywhere
timed "Searching for a word of the first message" true "$bin/syncnet" search rare
timed "Restarting all servers, until a message is stored" kill_all restart_and_post
timed "Catching up on $((messages / 10)) messages" fall_behind catch_up
