#!/usr/bin/env bash
#
# Builds the manual in docs/ as HTML with search, which a browser can open without a server or a network.
#
#   scripts/manual.sh [DIRECTORY]
#
# The default directory is target/manual. Another one must be new, empty or an earlier result of this script, because its
# contents are replaced. If mdBook is missing, it is installed in target/tools.
#
# The pages and their order come from the index, docs/README.md: each `## Group` heading is followed by list items of the
# form `- [Title](path.md): description`. A page that the index does not list is left out.

set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.." && pwd -P)
mdbook_version=0.5.4

if [[ $# -gt 1 || ${1:-} == -* ]]; then
    echo "usage: scripts/manual.sh [DIRECTORY]"
    [[ $1 == --help || $1 == -h ]] && exit 0
    exit 2
fi
out=$(readlink -m "${1:-$root/target/manual}")
if [[ -e $out && -n $(ls -A "$out") && ! (-f $out/searchindex.js && -f $out/manual.css) ]]; then
    echo "scripts/manual.sh: $out contains other files, which would be deleted: choose a new or empty directory" >&2
    exit 2
fi

# Prints mdBook's table of contents. A page that the index lists twice appears at its first place.
summary() {
    printf '# Summary\n\n[Contents](README.md)\n'
    awk '
        /^## / { group = substr($0, 4) }
        match($0, /^- \[[^]]+\]\([^#:)]+\.md\)/) {
            item = substr($0, 1, RLENGTH)
            path = item
            sub(/.*\]\(/, "", path)
            if (seen[path]++) next
            if (group != "") printf "\n# %s\n\n", group
            group = ""
            print item
        }
    ' "$root/docs/README.md"
}

PATH=$root/target/tools/bin:$PATH
command -v mdbook >/dev/null ||
    cargo install --debug --locked --no-default-features --features search --root "$root/target/tools" "mdbook@$mdbook_version"

# mdBook expects its table of contents among the pages, so it works on a copy.
book=$(mktemp -d)
trap 'rm -rf "$book"' EXIT
cp "$root"/packaging/manual/* "$book"
cp -r "$root/docs" "$book/src"
summary >"$book/src/SUMMARY.md"
MDBOOK_LOG=warn mdbook build --dest-dir "$out" "$book"
rm -f "$out/.nojekyll"
echo "$out/index.html"
