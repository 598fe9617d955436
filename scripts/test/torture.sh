#!/bin/sh
#
# Repeatedly injects every kind of fault into clusters of real processes (profile `checked`) in separate network namespaces,
# while clients post and read. Prints the pause that each fault caused, and a summary table. Fails if an invariant is
# violated or if a kind of fault never occurred; covering all kinds takes about three minutes.
# Requires root, ip, nft, nsenter and loop devices.
#
#   scripts/test/torture.sh [--minutes M] [--seed N] [--servers 3|5] [--only TEXT] [--mixed VERSION]
#
# --mixed runs every other server with the release of that commit.
# --only selects the faults whose names contain TEXT. The seed determines the faults and their order, but their timing
# depends on the machine. Temporary resources are named syncnet-rig-PID-N and are removed on exit, or by the next run if
# this one is killed. The server logs of the last cluster are kept in target/torture.

set -eu
cd "$(dirname "$(readlink -f "$0")")/../.."
usage="usage: scripts/test/torture.sh [--minutes M] [--seed N] [--servers 3|5] [--only TEXT] [--mixed VERSION]"
minutes=10
seed=$(date +%s)
servers=3
only=
while [ $# -gt 0 ]; do
    case "$1" in
        --minutes|--seed|--servers|--only|--mixed) [ $# -ge 2 ] || { echo "$usage" >&2; exit 2; } ;;
        *) echo "$usage" >&2; exit 2 ;;
    esac
    [ "$1" = --only ] || [ "$1" = --mixed ] || case "$2" in
        ''|*[!0-9]*) echo "$usage" >&2; exit 2 ;;
    esac
    case "$1" in
        --minutes) minutes=$2 ;;
        --seed) seed=$2 ;;
        --servers) servers=$2 ;;
        --only) only=$2 ;;
        --mixed) SYNCNET_MIXED_WITH=$(scripts/release/build_release.sh "$2"); export SYNCNET_MIXED_WITH ;;
    esac
    shift 2
done
case "$servers" in
    3|5) ;;
    *) echo "$usage" >&2; exit 2 ;;
esac
[ "$minutes" -gt 0 ] || { echo "$usage" >&2; exit 2; }
rm -rf target/torture
echo "$minutes minutes, $servers servers, seed $seed"
if SYNCNET_MINUTES=$minutes SYNCNET_SEED=$seed SYNCNET_SERVERS=$servers SYNCNET_ONLY=$only SYNCNET_LOGS=$PWD/target/torture \
    cargo test --profile checked --locked --quiet --test faults torture::long -- --exact --ignored --nocapture; then
    echo "passed: no invariant was violated in $minutes minutes"
else
    echo "failed: see the output above. To repeat these faults: scripts/test/torture.sh --minutes $minutes --servers $servers --seed $seed" >&2
    exit 1
fi
