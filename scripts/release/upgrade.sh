#!/usr/bin/env bash
#
# Tests a rolling upgrade from each release to the current source tree, while that release's clients post and read. Fails
# if a message is lost, duplicated or reordered, or if a writer stalls for longer than a server restart takes. Also runs
# those clients against a cluster that orders rooms by their homes, and upgrades a data directory with reverted edits.
# With the latest release, also takes over and rejoins between the two versions, and compares their requests to paging
# services. With SYNCNET_FULL=1, also downgrades to that release, with and without a held feature level.
#
#   scripts/release/upgrade.sh [--latest | --from COMMIT] [--build-only]
#
# Gets the programs of each release, or only of the latest one or COMMIT, from scripts/release/build_release.sh. --build-only
# prints their directories and stops. Exits with 77 if a commit is missing from the history.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
cd "$(dirname "$script")/../.."

from=$(scripts/release/build_release.sh --list)
latest=$(tail -n 1 <<<"$from")
build_only=false
while (($# > 0)); do
    case $1 in
    --from)
        from=${2:?--from requires a commit}
        shift
        ;;
    --latest) from=$latest ;;
    --build-only) build_only=true ;;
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

status=0
for commit in $from; do
    release=$(scripts/release/build_release.sh "$commit") || {
        status=$?
        ((status == 77)) || break
        continue
    }
    echo "$release"
    tests=(release::upgrade:: release::reverted_edits::)
    [[ ${release##*/} != "$latest"* ]] || tests+=(release::takeover:: release::requests::)
    [[ ${SYNCNET_FULL:-} != 1 || ${release##*/} != "$latest"* ]] || tests+=(release::downgrade::)
    $build_only || SYNCNET_RELEASE=$release SYNCNET_RELEASE_COMMIT=${release##*/} \
        cargo test --locked --test system -- --ignored --nocapture "${tests[@]}"
done
exit "$status"
