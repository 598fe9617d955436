#!/bin/sh
#
# Repeatedly simulates power loss under real servers (profile `checked`) while two clients post. After every few power cuts,
# checks that every server can read all acknowledged messages. Prints coverage at the end. Fails if a message is lost, if a
# server exits or detects corruption, or if a run of 100 or more cuts does not cover every kind of cut and data loss.
#
#   scripts/test/power_cuts.sh [--cuts N] [--seed N] [--mixed VERSION]
#
# Defaults: 1000 cuts, seed 1. Every 100 cuts, a new cluster starts with the next seed. Each cut takes about a second.
# --mixed runs every other server with the release of that commit.
# Requires /dev/fuse, and either root or fusermount3 (package fuse3).

set -eu
cd "$(dirname "$(readlink -f "$0")")/../.."
usage="usage: scripts/test/power_cuts.sh [--cuts N] [--seed N] [--mixed VERSION]"
cuts=1000
seed=1
while [ $# -gt 0 ]; do
    [ $# -ge 2 ] || { echo "$usage" >&2; exit 2; }
    [ "$1" = --mixed ] || case "$2" in
        ''|*[!0-9]*) echo "$usage" >&2; exit 2 ;;
    esac
    case "$1" in
        --cuts) cuts=$2 ;;
        --seed) seed=$2 ;;
        --mixed) SYNCNET_MIXED_WITH=$(scripts/release/build_release.sh "$2"); export SYNCNET_MIXED_WITH ;;
        *) echo "$usage" >&2; exit 2 ;;
    esac
    shift 2
done
echo "$cuts power cuts, starting at seed $seed"
if SYNCNET_CUTS=$cuts SYNCNET_SEED=$seed cargo test --profile checked --quiet --locked --test faults power_cuts::many -- --exact --ignored --nocapture; then
    echo "passed: no acknowledged message was lost"
else
    echo "failed: data was lost, coverage was too low, or FUSE is unavailable; see the output above" >&2
    exit 1
fi
