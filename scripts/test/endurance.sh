#!/usr/bin/env bash
#
# Endurance test: sends many messages through a temporary cluster during restarts and a long outage of one server, and
# checks that no message is lost and that disk usage stays bounded.
#
#   scripts/test/endurance.sh [--messages N] [--text-bytes N] [--retention SIZE] [--segment-size SIZE] [--checkpoint-every N]
#                        [--servers N] [--keep]
#
# Defaults: 1000000 messages of 1500 bytes, 64MiB retention, 1MiB segments, a checkpoint every 1000 entries, 3 servers.
#
# Four users post to three rooms. After every 5% of the messages, the next server is stopped (SIGTERM) or killed
# (SIGKILL) under load and restarted. server1 is offline from 25% to 75% of the run. By then the other servers must have
# removed the entries that it missed, and it must recover without help.
#
# Finally, every room is read from every server, and each server's disk and memory usage is printed. Exits with 0 only if:
#   - the histories are identical, with no gaps other than what retention removed;
#   - each retained, acknowledged message appears exactly once, in the order in which it was sent;
#   - no data directory ever exceeded 2.5 times the retention size plus 16 MiB. (A server that is being rebuilt keeps
#     everything it receives until two of its own checkpoints are old enough.)
#
# For a 20-second run: scripts/test/endurance.sh --messages 200000 --retention 32MiB
# A much smaller run ends before the servers have compared their states often enough to trim their logs.
# The script kills only processes that it started, and removes its directory unless --keep is given.

set -euo pipefail
# shellcheck source=trial.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/trial.sh"

usage() {
    sed -n '3,/^$/s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"
    exit "$1"
}

# bytes SIZE: converts a size such as 64MiB to bytes.
bytes() {
    [[ $1 =~ ^([1-9][0-9]{0,8})(KiB|MiB|GiB)$ ]] || return 1
    case ${BASH_REMATCH[2]} in
    KiB) echo $((BASH_REMATCH[1] << 10)) ;;
    MiB) echo $((BASH_REMATCH[1] << 20)) ;;
    GiB) echo $((BASH_REMATCH[1] << 30)) ;;
    esac
}

messages=1000000 text_bytes=1500 retention=64MiB segment_size=1MiB checkpoint_every=1000 count=3
while [[ $# -gt 0 ]]; do
    name=${1#--}
    case $1 in
    --messages | --text-bytes | --checkpoint-every | --servers)
        [[ ${2:-} =~ ^[1-9][0-9]{0,8}$ ]] || usage 2
        [[ $1 == --servers ]] && name=count
        printf -v "${name//-/_}" %s "$2"
        shift
        ;;
    --retention | --segment-size)
        bytes "${2:-}" >/dev/null || usage 2
        printf -v "${name//-/_}" %s "$2"
        shift
        ;;
    --keep) keep=yes ;;
    -h | --help) usage 0 ;;
    *) usage 2 ;;
    esac
    shift
done
if ((count < 3 || count > 9)); then
    echo "--servers must be 3 to 9: a smaller cluster cannot tolerate a server failure" >&2
    exit 2
fi
if ((messages < 1000 || text_bytes < 64 || text_bytes > 60000)); then
    echo "--messages must be at least 1000, and --text-bytes must be 64 to 60000" >&2
    exit 2
fi

disk_limit=$((5 * $(bytes "$retention") / 2 + (16 << 20)))
steps=20
offline=server1
# One "user room" pair per writer. Covers one user in two rooms, and two users in one room.
streams=('ann alpha' 'ann beta' 'bob alpha' 'cleo beta' 'dora gamma')
rooms=(alpha beta gamma)

# --- Measurement ------------------------------------------------------------------------------------------------------

declare -A disk=() disk_max=() rss_max=()

mib() { awk -v bytes="$1" 'BEGIN { printf "%.1f", bytes / 1048576 }'; }

# Records each data directory's disk usage. Errors are ignored because files can disappear while du runs.
sample_disk() {
    local used path
    while read -r used path; do
        disk[$path]=$used
        ((used <= ${disk_max[$path]:-0})) || disk_max[$path]=$used
    done < <(cd "$work" && du -s -B1 "${ids[@]}" 2>/dev/null)
}

