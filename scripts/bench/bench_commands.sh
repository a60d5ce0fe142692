#!/usr/bin/env bash
# Prints how long people wait for whole commands, beside other programs on the same files, for docs/internals/performance.md.
# Syncthing, libvips (`vips`) and OpenCV (in the Python of PYTHON) take part where they are installed.
#
#   scripts/bench/bench_commands.sh [ROUNDS] [SMALL-PICTURES] [ENTRIES]     3, 5000, 100000; 0 entries leave the large album out
set -euo pipefail
cd "$(dirname "$0")/../.."
calotype="${CALOTYPE:-}"
if [ -z "$calotype" ]; then
  cargo build --release --locked --quiet -p calotype
  calotype="${CARGO_TARGET_DIR:-target}/release/calotype"
fi
dir="$(mktemp -d)"
trap 'rm -rf "$dir"' EXIT
calotype="$(realpath "$calotype")"
mkdir "$dir/apply" "$dir/albums"
python3 scripts/bench/bench_apply.py "$calotype" "$dir/apply" "${1:-3}"
echo
python3 scripts/bench/bench_albums.py "$calotype" "$dir/albums" "${1:-3}" "${2:-5000}" "${3:-100000}"
