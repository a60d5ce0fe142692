#!/usr/bin/env bash
# Measures homes that keep less than everything. CALOTYPE is the program; it needs namespaces.
#
#   bench_keep.sh small [PHOTOS]   an album of 2 GB (680 photos) on a disk of 200 MB, with a limit of 150 MB
#   bench_keep.sh lists [IMAGES]   /storage, /holders, --taken and --tag with 100,000 images that two machines have
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh

share_album() {
  central_up
  join_world alice
  join_world bob
  does alice create-album trip
  does alice add-user bob
  does bob enter-album trip
}

# best_ms COMMAND…: the quickest of seven runs in bob's home.
best_ms() {
  local begun
  for _ in 1 2 3 4 5 6 7; do
    begun="$(millis)"
    does bob "$@"
    echo $(($(millis) - begun))
  done | sort -n | sed -n 1p
}

small() {
  local limit=150000000 most
  mkdir "$WORLD/bob"
  mount -t tmpfs -o size=200000000,mode=0700 small "$WORLD/bob"
  share_album
  does bob storage limit 150MB
  python3 scripts/lib/small_jpegs.py "$WORLD/photos" 1 5472 3648
  # Bytes behind a JPEG's end make it another file.
  for ((n = 1; n < $1; n++)); do
    { cat "$WORLD/photos/picture-00000.jpg" && echo "$n"; } >"$WORLD/photos/$n.jpg"
  done
  while sleep 0.1; do df -B1 --output=used "$WORLD/bob" | tail -n 1; done >"$WORLD/used" &
  track watcher $!
  does alice add-image "$WORLD/photos"
  does bob sync --timeout "${DEADLINE_SECONDS}s"
  held "an album of $(du -s -B1MB "$WORLD/photos" | cut -f 1) MB; bob has $(as bob storage | grep -o '"originals_here":[0-9]*' | cut -d : -f 2) originals"
  does bob rate-image '*' 4
  does bob filter 1.jpg resize:1024
  local begun="$SECONDS"
  does bob export "$WORLD/export" --filter none
  diff -r "$WORLD/photos" "$WORLD/export" || fail "the export has other files"
  held "he rates all, filters one, and exports all in $((SECONDS - begun)) s"
  most="$(sort -n "$WORLD/used" | tail -n 1)"
  [ "$most" -le "$limit" ] || fail "his home took $most bytes"
  held "his home took at most $((most / 1000000)) MB"
  umount -l "$WORLD/bob"
}

lists() {
  share_album
  python3 - "$(picture seed.bmp 1 2 3)" "$WORLD/photos" "$1" <<'END'
import pathlib, sys
seed, folder = pathlib.Path(sys.argv[1]).read_bytes(), pathlib.Path(sys.argv[2])
folder.mkdir()
for number in range(int(sys.argv[3])):
    (folder / f"{number}.bmp").write_bytes(seed[:54] + number.to_bytes(4, "big") + seed[58:])
END
  does alice add-image "$WORLD/photos"
  # With this many photos it can take longer than the deadline.
  does bob sync --timeout 20min
  held "storage: $(best_ms storage) ms"
  held "holders --limit 40: $(best_ms holders --limit 40) ms"
  does alice set-date '*' --to 2024-07-14
  does alice caption '*' "A caption of the usual length, for each"
  does alice tag beach '*'
  does alice tag rome '1*'
  # With this many photos it can take longer than the deadline.
  does bob sync --timeout 20min
  local flags
  for flags in "--taken 2024" "--taken none" "--tag beach" "--tag rome" "--taken 2024-07 --tag rome"; do
    # shellcheck disable=SC2086 # several words
    held "get-images $flags --limit 40: $(best_ms get-images $flags --limit 40) ms"
  done
  # A terminal shows stacks, which are sought anew after each change.
  local begun
  for flags in "--taken 2024" "--tag beach"; do
    does bob say hello
    begun="$(millis)"
    # shellcheck disable=SC2086 # several words
    does bob get-images $flags --stacks --limit 40
    # shellcheck disable=SC2086 # several words
    held "get-images $flags --stacks: $(($(millis) - begun)) ms after a change, then $(best_ms get-images $flags --stacks --limit 40) ms"
  done
  held "timeline: $(best_ms timeline) ms; tags: $(best_ms tags) ms"
}

case "${1:-}" in
  small) small "${2:-680}" ;;
  lists) lists "${2:-100000}" ;;
  *) fail "say small or lists" ;;
esac