# sample_memory ID: records the peak RSS. The value is lost when the process exits, so call this before stopping it.
sample_memory() {
    local key kib _
    while read -r key kib _; do
        if [[ $key == VmHWM: ]] && ((kib > ${rss_max[$1]:-0})); then rss_max[$1]=$kib; fi
    done <"/proc/${pid_of[$1]}/status"
}

# Adds the acknowledgments written since the last call to `acknowledged`.
declare -A ack_offset=()
acknowledged=0
count_acks() {
    local n size
    for n in "${!streams[@]}"; do
        size=$(stat -c %s "$work/acks.$n")
        ((size > ${ack_offset[$n]:-0})) || continue
        acknowledged=$((acknowledged + $(tail -c "+$((${ack_offset[$n]:-0} + 1))" "$work/acks.$n" | head -c "$((size - ${ack_offset[$n]:-0}))" | wc -l)))
        ack_offset[$n]=$size
    done
}

# Aborts the test if a server or a writer has exited unexpectedly.
check_alive() {
    local id
    for id in "${ids[@]}"; do
        [[ -z ${pid_of[$id]} ]] || kill -0 "${pid_of[$id]}" 2>/dev/null || die "$id exited unexpectedly"
    done
    for id in "${background_pids[@]}"; do
        kill -0 "$id" 2>/dev/null || die "a writer exited unexpectedly"
    done
}

# await_acks N: waits until a total of N messages are acknowledged.
await_acks() {
    local before=$acknowledged deadline=$((SECONDS + 120))
    while count_acks && ((acknowledged < $1)); do
        if ((acknowledged > before)); then
            before=$acknowledged deadline=$((SECONDS + 120))
        fi
        ((SECONDS < deadline)) || die "no acknowledgment for two minutes after $acknowledged messages"
        check_alive
        sample_disk
        sleep 0.05
    done
    sample_disk
}

await_healthy() {
    local deadline=$((SECONDS + 120))
    until status >/dev/null 2>&1; do
        ((SECONDS < deadline)) || { status || true; die "the cluster was not healthy within two minutes"; }
        check_alive
        sample_disk
        sleep 0.1
    done
}

# --- Workload ---------------------------------------------------------------------------------------------------------

# Each message contains its user, room and line number, padded to full length with filler that varies by line.
# shellcheck disable=SC2016  # awk code, not shell
text_function='
    BEGIN { while (length(filler) < bytes + 26) filler = filler "abcdefghijklmnopqrstuvwxyz" }
    function text(user, room, line) { return substr(user " " room " " line " " substr(filler, line % 26 + 1), 1, bytes) }'

input=() fed=()

start_writer() {
    local n=$1 user room descriptor
    read -r user room <<<"${streams[$n]}"
    mkfifo "$work/lines.$n"
    SYNCNET_KEY_FILE=$work/key.$user exec_without_pipes "$bin/syncnet" send --json --timeout 180 -u "$user" "$room" \
        <"$work/lines.$n" >"$work/acks.$n" 2>"$work/send.$n.log" &
    background_pids+=("$!")
    exec {descriptor}>"$work/lines.$n"
    input[n]=$descriptor
    pipe_fds+=("$descriptor")
    fed[n]=0
}

