#!/usr/bin/env bash
#
# Tests a rolling upgrade from each release to the current source tree, while that release's clients post and read. Fails
# if a message is lost, duplicated or reordered, or if a writer stalls for longer than a server restart takes. Also runs
# those clients against a cluster that orders rooms by their homes.
#
#   scripts/upgrade.sh [--from COMMIT] [--build-only]
#
# Builds each release (or only COMMIT) from the git history and caches it in target/upgrade. --build-only stops after
# that. Exits with 77 if a commit is missing from the history.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
cd "$(dirname "$script")/.."

releases=(655b252 30973f4)
from=
build_only=()
while (($# > 0)); do
    case $1 in
    --from)
        from=${2:?--from requires a commit}
        shift
        ;;
    --build-only) build_only=(--build-only) ;;
    -h | --help)
        sed -n '3,/^$/s/^# \{0,1\}//p' "$script"
        exit 0
        ;;
    *)
        echo "unknown option $1; see --help" >&2
        exit 2
        ;;
    esac
    shift
done

if [[ -z $from ]]; then
    status=0
    for from in "${releases[@]}"; do
        "$script" --from "$from" "${build_only[@]}" || status=$?
        ((status == 0 || status == 77)) || break
    done
    exit "$status"
fi

if ! commit=$(git rev-parse --quiet --verify --end-of-options "$from^{commit}"); then
    echo "commit $from not found in this clone: run git fetch --unshallow" >&2
    exit 77
fi
release=$PWD/target/upgrade/$commit
if [[ ! -x $release/debug/syncnetd ]]; then
    mkdir -p "$release/source"
    # Reset the modification times, or Cargo could mistake another commit's build output for up to date.
    git archive "$commit" | tar -x --touch -C "$release/source"
    # Use the test profile to reuse the dependencies built for this tree's tests (Cargo 1.91 and later; older versions
    # rebuild them). The release's own code is not optimized, which makes the build much faster.
    CARGO_BUILD_BUILD_DIR=$PWD/target cargo build --locked --bins --profile test --config 'profile.test.lto="off"' \
        --config profile.test.package.syncnet.opt-level=0 --manifest-path "$release/source/Cargo.toml" --target-dir "$release"
fi
((${#build_only[@]} == 0)) || exit 0
SYNCNET_RELEASE=$release/debug SYNCNET_RELEASE_COMMIT=$commit cargo test --locked --test system release::upgrade:: -- --nocapture
