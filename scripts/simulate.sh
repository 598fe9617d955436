#!/bin/sh
#
# Runs many simulator seeds on all cores in an optimized build with overflow checks, and prints their coverage and
# speed. Fails if a seed violates an invariant. From 100 seeds on, it also fails if a fault has occurred too rarely, or if a
# model has needed one of its tolerances too often.
#
#   scripts/simulate.sh [--mix MIX|both|all] [--seeds N] [--from SEED] [--jobs N]
#   scripts/simulate.sh --mix MIX --shrink SEED     # minimizes the faults of a failing seed
#
# docs/internals/test-models.md lists the mixes. `both` is standard and swarm. --seeds applies to each mix.

set -eu
cd "$(dirname "$(readlink -f "$0")")/.."
usage="usage: scripts/simulate.sh [--mix MIX|both|all] [--seeds N] [--from SEED] [--jobs N] [--shrink SEED]"
mix=both
seeds=1000
from=1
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
    standard|swarm|library|authorization|alerts|membership|files|file-access|homes|health|erasure|integrations|ownership|identity|aging|delivery|paging|links|both|all) ;;
    *) echo "$usage" >&2; exit 2 ;;
esac
case "$seeds$from$jobs$shrink" in
    *[!0-9]*) echo "$usage" >&2; exit 2 ;;
esac
export SYNCNET_MIX="$mix"
if [ -n "$shrink" ]; then
    [ "$mix" != both ] || { echo "--shrink requires the --mix of seed $shrink; $usage" >&2; exit 2; }
    SYNCNET_SEED=$shrink cargo test --profile checked --quiet --test simulator shrink -- --exact --ignored --nocapture
    exit
fi
export SYNCNET_SEEDS="$seeds" SYNCNET_FROM="$from" SYNCNET_JOBS="$jobs"
echo "$seeds seeds starting at $from, mix $mix, $jobs parallel jobs"
if cargo test --profile checked --quiet --test simulator many -- --exact --ignored --nocapture; then
    echo "passed: $seeds seeds per mix ($mix) violated no invariant"
else
    echo "failed: a seed violated an invariant or a rate was outside its limits; see above for details and replay commands" >&2
    exit 1
fi
