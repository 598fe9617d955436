#!/usr/bin/env bash
#
# Checks that the tests detect known bugs. Each patch in tests/simulator/sim/MIX/reverted_fixes removes one fix or safety rule from a
# copy of the source. One of the first 300 seeds of that mix must then fail with the patch's `Expect:` pattern. The patches in
# tests/system/processes/reverted_fixes do the same for the test of credential routing. If the seeds reach a bug too rarely, its
# patch names a unit test in a line `Test: NAME` instead, which must fail.
#
# One build has all patches. Each guards its change with `crate::reverted("NAME")`, which is true for one patch at a time.
# Patches have no context lines, so that they can be next to each other: `git diff -U0` of a changed line makes one.
#
#   scripts/revert_fixes.sh [--check | --rate] [NAME ...]
#
#   --check  Only verify that each patch applies. Builds nothing.
#   --rate   Run all 300 seeds, and print how many detect the bug. With fewer than 7, an unrelated change can leave none.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
cd "$(dirname "$script")/.."
tests=$PWD/tests
work=$PWD/target/reverted-fixes
budget=300

mode=detect
case ${1:-} in
--check)
    mode=check
    # scripts/check must not replace the source of a run that is still building.
    work+=/check
    shift
    ;;
--rate)
    mode=rate
    shift
    ;;
-h | --help) exec sed -n '3,/^$/s/^# \{0,1\}//p' "$script" ;;
esac
patches=("$tests"/simulator/sim/*/reverted_fixes/*.patch "$tests"/system/processes/reverted_fixes/*.patch)
(($# > 0)) || set -- "${patches[@]}"

# Sets name, file, mix, log, target and test for a patch that is given by its name or path.
find_patch() {
    name=$(basename -- "$1" .patch)
    file=$(find "$tests" -name "$name.patch")
    [[ -n $file ]] || { echo "$name: no such patch in a reverted_fixes directory" >&2; exit 2; }
    mix=$(basename "${file%/reverted_fixes/*}")
    log=$work/$name.log
    test=$(sed -n 's/^Test: //p' "$file")
    if [[ -n $test ]]; then
        target=--lib
    elif [[ $mix == processes ]]; then
        target=--test=system test=processes::credential_routing::no_credential_reaches_a_foreign_cluster
    else
        target=--test=simulator test=replay
    fi
}

# fails_as_expected PROGRAM [SEED]: runs the patch's test, and prints the line that matches the patch's pattern.
fails_as_expected() {
    # With a bug, a seed can run forever. The search then goes on to the next one.
    ! SYNCNET_REVERTED=$name SYNCNET_MIX=$mix SYNCNET_SEED=${2:-} timeout 120 "$1" "$test" --exact --include-ignored >"$log" 2>&1 &&
        { if (($# > 1)); then grep -m 1 "^$mix seed $2 failed" "$log" | cut -d ';' -f 1; else cat "$log"; fi; } |
        grep -E "$(sed -n 's/^Expect: //p' "$file")" | sed -n 1p
}

# detect PROGRAM: searches for a seed that fails as the patch expects.
detect() {
    local seed failure count=0
    if [[ $target == --lib ]]; then
        failure=$(fails_as_expected "$1") && printf '%s: %s failed: %.100s\n' "$name" "$test" "$failure" && return
    else
        for seed in $(seq "$budget"); do
            failure=$(fails_as_expected "$1" "$seed") || continue
            [[ $mode == rate ]] || { printf '%s: %.160s\n' "$name" "$failure" && return; }
            count=$((count + 1))
        done
        ((count == 0)) || { echo "$name: $count of $budget seeds detect it" && return; }
    fi
    echo "$name: the expected failure did not occur; see $log" | tee -a "$work/undetected" >&2
}

# The copy keeps the times of the files, so that Cargo builds again only if the source or a patch has changed.
rm -rf "$work/source"
mkdir -p "$work/source"
cp -Rp Cargo.toml Cargo.lock README.md benches bin build build.rs conf docs examples man src tests "$work/source"
cd "$work/source"
newest=$(find src "${patches[@]}" -type f -printf '%T@\n' | sort -n | tail -n 1)

status=0
for file in "${patches[@]}"; do
    patch --silent --force --no-backup-if-mismatch -p1 --input="$file" >&2 ||
        { echo "a patch does not apply; update $file" >&2; status=1; }
done
for given; do
    find_patch "$given"
done
if [[ $mode == check ]] || ((status != 0)); then
    exit "$status"
fi

# The test of credential routing starts the programs with an empty environment, so a file names the patch for them.
export SYNCNET_REVERTED_FILE=$work/selected
cat >>src/lib.rs <<'END'
fn reverted(name: &str) -> bool {
    static SELECTED: std::sync::OnceLock<String> = std::sync::OnceLock::new();
    let from_file = |_| std::fs::read_to_string(env!("SYNCNET_REVERTED_FILE")).unwrap();
    SELECTED.get_or_init(|| std::env::var("SYNCNET_REVERTED").unwrap_or_else(from_file)) == name
}
END
find src -newermt "@$newest" -exec touch -d "@$newest" {} +

# A separate build directory keeps the buggy binaries apart from the regular build.
export CARGO_TARGET_DIR=$work/target
rm -f "$work/undetected"
declare -A programs
for given; do
    find_patch "$given"
    [[ -v programs[$target] ]] || programs[$target]=$(
        cargo test --locked --no-run "$target" --message-format json-render-diagnostics 2>"$log" |
            sed -n 's|.*"test":true},.*"executable":"\([^"]*\)".*|\1|p'
    ) || { echo "the build failed; see $log" >&2; exit 1; }
    if [[ $target == --test=system ]]; then
        printf %s "$name" >"$SYNCNET_REVERTED_FILE"
        detect "${programs[$target]}"
    else
        while (($(jobs -pr | wc -l) >= $(nproc))); do wait -n; done
        detect "${programs[$target]}" &
    fi
done
wait
[[ ! -e $work/undetected ]]
