#!/usr/bin/env bash
# Alice and Bob have met across the internet, and calotype goes on running at both: Bob's computer comes into another network,
# sleeps, and comes into Alice's; Alice's provider gives her router another address. Each time they find each other again by
# themselves.
#
# The seconds printed are from the change until a picture that Bob adds is at Alice's. bench/speed_limits.sh allows 20.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
LIMIT=20
# The logs say why each link ends, and when a change of the network is noticed.
LOGGED=warn,net::link::run=debug,node::discovery::networks=info
say "two homes and a café, each with a router, and an internet between them"
source scripts/lib/internet.sh
router north west 203.0.113.1 drop
router south east 198.51.100.1 drop
router cafe west 192.0.3.1 drop
lives alice north 192.168.1.20
lives bob south 192.168.1.20

# goes_on WHAT WAY: what Bob adds now comes to Alice, in the same two processes; then they are linked that way.
pictures=1
has_all() { [ "$(pictures_of "$1")" = "$pictures" ]; }
way_of() { on "$1" peers | grep -o "\"user\":\"$2\",[^}]*\"state\":\"linked\"" | text way; }
are_linked() { [ "$(way_of alice bob)" = "$1" ] && [ "$(way_of bob alice)" = "$1" ]; }
goes_on() {
  noise 64 64 >"$WORLD/$pictures.bmp"
  works bob --no-sync add-image "$WORLD/$pictures.bmp" >/dev/null
  pictures=$((pictures + 1))
  until_true "a picture crosses" has_all alice
  local found="$(($(millis) - begun))"
  until_true "they are linked" are_linked "$2"
  held "$1: a picture came after $found ms"
  judge_speed "$found" "$LIMIT"
}

# They would also find each other if they only waited until their link has been silent for 30 s. So the logs have to show the quick
# ways: the system gives up a dead connection, and Bob's program notices a change at his end.
before_change() {
  silences="$(count_in_logs "the peer fell silent" alice bob)"
  noticed_changes="$(count_in_logs "looking for the others again" bob)"
}
check_no_silence() { [ "$(count_in_logs "the peer fell silent" alice bob)" = "$silences" ] || fail "only its silence ended the link"; }
has_noticed() { [ "$(count_in_logs "looking for the others again" bob)" -gt "$noticed_changes" ]; }

say "they meet by a code"
works alice register alice --password-file "$WORLD/password" >/dev/null
works alice create-album trip >/dev/null
noise 64 64 >"$WORLD/first.bmp"
works alice add-image "$WORLD/first.bmp" >/dev/null
TRACE="$LOGGED" stays alice
TRACE="$LOGGED" stays bob
code="$(works alice invite trip | text code)"
on bob join "$code" --user bob --password-file "$WORLD/password" >"$WORLD/joined.json" || fail "$(cat "$WORLD/joined.json")"
begun="$(millis)"
goes_on "nothing has changed yet" direct

say "Bob's computer comes into the network of a café"
before_change
ip -n bob link del south
begun="$(millis)"
comes_to bob cafe 10.1.2.20
goes_on "another network" direct
until_true "Bob notices the other network" has_noticed
check_no_silence

say "it sleeps until everybody has given it up"
before_change
kill -STOP "$(pid_of bob)"
ip -n cafe link set bob down
sleep 35
apart_of alice bob || fail "alice takes him for linked"
begun="$(millis)"
ip -n cafe link set bob up
kill -CONT "$(pid_of bob)"
goes_on "after sleep" direct
until_true "Bob notices that he has slept" has_noticed

say "Alice's provider gives her router another address"
before_change
ip -n north addr flush dev west
ip -n north addr add 203.0.113.77/24 dev west
ip -n north route add default via 203.0.113.254
begun="$(millis)"
goes_on "another address outside" direct
check_no_silence

say "Bob comes to see Alice"
before_change
ip -n bob link del cafe
begun="$(millis)"
comes_to bob north 192.168.9.30
goes_on "in her network" lan
until_true "Bob notices her network" has_noticed
check_no_silence
for name in alice bob; do
  ends "$name"
done
