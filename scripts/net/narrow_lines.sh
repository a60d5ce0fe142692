#!/usr/bin/env bash
# Homes with narrow uplinks. The author adds camera-sized photos, filters one, runs `sync --one-copy` and switches off at once.
# Then every file must become whole in every other home.
#
#   narrow_lines.sh [HOMES [UPLINK [PHOTOS [SECONDS]]]]     by default 3 2mbit 2 and the usual deadline
#
# SECONDS is for the large forms, which need longer than that deadline.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh
HOMES="${1:-3}" UPLINK="${2:-2mbit}" PHOTOS="${3:-2}" LIMIT="${4:-$DEADLINE_SECONDS}"
# shellcheck source=/dev/null
source scripts/lib/homes.sh

say "$HOMES homes with uplinks of $UPLINK share an album"
for ((n = 1; n <= HOMES; n++)); do
  home "$n"
  joins "$n"
done
until_true "all are online" sees 1 "$HOMES"

# 20 megapixels and 3.2 MB each.
python3 scripts/lib/small_jpegs.py "$WORLD/photos" "$PHOTOS" 5472 3648

say "the first adds $PHOTOS photos, filters one, waits until a copy is out and switches off"
begun="$SECONDS"
works home1 add-image "$WORLD/photos" >/dev/null
works home1 filter picture-00000.jpg resize:2048 >/dev/null
works home1 export "$WORLD/export1" >/dev/null
on home1 sync --one-copy --timeout "${LIMIT}s" >"$WORLD/sync.json" &
syncing=$!
# Without pacing the router would hold seconds of bytes now, and each chat line would wait behind them.
wait_max=0
while kill -0 "$syncing" 2>/dev/null; do
  wait_ms="$(queue_ms 1)"
  wait_max=$((wait_ms > wait_max ? wait_ms : wait_max))
  sleep 0.2
done
wait "$syncing" || fail "$(cat "$WORLD/sync.json")"
on home1 status | grep -q '"to_send":{"images":0,"bytes":0}' || fail "status does not say that a copy is out"
kill -9 "$(pid_of home1)"
bytes="$(cat "$WORLD"/export1/* | wc -c)"
held "$((bytes / 1000)) kB were out after $((SECONDS - begun)) s; the author sent $(($(sent_by 1) / 1000)) kB"
[ "$(sent_by 1)" -le $((bytes * 3 / 2)) ] || fail "that is more than 1.5 copies"
[ "$wait_max" -le 900 ] || fail "packets waited $wait_max ms in the author's router"
held "packets waited at most $wait_max ms in the author's router"

[ "$(find "$WORLD/export1" -type f | wc -l)" = $((PHOTOS + 1)) ] || fail "the author has not all files"
for ((n = 2; n <= HOMES; n++)); do
  until_true_within "$LIMIT" "home$n has all" has_all "$n" $((PHOTOS + 1))
  works "home$n" export "$WORLD/export$n" >/dev/null
  diff -r "$WORLD/export1" "$WORLD/export$n" || fail "home$n has other files"
done
held "every file is whole in every home"
