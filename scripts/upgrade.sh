#!/usr/bin/env bash
#
# Upgrades a cluster of each release to the programs of this tree, server by server, while clients of the release write and read. Fails if a
# message was lost, doubled or reordered, or if a writer had to wait for longer than a restart of a server takes.
#
#     scripts/upgrade.sh [--from COMMIT]
#
# Builds each release (or only COMMIT) from the git history, once, into target/upgrade. Exits with 77 if one is missing.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
cd "$(dirname "$script")/.."

releases=(655b252 30973f4)
from=
while (($# > 0)); do
    case $1 in
    --from)
        from=${2:?--from needs a commit}
        shift
        ;;
    -h | --help)
        sed -n '3,8s/^# \{0,1\}//p' "$script"
        exit 0
        ;;
    *)
        echo "unknown option $1; --help lists them" >&2
        exit 2
        ;;
    esac
    shift
done

if [[ -z $from ]]; then
    status=0
    for from in "${releases[@]}"; do
        "$script" --from "$from" || status=$?
        ((status == 0 || status == 77)) || break
    done
    exit "$status"
fi

if ! commit=$(git rev-parse --quiet --verify --end-of-options "$from^{commit}"); then
    echo "commit $from isn't in the history here: git fetch --unshallow gets it" >&2
    exit 77
fi
release=$PWD/target/upgrade/$commit
if [[ ! -x $release/debug/syncnetd ]]; then
    mkdir -p "$release/source"
    # With the old modification times, cargo could take the output of another commit for current.
    git archive "$commit" | tar -x --touch -C "$release/source"
    # Dependencies are taken from this tree's own tests, so their profile must be the same (cargo 1.91 and later; others build them again). Of
    # the release itself nothing is optimised: that is built in a fraction of the time.
    CARGO_BUILD_BUILD_DIR=$PWD/target cargo build --locked --bins --profile test --config 'profile.test.lto="off"' \
        --config profile.test.package.syncnet.opt-level=0 --manifest-path "$release/source/Cargo.toml" --target-dir "$release"
fi
SYNCNET_RELEASE=$release/debug SYNCNET_RELEASE_COMMIT=$commit cargo test --locked --test release upgrade:: -- --nocapture
