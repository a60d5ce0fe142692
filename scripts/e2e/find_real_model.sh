#!/usr/bin/env bash
# The real model: it is fetched from Hugging Face (815 MB), with a crash in between, and then finds drawings by what they show.
#
#   scripts/e2e/find_real_model.sh [DIR]   with DIR, takes the model's files from there instead
set -euo pipefail
source "$(dirname "$0")/../lib/peers.sh"
export CALOTYPE_MODEL_CACHE="$WORLD/models"
unset CALOTYPE_TEST_MODEL
WEIGHTS="$CALOTYPE_MODEL_CACHE/siglip-base-patch16-224/model.safetensors"

# draw NAME RED,GREEN,BLUE CONDITION: a PNG that has this colour where x and y, from -1 to 1, meet the condition, and is white elsewhere.
draw() {
  python3 - "$WORLD/pictures/$1" "$2" "$3" <<'PYTHON'
import struct, sys, zlib
colour, is_inside = bytes(map(int, sys.argv[2].split(","))), eval("lambda x, y: " + sys.argv[3])
steps = [step / 150 - 1 for step in range(300)]
rows = b"".join(b"\0" + b"".join(colour if is_inside(x, y) else b"\xff" * 3 for x in steps) for y in steps)
chunks = [b"IHDR" + struct.pack(">2I5B", 300, 300, 8, 2, 0, 0, 0), b"IDAT" + zlib.compress(rows), b"IEND"]
framed = (struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk)) for chunk in chunks)
open(sys.argv[1], "wb").write(b"\x89PNG\r\n\x1a\n" + b"".join(framed))
PYTHON
}
# best COMMAND…: the name and the score of the first hit, or nothing.
best() {
  does alice --no-sync "$@"
  python3 -c 'import json, sys; [print(hit["name"], hit["score"]) for hit in json.load(sys.stdin)["images"][:1]]' <"$WORLD/answer.json"
}
# finds WORDS NAME COSINE: the cosines are those of onnxruntime, Pillow and Hugging Face's tokenizers for the same drawing.
finds() {
  local hit
  hit="$(best search "$1")"
  awk -v name="$2" -v cosine="$3" '{ exit !($1 == name && ($2 - cosine) ^ 2 < 0.006 ^ 2) }' <<<"$hit" ||
    fail "\"$1\" finds \"$hit\" instead of $2 $3"
}
has_begun() { [ -n "$(find "$WEIGHTS.part" -size +20M 2>/dev/null)" ]; }

draw a.png 220,20,20 'x * x + y * y < 0.5'
draw b.png 20,20,220 '-0.7 < y < 0.7 and abs(x) < (y + 0.7) / 2'
draw c.png 0,0,0 '(x * 4 // 1 + y * 4 // 1) % 2'
draw d.png 20,160,20 'max(abs(x), abs(y)) < 0.8 and min(abs(x), abs(y)) < 0.2'
draw e.png 200,30,30 '(x - 0.1) ** 2 + y * y < 0.3'
join_world alice
does alice create-album drawings
does alice add-image "$WORLD"/pictures/[a-d].png

say "alice gets the model"
if [ $# -gt 0 ]; then
  does alice index --models "$1"
else
  as alice index --yes >"$WORLD/cut.json" 2>&1 &
  door=$!
  until_true "the download begins" has_begun
  crash alice
  wait "$door" || true
  [ ! -e "$WEIGHTS" ] || fail "the download was whole before the crash"
  up alice
  does alice index --yes
fi

say "alice searches"
finds "a red circle" a.png 0.134
finds "Blue triangle!" b.png 0.147
finds "a chessboard" c.png 0.113
finds "ein grünes Kreuz" d.png 0.127
for absent in "a giraffe" "dog on a beach" "犬"; do
  [ -z "$(best search "$absent")" ] || fail "\"$absent\" has a hit"
done
held "the real model finds 4 of 4 drawings, and nothing for 3 absent things"

say "alice adds another circle"
does alice add-image "$WORLD/pictures/e.png"
is_similar() { [[ "$(best similar a.png)" == e.png* ]]; }
until_true "it is indexed in spare time, and most similar to the first" is_similar
held "it is indexed in spare time"
