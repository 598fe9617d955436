#!/usr/bin/env bash
#
# Regenerates the pictures in docs/images by playing tests/page/screenshot.mjs and tests/page/failover_pictures.mjs on
# temporary clusters. Takes about three minutes.
#
# Needs tmux, and what scripts/page.sh needs. To match the committed images, also install the fonts Inter and DejaVu
# Sans Mono (Debian: fonts-inter, fonts-dejavu-core).

set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.."

ONLY=screenshot,failover_pictures PICTURES=$PWD/docs/images scripts/page.sh
echo wrote docs/images/*.png
