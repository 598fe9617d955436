#!/bin/sh
#
# Runs the model checker on three servers in the profile `checked`. It explores every order of frame deliveries, syncs,
# timeouts, link failures, crashes and reads.
#
#   scripts/test/explore.sh [--depth N] [--election highest|lcr] [--root NAME] [--bounds LIST] [--states N] [--seconds N]
#
#   --depth N      Number of steps from each initial state [default: 20]
#   --election E   Check only this election mode
#   --root NAME    Start only from this initial state: gathered, settled, committed, announced, orphaned,
#                  divergent, figure8, onevoter, growing or shrinking
#   --bounds LIST  Maximum count of each event, such as crashes=2,timeouts=1. The other events are resets, timers,
#                  proposals, reads, stops, changes and heartbeats. Unlisted events never occur. [default: the bounds of `cargo test`]
#   --states N     Stop a search after N states [default: 40000000, which needs about 6 GB]
#   --seconds N    Stop a search after N seconds [default: no limit]
#
# Each search prints its coverage and the number of new states at each depth. If an invariant is violated, the search
# stops and prints the shortest trace that leads to the violation.

set -eu
script=$(readlink -f "$0")
cd "$(dirname "$script")/../.."
usage() {
    sed -n 's|^#  *scripts/|usage: scripts/|p' "$script" >&2
    exit 2
}
depth=20
states=40000000
election='' root='' bounds='' seconds=''
while [ $# -gt 0 ]; do
    [ $# -ge 2 ] || usage
    case "$1" in
        --depth) depth=$2 ;;
        --election) election=$2 ;;
        --root) root=$2 ;;
        --bounds) bounds=$2 ;;
        --states) states=$2 ;;
        --seconds) seconds=$2 ;;
        *) usage ;;
    esac
    shift 2
done
if SYNCNET_EXPLORE_DEPTH=$depth SYNCNET_EXPLORE_STATES=$states SYNCNET_EXPLORE_ELECTION=$election SYNCNET_EXPLORE_ROOT=$root \
    SYNCNET_EXPLORE_BOUNDS=$bounds SYNCNET_EXPLORE_SECONDS=$seconds \
    cargo test --profile checked --quiet --test simulator exhaustive::deeper -- --exact --ignored --nocapture; then
    echo "passed: no invariant was violated"
else
    echo "failed: an invariant was violated or the search could not run; see the output above" >&2
    exit 1
fi
