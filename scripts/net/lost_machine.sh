#!/usr/bin/env bash
# One local network, nothing set, and Bob's account at the built-in central on Alice's computer. While that is off, Bob invites Dave. Then it is
# lost: on a new one her 24 words bring her album back, and an album of which no member is online comes later by itself.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh

meets() { on "$1" peers | grep -q "\"user\":\"$2\",[^}]*\"state\":\"linked\""; }
has_album() { on "$1" list | grep -q "\"name\":\"$2\""; }
# newcomer NAME ADDRESS CODE: somebody with a computer of their own types the code.
newcomer() {
  machine "$1" "$2"
  stays "$1"
  on "$1" join "$3" --user "$1" --password-file "$WORLD/password" >"$WORLD/joined.json" || fail "$1: $(cat "$WORLD/joined.json")"
  works "$1" sync --timeout "${DEADLINE_SECONDS}s" >/dev/null
}

say "Bob may look at Alice's album trip, and Carol at her album garden"
machine alice 192.168.7.20
works alice register alice --password-file "$WORLD/password" | text recovery_words >"$WORLD/words"
stays alice
works alice create-album garden >/dev/null
works alice create-album trip >/dev/null
photo="$(picture lake.bmp 10 90 200)"
works alice add-image "$photo" >/dev/null
newcomer bob 192.168.7.30 "$(works alice invite trip --role viewer | with_central)"
newcomer carol 192.168.7.40 "$(works alice invite garden --role viewer | text code)"
ends carol

say "Alice's computer is off, and Bob invites Dave to an album of his own"
ends alice
ip link del to-alice
works bob create-album cats >/dev/null
on bob invite cats >"$WORLD/invite.json" || fail "$(cat "$WORLD/invite.json")"
grep -q "\"central_away\":\"alice's computer" "$WORLD/invite.json" || fail "$(cat "$WORLD/invite.json")"
newcomer dave 192.168.7.50 "$(text code <"$WORLD/invite.json")"
held "Dave is in, and Bob was told whose machine is off"

say "the computer is lost, and Alice types her words on a new one"
machine laptop 192.168.7.60
begun="$(millis)"
works laptop recover alice --yes --words-file "$WORLD/words" --password-file "$WORLD/password" >"$WORLD/recovered.json"
grep -q '"albums":\["trip"\]' "$WORLD/recovered.json" || fail "$(cat "$WORLD/recovered.json")"
held "trip is back after $(($(millis) - begun)) ms"
stays laptop
until_true "she finds Bob again after a restart" meets laptop bob
works laptop sync --timeout "${DEADLINE_SECONDS}s" >/dev/null
works laptop export "$WORLD/back" >/dev/null
cmp -s "$photo" "$WORLD/back/lake.bmp" || fail "the photo did not come back"
works laptop set-role bob curator >/dev/null
held "she has the photo, and is the owner"

say "Carol's computer is switched on"
stays carol
until_true "garden comes back" has_album laptop garden
if has_album laptop cats || meets laptop dave; then fail "she got what was never hers"; fi
held "garden is back too"

say "Bob, whose central is gone for good, types a code of her new one"
works laptop create-album autumn >/dev/null
on bob join "$(works laptop invite autumn | text code)" >"$WORLD/joined.json" || fail "$(cat "$WORLD/joined.json")"
held "he is in"

say "that computer is lost too, and the next one gets the albums from a vault"
works laptop add-vault "$WORLD/shelf" --all-albums --password-file "$WORLD/password" >/dev/null
works laptop sync --album trip --timeout "${DEADLINE_SECONDS}s" >/dev/null
ends laptop
machine desk 192.168.7.70
works desk recover alice --vault "$WORLD/shelf" --words-file "$WORLD/words" --password-file "$WORLD/password" >/dev/null
stays desk
until_true "Bob finds it" meets desk bob
held "her members are linked with it, so they would hear of a revocation"
for name in bob carol dave desk; do
  ends "$name"
done
