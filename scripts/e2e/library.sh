#!/usr/bin/env bash
# A library of ten years, with sidecars, pairs and films, is imported, edited by two members apart, exported and imported again.
# Nothing may be lost.
#
#   scripts/e2e/library.sh [FILES]   2,000 photos and films, or another multiple of ten
set -euo pipefail
source "$(dirname "$0")/../lib/peers.sh"
cd "$(dirname "$0")/../.."
FILES="${1:-2000}"
# Google's times are UTC, and are read in the importer's zone.
export TZ=UTC PYTHONDONTWRITEBYTECODE=1
library() { python3 scripts/lib/library.py "$@"; }
# album USER NAME: writes what that user sees of the album into NAME.json.
album() { as "$1" --no-sync get-metadata >"$WORLD/$2.json"; }
same_digest() { [ "$(digest alice)" = "$(digest bob)" ]; }

say "alice brings a library of $FILES files"
library make "$WORLD/library" "$FILES" crates/media/codec/tests/media >"$WORLD/expected.json"
join_world alice
join_world bob
does alice create-album years
began=$SECONDS
does alice add-image "$WORLD/library" --tag-folders
took=$((SECONDS - began))
album alice brought
library brought "$WORLD/expected.json" "$WORLD/brought.json" || fail "not all came along"
held "$FILES files came in $took s, with their captions, tags, stars and dates"
does alice add-user bob
does bob enter-album years
until_true "bob has the album" same_digest

say "alice and bob edit apart"
does bob block alice
until_true "they are apart" apart alice bob
edit() { does "$1" --no-sync "${@:2}"; }
edit alice filter IMG_00000.jpg sepia
edit alice caption 'IMG_????0.jpg' "by alice" --yes
edit bob untag library 'IMG_????0.jpg'
edit alice turn 'IMG_????2.jpg' 90
edit bob set-date 'IMG_????2.jpg' --shift -7h
edit alice rate-image 'IMG_????3.jpg' 2
edit bob rate-image 'IMG_????3.jpg' 4
edit alice set-date 'IMG_????9.jpg' --to '1965-07-14 12:00'
edit bob rename-image IMG_00009.jpg 'first scan.jpg'
edit alice comment IMG_00000.jpg 'Who is <that>?'
edit bob comment IMG_00000.jpg 'Anna & Tom'
for name in alice bob; do
  edit "$name" tag "$name's" 'IMG_????1.jpg'
  edit "$name" caption IMG_00001.jpg "$name was first"
done
! same_digest || fail "they were not apart"
does bob unblock alice
until_true "they have each other's edits" same_digest
album alice edited
library edited "$WORLD/expected.json" "$WORLD/edited.json" || fail "an edit is lost"
held "the edits of both stand"

say "alice adds the library again"
before="$(digest alice)"
does alice add-image "$WORLD/library" --tag-folders
[ "$(digest alice)" = "$before" ] || fail "that changed the album"
held "nothing changed"

say "alice exports it, and adds that to a new album"
does alice export "$WORLD/export" --sidecars --by-date
library files "$WORLD/library" "$WORLD/export" || fail "a file is lost"
[ -f "$WORLD/export/1965/07/first scan.jpg.xmp" ] || fail "the scan is not under its date"
does alice create-album again
does alice add-image "$WORLD/export"
album alice again
library same "$WORLD/edited.json" "$WORLD/again.json" alice || fail "something is lost"
held "$FILES files are back byte for byte, with nothing lost"
