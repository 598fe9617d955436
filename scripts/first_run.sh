#!/usr/bin/env bash
#
# Measures the first run: the time from scripts/demo.sh to the web UI's address, for the last commit. Compares it with
# the release build of 30973f4, which was the first step of that release's quick start.
#
#   scripts/first_run.sh [--runs N]
#
# The two alternate, N times each (default: 3), always in a new directory and with the dependencies already downloaded.
# Exits with 1 unless the median first run takes at most half as long. Run it on an idle machine, with the demo's ports free.

set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."

baseline=30973f4
runs=3
if [[ $# -eq 2 && $1 == --runs && $2 =~ ^[1-9][0-9]*$ ]]; then
    runs=$2
elif [[ $# -gt 0 ]]; then
    echo "usage: scripts/first_run.sh [--runs N]"
    [[ $1 == --help || $1 == -h ]] && exit 0
    exit 2
fi

# These would change the builds, or reuse an earlier one.
unset SYNCNET_BIN RUSTFLAGS RUSTC_WRAPPER CARGO_INCREMENTAL CARGO_TARGET_DIR "${!CARGO_PROFILE_@}" "${!CARGO_BUILD_@}"
work=$(mktemp -d)
demo=
trap '[[ -z $demo ]] || kill "$demo" 2>/dev/null; rm -rf "$work"' EXIT

fail() {
    tail -n 20 "$work/log" >&2
    echo "$1" >&2
    exit 1
}

build_baseline() {
    (cd "$work/source" && cargo build --release --locked --bins) >"$work/log" 2>&1 || fail "cannot build $baseline"
}

start_demo() {
    "$work/source/scripts/demo.sh" >"$work/log" 2>&1 &
    demo=$!
    until grep -qs '^ *http://' "$work/log"; do
        kill -0 "$demo" 2>/dev/null || fail "the demo exited"
        sleep 0.25
    done
    grep -qw HEALTHY "$work/log" || fail "the demo cluster is not healthy"
}

# measure COMMIT FUNCTION: unpacks the commit, runs the function, and appends its duration to the file $work/FUNCTION.
measure() {
    rm -rf "$work/source" "$work/log"
    mkdir "$work/source"
    git archive "$1" | tar -x -C "$work/source"
    (cd "$work/source" && cargo fetch --locked --quiet)
    local started=$SECONDS
    "$2"
    echo "$2: $((SECONDS - started)) s"
    echo "$((SECONDS - started))" >>"$work/$2"
}

# median FUNCTION: prints the median of the function's durations.
median() {
    sort -n "$work/$1" | awk '{ time[NR] = $1 } END { print (time[int((NR + 1) / 2)] + time[int(NR / 2) + 1]) / 2 }'
}

head=$(git rev-parse --short HEAD)
echo "$(nproc) cores, $(rustc --version)"
for ((run = 0; run < runs; run++)); do
    measure "$baseline" build_baseline
    measure "$head" start_demo
    kill "$demo"
    wait "$demo"
    demo=
done
awk -v old="$(median build_baseline)" -v new="$(median start_demo)" -v baseline="$baseline" -v head="$head" 'BEGIN {
    printf "medians: release build of %s %g s, first run of %s %g s (%.0f%%)\n", baseline, old, head, new, 100 * new / old
    exit new > old / 2
}'
