#!/usr/bin/env bash
# Two routers that give each connection another port. Alice's runs miniupnpd, and maps a port when it is asked.
#
#   scripts/net/mapped_port.sh [pcp|nat-pmp|upnp] [long]
#
# The router hears only that protocol; the default is upnp. At the end the guests' router maps in its place. With `long` hers also restarts,
# lies about its address, falls silent, and serves two homes of a household.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
command -v miniupnpd >/dev/null || skip "no miniupnpd here"
source scripts/lib/internet.sh
source scripts/lib/hard_routers.sh

# The first byte of a request is 2 for PCP and 0 for NAT-PMP.
case "${1:-upnp}" in
  pcp) protocol=PCP unheard="udp dport 5351 @th,64,8 0 drop; udp dport 1900 drop" ;;
  nat-pmp) protocol=NAT-PMP unheard="udp dport 5351 @th,64,8 2 drop; udp dport 1900 drop" ;;
  upnp) protocol=UPnP unheard="udp dport 5351 drop" ;;
  *) fail "the protocols are pcp, nat-pmp and upnp" ;;
esac
for name in north south; do
  ip netns exec "$name" nft -f - <<RULES
table inet mapping {
  chain allowed { }
  chain inward { }
  chain outward { }
  chain before { type nat hook prerouting priority dstnat; jump inward; }
  chain requests { type filter hook input priority filter; udp dport { 1900, 5351 } counter; $unheard; }
}
RULES
done

# The router of which the functions below speak, its line to the internet, and the computer behind it.
ROUTER=north LINE=west COMPUTER=alice

# router_starts [SETTING]: without any mapping, as after a power cut.
router_starts() {
  ip netns exec "$ROUTER" nft flush chain inet mapping inward
  ip netns exec "$ROUTER" nft flush chain inet mapping allowed
  printf '%s\n' "ext_ifname=$LINE" "listening_ip=$COMPUTER" enable_natpmp=yes enable_upnp=yes secure_mode=yes \
    uuid=00000000-0000-4000-8000-000000000001 upnp_table_name=mapping upnp_nat_table_name=mapping upnp_forward_chain=allowed \
    upnp_nat_chain=inward upnp_nat_postrouting_chain=outward "${1:-}" >"$WORLD/miniupnpd.conf"
  ip netns exec "$ROUTER" miniupnpd -d -f "$WORLD/miniupnpd.conf" -P "$WORLD/miniupnpd.pid" >"$WORLD/miniupnpd.log" 2>&1 &
  track router $!
  until_true "the router listens" grep -q "Listening for NAT-PMP/PCP" "$WORLD/miniupnpd.log"
}
router_ends() {
  kill "$(tracked_pid router)"
  wait "$(tracked_pid router)" || true
  untrack router
}
has_mappings() { [ "$(ip netns exec "$ROUTER" nft list chain inet mapping inward | grep -c dnat)" = "$1" ]; }
requests() { ip netns exec "$ROUTER" nft list chain inet mapping requests | grep -o 'packets [0-9]*' | cut -d ' ' -f 2; }
count_warnings() { grep -c "no port is mapped" "$WORLD/alice.log" || true; }

say "Alice's router speaks $protocol, and she invites Bob"
router_starts
alice_has_album
[ "$(requests)" = 0 ] || fail "the router was asked before she invited anybody"
works alice invite trip >"$WORLD/invite.json"
! grep -q internet_problem "$WORLD/invite.json" || fail "$(cat "$WORLD/invite.json")"
has_mappings 1 || fail "the router has not exactly one mapping"
doctor_says alice "to this computer by $protocol"
bob_joins "$(text code <"$WORLD/invite.json")"

say "Bob's calotype starts again, and finds hers"
stays bob
until_true "they are linked" meets alice bob

