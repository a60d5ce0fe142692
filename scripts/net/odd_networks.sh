#!/usr/bin/env bash
# Alice has IPv6 beside IPv4, and invites. Bob sits in a café whose network answers everybody with a page of its own until he has
# filled it in: he is told so, and the same code lets him in afterwards.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
say "a home with IPv6, a café without, and an internet between them"
source scripts/lib/internet.sh
router north west 203.0.113.1 drop
router cafe east 198.51.100.1 drop
lives alice north 192.168.1.20
lives bob cafe 10.1.2.20
for end in "north alice 1" "alice north 20"; do
  read -r here there n <<<"$end"
  ip -n "$here" addr add "2001:db8:1::$n/64" dev "$there" nodad
done
ip -n alice -6 route add default via 2001:db8:1::1

say "the café's network lets nobody out yet"
python="$(command -v python3)"
ip netns exec cafe "$python" scripts/lib/login_page.py 10.1.2.1 >"$WORLD/page.log" 2>&1 &
track page $!
until_true "the page" grep -q ready "$WORLD/page.log"
ip netns exec cafe nft -f - <<'RULES'
table ip page {
  chain asks { type nat hook prerouting priority dstnat; iifname "bob" tcp dport 1-65535 redirect to :8080; }
  chain out { type filter hook forward priority filter - 1; iifname "bob" drop; }
}
RULES
# For this script alone, which has the folders of the system to itself.
echo "nameserver 10.1.2.1" >"$WORLD/resolv.conf"
mount --bind "$WORLD/resolv.conf" /etc/resolv.conf

works alice register alice --password-file "$WORLD/password" >/dev/null
works alice create-album trip >/dev/null
noise 64 64 >"$WORLD/first.bmp"
works alice add-image "$WORLD/first.bmp" >/dev/null
stays alice
code="$(works alice invite trip | text code)"
SETTINGS="dht = [\"nodes.example:6881\", \"${at[0]}\"]"
joins() { on bob join "$code" --user bob --password-file "$WORLD/password" >"$WORLD/joined.json"; }
joins && fail "he came in"
grep -q 'shows a web page before it lets anybody into the internet' "$WORLD/joined.json" || fail "$(cat "$WORLD/joined.json")"
on bob doctor >"$WORLD/doctor.json" || true
grep -q '"kind":"page"' "$WORLD/doctor.json" || fail "$(cat "$WORLD/doctor.json")"
held "Bob is told: $(text message <"$WORLD/joined.json")"
held "and what to do: $(text hint <"$WORLD/joined.json")"

say "he fills the page in, and types the code again"
ip netns exec cafe nft delete table ip page
joins || fail "$(cat "$WORLD/joined.json")"
[ "$(pictures_of bob)" = 1 ] || fail "he does not see the picture"
held "he is in the album, though only one side has IPv6"
ends alice
