#!/usr/bin/env bash
#
# Checks that the simulator detects known bugs. Each patch in tests/sim/MIX/reverted_fixes removes one fix or safety rule
# from a copy of the source. The regression seed that tests/sim/seeds.txt marks with `# detects NAME` must then fail with
# the patch's `Expect:` pattern. The patches in tests/processes/reverted_fixes do the same for the test of credential
# routing, and name their own `Seed:`.
#
# One build has all patches. Each guards its change with `crate::reverted("NAME")`, which is true for one patch at a time.
# Patches have no context lines, so that they can be next to each other: `git diff -U0` of a changed line makes one.
#
#   scripts/revert_fixes.sh [--check | --search SEEDS] [NAME ...]
#
#   --check         Only verify that each patch applies and has a seed. Builds nothing.
#   --search SEEDS  If a patch has no seed, or its seed misses the bug, try seeds 1 to SEEDS and record the first that
#                   detects it in tests/sim/seeds.txt. Run scripts/check afterwards: the seed must pass without the patch.

set -euo pipefail
script=$(readlink -f "${BASH_SOURCE[0]}")
cd "$(dirname "$script")/.."
tests=$PWD/tests
sim=$tests/sim
work=$PWD/target/reverted-fixes

check_only=false
search=0
case ${1:-} in
--check)
    check_only=true
    # scripts/check must not replace the source of a run that is still building.
    work+=/check
    shift
    ;;
--search)
    search=${2:-}
    [[ $search =~ ^[1-9][0-9]*$ ]] || { echo "--search requires a number of seeds" >&2; exit 2; }
    shift 2
    ;;
-h | --help) exec sed -n '3,/^$/s/^# \{0,1\}//p' "$script" ;;
esac
patches=("$sim"/*/reverted_fixes/*.patch "$tests"/processes/reverted_fixes/*.patch)
(($# > 0)) || set -- "${patches[@]}"

# Sets name, file, mix, known_seed, target and test for a patch that is given by its name or path.
find_patch() {
    name=$(basename -- "$1" .patch)
    file=$(find "$tests" -name "$name.patch")
    [[ -n $file ]] || { echo "$name: no such patch in a reverted_fixes directory" >&2; exit 2; }
    mix=$(basename "${file%/reverted_fixes/*}")
    known_seed=$(sed -n "s/^$mix \([0-9]*\) # detects $name\$/\1/p" "$sim/seeds.txt")
    target=simulator test=replay
    if [[ $mix == processes ]]; then
        target=system test=processes::credential_routing::no_credential_reaches_a_foreign_cluster
        known_seed=$(sed -n 's/^Seed: //p' "$file")
    fi
}

# Turns on one patch, and stops at the first seed that fails as the patch expects.
detect() {
    local program seed failure log=$work/$name.log
    program=$(cargo test --locked --no-run --test "$target" --message-format json-render-diagnostics 2>"$log" |
        sed -n 's|.*"executable":"\([^"]*/'"$target"'-[0-9a-f]*\)".*|\1|p') ||
        { echo "the build failed; see $log" >&2; exit 1; }
    printf %s "$name" >"$SYNCNET_REVERTED_FILE"
    for seed in $known_seed $(seq "$search"); do
        SYNCNET_MIX=$mix SYNCNET_SEED=$seed "$program" "$test" --exact --include-ignored >"$log" 2>&1 && continue
        failure=$(grep -m 1 "^$mix seed $seed failed" "$log" | cut -d ';' -f 1)
        grep -Eq "$(sed -n 's/^Expect: //p' "$file")" <<<"$failure" || continue
        printf '%s: %.160s\n' "$name" "$failure"
        [[ $seed != "$known_seed" ]] || return 0
        if [[ $mix == processes ]]; then
            sed -i "s/^Seed: .*/Seed: $seed/" "$file"
        else
            sed -i "/ # detects $name\$/d" "$sim/seeds.txt"
            echo "$mix $seed # detects $name" >>"$sim/seeds.txt"
        fi
        return 0
    done
    echo "$name: the expected failure did not occur; see $log, or try more seeds with --search" >&2
    return 1
}

# The copy keeps the times of the files, so that Cargo builds again only if the source or a patch has changed.
rm -rf "$work/source"
mkdir -p "$work/source"
cp -Rp Cargo.toml Cargo.lock README.md benches bin build.rs conf docs examples man src tests "$work/source"
cd "$work/source"
newest=$(find src "${patches[@]}" -type f -printf '%T@\n' | sort -n | tail -n 1)

status=0
for file in "${patches[@]}"; do
    patch --silent --force --no-backup-if-mismatch -p1 --input="$file" >&2 ||
        { echo "a patch does not apply; update $file" >&2; status=1; }
done
for given; do
    find_patch "$given"
    if [[ -z $known_seed ]] && ((search == 0)); then
        echo "$name: no seed is recorded; run scripts/revert_fixes.sh --search 200 $name" >&2
        status=1
    fi
done
if $check_only || ((status != 0)); then
    exit "$status"
fi

# A file names the patch, because the tests start the programs with an empty environment.
export SYNCNET_REVERTED_FILE=$work/selected
cat >>src/lib.rs <<'END'
fn reverted(name: &str) -> bool {
    static SELECTED: std::sync::OnceLock<String> = std::sync::OnceLock::new();
    SELECTED.get_or_init(|| std::fs::read_to_string(env!("SYNCNET_REVERTED_FILE")).unwrap()) == name
}
END
find src -newermt "@$newest" -exec touch -d "@$newest" {} +

# A separate build directory keeps the buggy binaries apart from the regular build.
export CARGO_TARGET_DIR=$work/target
for given; do
    find_patch "$given"
    detect || status=1
done
exit "$status"
