#!/bin/sh
# Checks that the simulator detects known bugs. Each patch in tests/sim/MIX/reverted_fixes removes one fix or safety rule
# from a copy of the source. The `cargo test` seeds of that mix must then fail with the patch's `Expect:` pattern.
# With --check, only verifies that the patches apply. This changes and builds nothing.
#   scripts/revert_fixes.sh [--check] [NAME ...]
set -eu
cd "$(dirname "$(readlink -f "$0")")/.."
sim=$PWD/tests/sim
work=$PWD/target/reverted-fixes
# A separate build directory keeps the buggy binaries apart from the regular build.
export CARGO_TARGET_DIR="$work/target"
check_only=false
if [ "${1-}" = --check ]; then
    check_only=true
    shift
fi
[ $# -gt 0 ] || set -- "$sim"/*/reverted_fixes/*.patch

# Sets name, file and mix for a patch that is given by its name or path.
find_patch() {
    name=$(basename "$1" .patch)
    file=$(find "$sim" -name "$name.patch")
    [ -n "$file" ] || { echo "$name: no such patch in $sim/*/reverted_fixes" >&2; exit 2; }
    mix=$(basename "${file%/reverted_fixes/*}")
}

status=0
for given; do
    find_patch "$given"
    if ! patch --dry-run --silent --force --fuzz=0 -p1 --input="$file" >&2; then
        echo "$name: the patch does not apply; update $file" >&2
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

for given; do
    find_patch "$given"
    log=$work/$name.log
    case $mix in
        authorization) filter=the_reference_model_permits ;;
        file-access) filter=a_file_has_the_permissions ;;
        *) filter=$mix ;;
    esac
    patch --silent --force --fuzz=0 -p1 <"$file"
    cargo test --test simulator "$filter" >"$log" 2>&1 || true
    failure=$(grep -m 1 "^$mix seed [0-9]* failed" "$log" | cut -d ';' -f 1)
    if printf '%s\n' "$failure" | grep -Eq "$(sed -n 's/^Expect: //p' "$file")"; then
        printf '%s: %.160s\n' "$name" "$failure"
    else
        echo "$name: the expected failure did not occur; see $log" >&2
        status=1
    fi
    patch --silent --force --fuzz=0 --reverse -p1 <"$file"
done
exit $status
