#!/usr/bin/env bash
# Two computers in one local network, and nothing set on either: Alice invites, Bob types the code, and the album is open. Then
# Alice's computer starts anew, with another address and its ports taken, and the others find her again.
#
# The first seconds printed are those that Bob waits, from Enter to an album of ten pictures. bench/speed_limits.sh allows 5.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
LIMIT=5

# listens NAME: addresses beyond loopback at which the computer takes connections, without the ports.
listens() { ip netns exec "$1" cat /proc/net/tcp | awk '$4 == "0A" && $2 !~ /^0100007F/ { n++ } END { print n + 0 }'; }
central_of() { on "$1" status | text central_address; }
is_connected() { on "$1" status | grep -q '"central":"connected"'; }
meets() { on "$1" peers | grep -q "\"user\":\"$2\",[^}]*\"state\":\"linked\""; }

say "Alice has an album of ten photos, and nobody else"
machine alice 192.168.7.20
machine bob 192.168.7.30
works alice register alice --password-file "$WORLD/password" >/dev/null
works alice create-album trip >/dev/null
mkdir "$WORLD/photos"
for n in 0 1 2 3 4 5 6 7 8 9; do
  # 640×480 pixels of noise: a header and rows.
  {
    printf 'BM\x36\x10\x0e\x00\x00\x00\x00\x00\x36\x00\x00\x00\x28\x00\x00\x00\x80\x02\x00\x00\xe0\x01\x00\x00\x01\x00\x18\x00\x00\x00\x00\x00\x00\x10\x0e\x00'
    head -c 16 /dev/zero
    head -c 921600 /dev/urandom
  } >"$WORLD/photos/photo-$n.bmp"
done
works alice add-image "$WORLD/photos" >/dev/null
stays alice
[ "$(listens alice)" = 0 ] || fail "her computer listens to the network before she invites anybody"
held "her computer listens for itself alone"

say "she invites Bob, who types the code on his"
works alice invite trip >"$WORLD/invite.json"
code="$(text code <"$WORLD/invite.json")"
grep -q '"addresses":\["192.168.7.20"\]' "$WORLD/invite.json" || fail "$(cat "$WORLD/invite.json")"
[ "$(listens alice)" = 2 ] || fail "two programs are to be reached: $(cat "$WORLD/invite.json")"
begun="$(millis)"
on bob join "$code" --user bob --password-file "$WORLD/password" >"$WORLD/joined.json" || fail "$(cat "$WORLD/joined.json")"
open="$(($(millis) - begun))"
[ "$(pictures_of bob)" = 10 ] || fail "he does not see ten pictures"
works bob sync --timeout "${DEADLINE_SECONDS}s" >/dev/null
all="$(($(millis) - begun))"
held "the album was open after $open ms, and all ten pictures were his after $all ms"
judge_speed "$open" "$LIMIT"
stays bob
until_true "they are linked" meets alice bob
for name in alice bob; do
  works "$name" doctor >"$WORLD/doctor.json"
done
held "the doctor finds nothing on either side"

say "Carol, who has an account and an album of her own, gets a code, and a firewall on Alice's computer keeps her out"
machine carol 192.168.7.40
works carol register carol --password-file "$WORLD/password" >/dev/null
works carol create-album cats >/dev/null
code="$(works alice invite trip | text code)"
# What comes from Carol arrives, and nothing goes back to her alone.
ip -n alice route add blackhole 192.168.7.40/32
if on carol join "$code" >"$WORLD/carol.json"; then
  fail "she came in"
fi
grep -q '"code":"unreachable"' "$WORLD/carol.json" && grep -q 'a firewall on that computer' "$WORLD/carol.json" ||
  fail "$(cat "$WORLD/carol.json")"
ip -n alice route del blackhole 192.168.7.40/32
works carol join "$code" >/dev/null
held "she is told so, and gets in with the same code once it is open"

say "Dave names her central behind the code, so his account is there"
machine dave 192.168.7.50
works dave join "$(works alice invite trip | with_central)" --user dave --password-file "$WORLD/password" >/dev/null
stays dave
until_true "Dave reaches her central" is_connected dave

say "Alice's computer starts anew, with another address, and something else has her ports"
before="$(central_of dave)"
ports="$(grep -o '"ports":\[[^]]*' "$WORLD/invite.json" | grep -o '[0-9]*,[0-9]*' | tr , ' ')"
ends alice
# A day later the central shows itself to nobody but its guests.
sed -i 's/"code_until":[0-9]*/"code_until":0/' "$WORLD/alice/.local/share/calotype/central/lan"
moves alice 192.168.7.99
for port in $ports; do
  ip netns exec alice "$CALOTYPE" central --listen "0.0.0.0:$port" --no-mdns --data "$WORLD/other-$port" \
    --ready-file "$WORLD/other-$port.ready" </dev/null >>"$WORLD/other.log" 2>&1 &
  track "other-$port" $!
  until_true "port $port is taken" is_ready "other-$port"
done
begun="$(millis)"
stays alice
until_true "Bob finds her" meets bob alice
until_true "Dave finds her central" is_connected dave
found="$(($(millis) - begun))"
after="$(central_of dave)"
case "$after" in
  "$before") fail "her central is still at $before" ;;
  192.168.7.99:*) ;;
  *) fail "her central is at $after" ;;
esac
held "they found her and her central, now at $after, after $found ms"

say "her address changes again, while a guest link is open"
is_served() { on alice guest-links | grep -q "\"served\":$1"; }
works alice guest-link >/dev/null
until_true "the link is served" is_served true
moves alice 192.168.7.98
is_served false || fail "the dead link is listed as served"
held "the list says that the link is not served"
ends alice
ends bob
ends dave
