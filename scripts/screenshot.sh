#!/usr/bin/env bash
#
# Regenerates docs/images/web-ui.png: starts a temporary cluster and plays the conversation in
# tests/page/screenshot.mjs. Takes about a minute.
#
# Has the same requirements as scripts/page.sh. To match the committed image, also install the Inter font (Debian:
# fonts-inter).

set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."

ONLY=screenshot PICTURES=$PWD/docs/images scripts/page.sh
echo "wrote docs/images/web-ui.png"
