#!/usr/bin/env bash
#
# Soak test: runs a temporary cluster under mixed load with faults, and checks for resource leaks.
#
#   scripts/test/soak.sh [--minutes M] [--seed N] [--keep]
#
# The default is 60 minutes, and the minimum is 6. The cluster uses retention = "8MiB".
#
# Four users post continuously to three rooms, each of which has a subscriber. Every minute, a short-lived client reads a
# room and posts to a new one, and 50 idle connections open and close. Every five minutes there is a burst at full load.
# Each minute also has one fault: a server is killed, stopped, or suspended for a few seconds (SIGSTOP). Only server2 is
# ever restarted, so that the other two show how a long-running process behaves. server3 is usually the leader.
#
# Once a minute, after the cluster has recovered, the script prints metrics for server1 and server3: memory, file
# descriptors, threads, disk usage, and event loop iteration time (p99.9 and maximum). Exits with 0 only if:
#   - median memory, descriptors, threads and disk usage did not grow from the second third of the run to the last;
#   - the median p99.9 iteration time did not double over the same period;
#   - all servers have the same history for each room;
#   - no server exited unexpectedly, and no writer was rejected or timed out.
#
# The script kills only processes that it started, and removes its directory unless --keep is given.

set -euo pipefail
# shellcheck source=trial.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/trial.sh"

usage() {
    sed -n '3,/^$/s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
    exit "$1"
}

minutes=60 seed=$(($(date +%s) % 32768))
while [[ $# -gt 0 ]]; do
    case $1 in
    --minutes | --seed)
        [[ ${2:-} =~ ^[1-9][0-9]{0,5}$ ]] || usage 2
        printf -v "${1#--}" %s "$2"
        shift
        ;;
    --keep) keep=yes ;;
    -h | --help) usage 0 ;;
    *) usage 2 ;;
    esac
    shift
done
if ((minutes < 6)); then
    echo "--minutes must be at least 6: each third of the run needs two samples" >&2
    exit 2
fi
RANDOM=$seed

# The users who post, and the rooms that they post to.
users=(ann bob cleo dora)
rooms=(alpha beta gamma)
watched=(server1 server3)

# --- Load -------------------------------------------------------------------------------------------------------------

# generate_lines USER: prints about 50 lines per second.
# shellcheck disable=SC2317  # called in the background
generate_lines() {
    local n=0
    while :; do
        n=$((n + 1))
        printf '%s %d %0*d\n' "$1" "$n" $((n % 300 + 1)) 0
        sleep 0.02
    done
}

start_writer() {
    local user=$1 room=$2
    mkfifo "$work/lines.$user"
    generate_lines "$user" >"$work/lines.$user" 2>/dev/null &
    background_pids+=("$!")
    feeders+=("$!")
    SYNCNET_KEY_FILE=$work/key.$user "$bin/syncnet" send --json --timeout 180 -u "$user" "$room" \
        <"$work/lines.$user" >"$work/acks.$user" 2>>"$work/send.log" &
    background_pids+=("$!")
    writers[$user]=$!
}

# start_reader ROOM: starts a subscriber, which reconnects whenever its server fails.
start_reader() {
    "$bin/syncnet" tail --wait "$1" </dev/null >/dev/null 2>>"$work/tail.log" &
    background_pids+=("$!")
}

# visit N: runs a short-lived client that reads recent history and posts one message to a new room.
visit() {
    local room=${rooms[RANDOM % ${#rooms[@]}]} user=passer-by$1
    "$bin/syncnet" tail --no-follow --timeout 60 --last 100 "$room" </dev/null >/dev/null 2>>"$work/tail.log" || fail "$user could not read $room"
    echo hello | SYNCNET_KEY_FILE=$work/key.passer-by "$bin/syncnet" send --timeout 60 -u "$user" "visit$1" >/dev/null 2>>"$work/send.log" ||
        fail "$user could not post to visit$1"
}

# Publishes at maximum throughput for three seconds.
burst() {
    "$bin/syncnetctl" bench publish --json --in-flight 256 --connections 8 --rooms 8 --seconds 3 "${addresses[@]}" >/dev/null 2>>"$work/bench.log" ||
        fail "bench publish: $(tail -n 1 "$work/bench.log")"
}

# --- Faults -----------------------------------------------------------------------------------------------------------

# hang ID: suspends a server for 1 to 4 seconds.
hang() {
    kill -STOP "${pid_of[$1]}"
    sleep $((1 + RANDOM % 4))
    kill -CONT "${pid_of[$1]}"
}

inject_fault() {
    case $((RANDOM % 5)) in
    0) event='server2 killed' && kill_server server2 && sleep $((1 + RANDOM % 5)) && start server2 ;;
    1)
        event='server2 stopped'
        kill -TERM "${pid_of[server2]}"
        wait "${pid_of[server2]}" || fail "server2 exited with $? after SIGTERM"
        pid_of[server2]=''
        start server2
        ;;
    2) event='server1 hung' && hang server1 ;;
    3) event='server2 hung' && hang server2 ;;
    4) event='server3 hung' && hang server3 ;;
    esac
}

# --- Measurement ------------------------------------------------------------------------------------------------------

# status_of ID KEY: prints a value from the server's /proc/PID/status.
status_of() { sed -n "s/^$2:[[:space:]]*\([0-9]*\).*/\1/p" "/proc/${pid_of[$1]}/status"; }

