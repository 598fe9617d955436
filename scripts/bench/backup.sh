#!/usr/bin/env bash
#
# Measures backup and restore with a temporary cluster of three servers on this machine.
#
#   scripts/bench/backup.sh [--messages N] [--runs N] [--rate N]
#
# Posts N messages (default: 10 million), and prints the medians of several runs (default: 3) of a full backup, its
# verification, a restore, and an incremental backup of 1,000 messages. Then it posts at a fixed rate (default: 10,000
# per second), alternately without and with a full backup that repeats for the whole time. The temporary directory needs
# about 1 GB per million messages. Requires jq and GNU time.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

messages=10000000 runs=3 rate=10000
parse_counts 'messages runs rate' "$@"
{ command -v jq && command -v /usr/bin/time; } >/dev/null || { echo "install jq and GNU time" >&2; exit 2; }

# measure NAME COMMAND…: runs a command, and appends its seconds and its peak memory in KiB to the file NAME.
measure() {
    local name=$1 began
    shift
    began=$(now)
    /usr/bin/time -f %M -o "$work/memory" "$@" >"$work/command.log" 2>&1 || die "failed: $*"
    echo "$(seconds_since "$began") $(<"$work/memory")" >>"$work/$name"
}

seconds_since() { awk -v us=$(($(now) - $1)) 'BEGIN { printf "%.3f", us / 1e6 }'; }

# report NAME MESSAGES
report() {
    awk -v name="$1" -v n="$2" -v s="$(median "$1" 1)" -v kib="$(median "$1" 2)" \
        'BEGIN { printf "%-12s %9.3f s %10.0f messages/s %7.1f MiB\n", name, s, n / s, kib / 1024 }'
}

publish() {
    "$bin/syncnetctl" bench publish --json --timeout 30 "$@" 2>>"$work/bench.log" || die "syncnetctl bench publish $* failed"
}

# Restores the backup into a server with unused ports, and measures how long that server takes to become ready.
restore() {
    local began target=(--config "$work/restored.toml" --server-id server1)
    measure restore "$bin/syncnetctl" restore --from "$work/copy" "${target[@]}" --data-dir "$work/restored" --keep-credentials
    began=$(now)
    "$bin/syncnetd" "${target[@]}" --data-dir "$work/restored" 2>>"$work/restored.log" &
    pid_of[restored]=$!
    until "$bin/syncnetctl" ready "${target[@]}" >/dev/null 2>&1; do
        kill -0 "${pid_of[restored]}" || die "the restored server has exited"
        sleep 0.05
    done
    echo "$(seconds_since "$began") $(awk '/^VmHWM/ { print $2 }' "/proc/${pid_of[restored]}/status")" >>"$work/ready"
    kill_server restored
    rm -rf "$work/restored"
}

# write NAME: posts at the fixed rate for ten seconds, and appends the rate and the latencies to the file NAME.
write() {
    publish --rate "$rate" | jq -r '"\(.messages_per_s) \(.latency_ms.p50) \(.latency_ms.p99)"' >>"$work/$1"
}

setup_cluster backup 3
write_configuration backup </dev/null
add_secret
cat >"$work/restored.toml" <<TOML
[cluster]
name = "restored"
[[server]]
id = "server1"
ring_position = 0
host = "127.0.0.1"
client_port = $((base + 9))
heartbeat_port = $((base + 29))
peer_port = $((base + 39))
TOML
start_all
await_preferred_leader
create=("$bin/syncnetctl" backup create --config "$work/cluster.toml")

echo "Posting $messages messages"
publish --connections 64 --in-flight 1024 --rooms 16 --count "$messages" >/dev/null
for ((run = 0; run < runs; run++)); do
    rm -rf "$work/copy"
    measure backup "${create[@]}" "$work/copy"
    measure verify "$bin/syncnetctl" backup verify "$work/copy"
    restore
    publish --count 1000 >/dev/null
    measure incremental "${create[@]}" "$work/copy"
done
echo "Backup size: $(du -sm "$work/copy" | cut -f 1) MiB"
for name in backup verify restore ready; do report "$name" "$messages"; done
report incremental 1000

for ((run = 0; run < runs; run++)); do
    write without
    rm -f "$work/stop"
    until [[ -e $work/stop ]]; do
        rm -rf "$work/copy"
        "${create[@]}" "$work/copy" >>"$work/repeated.log" 2>&1 || exit 1
    done &
    background_pids=($!)
    write with
    touch "$work/stop"
    wait "${background_pids[0]}" || die "a backup under load failed"
    background_pids=()
done
for name in without with; do
    printf 'Writers %-7s a backup: %.0f of %d messages/s, latency p50 %.2f ms, p99 %.2f ms\n' \
        "$name" "$(median "$name" 1)" "$rate" "$(median "$name" 2)" "$(median "$name" 3)"
done
