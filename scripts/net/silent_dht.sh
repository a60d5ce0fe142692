#!/usr/bin/env bash
# Invitations through a DHT in which 40 % of the nodes never answer, nor does one of the two that are asked first. A guest gets in
# who types the code at once, or even before the inviter's calotype runs. A code that is local only says why, as the doctor does.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh
say "three homes, and a DHT of 150 nodes of which 60 are silent"
export DHT_NODES=150 DHT_SILENT=40
# shellcheck source=/dev/null
source scripts/lib/internet.sh
# The third node is the first that is silent.
export SETTINGS='dht = ["192.0.2.10:6881", "192.0.2.12:6881"]'
router north west 203.0.113.1 drop
router south east 198.51.100.1 drop
router hill east 198.51.101.1 drop
lives alice north 192.168.1.20
lives bob south 192.168.1.20
lives carol hill 192.168.1.20

invites() { works alice invite trip >"$WORLD/invite.json"; }
says() { grep -q "$2" "$WORLD/$1.json" || fail "$(cat "$WORLD/$1.json")"; }
joins() {
  on "$1" join "$2" --user "$1" --password-file "$WORLD/password" >"$WORLD/$1.json" 2>"$WORLD/$1.log" || fail "$(cat "$WORLD/$1.json")"
}

works alice register alice --password-file "$WORLD/password" >/dev/null
works alice create-album trip >/dev/null

say "Alice makes a code, and starts calotype only after Bob has looked for it in vain"
invites
says invite '"internet":true'
TRACE=node::invitations=debug joins bob "$(text code <"$WORLD/invite.json")" &
bob=$!
# An entry that her short run has left would be found at once; then he knocks in vain instead.
until_true "Bob looks" grep -qs 'still looking\|knocking at' "$WORLD/bob.log"
stays alice
wait "$bob" || fail "Bob did not get in"
held "he is in the album"

say "Carol types her code at once"
invites
says invite '"internet":true'
begun="$(millis)"
joins carol "$(text code <"$WORLD/invite.json")"
held "the album was open after $(($(millis) - begun)) ms"

say "Alice's network begins to block UDP"
ip netns exec north nft insert rule ip home through udp dport 6881 drop
invites
says invite '"internet_problem":{[^}]*"kind":"silent"'
if grep -q '"internet":true' "$WORLD/invite.json"; then fail "$(cat "$WORLD/invite.json")"; fi
on alice doctor >"$WORLD/doctor.json" || true
says doctor '"kind":"silent"'
held "her code is local only, and it and the doctor say: $(text what <"$WORLD/invite.json")"
ends alice
