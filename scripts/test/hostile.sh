#!/usr/bin/env bash
#
# Runs ten kinds of hostile clients in turn against a temporary cluster, alongside a well-behaved client. Reports that
# client's acknowledgment latency at baseline and under each attack, and the server's resource usage. Fails if a message
# is lost, the leader changes or memory grows. `cargo test` runs the same attacks briefly.
#
#   scripts/test/hostile.sh [--minutes M] [--tries N] [--decoders RUNS]
#
#   --minutes M      Total duration of the attacks [default: 5]
#   --tries N        Attempts of each kind to access a closed cluster or impersonate a server; 0 skips [default: 100000]
#   --decoders RUNS  Also feed RUNS malformed inputs to each decoder, starting from a random seed

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
cd "$(dirname "$script")/../.."

usage() {
    sed -n '3,/^$/s/^# \{0,1\}//p' "$script"
}

minutes=5 tries=100000 decoders=''
while (($# > 0)); do
    case $1 in
    --minutes)
        minutes=${2:?--minutes requires a number}
        shift
        ;;
    --tries)
        tries=${2:?--tries requires a number}
        shift
        ;;
    --decoders)
        decoders=${2:?--decoders requires a number}
        shift
        ;;
    -h | --help)
        usage
        exit 0
        ;;
    *)
        echo "unknown option $1; see --help" >&2
        exit 2
        ;;
    esac
    shift
done

if [[ -n $decoders ]]; then
    seed=$((RANDOM * 32768 * 1000 + RANDOM * 1000))
    echo "decoders: $decoders inputs each, starting at SYNCNET_DECODER_SEED=$seed"
    SYNCNET_DECODER_RUNS=$decoders SYNCNET_DECODER_SEED=$seed cargo test --profile checked --locked --test decoders
fi
SYNCNET_HOSTILE_MINUTES=$minutes cargo test --profile checked --locked --test system -- \
    --ignored --exact processes::hostile::hostile_for_long --nocapture
if ((tries > 0)); then
    SYNCNET_TRIES=$tries cargo test --profile checked --locked --test system -- \
        --ignored --exact processes::brute_force::a_hundred_thousand_tries_of_each_kind_gain_no_access --nocapture
    SYNCNET_TRIES=$tries cargo test --profile checked --locked --test system -- that_are_forged_replayed
fi
