#!/usr/bin/env bash
# Clicks through the page of the job service in a real browser: log in, drop a song, play and mix its parts, drop pictures, try filters, fetch the results,
# a mistake, a phone.
#
#   scripts/e2e/lab_browser.sh [FOLDER]    leaves its screenshots in FOLDER
#
# Needs chromium (or CHROMIUM=…) and python3; ends with 77 where there are none. CALOTYPE_LAB names the program.
set -euo pipefail
for name in "${CHROMIUM:-chromium}" chromium-browser google-chrome; do
  BROWSER="$(command -v "$name")" && break
done || { echo "lab_browser.sh: not run: needs chromium"; exit 77; }
command -v python3 >/dev/null || { echo "lab_browser.sh: not run: needs python3"; exit 77; }
here="$(cd "$(dirname "$0")/.." && pwd)"
CALOTYPE_LAB="$(realpath "${CALOTYPE_LAB:-$here/../target/debug/calotype-lab}")"
shots="${1:-}"
[ -z "$shots" ] || { mkdir -p "$shots"; shots="$(cd "$shots" && pwd)"; }

work="$(mktemp -d)"
"$CALOTYPE_LAB" serve --http 127.0.0.1:0 --data "$work/data" --ready-file "$work/ready" &
server=$!
trap 'kill "$server"; wait "$server" || true; rm -rf "$work"' EXIT
until [ -e "$work/ready" ]; do sleep 0.05; kill -0 "$server"; done
address="$(sed 's/.*"http":"\([^"]*\)".*/\1/' "$work/ready")"
python3 "$here/lib/gallery.py" paint "$work/pictures" 5 >/dev/null
song="$work/Cats - Nine Lives.wav"
python3 "$here/lib/lab_page.py" song "$song" 20
python3 "$here/lib/lab_page.py" "$BROWSER" "$work/profile" "http://$address/" "$shots" "$song" "$work"/pictures/*.png
echo "all held"