if [ "${2:-}" = long ]; then
  until_true "the port is given back while nobody is missing" has_mappings 0
  works alice sync --timeout "${DEADLINE_SECONDS}s" >/dev/null
  held "the port is given back, and the link goes on"
  ends bob
  until_true "a port is mapped for the missing member" has_mappings 1

  say "her calotype is killed, and then the router restarts"
  kill -9 "$(pid_of alice)"
  wait "$(tracked_pid alice)" || true
  stays alice
  works alice invite trip >/dev/null
  doctor_says alice "to this computer by $protocol"
  has_mappings 1 || fail "mappings pile up"
  router_ends
  router_starts
  doctor_says alice "to this computer by $protocol"
  has_mappings 1 || fail "the mapping has not come back"

  say "the router names an address at which the internet does not see it"
  router_ends
  router_starts ext_ip=11.9.9.9
  doctor_says alice '"kind":"second-router"'

  # Only UPnP tells why a router refuses.
  if [ "$protocol" = UPnP ]; then
    say "the router has got its address from another router, and refuses"
    router_ends
    ip -n north link add inner up type bridge
    ip -n north addr add 100.64.0.7/24 dev inner
    LINE=inner router_starts
    doctor_says alice "your router has no address in the internet"

    router_ends
    router_starts
    doctor_says alice "to this computer by UPnP"
  fi

  say "the router no longer answers"
  router_ends
  warnings="$(count_warnings)"
  for _ in 1 2 3; do
    works alice invite trip >/dev/null
  done
  doctor_says alice "the router does not answer"
  [ "$(count_warnings)" = "$((warnings + 1))" ] || fail "not one line in the log: $(cat "$WORLD/alice.log")"
  router_starts

  for setting in port_mapping internet; do
    ends alice
    works alice config set "$setting" false >/dev/null
    before="$(requests)"
    stays alice
    works alice invite trip >/dev/null
    [ "$(requests)" = "$before" ] || fail "the router was asked despite $setting = false"
    works alice config unset "$setting" >/dev/null
    held "with $setting = false the router is not asked"
  done
  ends alice
  stays alice

  say "a second home of her household invites too"
  ann="$(works alice household add ann | text home)"
  works alice --home "$ann" create-album garden >/dev/null
  works alice --home "$ann" invite garden >/dev/null
  homes=2
else
  ends bob
  homes=1
fi

say "Alice ends calotype while a code is open"
works alice invite trip >/dev/null
has_mappings "$homes" || fail "the router has not one mapping for each home"
ends alice
has_mappings 0 || fail "a mapping is left"
held "the router has no mapping left"

say "only Bob's router maps ports now, and he has never invited anybody"
router_ends
ROUTER=south LINE=east COMPUTER=bob
: >"$WORLD/bob.log"
stays bob
until_true "he asks his router" grep -q "no port is mapped" "$WORLD/bob.log"
on bob status | grep -q '"peer_address":"127.0.0.1:' || fail "he listens for others behind a router that maps nothing: $(on bob status)"

router_starts
stays alice
# The doctor has the router asked again at once. The first time takes two requests, and it may not wait for both.
doctor_sees_mapping() { { on bob doctor || true; } | grep -qF "to this computer by $protocol"; }
# Without the doctor the router would be asked again after five minutes, and the addresses in the DHT are renewed after ten. These two
# waits end before that, so that they prove that neither timer was needed.
BEFORE_TIMERS_SECONDS=240
until_true_within "$BEFORE_TIMERS_SECONDS" "his router maps a port" doctor_sees_mapping
until_true_within "$BEFORE_TIMERS_SECONDS" "they are linked" meets alice bob
for name in alice bob; do
  ends "$name"
done
has_mappings 0 || fail "a mapping is left"
held "they were linked through his router, which has no mapping left"

say "Carol lives behind Bob's kind of router, and joins Alice, whose router cannot be punched"
router_ends
lives carol south 192.168.3.20
COMPUTER=carol
router_starts
stays alice
code="$(works alice invite trip | text code)"
on carol join "$code" --user carol --password-file "$WORLD/password" >"$WORLD/joined.json" 2>"$WORLD/join.log" ||
  fail "$(cat "$WORLD/joined.json")"
[ "$(pictures_of carol)" = 1 ] || fail "she does not see the picture"
has_mappings 0 || fail "a mapping is left"
ends alice
held "she has joined through the port of her own router, and has given it back"
