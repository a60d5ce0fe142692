#!/usr/bin/env bash
# Two homes behind routers that let nothing in and pick a new port for each destination, and two centrals that relay. Bob joins
# by a code and sees the pictures; then the relay between the two is killed, and the other takes over. That one vanishes, as if its
# cable was cut, and the first, which is there again, takes over. Carol, whom both reach, notices nothing.
#
# bench/speed_limits.sh allows 15 seconds for each takeover.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
command -v nft >/dev/null || skip "no nft here for the routers"
LIMIT=15
FIRST=203.0.113.1:7440
SECOND=203.0.113.2:7440
# The logs say why each link ends.
LOGGED=warn,net::link::run=debug

# home NAME ADDRESS: a computer at 192.168.1.2 behind a router of its own, which has that address outside.
home() {
  local name="$1" router="$1-router"
  machine "$router" "$2"
  ip netns add "$name"
  ip -n "$router" link add home type veth peer name net netns "$name"
  ip -n "$router" link set home up
  ip -n "$router" addr add 192.168.1.1/24 dev home
  ip -n "$name" link set lo up
  ip -n "$name" link set net up
  ip -n "$name" addr add 192.168.1.2/24 dev net
  ip -n "$name" route add default via 192.168.1.1
  ip netns exec "$router" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
  ip netns exec "$router" nft -f - <<'NFT'
table ip router {
  chain outgoing { type nat hook postrouting priority srcnat; oifname "net" masquerade fully-random; }
  chain incoming { type filter hook input priority filter; iifname "net" ct state new drop; }
  chain through { type filter hook forward priority filter; iifname "net" ct state new drop; }
}
NFT
}
# relay NAME ADDRESS:PORT: a central that relays.
relay() {
  rm -f "$WORLD/$1.ready"
  ip netns exec "$1" "$CALOTYPE" central --relay --listen "$2" --no-mdns --data "$WORLD/$1" \
    --ready-file "$WORLD/$1.ready" </dev/null >>"$WORLD/$1.log" 2>&1 &
  track "$1" $!
  until_true "$1 serves" is_ready "$1"
}
# meets NAME OTHER ADDRESS…: the two are linked through a relay at one of these addresses.
meets() {
  local name="$1" other="$2" at
  shift 2
  for at in "$@"; do
    on "$name" peers | grep -q "\"user\":\"$other\",[^}]*\"address\":\"$at\",\"way\":\"relayed\",\"state\":\"linked\"" && return 0
  done
  return 1
}
# The short `sync` is one look; `until_true` repeats it.
has_all() { [ "$(pictures_of "$1")" = "$2" ] && on "$1" sync --timeout 1s >/dev/null 2>&1; }
photo() {
  # 320×240 pixels of noise: a header and rows.
  printf 'BM\x36\x84\x03\x00\x00\x00\x00\x00\x36\x00\x00\x00\x28\x00\x00\x00\x40\x01\x00\x00\xf0\x00\x00\x00\x01\x00\x18\x00\x00\x00\x00\x00\x00\x84\x03\x00'
  head -c 16 /dev/zero
  head -c 230400 /dev/urandom
}

say "Alice and Bob have a router each, and nobody gets in"
machine first "${FIRST%:*}"
machine second "${SECOND%:*}"
relay first "$FIRST"
relay second "$SECOND"
home alice 203.0.113.20
home bob 203.0.113.30
works alice --central "$FIRST,$SECOND" register alice --password-file "$WORLD/password" >/dev/null
works alice create-album trip >/dev/null
mkdir "$WORLD/photos"
for n in 0 1 2 3 4; do photo >"$WORLD/photos/photo-$n.bmp"; done
works alice add-image "$WORLD/photos" >/dev/null
TRACE="$LOGGED" stays alice

say "Bob types the code that she told him"
code="$(works alice invite trip | text code)"
begun="$(millis)"
on bob --central "$FIRST,$SECOND" join "$code" --user bob --password-file "$WORLD/password" >"$WORLD/joined.json" ||
  fail "$(cat "$WORLD/joined.json")"
