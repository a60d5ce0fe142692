#!/usr/bin/env bash
# Measures Find, and prints each figure beside its goal. CALOTYPE is the program; it needs namespaces.
#
#   bench_find.sh copies FOLDER    which copies of the photos in FOLDER are found, and whether different photos are taken for copies.
#                                  Needs ImageMagick. The figures in the docs are of the 1,000 ImageNet photos, one of each class, in
#                                  github.com/EliSchwartz/imagenet-sample-images at bc69043e
#   bench_find.sh large [PHOTOS]   times and memory with the album of bench_gallery.sh: 100,000 photos unless told. Its index is
#                                  filled with made-up fingerprints, places and vectors, since real vectors would take a day
#
#   MODELS=DIR       has the model's files, as for `calotype index --models`; without it, search by content is not measured
#   BEFORE=PROGRAM   a calotype without Find; without it, the node's growth in memory is not measured
#   BENCH_HOME=DIR   as for bench_gallery.sh; a copy of the album there is used
set -euo pipefail
for path in CALOTYPE MODELS BEFORE BENCH_HOME; do
  [ -z "${!path:-}" ] || export "$path=$(realpath -m "${!path}")"
done
case "${1:-}" in
  copies) set -- copies "$(realpath -e "${2:?name a folder of photos}")" ;;
  large) ;;
  *) echo "usage: bench_find.sh copies FOLDER | large [PHOTOS]" >&2 && exit 2 ;;
esac
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh
export CALOTYPE CALOTYPE_MODEL_CACHE="$WORLD/models"
figures() { python3 scripts/lib/find_figures.py "$@"; }
missed=

if [ "$1" = copies ]; then
  command -v mogrify >/dev/null || skip "no ImageMagick here"
  join_world alice
  figures copies "$WORLD/alice" "$2" "$WORLD/copies" || fail "a goal was missed"
  exit
fi

kept="${BENCH_HOME:-$WORLD/kept}"
# shellcheck source=/dev/null
source scripts/lib/large_album.sh
make_album "${2:-100000}"
if [ -n "${BENCH_HOME:-}" ]; then
  say "copying the album"
  kept="$WORLD/kept"
  cp -a "$BENCH_HOME" "$kept"
  export CALOTYPE_CENTRAL_DIR="$kept/central"
fi

model=
if [ -n "${MODELS:-}" ]; then
  # In an empty home, where there is nothing to index.
  CALOTYPE_CENTRAL_DIR="$WORLD/central" join_world bob
  model="$(as bob index --models "$MODELS" | text model)"
  down bob
fi

say "writing captions and tags, and making up the index"
CALOTYPE_MODEL_CACHE="$WORLD/no-models" serve
figures describe "$kept/home" >"$WORLD/hashes"
down node
figures make-up "$kept/home" "$WORLD/hashes" "$model"

# resting_memory: starts the node, and sets `memory` to what it has in kB once its processor time has stood still.
resting_memory() {
  serve
  memory="$(figures rest "$(tracked_pid node)")"
}
if [ -n "${BEFORE:-}" ]; then
  CALOTYPE="$BEFORE" resting_memory
  before="$memory"
  down node
fi
resting_memory
figures memory "$memory" "${before:-}" || missed=yes
figures times "$kept/home" "$model" || missed=yes
down node
# A missed goal leaves the logs behind, not the large album.
rm -r "$WORLD/kept"
[ -z "$missed" ] || fail "a goal was missed"
