#!/usr/bin/env bash
# Two routers that give each connection another port, and map none. Alice forwards a port in hers: first the same number as
# calotype's, for a guest; then another one, for a member.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
source scripts/lib/internet.sh
source scripts/lib/hard_routers.sh

# forwards OUTER_PORT
forwards() {
  ip netns exec north nft -f - <<RULES
table ip forwarding { chain inward { type nat hook prerouting priority dstnat; }; }
flush chain ip forwarding inward
add rule ip forwarding inward iifname "west" tcp dport $1 dnat to 192.168.1.20:7441
RULES
}

say "Alice invites, and is told what to do"
works alice config set listen 0.0.0.0:7441 >/dev/null
alice_has_album
code="$(works alice invite trip | text code)"
doctor_says alice "forward TCP port 7441 to this computer"
forwards 7441
bob_joins "$code"

say "she forwards another outer port, and says so in the settings"
ends alice
forwards 50123
works alice config set forwarded_port 50123 >/dev/null
stays alice
stays bob
until_true "they are linked" meets alice bob
on bob peers | grep -q "\"address\":\"$NORTH:50123\"" || fail "$(on bob peers)"
doctor_says alice "a member has connected directly to this computer"
for name in alice bob; do
  ends "$name"
done