# feed TOTAL: supplies lines to the writers until they have received TOTAL lines between them.
feed() {
    local n user room upto
    for n in "${!streams[@]}"; do
        read -r user room <<<"${streams[$n]}"
        upto=$((($1 + n) / ${#streams[@]}))
        awk -v user="$user" -v room="$room" -v from="$((fed[n] + 1))" -v upto="$upto" -v bytes="$text_bytes" "$text_function"'
            BEGIN { for (line = from; line <= upto; line++) print text(user, room, line) }' >&"${input[n]}" &
        fed[n]=$upto
    done
}

# --- Faults -----------------------------------------------------------------------------------------------------------

slowest_stop=0

# stop ID: sends SIGTERM. The server must exit with 0 within 5 seconds.
stop() {
    local signaled_at code=0 elapsed_ms
    sample_memory "$1"
    signaled_at=$(now)
    kill -TERM "${pid_of[$1]}"
    { wait "${pid_of[$1]}" || code=$?; } 2>/dev/null
    pid_of[$1]=''
    elapsed_ms=$((($(now) - signaled_at) / 1000))
    ((elapsed_ms <= slowest_stop)) || slowest_stop=$elapsed_ms
    ((code == 0)) || die "$1 exited with $code after SIGTERM"
    ((elapsed_ms <= 5500)) || fail "$1 took $elapsed_ms ms to stop"
}

next_server=0
declare -A killed=()
# Restarts the next running server. Each server alternates between SIGKILL and SIGTERM.
restart_next_server() {
    local id=${ids[next_server % count]}
    next_server=$((next_server + 1))
    if [[ -z ${pid_of[$id]} ]]; then
        restart_next_server
    elif [[ -z ${killed[$id]:-} ]]; then
        sample_memory "$id"
        kill_server "$id"
        killed[$id]=yes event="$id killed"
        start "$id"
    else
        stop "$id"
        killed[$id]='' event="$id stopped"
        start "$id"
    fi
}

# last_log ID: prints the last log index that the server reports.
last_log() { status 2>/dev/null | sed -n "s/.*\"id\":\"$1\"[^}]*\"last_log\":\([0-9]*\).*/\1/p"; }

# first_entry ID: prints the index of the first entry in the server's log. A record header has the payload length at
# byte 0, the kind at byte 12 (3 is an entry) and the index at byte 40.
first_entry() {
    local segment at=0 header
    segment=$(find "$work/$1/log" -name '*.seg' | sort | head -n 1)
    while read -r -a header < <(od -An -v -w64 -tu4 -j "$at" -N 64 "$segment") && ((${#header[@]} == 16 && header[3] % 256 > 0)); do
        if ((header[3] % 256 == 3)); then
            echo $((header[10] + (header[11] << 32)))
            return
        fi
        at=$((at + 64 + (header[0] + 7) / 8 * 8))
    done
    echo 0
}

# Waits until the other servers have removed the entries that the offline server needs next. Otherwise its recovery
# would not exercise checkpoint transfer.
await_removal() {
    local id deadline=$((SECONDS + 15)) first
    for id in "${ids[@]}"; do
        [[ $id != "$offline" ]] || continue
        while first=$(first_entry "$id") && ((first <= offline_last_index + 1)); do
            if ((SECONDS >= deadline)); then
                fail "$id still has the entries that $offline missed (first index $first, $offline ends at $offline_last_index), so checkpoint transfer is not tested"
                break
            fi
            sleep 0.2
        done
    done
}

# --- Main -------------------------------------------------------------------------------------------------------------

# report EVENT: prints the progress and each server's disk usage.
report() {
    local id
    printf '%9d %7.1f' "$acknowledged" "$(awk -v us="$(($(now) - started_at))" 'BEGIN { print us / 1000000 }')"
    for id in "${ids[@]}"; do printf ' %9s' "$(mib "${disk[$id]:-0}")"; done
    printf '  %s\n' "$1"
}

setup_cluster endurance "$count"
write_configuration endurance <<TOML
[log]
segment_size = "$segment_size"
checkpoint_every = $checkpoint_every
retention = "$retention"
TOML
start_all
await_preferred_leader

printf '%d messages of %d bytes, %d servers, retention %s, segment size %s, a checkpoint every %d entries\n' \
    "$messages" "$text_bytes" "$count" "$retention" "$segment_size" "$checkpoint_every"
printf '%9s %7s' messages seconds
for id in "${ids[@]}"; do printf ' %9s' "$id"; done
printf '  (MiB on disk)\n'

started_at=$(now)
for n in "${!streams[@]}"; do start_writer "$n"; done

for ((step = 1; step <= steps; step++)); do
    before=$acknowledged total=$((messages * step / steps)) catching_up=''
    if ((step == steps / 4 + 1)); then
        await_healthy
        offline_last_index=$(last_log "$offline")
        stop "$offline"
        report "$offline is offline"
    elif ((step == steps * 3 / 4 + 1)); then
        await_removal
        restarted_at=$(now)
        start "$offline"
        catching_up=yes
        report "$offline restarted"
    fi
    feed "$total"
    await_acks $((before + (total - before) / 4))
    restart_next_server
    await_acks "$total"
    if [[ -n $catching_up ]]; then
        await_healthy
        event+="; $offline caught up after $(awk -v us="$(($(now) - restarted_at))" 'BEGIN { printf "%.1f", us / 1000000 }') s"
    fi
    report "$event"
done

for descriptor in "${pipe_fds[@]}"; do exec {descriptor}>&-; done
pipe_fds=()
for n in "${!streams[@]}"; do
    code=0
    wait "${background_pids[$n]}" || code=$?
    ((code == 0)) || fail "writer '${streams[$n]}' exited with $code"
done
background_pids=()
finished_at=$(now)
await_healthy

# --- Verification -----------------------------------------------------------------------------------------------------

compare_histories "${rooms[@]}"

# verify ROOM: checks the acknowledgments against server1's history. Each writer's lines must be acknowledged once, in
# order, with increasing sequence numbers. The history must have exactly those lines, except for what retention removed.
verify() {
    local n files=()
    for n in "${!streams[@]}"; do
        [[ ${streams[$n]} == *" $1" ]] && files+=("user=${streams[$n]% *}" "$work/acks.$n")
    done
    awk -v room="$1" -v bytes="$text_bytes" "$text_function"'
        function number(key) { return match($0, "\"" key "\":[0-9]+") ? substr($0, RSTART + length(key) + 3, RLENGTH - length(key) - 3) + 0 : -1 }
        function report_error(message) { if (bad++ < 5) print room ": " message; }
        !history {
            line = number("line"); seq = number("seq")
            if (seq < 1) report_error("rejected: " $0)
            if (line != lines[user] + 1) report_error(user ": line " line " was acknowledged after line " lines[user] + 0)
            if (seq <= last[user]) report_error(user ": line " line " has sequence number " seq ", expected more than " last[user])
            if (seq in owner) report_error(seq " was acknowledged twice")
            lines[user] = line; last[user] = seq; owner[seq] = user; at[seq] = line; acknowledged++
            next
        }
        /"gap":/ {
            if (read || number("from") != 1) report_error("unexpected gap: " $0)
            removed = next_seq = number("to"); next
        }
        {
            seq = number("seq"); read++
            if (seq != next_seq + 1) report_error(seq " follows " next_seq)
            next_seq = seq
            if (!(seq in owner)) report_error(seq " was never acknowledged: " substr($0, 1, 120))
            else if (!index($0, "\"user\":\"" owner[seq] "\",") || !index($0, "\"text\":\"" text(owner[seq], room, at[seq]) "\""))
                report_error(seq " is not line " at[seq] " of " owner[seq] ": " substr($0, 1, 120))
        }
        END {
            if (next_seq != acknowledged) report_error("history ends at " next_seq + 0 ", but " acknowledged " messages were acknowledged")
            printf "%s: %d acknowledged, %d removed, %d read\n", room, acknowledged, removed, read
            exit bad > 0
        }' "${files[@]}" history=1 "$work/history.$1.server1"
}

echo
trimmed_rooms=0
for room in "${rooms[@]}"; do
    verify "$room" || fail "the history of $room does not match the acknowledgments"
    if head -n 1 "$work/history.$room.server1" | grep -q '"gap":'; then trimmed_rooms=$((trimmed_rooms + 1)); fi
done
((trimmed_rooms > 0)) || fail "retention did not remove any messages"
((acknowledged == messages)) || fail "$acknowledged of $messages messages were acknowledged"

sample_disk
for id in "${ids[@]}"; do
    sample_memory "$id"
    printf '%s: peak disk %s MiB, final disk %s MiB, peak memory %s MiB\n' "$id" \
        "$(mib "${disk_max[$id]}")" "$(mib "${disk[$id]}")" "$(mib $((${rss_max[$id]} * 1024)))"
    ((${disk_max[$id]} <= disk_limit)) || fail "$id used more than $(mib "$disk_limit") MiB of disk"
    if [[ -n $(find "$work/$id/quarantine" -mindepth 1 2>/dev/null) ]]; then fail "$id quarantined a file although no corruption was injected"; fi
    if grep -q 'differs from ours at index' "$work/$id.log"; then fail "$id reported a state mismatch with another server"; fi
done
awk -v messages="$messages" -v us="$((finished_at - started_at))" -v stop="$slowest_stop" -v disk_limit="$(mib "$disk_limit")" 'BEGIN {
    printf "%.1f seconds, %.0f messages/s; slowest shutdown %d ms; disk usage limit %s MiB\n",
        us / 1000000, messages * 1000000 / us, stop, disk_limit }'
finish
