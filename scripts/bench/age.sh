#!/usr/bin/env bash
#
# Ages a temporary cluster of three servers with default settings, verifies 1,000 sampled messages, and benchmarks it.
#
#   scripts/bench/age.sh [--keep DIR] [DIVISOR]
#
# Creates 500 accounts, 5,000 rooms, 10 million messages, 500,000 edits, 300,000 deletions and 200,000 files, divided by
# DIVISOR (1 to 1000; default: 1). The full size needs about 12 GB. Fails if a request is refused or an answer is wrong,
# and reports missed targets. Requires jq.
#
# --keep puts the cluster in DIR. If DIR has an aged cluster already, only the verification and the benchmark run.
# BIN or SYNCNET_BIN is a directory with prebuilt binaries, and AGING_DRIVER a prebuilt benches/aging.

set -euo pipefail
export LC_ALL=C
SYNCNET_BIN=${BIN:-${SYNCNET_BIN:-}}
script=$(readlink -f "${BASH_SOURCE[0]}")
# shellcheck source=../test/trial.sh
source "$(dirname "$script")/../test/trial.sh"

divisor=1 directory=''
while (($# > 0)); do
    case $1 in
    --keep)
        directory=$(readlink -m "${2:?--keep requires a directory}")
        shift
        ;;
    [1-9] | [1-9][0-9] | [1-9][0-9][0-9] | 1000) divisor=$1 ;;
    -h | --help)
        sed -n '3,/^$/s/^# \{0,1\}//p' "$script"
        exit 0
        ;;
    *)
        echo "invalid argument $1; see --help" >&2
        exit 2
        ;;
    esac
    shift
done
command -v jq >/dev/null || { echo "install jq" >&2; exit 2; }
if [[ -e $directory && ! -f $directory/samples.json && -n $(ls -A "$directory") ]]; then
    echo "$directory is not empty, and has no completely aged cluster; remove it or choose another" >&2
    exit 2
fi

