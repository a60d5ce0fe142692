#!/usr/bin/env bash
# Clicks through the gallery in a real browser: the link, the grid, a version beside its source, the keyboard, search, what
# is added meanwhile, dark colours, and the end of the page; then all that one can do there, by mouse, keyboard and finger, on a wide
# screen and on a phone's; then the page of somebody who may only see and rate. No errors on its console.
#
#   scripts/e2e/gallery_browser.sh [FOLDER]    leaves its screenshots in FOLDER
#
# Needs chromium (or CHROMIUM=…) and python3; ends with 77 where there are none. PHOTOS=DIR shows those instead of painted ones.
set -euo pipefail
for name in "${CHROMIUM:-chromium}" chromium-browser google-chrome; do
  BROWSER="$(command -v "$name")" && break
done || { echo "gallery_browser.sh: not run: needs chromium"; exit 77; }
command -v python3 >/dev/null || { echo "gallery_browser.sh: not run: needs python3"; exit 77; }
here="$(cd "$(dirname "$0")/.." && pwd)"
shots="${1:-}"
[ -z "$shots" ] || { mkdir -p "$shots"; shots="$(cd "$shots" && pwd)"; }
source "$here/lib/peers.sh"

say "alice and bob share an album: images, a version, ratings"
central_up
join_world alice
join_world bob
photos="${PHOTOS:-$WORLD/pictures}"
[ -n "${PHOTOS:-}" ] || python3 "$here/lib/gallery.py" paint "$photos" 14 >"$WORLD/last"
does alice create-album "Isle of Skye"
does alice add-user bob
does bob enter-album "Isle of Skye"
does alice add-image "$photos"
mapfile -t images < <(as alice get-images | grep -o '"name":"[^"]*"' | sed 's/^"name":"//; s/"$//')
in_sync alice bob
does bob filter "${images[1]}" 'sepia+vignette:40' --as evening.png
in_sync alice bob
does alice verify evening.png
for i in 0 1 2 4; do does alice rate-image "${images[$i]}" $((5 - i)); done
does bob rate-image "${images[1]}" 5
in_sync alice bob

# shows NAME [FLAG…]: the gallery of that home; its link in `link`.
shows() {
  local name="$1"
  shift
  # The redirection below empties it too late: the link of the gallery before might be read.
  : >"$WORLD/gallery.json"
  "$CALOTYPE" --home "$WORLD/$name" "${CENTRAL[@]}" --json gallery "$@" >"$WORLD/gallery.json" </dev/null &
  PID[gallery]=$!
  until_true 20 "the gallery prints its link" grep -q '"url".*}$' "$WORLD/gallery.json"
  link="$(text url <"$WORLD/gallery.json")"
}
ended() {
  wait "${PID[gallery]}" || fail "the gallery did not end with 0"
  unset "PID[gallery]"
}
ends() {
  kill "${PID[gallery]}"
  ended
}
clicks() { python3 "$here/lib/gallery.py" "$1" "$BROWSER" "$WORLD/profile-$1" "$link" "${@:2}"; }

say "alice looks, and bob adds something, in $("$BROWSER" --version | cut -d ' ' -f 1,2)"
shows alice
late="$(python3 "$here/lib/gallery.py" paint "$WORLD/late" 1)"
clicks click ${#images[@]} "$shots" "${PID[gallery]}" \
  "$CALOTYPE" --home "$WORLD/bob" "${CENTRAL[@]}" --json add-image "$late" --as late.png
ended

say "alice does what she may"
python3 "$here/lib/gallery.py" paint "$WORLD/new" 5 >"$WORLD/last"
shows alice
clicks act $((${#images[@]} + 1)) "$shots" "$WORLD/new"
ends

say "bob turns, describes and renames the picture that alice looks at"
in_sync alice bob
does bob add-image "$here/../crates/codec/tests/media/like-a.nef" --as bay.nef
does bob add-image "$(python3 "$here/lib/gallery.py" paint "$WORLD/bay" 2)" --as bay.png
does bob set-date 'bay.*' --to '2024-07-14 18:30'
does bob filter bay.png sepia
in_sync alice bob
shows alice
clicks words "$shots" "$CALOTYPE" --home "$WORLD/bob" "${CENTRAL[@]}"
ends

say "both choose a filter together"
shows alice
first="$link" PID[first]="${PID[gallery]}"
shows bob
phone="$link" link="$first"
clicks stage "$shots" "$phone"
ends
PID[gallery]="${PID[first]}"
unset "PID[first]"
ends
in_sync alice bob

say "bob may only see and rate from now on"
does alice set-role bob viewer
in_sync alice bob
shows bob
clicks viewer "$shots"
ends
