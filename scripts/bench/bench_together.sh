#!/usr/bin/env bash
# How much quicker members who share work are than one alone, when they filter PICTURES by RECIPE. KIND is `small` (BMP files of 1.5
# megapixels) or `camera` (JPEG files of 12 megapixels). As many members take part as there are processors, at most three.
# bench_together.py says what is compared. It needs Linux, and nothing else should run.
#
#   scripts/bench/bench_together.sh [PICTURES] [RECIPE] [ROUNDS] [KIND]
set -euo pipefail
cd "$(dirname "$0")/../.."
kind="${4:-small}"
if [ "$kind" != small ] && [ "$kind" != camera ]; then echo "KIND is small or camera" >&2 && exit 2; fi
calotype="$(realpath "${CALOTYPE:-${CARGO_TARGET_DIR:-target}/release/calotype}")"
exec python3 -B scripts/bench/bench_together.py "$calotype" "${1:-16}" "${2:-style:starry}" "${3:-5}" "$kind"