open="$(($(millis) - begun))"
TRACE="$LOGGED" stays bob
until_true "he has the pictures" has_all bob 5
until_true "they are linked by a relay" meets alice bob "$FIRST" "$SECOND"
held "the album was open after $open ms, and its pictures came through a relay"

say "that relay is killed"
if meets alice bob "$FIRST"; then
  killed=first left="$SECOND"
else
  killed=second left="$FIRST"
fi
begun="$(millis)"
kill -KILL "$(grep -o '"pid":[0-9]*' "$WORLD/$killed.ready" | cut -d : -f 2)"
wait "$(tracked_pid "$killed")" 2>/dev/null || true
untrack "$killed"
until_true "they meet at the other" meets alice bob "$left"
until_true "he knows it too" meets bob alice "$left"
found="$(($(millis) - begun))"
photo >"$WORLD/later.bmp"
works alice add-image "$WORLD/later.bmp" >/dev/null
until_true "a picture comes through it" has_all bob 6
held "the other took over after $found ms"
judge_speed "$found" "$LIMIT"
on alice doctor >"$WORLD/doctor.json" || true
grep -q '"kind":"away"' "$WORLD/doctor.json" || fail "$(cat "$WORLD/doctor.json")"
held "the doctor says: $(grep -o '"findings".*' "$WORLD/doctor.json" | text what)"

say "Carol comes, at a computer that all reach; the killed relay is back, and the other one vanishes"
if [ "$killed" = first ]; then
  back="$FIRST" gone=second
else
  back="$SECOND" gone=first
fi
relay "$killed" "$back"
# at_relay NAME ADDRESS: that person's node is there.
at_relay() { { on "$1" doctor || true; } | grep -q "\"check\":\"relay\",\"what\":\"[^\"]*$2"; }
for name in alice bob; do until_true "$name is at the relay that is back" at_relay "$name" "$back"; done
machine carol 203.0.113.40
code="$(works alice invite trip | text code)"
on carol --central "$FIRST,$SECOND" join "$code" --user carol --password-file "$WORLD/password" >"$WORLD/joined.json" ||
  fail "$(cat "$WORLD/joined.json")"
stays carol
is_direct() { on "$1" peers | grep -q "\"user\":\"$2\",[^}]*\"way\":\"direct\",\"state\":\"linked\""; }
until_true "Carol is linked with Alice directly" is_direct carol alice
meets alice bob "$left" || fail "they are not linked by $left: $(on alice peers)"
on alice watch >"$WORLD/watched" 2>&1 &
track watch $!
ended_links="$(count_in_logs "link ends" alice bob)"
begun="$(millis)"
ip link set "to-$gone" down
until_true "they meet at the relay that is back" meets alice bob "$back"
until_true "he knows it too" meets bob alice "$back"
found="$(($(millis) - begun))"
# The system has to give up the connection. The program's own limit on silence would end the link too, but only after 30 s.
[ "$(count_in_logs "link ends" alice bob)" -gt "$ended_links" ] || fail "the logs do not tell that a link has ended"
[ "$(count_in_logs "the peer fell silent" alice bob)" = 0 ] || fail "only its silence ended the link"
is_direct alice carol || fail "Alice and Carol are apart"
grep -q '"user":"bob"' "$WORLD/watched" || fail "nothing was seen: $(cat "$WORLD/watched")"
if grep '"kind":"peer-left".*"user":"carol"' "$WORLD/watched"; then fail "Carol was away"; fi
photo >"$WORLD/last.bmp"
works alice add-image "$WORLD/last.bmp" >/dev/null
until_true "a picture comes through it" has_all bob 7
held "it took over after $found ms, and Carol noticed nothing"
judge_speed "$found" "$LIMIT"
for name in alice bob carol; do
  ends "$name"
done
