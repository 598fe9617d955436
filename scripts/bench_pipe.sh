#!/usr/bin/env bash
#
# Measures how long `syncnet send` takes to post the lines of a pipe, on a temporary cluster of three servers on this machine.
#
#   [EARLIER=DIRECTORY] scripts/bench_pipe.sh [--lines N] [--runs N]
#
# Pipes 200,000 lines of 100 bytes by default, with and without --tee, each time to new servers. EARLIER has the optimized
# programs of another release, whose client and servers take turns with these. Prints the median and the range of five runs, and
# reports if EARLIER is faster. Fails if a line is missing.

set -euo pipefail
export LC_ALL=C
# shellcheck source=test/trial.sh
source "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/test/trial.sh"

lines=200000 runs=5
parse_counts 'lines runs' "$@"

# measure NAME DIRECTORY OPTION…: appends the milliseconds that the programs in the directory need to NAME.
measure() {
    local started
    daemon=$2/syncnetd
    start_all
    await_preferred_leader
    started=$(now)
    # A file would not count as a pipe.
    # shellcheck disable=SC2002
    cat "$work/lines" | "$2/syncnet" send "${@:3}" lobby >/dev/null || die "$1: syncnet send failed"
    echo $((($(now) - started) / 1000)) >>"$work/$1"
    "$bin/syncnet" tail --json --last 1 --no-follow lobby | grep -q "\"seq\":$lines," || fail "$1: lines are missing"
    discard_servers
}

setup_cluster pipe 3
write_configuration pipe </dev/null
export HOME=$work/home XDG_STATE_HOME=$work/home XDG_CONFIG_HOME=$work/home
seq -f %099.0f "$lines" >"$work/lines"

for ((run = 0; run < runs; run++)); do
    [[ -z ${EARLIER:-} ]] || measure earlier "$EARLIER"
    measure send "$bin"
    measure tee "$bin" --tee
done

for name in send tee ${EARLIER:+earlier}; do
    printf '%-8s %6.0f ms (%s)\n' "$name" "$(median "$name")" "$(sort -n "$work/$name" | sed -n '1p;$p' | paste -sd -)"
done
[[ -z ${EARLIER:-} ]] || awk "BEGIN { exit $(median send) > $(median earlier) }" || miss "the earlier release is faster"
finish
