#!/usr/bin/env bash
# Takes the pictures of the gallery in docs/pictures, from the album of `calotype demo --gallery`.
#
#   scripts/assets/picture_gallery.sh [NAME…]     all of them, or those named, such as: editor tv
#
# The scenes are in crates/ui/gallery-server/tests/manual_pictures.js. CALOTYPE names the program; else it is that of the last dev build.
# Needs Linux, chromium (or CHROMIUM=…), cwebp, and `npm ci --prefix crates/ui/gallery-server/tests`.
set -euo pipefail
root="$(cd "$(dirname "$0")/../.." && pwd)"

# In these namespaces nothing reaches a real network, and the demo's processes end with the script.
if [ "${1:-}" != --inside ]; then
  world="$(mktemp -d)"
  trap 'rm -rf "$world"' EXIT
  TMPDIR="$world" unshare --user --map-root-user --net --mount --pid --mount-proc --fork --kill-child bash "$0" --inside "$@"
  exit
fi
shift
ip link set lo up

CHROMIUM="$(command -v "${CHROMIUM:-chromium-headless-shell}" || command -v chromium)" || { echo "no chromium here" >&2; exit 2; }
CALOTYPE="${CALOTYPE:-${CARGO_TARGET_DIR:-$root/target}/debug/calotype}"

# With an empty environment the demo finds no settings of the user, and no desktop to open a browser on.
env -i PATH="$PATH" HOME="$TMPDIR" TMPDIR="$TMPDIR" TZ=UTC LANG=C.UTF-8 CHROMIUM="$CHROMIUM" CALOTYPE="$CALOTYPE" \
  CALOTYPE_NO_DESKTOP=1 CALOTYPE_NO_PORT_MAPPING=1 node "$root/crates/ui/gallery-server/tests/manual_pictures.js" "$@"
