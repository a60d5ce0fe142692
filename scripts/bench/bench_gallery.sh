#!/usr/bin/env bash
# Measures the gallery's page in Chromium, and prints each figure beside its goal. CALOTYPE is the program; it needs namespaces,
# chromium, and `npm ci --prefix crates/web/tests`.
#
#   bench_gallery.sh [PHOTOS]   an album of twenty years, with 100,000 photos unless told
#
#   BENCH_HOME=DIR   keeps the album there, and uses it again: making it takes longer than measuring
#   ASSETS=DIR       takes the page's files from there, not from the program; the times are then too long
set -euo pipefail
[ -z "${BENCH_HOME:-}" ] || BENCH_HOME="$(realpath -m "$BENCH_HOME")"
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh

CHROMIUM="$(command -v "${CHROMIUM:-chromium}")" || skip "no chromium here"
[ -d crates/web/tests/node_modules ] || skip "no Playwright here: npm ci --prefix crates/web/tests"
kept="${BENCH_HOME:-$WORLD/kept}"
export CHROMIUM CALOTYPE_CENTRAL_DIR="$kept/central"
mkdir -p "$kept"
in_home() { "$CALOTYPE" --home "$kept/home" --no-lan --no-input --json "$@" </dev/null; }

# serve [FLAG…]: starts the node. With 100,000 photos that can take longer than `started` waits.
serve() {
  rm -f "$WORLD/node.ready"
  "$CALOTYPE" --home "$kept/home" --no-lan --no-input up "$@" --ready-file "$WORLD/node.ready" </dev/null >>"$WORLD/node.log" 2>&1 &
  # shellcheck disable=SC2034 # read by lib/peers.sh
  PID["node"]=$!
  until_true 600 "the node gets ready" is_ready node
}

# sources NAME WIDTH HEIGHT: three wide pictures and an upright one.
sources() {
  python3 scripts/lib/small_jpegs.py "$WORLD/sources/$1/wide" 3 "$2" "$3"
  python3 scripts/lib/small_jpegs.py "$WORLD/sources/$1/upright" 1 "$3" "$2"
}

if [ ! -e "$kept/made" ]; then
  [ ! -e "$kept/home" ] || fail "$kept has a home that was not finished; remove it"
  say "making an album of ${1:-100000} photos"
  sources camera 4000 3000
  sources plain 1200 800
  sources tiny 16 12
  python3 scripts/lib/dated_jpegs.py "$WORLD/sources" "$WORLD/photos" "${1:-100000}"
  serve --register --user alice --password-file "$WORLD/password"
  in_home create-album Family >/dev/null
  in_home --album Family add-image "$WORLD/photos" >"$WORLD/added.json" || fail "the photos were not added"
  rm -r "$WORLD/photos"
  down node
  touch "$kept/made"
fi

serve
in_home gallery --album Family >"$WORLD/gallery.json" 2>>"$WORLD/node.log" &
has_link() { grep -qs '"url"' "$WORLD/gallery.json"; }
until_true 120 "the gallery gives a link" has_link
node crates/web/tests/benchmark.js "$(text url <"$WORLD/gallery.json")" || fail "a goal was missed"
