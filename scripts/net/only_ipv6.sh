#!/usr/bin/env bash
# Bob's network has only IPv6. Alice has it beside a router that changes the ports of IPv4, and later loses IPv4 too. Both routers
# let in over IPv6 only what was asked for.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
[ -e /proc/net/if_inet6 ] || skip "no IPv6 here"
source scripts/lib/internet.sh
source scripts/lib/hard_routers.sh

# has_ipv6 PROVIDER ROUTER COMPUTER NUMBER
has_ipv6() {
  local line="2001:db8:$4:1" home="2001:db8:$4:2" name
  for name in "$1" "$2"; do
    ip netns exec "$name" sh -c 'echo 1 >/proc/sys/net/ipv6/conf/all/forwarding'
  done
  ip -n "$1" addr add "$line::1/64" dev "$2" nodad
  ip -n "$2" addr add "$line::2/64" dev "$1" nodad
  ip -n "$2" addr add "$home::1/64" dev "$3" nodad
  ip -n "$3" addr add "$home::20/64" dev "$2" nodad
  ip -n "$1" route add "$home::/64" via "$line::2"
  ip -n "$2" route add default via "$line::1"
  ip -n "$3" route add default via "$home::1"
  ip netns exec "$2" nft -f - <<RULES
table ip6 home { chain through { type filter hook forward priority filter; iifname "$1" ct state new drop; }; }
RULES
}
has_ipv6 west north alice a
has_ipv6 east south bob b
ip -n west -6 route add default dev east
ip -n east -6 route add default dev west
ip -n bob -4 addr flush dev south

ipv6_nodes=()
for n in 1 2 3 4 5 6 7 8; do
  ip -n west addr add "2001:db8:d:$n::1/128" dev lo nodad
  ipv6_nodes+=("[2001:db8:d:$n::1]:6881")
done
ip netns exec west "$NODES" "${ipv6_nodes[@]}" >"$WORLD/nodes6.log" 2>&1 &
track nodes6 $!
until_true "the DHT of IPv6" grep -q "8 nodes" "$WORLD/nodes6.log"
# A router finds its neighbours only when its link-local addresses are ready.
is_settled() { [ -z "$(ip -n "$1" -6 addr show tentative)" ]; }
for name in west east north south; do
  until_true "the addresses of $name" is_settled "$name"
done
export SETTINGS="dht = [\"192.0.2.10:6881\", \"${ipv6_nodes[0]}\"]"

say "Alice has both, and Bob only IPv6"
alice_has_album
bob_joins "$(works alice invite trip | text code)"
stays bob
until_true "they are linked" meets alice bob
doctor_says alice "a member is linked directly over IPv6"
grep -q '"healthy":true' "$WORLD/doctor.json" || fail "$(cat "$WORLD/doctor.json")"

say "both have only IPv6, and start again"
for name in alice bob; do
  ends "$name"
done
ip -n alice -4 addr flush dev north
stays alice
stays bob
until_true "they are linked" meets alice bob
works alice invite trip | grep -q '"internet":true' || fail "her code does not work across the internet"
doctor_says alice "the internet answers over IPv6 only"
grep -q '"healthy":true' "$WORLD/doctor.json" || fail "$(cat "$WORLD/doctor.json")"
for name in alice bob; do
  ends "$name"
done
