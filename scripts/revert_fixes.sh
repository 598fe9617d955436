#!/bin/sh
# Checks that the simulator's authorization mix detects known bugs. Each patch in tests/sim/authorization/reverted_fixes
# reverts one fix in a copy of the source. The seeds of `cargo test` must then fail with the patch's `Expect:` pattern.
# With --check, only verifies that the patches apply. This changes and builds nothing.
#   scripts/revert_fixes.sh [--check] [NAME ...]
set -eu
cd "$(dirname "$(readlink -f "$0")")/.."
patches=$PWD/tests/sim/authorization/reverted_fixes
work=$PWD/target/reverted-fixes
# A separate build directory keeps the buggy binaries apart from the regular build.
export CARGO_TARGET_DIR="$work/target"
check_only=false
if [ "${1-}" = --check ]; then
    check_only=true
    shift
fi
[ $# -gt 0 ] || set -- "$patches"/*.patch

status=0
for name; do
    name=$(basename "$name" .patch)
    if ! patch --dry-run --silent --force --fuzz=0 -p1 --input="$patches/$name.patch" >&2; then
        echo "$name: the patch does not apply; update $patches/$name.patch" >&2
        status=1
    fi
done
if $check_only || [ $status -ne 0 ]; then
    exit $status
fi

rm -rf "$work/source"
mkdir -p "$work/source"
cp -R Cargo.toml Cargo.lock README.md benches bin build.rs conf docs examples man src tests "$work/source"
cd "$work/source"

for name; do
    name=$(basename "$name" .patch)
    log=$work/$name.log
    patch --silent --force --fuzz=0 -p1 <"$patches/$name.patch"
    cargo test --test simulator the_reference_model_permits >"$log" 2>&1 || true
    failure=$(grep -m 1 '^authorization seed [0-9]* failed' "$log" | cut -d ';' -f 1)
    if printf '%s\n' "$failure" | grep -Eq "$(sed -n 's/^Expect: //p' "$patches/$name.patch")"; then
        printf '%s: %.160s\n' "$name" "$failure"
    else
        echo "$name: the expected failure did not occur; see $log" >&2
        status=1
    fi
    patch --silent --force --fuzz=0 --reverse -p1 <"$patches/$name.patch"
done
exit $status
