#!/usr/bin/env bash
#
# Usage: scripts/test/lint_js.sh [--fix]
#
# Runs ESLint and Prettier on every .js and .mjs file in the repository, except those in scripts/test/lint_js/exempt.txt.
# With --fix, reformats the files and applies ESLint's automatic fixes.
#
# Requires Node.js 26 and npm. The tools are installed in target/lint-js. If they are unavailable, exits with 77
# (skipped), or with 1 if CI=true.

set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.."

config=scripts/test/lint_js
tools=target/lint-js

case $* in
    '') eslint_options=() prettier_mode=--check ;;
    --fix) eslint_options=(--fix) prettier_mode=--write ;;
    *)
        echo "usage: scripts/test/lint_js.sh [--fix]" >&2
        exit 2
        ;;
esac

# unavailable REASON
unavailable() {
    echo "cannot lint JavaScript: $1" >&2
    [[ ${CI:-} != true ]] || exit 1
    exit 77
}

if ! command -v node >/dev/null || ! command -v npm >/dev/null; then
    unavailable "Node.js or npm is not installed"
fi
mkdir -p "$tools"
cp "$config/package.json" "$config/eslint.config.mjs" "$tools/"
(cd "$tools" && npm install --no-audit --no-fund --no-package-lock --loglevel=error >/dev/null) ||
    unavailable "npm install failed"

mapfile -t files < <(
    find . \( -path ./target -o -name .git -o -name node_modules \) -prune -o \
        -type f \( -name '*.js' -o -name '*.mjs' \) -print | cut -c3- | grep -vxFf "$config/exempt.txt" | sort
)

status=0
"$tools/node_modules/.bin/eslint" --config "$tools/eslint.config.mjs" --max-warnings 0 "${eslint_options[@]}" \
    "${files[@]}" || status=1
"$tools/node_modules/.bin/prettier" --config "$config/prettier.json" "$prettier_mode" "${files[@]}" || status=1
exit "$status"
