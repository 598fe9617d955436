#!/usr/bin/env bash
#
# Usage: scripts/test/install_ntfy.sh
#
# Installs the ntfy server, which tests/system/ntfy/mod.rs compares SyncNet with, from conda-forge into target/foreign/ntfy.
#
# Requires micromamba. Exits with 77 (skipped) if it is missing, and with 1 if the installation fails.

set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.."

# docs/reference/ntfy.md lists the differences from this version.
version=2.21.0
prefix=$PWD/target/foreign/ntfy

if (($# > 0)); then
    echo "usage: scripts/test/install_ntfy.sh" >&2
    exit 2
fi
if [[ -x $prefix/bin/ntfy ]] && compgen -G "$prefix/conda-meta/ntfy-$version-*.json" >/dev/null; then
    exit 0
fi
if ! command -v micromamba >/dev/null; then
    echo "cannot install ntfy: micromamba is not installed" >&2
    exit 77
fi
rm -rf "$prefix"
mkdir -p target/foreign
micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge "ntfy=$version" || exit 1
