#!/usr/bin/env bash
#
# Tests the web UI: runs the cases that it shares with the Rust code, type-checks its scripts, then runs the scenarios in
# tests/page in a real browser while servers fail. Exits with 77 (skipped) if Node.js, npm or Chromium is missing. The
# first two steps need no browser. The scenarios firefox and webkit say that they are skipped if their browser is missing.
#
# Environment:
#   ONLY          Comma-separated names of the scenarios to run [default: all tests]
#   PICTURES      Directory in which to save screenshots
#   SYNCNET_FULL  With 1, the scenario walk takes more and longer walks
#   SYNCNET_SEED  Comma-separated seeds for the scenario walk, which then prints its steps

set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."

if command -v node >/dev/null; then
    scripts/test/web_definitions.sh
    node tests/page/cases.mjs
    node tests/page/rebalance_rules.mjs
fi
if ! command -v node >/dev/null || ! command -v npm >/dev/null; then
    echo "cannot run the browser tests: Node.js or npm is not installed" >&2
    exit 77
fi
mkdir -p target/page
cp tests/page/package.json target/page/
if ! (cd target/page && npm install --no-audit --no-fund --no-package-lock --silent); then
    echo "cannot run the browser tests: npm install failed" >&2
    exit 77
fi
node target/page/node_modules/typescript/bin/tsc --project tests/page/tsconfig.json
chromium=$(command -v chromium || command -v chromium-browser || command -v google-chrome || true)
firefox=$(command -v firefox-esr || command -v firefox || true)
if [[ -z $chromium ]]; then
    echo "cannot run the browser tests: Chromium is not installed" >&2
    exit 77
fi
# Checks that the types that tsc has used are current.
# Building a test also builds the programs, with the settings and features of `cargo test`, so nothing is compiled twice.
cargo test --locked --quiet --test web_types
node tests/page/run.mjs "$PWD/target/page/node_modules" "$PWD/target/debug/syncnetd" "$chromium" "$firefox" "${PICTURES:-}"
