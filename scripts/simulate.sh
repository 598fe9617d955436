#!/bin/sh
#
# Runs many simulator seeds on all cores in a release build, and prints their coverage and speed. Fails if a seed
# violates an invariant, or if any fault occurred too rarely for the number of seeds.
#
#   scripts/simulate.sh [--mix MIX|both|all] [--seeds N] [--from SEED] [--jobs N]
#   scripts/simulate.sh --mix MIX --shrink SEED     # minimizes the faults of a failing seed
#   scripts/simulate.sh --mix MIX --reach MARK      # prints a line for tests/sim/seeds.txt
#
# docs/test-models.md lists the mixes. `both` is standard and swarm. --seeds applies to each mix.

set -eu
cd "$(dirname "$(readlink -f "$0")")/.."
usage="usage: scripts/simulate.sh [--mix MIX|both|all] [--seeds N] [--from SEED] [--jobs N] [--shrink SEED | --reach MARK]"
mix=both
seeds=1000
from=1
shrink=
jobs=$(nproc 2>/dev/null || echo 1)
while [ $# -gt 0 ]; do
    case "$1" in
        --mix|--seeds|--from|--jobs|--shrink|--reach) [ $# -ge 2 ] || { echo "$usage" >&2; exit 2; } ;;
        *) echo "$usage" >&2; exit 2 ;;
    esac
    case "$1" in
        --mix) mix=$2 ;;
        --seeds) seeds=$2 ;;
        --from) from=$2 ;;
        --jobs) jobs=$2 ;;
        --shrink) shrink=$2 ;;
        --reach) export SYNCNET_REACH="$2" ;;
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
    SYNCNET_SEED=$shrink cargo test --release --quiet --test simulator shrink -- --exact --ignored --nocapture
    exit
fi
export SYNCNET_SEEDS="$seeds" SYNCNET_FROM="$from" SYNCNET_JOBS="$jobs"
# A search is short, so it uses the build of `cargo test`.
[ -z "${SYNCNET_REACH:-}" ] || exec cargo test --quiet --test simulator many -- --exact --ignored --nocapture
echo "$seeds seeds starting at $from, mix $mix, $jobs parallel jobs"
if cargo test --release --quiet --test simulator many -- --exact --ignored --nocapture; then
    echo "passed: $seeds seeds per mix ($mix) violated no invariant"
else
    echo "failed: a seed violated an invariant or coverage was too low; see above for details and replay commands" >&2
    exit 1
fi
