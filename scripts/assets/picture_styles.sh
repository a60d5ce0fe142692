#!/usr/bin/env bash
# Makes the pictures of styles in docs/pictures from a photo: chelsea.png of scikit-image (451×300, by Stefan van der Walt, CC0).
# PYTHON names a Python with Pillow (python3), which writes them smaller than the program would.
set -euo pipefail
photo="$(realpath "${1:?the photo}")"
cd "$(dirname "$0")/../.."

cargo build -q -p calotype --bin calotype
cargo build -q -p codec --example picture_strip
bin="${CARGO_TARGET_DIR:-target}/debug"
dir="$(mktemp -d)"
trap 'rm -rf "$dir"' EXIT

# Columns, width of a tile, file, styles. The first tile is the photo itself.
sheet() {
  local columns=$1 width=$2 out=$3 style tiles=()
  for style in rotate:0 "${@:4}"; do
    tiles+=("$dir/$((${#tiles[@]})).png")
    "$bin/calotype" apply "$photo" "${tiles[-1]}" "$style+resize:$width" --force >/dev/null
  done
  "$bin/examples/picture_strip" join "$dir/sheet.png" "$columns" "${tiles[@]}"
  "${PYTHON:-python3}" -c 'import sys; from PIL import Image; Image.open(sys.argv[1]).save(sys.argv[2], quality=68, optimize=True, progressive=True)' \
    "$dir/sheet.png" "$out"
  echo "$out: $(wc -c <"$out") bytes"
}

sheet 4 240 docs/pictures/styles.jpg style:{starry,watercolor,poster,glass,ink,wave,fresco,copper,patches,haze,jungle}
mapfile -t all < <("$bin/calotype" filters --json | grep -o '"choices":\[[^]]*' | grep -o '"[a-z]*"' | tail -n +2 | tr -d '"')
# The page of the lab shows these tiles too (lab/src/page/styles.js).
sheet 9 128 docs/pictures/all-styles.jpg "${all[@]/#/style:}"
