#!/usr/bin/env bash
# A circle of friends, each behind a home router, and nobody runs a server. Alice lets Bob in as a curator, and two more by one
# code. While she is away the others find each other, and Bob lets in one more himself. Then she has lost her computer,
# and gets the album back by a code of Carol's.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
say "five homes, each with a router, and an internet between them"
source scripts/lib/internet.sh
at=1
for name in alice bob carol dave erin; do
  router "$name-router" "$([ $((at % 2)) = 0 ] && echo east || echo west)" "203.0.$((112 + at)).1" drop
  lives "$name" "$name-router" 192.168.1.20
  at=$((at + 1))
done
# joins NAME CODE: that person's program runs and goes on; they see all pictures, and add one.
pictures=1
joins() {
  stays "$1"
  on "$1" join "$2" --user "$1" --password-file "$WORLD/password" >"$WORLD/joined.json" || fail "$1: $(cat "$WORLD/joined.json")"
  [ "$(pictures_of "$1")" = "$pictures" ] || fail "$1 does not see $pictures pictures"
  noise 64 64 >"$WORLD/$1.bmp"
  works "$1" add-image "$WORLD/$1.bmp" >/dev/null
  pictures=$((pictures + 1))
}
has_all() { [ "$(pictures_of "$1")" = "$pictures" ]; }

say "Alice lets Bob in as a curator"
works alice register alice --password-file "$WORLD/password" | text recovery_words >"$WORLD/words"
works alice create-album trip >/dev/null
noise 64 64 >"$WORLD/first.bmp"
works alice add-image "$WORLD/first.bmp" >/dev/null
stays alice
joins bob "$(works alice invite trip --role curator | text code)"

say "and Carol and Dave by one code"
works alice invite trip --uses 2 >"$WORLD/invite.json"
grep -q '"internet":true' "$WORLD/invite.json" || fail "$(cat "$WORLD/invite.json")"
code="$(text code <"$WORLD/invite.json")"
for name in carol dave; do
  until_true "alice has all pictures" has_all alice
  joins "$name" "$code"
done
until_true "alice has all pictures" has_all alice
on alice invites | grep -q '"users":\["carol","dave"\]' || fail "$(on alice invites)"
if on erin join "$code" --user erin --password-file "$WORLD/password" >"$WORLD/joined.json"; then fail "a third came in by it"; fi
held "she sees who came; a third does not get in"

say "Alice goes away, and the others find each other"
ends alice
for pair in "bob carol" "bob dave" "carol dave"; do
  read -r one other <<<"$pair"
  until_true "$one and $other are linked" meets "$one" "$other"
done
for name in bob carol dave; do until_true "$name has all pictures" has_all "$name"; done
held "each has all $pictures pictures"

say "Bob lets Erin in, whom Alice never met"
rm -rf "$WORLD/erin"
joins erin "$(works bob invite trip | text code)"
until_true "bob has all pictures" has_all bob
held "she is in, and Bob has her picture"

say "Alice has lost her computer, and Carol gives her the album back on a new one"
rm -rf "$WORLD/alice"
works alice --no-mdns recover alice --yes --words-file "$WORLD/words" --password-file "$WORLD/password" >/dev/null
stays alice
on alice join "$(works carol invite --back alice | text code)" >"$WORLD/joined.json" || fail "$(cat "$WORLD/joined.json")"
until_true "alice has all pictures" has_all alice
until_true "alice and dave are linked" meets alice dave
held "she has all $pictures pictures, and Dave has found her"
for name in alice bob carol dave erin; do
  ends "$name"
done