progress() { printf '%3d:%02d %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$1"; }

# await INTERVAL COMMAND…: repeats a command until it succeeds, for up to two hours.
await() {
    local id deadline=$((SECONDS + 7200))
    until "${@:2}" >/dev/null 2>"$work/await.log"; do
        ((SECONDS < deadline)) || die "timed out: ${*:2}"
        for id in "${ids[@]}"; do kill -0 "${pid_of[$id]}" || die "$id has exited"; done
        sleep "$1"
    done
}

# record TITLE UNIT TARGET VALUE…: adds a row to the table. TARGET applies to the median, and may be empty.
record() {
    printf '%s\n' "${@:4}" | sort -g >"$work/values"
    echo "$1|$(median values)|$(tail -n 1 "$work/values")|$2|$3" >>"$work/table"
}

# record_memory WHEN ID…
record_memory() {
    local id field
    for id in "${@:2}"; do
        for field in Peak:VmHWM Resident:VmRSS; do
            record "${field%:*} memory of $id $1" MiB 768 \
                "$(awk -v "name=${field#*:}:" '$1 == name { print int($2 / 1024) }' "/proc/${pid_of[$id]}/status")"
        done
    done
}

# query FILTER: applies a jq filter to the status, also if the cluster is degraded.
query() { { status || true; } | jq -en "input | $1"; }

# shellcheck disable=SC2317  # called by await
is_indexed() {
    local index
    for index in "$work"/server?/log/*.idx; do
        [[ ! -e $index || (-e ${index%.idx}.wrd && -e ${index%.idx}.amd) ]] || return 1
    done
}

# A server answers this read only once it has applied everything that was committed.
await_server1() {
    await 0.02 "$bin/syncnet" tail --only -s "127.0.0.1:$((base + 1))" --no-follow --last 1 public-0
}

# verify COUNT WHEN SERVER…
verify() {
    progress "Verifying $1 samples $2"
    "$driver" verify "$work/samples.json" "$1" "$bin/syncnet" "${@:3}" || fail "the verification $2"
}

measure_restarts() {
    local began one=() all=()
    for _ in 1 2 3; do
        kill_server server1
        began=$(now)
        start server1
        await_server1
        one+=($((($(now) - began) / 1000)))
        kill_all
        began=$(now)
        start_all
        "$bin/syncnet" send -u bench restarts again >/dev/null 2>>"$work/send.log" || die "cannot post after a restart"
        all+=($((($(now) - began) / 1000)))
        await_preferred_leader
    done
    record "Restart of one server, until it answers a read" ms 3000 "${one[@]}"
    record "Restart of all, until a message is stored" ms 3000 "${all[@]}"
}

measure_catching_up() {
    local began term highest_term='[.servers[].term] | max'
    term=$(query "$highest_term")
    kill_server server1
    rm -rf "$work/server1"
    sync -f "$work"
    began=$SECONDS
    start server1
    await_server1
    record "Wiped server: until it has the log" s '' $((SECONDS - began))
    progress "Waiting for its files"
    await 1 query 'all(.servers[]; .files.missing == 0)'
    record "Wiped server: until it also has the files" s '' $((SECONDS - began))
    await_preferred_leader
    record "Wiped server: elections" '' 0 $(($(query "$highest_term") - term))
}

print_table() {
    local title middle highest unit target format='%-50s %12s %12s %10s %s\n' missed
    # shellcheck disable=SC2059
    printf "\n$format" '' Median Highest Target ''
    while IFS='|' read -r title middle highest unit target; do
        missed=$(awk "BEGIN { if ($middle > ${target:-$middle}) print \"MISSED\" }")
        # shellcheck disable=SC2059
        printf "$format" "$title" "$middle $unit" "$highest $unit" "${target:+$target $unit}" "$missed"
    done <"$work/table"
}

driver=${AGING_DRIVER:-}
if [[ -z $driver ]]; then
    # A benchmark enables more features of the dependencies, so separate builds would compile the library twice.
    driver=$(cd "$root" && cargo build --release --locked --bins --bench aging --target-dir target \
        --message-format json-render-diagnostics | jq -r 'select(.target.name == "aging") | .executable')
    SYNCNET_BIN=$bin
fi
if [[ -f $directory/samples.json ]]; then
    # The log has the servers' addresses.
    # shellcheck disable=SC2317  # called by setup_cluster
    choose_ports() { base=$(<"$directory/base-port"); }
fi
setup_cluster aging 3
if [[ -n $directory ]]; then
    mkdir -p "$directory"
    rmdir "$work"
    keep=yes work=$directory
fi
bin=$(readlink -f "$bin")
echo "$base" >"$work/base-port"
write_configuration aging </dev/null
export XDG_CONFIG_HOME=$work/home XDG_STATE_HOME=$work/home
endpoints=()
for n in 1 2 3; do endpoints+=("127.0.0.1:$((base + n)),127.0.0.1:$((base + 10 + n))"); done
rm -f "$work/table"
SECONDS=0
start_all
# With a cold page cache, a kept cluster takes minutes to check its files.
await 1 status
await_preferred_leader
await 0.1 query 'all(.servers[]; .feature_level == .supported_level)'

if [[ ! -f $work/samples.json ]]; then
    progress "Aging the cluster to 1/$divisor of the full size"
    "$driver" generate "$work/samples.json" "$divisor" "${endpoints[@]}" || die "cannot age the cluster"
    record Aging s '' "$SECONDS"
fi
aged=$SECONDS
# This is one of each category. A search may have to read the whole log.
verify 9 "without waiting for the indexes" "${endpoints[@]}"
progress "Waiting for the indexes"
await 1 is_indexed
record "Building the remaining indexes" s '' $((SECONDS - aged))
record "Data directory" MiB '' "$(du -sm "$work/server3" | cut -f 1)"
progress "Timing reads"
"$driver" measure "$work/samples.json" "${endpoints[1]}" | tee -a "$work/table" | sed 's/^/  /' || fail "timing reads"
verify 1000 "with the indexes" "${endpoints[@]}"
record_memory "before a restart" "${ids[@]}"
progress "Timing restarts"
measure_restarts
progress "Wiping server1"
measure_catching_up
verify 9 "at the wiped server" "${endpoints[0]}"
record_memory "after catching up" "${ids[@]}"
progress Done
print_table
finish
