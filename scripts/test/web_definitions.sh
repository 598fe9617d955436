#!/usr/bin/env bash
#
# Usage: scripts/test/web_definitions.sh
#
# Writes target/web/definitions.mjs, which Node.js and the type checker need in order to load the web UI's sources. It
# is the module that build.rs puts into the bundle. The library is not built.

set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.."

mkdir -p target/web
work=$(mktemp -d -p target/web)
trap 'rm -rf "$work"' EXIT

rustc --edition 2024 -o "$work/generate" - <<'RUST'
#[path = "build/definitions.rs"]
mod definitions;
use definitions::{types, util};

fn main() {
    print!("{}", definitions::module());
}
RUST
"$work/generate" >"$work/definitions.mjs"
# Another test may be reading the file.
mv "$work/definitions.mjs" target/web/
