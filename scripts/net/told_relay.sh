#!/usr/bin/env bash
# Two routers that give each connection another port, so that nobody gets in directly, and a relay that Alice's home names and
# Bob's does not. He joins while he visits her, goes home, and his program learns of the relay from hers.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
RELAY=192.0.2.50:7440
say "two homes, each with a hard router, a relay, and an internet between them"
source scripts/lib/internet.sh
router north west 203.0.113.1 drop fully-random
router south east 198.51.100.1 drop fully-random
lives alice north 192.168.1.20
lives bob north 192.168.9.30
ip -n west addr add "${RELAY%:*}/32" dev lo
ip netns exec west "$CALOTYPE" central --relay --listen "$RELAY" --no-mdns --data "$WORLD/relay" \
  --ready-file "$WORLD/relay.ready" </dev/null >>"$WORLD/relay.log" 2>&1 &
track relay $!
until_true "the relay serves" is_ready relay

say "Bob visits Alice and joins"
works alice --central "embedded,$RELAY" register alice --password-file "$WORLD/password" >/dev/null
works alice create-album trip >/dev/null
noise 64 64 >"$WORLD/first.bmp"
works alice add-image "$WORLD/first.bmp" >/dev/null
stays alice
stays bob
code="$(works alice invite trip | text code)"
on bob join "$code" --user bob --password-file "$WORLD/password" >"$WORLD/joined.json" || fail "$(cat "$WORLD/joined.json")"

say "he goes home"
ip -n bob link del north
begun="$(millis)"
comes_to bob south 192.168.9.30
noise 64 64 >"$WORLD/second.bmp"
works bob --no-sync add-image "$WORLD/second.bmp" >/dev/null
has_both() { [ "$(pictures_of alice)" = 2 ]; }
until_true "his picture comes to Alice" has_both
held "a picture came after $(($(millis) - begun)) ms"
on bob peers | grep -q "\"address\":\"$RELAY\",\"way\":\"relayed\"" || fail "$(on bob peers)"
held "through the relay that she alone named"
for name in alice bob; do
  ends "$name"
done
