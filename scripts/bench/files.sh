#!/usr/bin/env bash
#
# Measures uploads and downloads with a temporary cluster of three servers on this machine, whose links are encrypted.
#
#   scripts/bench/files.sh [--mib N] [--runs N] [--rate N]
#
# Each run (default: 3) first hashes, writes and syncs three local copies of a file of N MiB (default: 1024) in parallel,
# which is the baseline. Then it uploads and downloads the file with `syncnet`, and with curl, each on a new cluster.
# During the upload, it posts messages at a fixed rate (default: 200 per second), and measures their latency from the
# scheduled time. Prints the medians with their targets. The temporary directory needs five times
# the size of the file. Requires curl, jq and Python 3.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

mib=1024 runs=3 rate=200
parse_counts 'mib runs rate' "$@"
{ command -v curl && command -v jq && command -v python3; } >/dev/null || { echo "install curl, jq and python3" >&2; exit 2; }

seconds_since() { awk -v us=$(($(now) - $1)) 'BEGIN { printf "%.3f\n", us / 1e6 }'; }

highest() { sort -g "$work/$1" | tail -n 1; }

# Waits until small synced writes have been quick for three seconds. A disk that discards the blocks of the previous step's
# deleted files can stall for several seconds afterwards, which would be charged to the next step.
await_idle_disk() {
    sync -f "$work"
    python3 - "$work/probe" <<'PYTHON'
import os, sys, time

probe = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT | os.O_DSYNC)
began = quiet_since = time.monotonic()
while (now := time.monotonic()) < min(quiet_since + 3, began + 60):
    os.pwrite(probe, bytes(512), 0)
    if time.monotonic() - now > 0.02:
        quiet_since = time.monotonic()
    time.sleep(0.01)
PYTHON
}

# Python's hashlib uses OpenSSL's SHA-256, and releases the interpreter lock, as reads and writes do.
baseline() {
    await_idle_disk
    python3 - "$work/file.bin" >>"$work/baseline" <<'PYTHON'
import concurrent.futures, hashlib, os, sys, time

def copy(target):
    digest, buffer = hashlib.sha256(), memoryview(bytearray(256 << 10))
    with open(sys.argv[1], "rb", buffering=0) as source, open(target, "wb") as out:
        while length := source.readinto(buffer):
            digest.update(buffer[:length])
            out.write(buffer[:length])
        out.flush()
        os.fdatasync(out.fileno())

targets = [f"{sys.argv[1]}.{n}" for n in range(3)]
began = time.monotonic()
with concurrent.futures.ThreadPoolExecutor(3) as pool:
    list(pool.map(copy, targets))
print(f"{time.monotonic() - began:.3f}")
for target in targets:
    os.remove(target)
PYTHON
}

# chat SECONDS: becomes a process that posts messages until then or until SIGINT, and writes its report to chat.json.
chat() {
    exec "$bin/syncnetctl" bench publish --json --timeout 30 --rate "$rate" --seconds "$1" >"$work/chat.json" 2>>"$work/bench.log"
}

# record_latency NAME: appends the latencies of the last report to the files NAME.p99 and NAME.max.
record_latency() {
    local field
    for field in p99 max; do jq -e ".latency_ms.$field" "$work/chat.json" >>"$work/$1.$field"; done
}

term() { status | jq -e '[.servers[].term] | max'; }

# memory ID FIELD: prints a field of a server's status in KiB.
memory() { awk -v field="$2:" '$1 == field { print $2 }' "/proc/${pid_of[$1]}/status"; }

# The leader receives the upload, because that is the worst case for messages. A follower serves the download.
upload_syncnet() {
    "$bin/syncnet" send --only -s "127.0.0.1:$((base + 3))" --timeout 60 --file "$work/file.bin" files
}

download_syncnet() {
    "$bin/syncnet" tail --only -s "127.0.0.1:$((base + 1))" --no-follow --after 0 --download "$work/downloads" files
}

upload_curl() {
    curl -sS --fail-with-body --noproxy '*' -T "$work/file.bin" -H 'Filename: file.bin' "http://127.0.0.1:$((base + 13))/files"
}

download_curl() {
    local path
    path=$(jq -er '.attachment.url | sub("^http://[^/]*"; "")' "$work/upload.log")
    curl -sSf --noproxy '*' -o "$work/downloads/file.bin" "http://127.0.0.1:$((base + 11))$path"
}