# iteration_time ID FIELD: prints an event loop iteration time from the last benchmark report, in microseconds.
iteration_time() {
    awk -v id="$1" -v field="$2" '{
        at = index($0, "\"id\":\"" id "\""); if (!at) exit
        rest = substr($0, at); at = index(rest, "\"turns_ms\":{"); rest = substr(rest, at)
        if (match(rest, "\"" field "\":[0-9.]+")) printf "%d", substr(rest, RSTART + length(field) + 3, RLENGTH - length(field) - 3) * 1000
    }' "$work/bench.json"
}

# sample MINUTE EVENT: records and prints the metrics of each watched server. The recorded columns are: minute, ID,
# memory (KiB), descriptors, threads, disk (KiB), p99.9 and maximum iteration time (us).
sample() {
    local id descriptors
    "$bin/syncnetctl" bench idle --json --connections 50 --seconds 2 "${addresses[@]}" >"$work/bench.json" 2>>"$work/bench.log" ||
        fail "bench idle: $(tail -n 1 "$work/bench.log")"
    # Give the servers time to close the benchmark's connections.
    sleep 1
    for id in "${watched[@]}"; do
        descriptors=("/proc/${pid_of[$id]}/fd/"*)
        echo "$1 $id $(status_of "$id" VmRSS) ${#descriptors[@]} $(status_of "$id" Threads) $(du -sk "$work/$id" | cut -f 1) \
$(iteration_time "$id" p99_9) $(iteration_time "$id" max)" >>"$work/samples"
    done
    awk -v minute="$1" -v event="$2" '
        $1 == minute { printf "%s%6.1f %4d %4d %7.1f %8.1f %8.1f", n++ ? "   " : "", $3 / 1024, $4, $5, $6 / 1024, $7 / 1000, $8 / 1000 }
        END { printf "   %s\n", event }' "$work/samples" | sed "s/^/$(printf '%4d ' "$1")/"
}

# check_growth ID COLUMN NAME FACTOR SLACK: fails if the median of the last third of the run exceeds FACTOR times the
# median of the second third, plus SLACK.
check_growth() {
    awk -v id="$1" -v column="$2" -v minutes="$minutes" '
        function median(list, n,   i, j, swap) {
            for (i = 2; i <= n; i++) for (j = i; j > 1 && list[j - 1] > list[j]; j--) { swap = list[j]; list[j] = list[j - 1]; list[j - 1] = swap }
            return list[int((n + 1) / 2)]
        }
        $2 == id && $1 > minutes / 3 && $1 <= minutes * 2 / 3 { second[++s] = $column }
        $2 == id && $1 > minutes * 2 / 3 { last[++l] = $column }
        END { print s && l ? median(second, s) " " median(last, l) : "" }' "$work/samples" >"$work/medians"
    local before after
    read -r before after <"$work/medians" || { fail "$1: no samples for $3"; return; }
    echo "$1: $3: $before in the second third, $after in the last"
    awk -v before="$before" -v after="$after" -v factor="$4" -v slack="$5" 'BEGIN { exit !(after <= before * factor + slack) }' ||
        fail "$1: $3 grew from $before to $after"
}

check_alive() {
    local id
    for id in "${ids[@]}"; do
        kill -0 "${pid_of[$id]}" 2>/dev/null || die "$id exited unexpectedly"
    done
    for id in "${users[@]}"; do
        kill -0 "${writers[$id]}" 2>/dev/null || die "writer $id exited unexpectedly"
    done
}

# --- Main -------------------------------------------------------------------------------------------------------------

declare -A writers=()
feeders=()
setup_cluster soak 3
write_configuration soak <<'TOML'
[log]
segment_size = "1MiB"
checkpoint_every = 5000
retention = "8MiB"
TOML
start_all
await_preferred_leader
for ((n = 0; n < ${#users[@]}; n++)); do start_writer "${users[$n]}" "${rooms[n % ${#rooms[@]}]}"; done
for room in "${rooms[@]}"; do start_reader "$room"; done

echo "$minutes minutes, seed $seed; columns for server1, then server3: memory MiB, descriptors, threads, disk MiB, p99.9 and max iteration ms"
started_at=$SECONDS
for ((minute = 1; minute <= minutes; minute++)); do
    event=none
    inject_fault
    await_preferred_leader
    check_alive
    visit "$minute"
    if ((minute % 5 == 0)); then burst; fi
    remaining=$((started_at + minute * 60 - SECONDS - 5))
    ((remaining <= 0)) || sleep "$remaining"
    await_preferred_leader
    sample "$minute" "$event"
done

for pid in "${feeders[@]}"; do kill "$pid" 2>/dev/null || true; done
for user in "${users[@]}"; do
    code=0
    wait "${writers[$user]}" || code=$?
    ((code == 0)) || fail "writer $user exited with $code"
    acknowledged=$(wc -l <"$work/acks.$user")
    ((acknowledged > minutes * 60)) || fail "writer $user had only $acknowledged lines acknowledged"
    ! grep -qv '"seq":' "$work/acks.$user" || fail "a message from $user was rejected: $(grep -v '"seq":' "$work/acks.$user" | head -n 1)"
done
await_preferred_leader

compare_histories "${rooms[@]}" "visit$minutes"
for room in "${rooms[@]}" "visit$minutes"; do
    [[ -s $work/history.$room.server1 ]] || fail "$room is empty"
done

for id in "${watched[@]}"; do
    check_growth "$id" 3 'memory (KiB)' 1.1 1024
    # Clients move between servers, and subscribers keep some files open.
    check_growth "$id" 4 descriptors 1 12
    check_growth "$id" 5 threads 1 0
    check_growth "$id" 6 'disk (KiB)' 1.1 2048
    check_growth "$id" 7 "p99.9 iteration time (us)" 2 1000
done
finish
