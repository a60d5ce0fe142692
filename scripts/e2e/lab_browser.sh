#!/usr/bin/env bash
# Clicks through the page of the job service in a real browser: log in, drop a song, play and mix its parts, drop pictures, try filters, fetch the results,
# a mistake, a phone. Then, with services of its own: styles, a film, and what goes wrong (lab_mishaps.py), the end of a login
# (lab_logins.py), and slow uploads under a path of nginx (lab_uploads.py).
#
#   scripts/e2e/lab_browser.sh [FOLDER]    leaves its screenshots in FOLDER
#
# Needs chromium (or CHROMIUM=…), python3, ffmpeg and nginx. CALOTYPE_LAB names the program.
set -euo pipefail
source "$(dirname "$0")/../lib/skip.sh"
source "$(dirname "$0")/../lib/waiting.sh"
for name in "${CHROMIUM:-chromium}" chromium-browser google-chrome; do
  BROWSER="$(command -v "$name")" && break
done || skip "no chromium here"
command -v python3 >/dev/null || skip "no python3 here"
command -v ffmpeg >/dev/null || skip "no ffmpeg here"
here="$(cd "$(dirname "$0")/.." && pwd)"
CALOTYPE_LAB="$(realpath "${CALOTYPE_LAB:-${CARGO_TARGET_DIR:-$here/../target}/debug/calotype-lab}")"
shots="${1:-}"
[ -z "$shots" ] || { mkdir -p "$shots"; shots="$(cd "$shots" && pwd)"; }

work="$(mktemp -d)"
"$CALOTYPE_LAB" serve --http 127.0.0.1:0 --data "$work/data" --ready-file "$work/ready" &
server=$!
trap 'kill "$server"; wait "$server" || true; rm -rf "$work"' EXIT
is_ready() {
  kill -0 "$server" || exit 1
  [ -e "$work/ready" ]
}
until_true "the service gets ready" is_ready
address="$(sed 's/.*"http":"\([^"]*\)".*/\1/' "$work/ready")"
python3 "$here/lib/gallery.py" paint "$work/pictures" 5 >/dev/null
song="$work/Cats - Nine Lives.wav"
python3 "$here/lib/lab_page.py" song "$song" 20
python3 "$here/lib/lab_page.py" "$BROWSER" "$work/profile" "http://$address/" "$shots" "$song" "$work"/pictures/*.png
python3 "$here/lib/lab_mishaps.py" "$BROWSER" "$CALOTYPE_LAB" "$work" "$shots" "$work"/pictures/*.png
python3 "$here/lib/lab_logins.py" "$BROWSER" "$CALOTYPE_LAB" "$work/logins" "$work"/pictures/*.png
command -v nginx >/dev/null || skip "no nginx here"
python3 "$here/lib/lab_uploads.py" "$BROWSER" "$CALOTYPE_LAB" "$work/uploads" "$shots" "$song" "$work"/pictures/*.png
echo "all held"
