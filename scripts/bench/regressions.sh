#!/usr/bin/env bash
#
# Compares writes, uploads and failover with another release, on temporary clusters of three servers on this machine.
#
#   EARLIER=DIRECTORY scripts/bench/regressions.sh [--runs N] [--seconds N] [--mib N]
#
# EARLIER has the optimized programs of that release, which take turns with these. Each run (default: 5) writes to a new
# closed TLS cluster for some seconds (default: 15) at each load, and uploads a file (default: 128 MiB). Prints the medians and
# ranges, and reports each median that is more than 10% worse. Requires jq.

set -euo pipefail
export LC_ALL=C
# shellcheck source=../test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../test/trial.sh"

runs=5 seconds=15 mib=128
parse_counts 'runs seconds mib' "$@"
command -v jq >/dev/null || { echo "install jq" >&2; exit 2; }
[[ -x ${EARLIER:-}/syncnetd ]] || { echo "set EARLIER to a directory with the programs of another release" >&2; exit 2; }

# measure NAME DIRECTORY: runs the programs in the directory, and appends a time to each of the files NAME.*.
measure() {
    local bin=$2 results=$work/$1 leader=(-s "127.0.0.1:$((base + 3))") started load
    start_closed
    await_preferred_leader
    for load in 1:1 4:64 64:1024; do
        bench publish "${leader[@]}" --connections "${load%:*}" --in-flight "${load#*:}" --seconds "$seconds" |
            jq '1e6 / .messages_per_s' >>"$results.${load#*:}"
    done
    # The upload comes last, because the disk stays busy after it.
    started=$(now)
    "$bin/syncnet" send "${leader[@]}" --file "$work/file.bin" lobby >/dev/null || die "$1: the upload failed"
    echo $((($(now) - started) / 1000)) >>"$results.upload"
    await_all_copies
    echo $((($(now) - started) / 1000)) >>"$results.copied"
    discard_servers
    SYNCNET_SERVERS='' bench failover --runs 1 | jq .gap_median_ms >>"$results.killed"
    SYNCNET_SERVERS='' bench failover --runs 1 --hang | jq .gap_median_ms >>"$results.frozen"
}

describe() {
    printf '%.1f (%.1f-%.1f)' "$(median "$1")" "$(sort -g "$work/$1" | sed -n 1p)" "$(sort -g "$work/$1" | tail -n 1)"
}

# compare FIGURE TITLE
compare() {
    printf '%-36s %-26s %s\n' "$2" "$(describe "current.$1")" "$(describe "earlier.$1")"
    awk "BEGIN { exit $(median "current.$1") > 1.1 * $(median "earlier.$1") }" || miss "$2"
}

setup_cluster regressions 3
file_limits "$mib" | write_closed_configuration regressions
head -c "${mib}M" /dev/urandom >"$work/file.bin"
sync -f "$work"

for ((run = 0; run < runs; run++)); do
    measure earlier "$EARLIER"
    measure current "$bin"
done

printf '%-36s %-26s %s\n' '' current earlier
compare upload 'Upload, ms'
compare copied 'Upload until three copies, ms'
for load in 1 64 1024; do compare "$load" "$load in flight, us per message"; done
compare killed 'Leader killed, pause in ms'
compare frozen 'Leader frozen, pause in ms'
