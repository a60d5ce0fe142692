#!/usr/bin/env bash
# Measures a published album in Chromium, from nginx over a line of 20 Mbit/s and 60 ms, and prints each figure beside its goal.
# CALOTYPE is the program; it needs namespaces, nginx, ffmpeg, chromium, and `npm ci --prefix crates/ui/gallery-server/tests`.
#
#   bench_page.sh [PHOTOS]   an album of twenty years, with 20,000 photos unless told, and a film of 8 Mbit/s
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh

CHROMIUM="$(command -v "${CHROMIUM:-chromium-headless-shell}" || command -v chromium)" || skip "no chromium here"
[ -d crates/ui/gallery-server/tests/node_modules ] || skip "no Playwright here: npm ci --prefix crates/ui/gallery-server/tests"
kept="$WORLD/kept"
# shellcheck source=/dev/null
source scripts/lib/large_album.sh
make_album "${1:-20000}"
# A key frame each second: after winding, a player loads all since the last one.
ffmpeg -v error -f lavfi -i testsrc2=1280x720:d=20 -c:v libx264 -preset ultrafast -g 25 -b:v 8M -minrate 8M -maxrate 8M -bufsize 4M -nal-hrd cbr \
  -metadata creation_time=2026-01-01T12:00:00Z "$WORLD/film.mp4"
in_home --album Family add-image "$WORLD/film.mp4" >/dev/null

export CHROMIUM CALOTYPE_WORLD="$WORLD"
node crates/ui/gallery-server/tests/published/benchmark.js "$CALOTYPE" --home "$kept/home" --no-lan --no-input --json --album Family || fail "a goal was missed"
