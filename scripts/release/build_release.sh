#!/usr/bin/env bash
#
# Prints the directory with the programs of an earlier commit. Takes them from the cache (see scripts/test/cache.sh), or builds
# them from the git history without optimization. Exits with 77 if the commit is missing from the history.
#
#   scripts/release/build_release.sh VERSION | COMMIT
#   scripts/release/build_release.sh --list      # prints the commits of all releases

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
cd "$(dirname "$script")/../.."
# shellcheck source=../test/cache.sh
source scripts/test/cache.sh

releases=(655b252 30973f4 8a66258 e88bea6 045cf32)
# The first two are both called 0.1.0.
declare -A commit_of=([0.2.0]=${releases[2]} [0.3.0]=${releases[3]} [0.4.0]=${releases[4]})

case $#:${1:-} in
1:--list) exec printf '%s\n' "${releases[@]}" ;;
1:-h | 1:--help) exec sed -n '3,/^$/s/^# \{0,1\}//p' "$script" ;;
1:[!-]*) ;;
*)
    echo "usage: scripts/release/build_release.sh VERSION | COMMIT | --list" >&2
    exit 2
    ;;
esac
if ! commit=$(git rev-parse --quiet --verify "${commit_of[$1]:-$1}^{commit}"); then
    echo "commit $1 not found in this clone: run git fetch --unshallow" >&2
    exit 77
fi

work=$PWD/target/releases
mkdir -p "$work"
exec 9>"$work/lock"
flock 9
key=$(cache_key <<<"$commit")
# The marker is written and unpacked last, so an interrupted run leaves none.
if [[ ! -e $work/$commit.complete ]] && ! cache_restore release "$key"; then
    rm -rf "$work/source"
    mkdir -p "$work/source" "$work/$commit"
    # Releases share their compiled dependencies. Reset the modification times, or Cargo could mistake another commit's
    # build output for up to date.
    git archive "$commit" | tar -x --touch -C "$work/source"
    # With the profile of the tests, a release can reuse the dependencies that it shares with them. Unoptimized password
    # hashing would make a login take about ten times as long.
    copy_dependencies "$work/build"
    settings=(--profile test)
    for setting in debug=false debug-assertions=false package.argon2.opt-level=3 package.syncnet.{opt-level=0,strip=true}; do
        settings+=(--config "profile.test.$setting")
    done
    SYNCNET_COMMIT=$commit SYNCNET_INTERNALS=0 CARGO_INCREMENTAL=0 cargo build --locked --bins "${settings[@]}" \
        --manifest-path "$work/source/Cargo.toml" --target-dir "$work/build" >&2
    cp "$work"/build/debug/{syncnet,syncnetctl,syncnetd} "$work/$commit"
    touch "$work/$commit.complete"
fi
cache_save release "$key" "$((${#releases[@]} + 2))" "releases/$commit" "releases/$commit.complete"
echo "$work/$commit"
