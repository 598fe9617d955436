#!/usr/bin/env bash
#
# Records a release for the compatibility tests, from its own source and programs.
#
#   scripts/release/record_release.sh COMMIT [api | data]
#
# `api` writes its Rust paths and signatures to tests/system/compat, and needs Node.js. `data` writes its data directories,
# backup and responses to tests/system/release. The default is both. docs/internals/testing.md describes the files and the next steps.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
cd "$(dirname "$script")/../.."

if [[ ${1:-} == -h || ${1:-} == --help ]]; then
    sed -n '3,/^$/s/^# \{0,1\}//p' "$script"
    exit 0
fi
part=${2:-}
if (($# < 1 || $# > 2)) || [[ ! $part =~ ^(api|data)?$ ]]; then
    echo "usage: scripts/release/record_release.sh COMMIT [api | data]" >&2
    exit 2
fi
if ! commit=$(git rev-parse --quiet --verify --end-of-options "$1^{commit}"); then
    echo "commit $1 not found in this clone" >&2
    exit 2
fi
release=${commit:0:7}
if ! git merge-base --is-ancestor 045cf32 "$commit"; then
    echo "cannot record $release: this script supports 045cf32 and later commits" >&2
    exit 2
fi

record_api() {
    local target=${CARGO_TARGET_DIR:-$PWD/target}
    source=$(mktemp -d)
    trap 'rm -rf "$source"' EXIT
    git archive "$commit" | tar -x --touch -C "$source"
    # rustdoc's JSON output is unstable. Setting the variable for Cargo too would rebuild the dependencies.
    printf '#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc "$@"\n' >"$source/rustdoc"
    chmod +x "$source/rustdoc"
    SYNCNET_INTERNALS=0 RUSTDOC=$source/rustdoc cargo rustdoc --locked --lib --manifest-path "$source/Cargo.toml" \
        --target-dir "$target" -- -Z unstable-options --output-format json --document-hidden-items --cap-lints allow
    node scripts/release/record_api.mjs "$target/doc/syncnet.json" "$release" tests/system/compat
}

# Starts a new recording with the requests of the most recent one.
copy_requests() {
    local earlier
    for earlier in $(git rev-list "$commit" | cut -c1-7); do
        if [[ -f tests/system/release/$earlier/activity.txt ]]; then
            mkdir "tests/system/release/$release"
            find "tests/system/release/$earlier" -type f ! -name '*.tar.gz' -exec cp {} "tests/system/release/$release" \;
            return
        fi
    done
}

record_data() {
    local -x SYNCNET_RELEASE SYNCNET_RELEASE_COMMIT=$commit
    SYNCNET_RELEASE=$(scripts/release/build_release.sh "$commit")
    [[ -d tests/system/release/$release ]] || copy_requests
    cargo test --locked --test system release::recorder:: -- --ignored
    # This fails if a response varies between runs.
    cargo test --locked --test system release::upgrade::the_release_itself -- --ignored
}

[[ $part == data ]] || record_api
[[ $part == api ]] || record_data
