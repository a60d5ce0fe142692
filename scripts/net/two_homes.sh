#!/usr/bin/env bash
# Two friends, each behind a home router of their own, and nobody runs a server: Alice invites, Bob types the code, and the album
# is open. The internet between them is a wire with a private DHT on it; nothing leaves this machine.
#
# The seconds printed are those that Bob waits, from Enter to an album of ten pictures. bench/speed_limits.sh allows 15.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
LIMIT=15
say "two homes, each with a router, and 15 ms and a DHT of eight nodes between them"
source scripts/lib/internet.sh

# sent ROUTER: packets that its home sent into the internet. asked ROUTER: those to the DHT.
sent() { ip netns exec "$1" nft list chain ip home through | grep -v 6881 | grep -o 'packets [0-9]*' | cut -d ' ' -f 2; }
asked() { ip netns exec "$1" nft list chain ip home through | grep 6881 | grep -o 'packets [0-9]*' | cut -d ' ' -f 2; }

router north west 203.0.113.1 drop
router south east 198.51.100.1 "reject with tcp reset"
# Both routers give out the same addresses, as most do.
lives alice north 192.168.1.20
lives bob south 192.168.1.20

say "Alice has an album of ten photos, and invites Bob"
works alice register alice --password-file "$WORLD/password" >/dev/null
works alice create-album trip >/dev/null
mkdir "$WORLD/photos"
for n in 0 1 2 3 4 5 6 7 8 9; do noise 640 480 >"$WORLD/photos/photo-$n.bmp"; done
works alice add-image "$WORLD/photos" >/dev/null
stays alice
[ "$(sent north)" = 0 ] || fail "her computer speaks to the internet before she invites anybody"
works alice invite trip >"$WORLD/invite.json"
code="$(text code <"$WORLD/invite.json")"
grep -q '"internet":true' "$WORLD/invite.json" || fail "$(cat "$WORLD/invite.json")"
held "the code is $code"

say "Bob types it on his"
begun="$(millis)"
on bob join "$code" --user bob --password-file "$WORLD/password" >"$WORLD/joined.json" 2>"$WORLD/join.log" || fail "$(cat "$WORLD/joined.json")"
open="$(($(millis) - begun))"
[ "$(pictures_of bob)" = 10 ] || fail "he does not see ten pictures"
held "the album was open after $open ms"
judge_speed "$open" "$LIMIT"

say "Bob's calotype ends and starts: nobody types a code again"
begun="$(millis)"
stays bob
until_true "they are linked" meets bob alice
works bob sync --timeout "${DEADLINE_SECONDS}s" >/dev/null
held "they were linked again and all ten pictures his after $(($(millis) - begun)) ms"
on bob peers | grep -q '"way":"direct"' || fail "$(on bob peers)"
for name in alice bob; do
  works "$name" doctor >"$WORLD/doctor.json"
  grep -qE 'a member has connected directly|keeps its ports for UDP' "$WORLD/doctor.json" || fail "$(cat "$WORLD/doctor.json")"
done
held "both know that it is a direct way, and the doctor finds nothing"

say "Bob wants none of it"
ends bob
before="$(asked south)"
on bob --no-internet up --ready-file "$WORLD/bob.ready" >>"$WORLD/bob.log" 2>&1 &
track bob $!
until_true "bob gets ready" is_ready bob
track bob "$(tracked_pid bob)" "$(pid_of bob)"
sleep 5
[ "$(asked south)" = "$before" ] || fail "his home asked the DHT"
apart_of bob alice || fail "they are linked"
held "his home asks the DHT nothing"
for name in alice bob; do
  ends "$name"
done
