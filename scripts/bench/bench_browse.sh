#!/usr/bin/env bash
# Measures `browse` on a pseudo-terminal, beside a running node, and prints each figure beside its goal. CALOTYPE is the program; it
# needs namespaces.
#
#   bench_browse.sh [PHOTOS [METHOD…]]   photos of twenty years, 100,000 unless told; kitty, iterm2, sixel and blocks unless told
#
#   BENCH_HOME=DIR   keeps the album there, and uses it again: making it takes longer than measuring
#
# The window has 160 × 48 characters. A time is the processor time of `browse`, its decoders and the node, without the terminal's drawing.
# Memory fluctuates by about 3 MB, so a run can miss the goal for its growth without any lasting growth.
set -euo pipefail
[ -z "${BENCH_HOME:-}" ] || BENCH_HOME="$(realpath -m "$BENCH_HOME")"
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh

kept="${BENCH_HOME:-$WORLD/kept}"
# shellcheck source=/dev/null
source scripts/lib/large_album.sh
make_album "${1:-100000}"

serve
python3 scripts/bench/browse_terminal.py "$CALOTYPE" "$kept/home" "$(tracked_pid node)" "${@:2}" || fail "a goal was missed"