# transfer CLIENT: measures an upload and a download on a new cluster, and appends the results to the files CLIENT.*.
transfer() {
    local client=$1 id began first_term last_term
    local -A resident
    start_all
    await_preferred_leader
    await_idle_disk
    (chat 5) || die "syncnetctl bench publish failed"
    record_latency idle
    first_term=$(term)
    for id in "${ids[@]}"; do resident[$id]=$(memory "$id" VmRSS); done

    chat 3600 &
    background_pids=($!)
    began=$(now)
    "upload_$client" >"$work/upload.log" 2>>"$work/client.log" || die "the upload with $client failed"
    seconds_since "$began" >>"$work/$client.acknowledged"
    await_all_copies
    seconds_since "$began" >>"$work/$client.copied"
    kill -INT "${background_pids[0]}"
    wait "${background_pids[0]}" || die "syncnetctl bench publish failed during the upload"
    background_pids=()
    record_latency "$client"

    mkdir "$work/downloads"
    began=$(now)
    "download_$client" >>"$work/client.log" 2>&1 || die "the download with $client failed"
    seconds_since "$began" >>"$work/$client.download"
    cmp "$work/file.bin" "$work"/downloads/* || die "$client has downloaded other bytes"

    last_term=$(term)
    echo $((last_term - first_term)) >>"$work/$client.elections"
    for id in "${ids[@]}"; do echo $(($(memory "$id" VmHWM) - resident[$id])) >>"$work/$client.$id"; done
    printf '  %-8s acknowledged %s s, three copies %s s, download %s s, term %s to %s\n' "$client" \
        "$(tail -n 1 "$work/$client.acknowledged")" "$(tail -n 1 "$work/$client.copied")" \
        "$(tail -n 1 "$work/$client.download")" "$first_term" "$last_term"
    printf '           chat p99 %.1f ms, maximum %.1f ms\n' "$(tail -n 1 "$work/$client.p99")" "$(tail -n 1 "$work/$client.max")"
    for id in "${ids[@]}"; do
        kill_server "$id"
        rm -rf "${work:?}/$id"
    done
    rm -rf "$work/downloads"
}

# check LABEL VALUE UNIT OPERATOR TARGET
check() {
    local verdict=ok
    awk -v value="$2" -v target="$5" "BEGIN { exit !(value $4 target) }" || verdict=MISSED
    printf '%-50s %8.2f %-4s target %-2s %-4s %s\n' "$1" "$2" "$3" "$4" "$5" "$verdict"
}

quotient() { awk -v a="$1" -v b="$2" 'BEGIN { print a / b }'; }

# speed LABEL NAME
speed() { printf '%-50s %8.2f s  %8.1f MiB/s\n' "$1" "$(median "$2")" "$(quotient "$mib" "$(median "$2")")"; }

setup_cluster files 3
export SYNCNET_KEY_FILE=$work/key SYNCNET_USER=uploader
file_limits "$mib" | write_configuration files
add_secret
head -c $((mib << 20)) /dev/urandom >"$work/file.bin"

for ((run = 1; run <= runs; run++)); do
    baseline
    echo "Run $run: baseline $(tail -n 1 "$work/baseline") s"
    transfer syncnet
    transfer curl
done

printf '\n%d MiB, medians of %d runs; memory and elections are the highest of any run\n' "$mib" "$runs"
speed "baseline: three local copies" baseline
printf '%-50s %8.2f ms\n' "idle: chat p99 at $rate messages/s" "$(median idle.p99)"
for client in syncnet curl; do
    echo
    speed "$client: upload until acknowledged" "$client.acknowledged"
    speed "$client: upload until three copies exist" "$client.copied"
    speed "$client: download" "$client.download"
    for stage in acknowledged copied; do
        check "$client: throughput / baseline, $stage" "$(quotient "$(median baseline)" "$(median "$client.$stage")")" '' '>=' 0.5
    done
    check "$client: chat p99 during the upload" "$(median "$client.p99")" ms '<' 50
    printf '%-50s %8.2f ms\n' "$client: slowest message of any run" "$(highest "$client.max")"
    for id in "${ids[@]}"; do
        check "$client: growth of the peak memory of $id" "$(quotient "$(highest "$client.$id")" 1024)" MiB '<' 32
    done
    check "$client: elections" "$(highest "$client.elections")" '' == 0
done
finish
