#!/bin/sh
#
# Runs many simulator seeds on all cores in a release build, and prints their coverage and speed. Fails if a seed
# violates an invariant, or if any fault occurred too rarely for the number of seeds.
#
#   scripts/simulate.sh [--mix standard|swarm|authorization|alerts|membership|files|file-access|homes|health|erasure|integrations|aging|delivery|both] [--seeds N] [--from SEED] [--jobs N]
#
# --seeds applies to each mix. To minimize the faults of a failing seed:
#
#   scripts/simulate.sh --shrink SEED --mix standard|swarm|early|authorization|alerts|membership|files|file-access|homes|health|erasure|integrations|aging|delivery

set -eu
cd "$(dirname "$(readlink -f "$0")")/.."
usage="usage: scripts/simulate.sh [--mix standard|swarm|authorization|alerts|membership|files|file-access|homes|health|erasure|integrations|aging|delivery|both] [--seeds N] [--from SEED] [--jobs N] | --shrink SEED --mix MIX"
mix=both
seeds=1000
from=1000000000000 # FIRST_BATCHING_SEED
shrink=
jobs=$(nproc 2>/dev/null || echo 1)
while [ $# -gt 0 ]; do
    case "$1" in
        --mix|--seeds|--from|--jobs|--shrink) [ $# -ge 2 ] || { echo "$usage" >&2; exit 2; } ;;
        *) echo "$usage" >&2; exit 2 ;;
    esac
    case "$1" in
        --mix) mix=$2 ;;
        --seeds) seeds=$2 ;;
        --from) from=$2 ;;
        --jobs) jobs=$2 ;;
        --shrink) shrink=$2 ;;
    esac
    shift 2
done
case "$mix" in
    standard|swarm|early|authorization|alerts|membership|files|file-access|homes|health|erasure|integrations|aging|delivery|both) ;;
    *) echo "$usage" >&2; exit 2 ;;
esac
case "$seeds$from$jobs$shrink" in
    *[!0-9]*) echo "$usage" >&2; exit 2 ;;
esac
export SYNCNET_MIX="$mix"
if [ -n "$shrink" ]; then
    [ "$mix" != both ] || { echo "--shrink requires the --mix of seed $shrink; $usage" >&2; exit 2; }
    SYNCNET_SHRINK=1 SYNCNET_SEED=$shrink cargo test --release --quiet --test simulator shrink -- --exact --nocapture
    exit
fi
echo "$seeds seeds starting at $from, mix $mix, $jobs parallel jobs"
if SYNCNET_SEEDS=$seeds SYNCNET_FROM=$from SYNCNET_JOBS=$jobs \
    cargo test --release --quiet --test simulator many -- --exact --nocapture; then
    echo "passed: $seeds seeds per mix ($mix) violated no invariant"
else
    echo "failed: a seed violated an invariant or coverage was too low; see above for details and replay commands" >&2
    exit 1
fi
