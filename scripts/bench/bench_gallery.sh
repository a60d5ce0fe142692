#!/usr/bin/env bash
# Measures the gallery's page in Chromium, and prints each figure beside its goal. CALOTYPE is the program; it needs namespaces,
# chromium, and `npm ci --prefix crates/ui/gallery-server/tests`.
#
#   bench_gallery.sh [PHOTOS [ALBUMS]]   photos of twenty years: 100,000 in ten albums unless told. Of several it measures All photos
#
#   BENCH_HOME=DIR   keeps the album there, and uses it again: making it takes longer than measuring
#   ASSETS=DIR       takes the page's files from there, not from the program; the times are then too long
#
# The window has 1280 × 800 pixels for a desktop, and 390 × 844 for a phone. The photos that come into view have previews of the usual
# size, and the others are tiny. The figures for jumps, tasks and the next photo are the slowest of their run.
set -euo pipefail
[ -z "${BENCH_HOME:-}" ] || BENCH_HOME="$(realpath -m "$BENCH_HOME")"
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh

CHROMIUM="$(command -v "${CHROMIUM:-chromium}")" || skip "no chromium here"
[ -d crates/ui/gallery-server/tests/node_modules ] || skip "no Playwright here: npm ci --prefix crates/ui/gallery-server/tests"
# shellcheck disable=SC2034 # read by lib/large_album.sh
kept="${BENCH_HOME:-$WORLD/kept}"
export CHROMIUM
# shellcheck source=/dev/null
source scripts/lib/large_album.sh
make_album "${1:-100000}" "${2:-10}"

serve
in_home gallery >"$WORLD/gallery.json" 2>>"$WORLD/node.log" &
has_link() { grep -qs '"url"' "$WORLD/gallery.json"; }
until_true "the gallery gives a link" has_link
# The reminder of the recovery words would lie where the finger scrolls.
touch "$kept/home/gallery/words-kept"
node crates/ui/gallery-server/tests/benchmark.js "$(text url <"$WORLD/gallery.json")" || fail "a goal was missed"
