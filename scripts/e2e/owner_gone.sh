#!/usr/bin/env bash
# An owner's computer is gone. Bob continues the album, Carol and Dave follow. They invite Erin, and exiftool reads authors, words
# and stars from what she exports.
#
#   scripts/e2e/owner_gone.sh
#
# With SERVER=gone the family's central server ran on the owner's computer.
set -euo pipefail
SERVER="${SERVER:-stays}"
cd "$(dirname "$0")/../.."

source scripts/lib/machines.sh
for tool in exiftool jq; do
  command -v "$tool" >/dev/null || skip "no $tool here"
done

# types NAME COMMAND…: it has to work.
types() { on "$@" >"$WORLD/answer.json" || fail "$*: $(cat "$WORLD/answer.json")"; }
# reads FILTER NAME COMMAND…: a part of the reply, by jq.
reads() { types "${@:2}" && jq -cr "$1" "$WORLD/answer.json"; }
# expect WHAT EXPECTED FOUND
expect() { [ "$2" = "$3" ] || fail "$1: $3 instead of $2"; }

photos_of() { reads '[.images[].name] | sort | join(" ")' "$1" get-images; }
file_bytes_of() { reads '.kinds[] | select(.kind == "blobs") | .bytes_in' "$1" net; }

# agree ALBUM NAME…
agree() {
  local name digests=()
  for name in "${@:2}"; do
    digests+=("$(reads .digest "$name" --album "$1" --no-sync get-or-set --limit 0)")
    [[ ${digests[-1]} =~ ^[0-9a-f]+$ && ${digests[-1]} == "${digests[0]}" ]] || return 1
  done
}

# meet ALBUM NAME…: until all have its ops and files.
meet() {
  local name
  until_true "${*:2} have one digest" agree "$@"
  for name in "${@:2}"; do types "$name" --album "$1" sync --timeout "${DEADLINE_SECONDS}s"; done
}

# lets_in HOST GUEST
lets_in() {
  local code
  code="$(reads .code "$1" invite)"
  types "$2" join "$code" --user "$2" --password-file "$WORLD/password"
  stays "$2"
}

python3 scripts/lib/small_jpegs.py "$WORLD/photos" 8
number=0
for name in alice bob carol dave erin purged trashed withdrawn; do
  mv "$WORLD/photos/picture-0000$((number++)).jpg" "$WORLD/photos/$name.jpg"
done
for name in alice bob carol dave erin; do
  machine "$name" "192.168.7.$((number++))"
done

if [ "$SERVER" = stays ]; then
  ip addr add 192.168.7.1/24 dev wire
  started central central --listen 192.168.7.1:0 --data "$WORLD/central"
  SETTINGS+=$'\n'"central = $(jq .address "$WORLD/central.ready")"
fi

say "Alice's family fills an album"
types alice register alice --password-file "$WORLD/password"
stays alice
types alice create-album trip
old="$(reads '.albums[0].album_id' alice list)"
for name in bob carol dave; do
  lets_in alice "$name"
  types "$name" add-image "$WORLD/photos/$name.jpg"
done

types alice add-image "$WORLD"/photos/{alice,purged,trashed}.jpg
types carol add-image "$WORLD/photos/withdrawn.jpg"
meet "$old" alice bob carol dave

types alice caption alice.jpg "The lake & <the boat>"
types alice rate-image alice.jpg 5
types alice say "Keep these"
types alice remove-image trashed.jpg
types alice purge purged.jpg --yes
types carol tag summer alice.jpg
types carol rate-image alice.jpg 4
types dave rate-image alice.jpg 3
types dave comment alice.jpg "I rowed"
meet "$old" alice bob carol dave

for name in bob carol dave; do
  [ "$(file_bytes_of "$name")" -gt 0 ] || fail "$name does not count the files that come"
  types "$name" net --reset
done

say "her computer is gone, and Bob goes on"
kill -9 "$(pid_of alice)"
ip link set to-alice down
new="$(reads '.albums[0].album_id' bob continue-album)"
until_true "the offer arrives" agree "$old" bob carol dave

owners='[.albums[] | select(.here).owner] | join(" ")'
expect "Carol's albums before her yes" alice "$(reads "$owners" carol list)"
types carol enter-album trip@bob --yes
expect "Carol's albums after it" bob "$(reads "$owners" carol list)"

types dave enter-album trip@bob --yes
meet "$new" bob carol dave
expect "Dave's role" contributor "$(reads .role dave status)"

types carol remove-image withdrawn.jpg
has_four() { [ "$(photos_of "$1")" = "alice.jpg bob.jpg carol.jpg dave.jpg" ]; }
for name in bob carol dave; do
  until_true "$name has the four photos that were not taken out" has_four "$name"
  expect "bytes of files that $name got again" 0 "$(file_bytes_of "$name")"
done
held "all three are in Bob's album, and no file has travelled"

say "Bob makes Carol a curator, and she invites Erin"
types bob set-role carol curator
types dave rate-image dave.jpg 2
meet "$new" bob carol dave
lets_in carol erin
types erin add-image "$WORLD/photos/erin.jpg"
meet "$new" bob carol dave erin

for album in "$old" "$new"; do
  until_true "equal digests" agree "$album" bob carol dave
  expect "what Dave holds" "[]" "$(reads .held dave --album "$album" held)"
done
held "all have the same digests in both albums, and Dave holds nothing"

# Carol has the old album too, and Erin has never had it.
for name in carol erin; do
  tree="$WORLD/tree-$name"
  types "$name" export "$tree" --all-albums
  exiftool -q -j -struct -r -ext xmp "$tree" >"$WORLD/read.json"
  of_photo() { jq -c ".[] | select(.FileName == \"$1.jpg.xmp\") | $2" "$WORLD/read.json"; }

  expect "$name's folders" trip "$(ls "$tree")"
  expect "the number of sidecars" 5 "$(jq length "$WORLD/read.json")"
  for author in alice bob carol dave erin; do
    expect "who added $author.jpg" "[\"$author\"]" "$(of_photo "$author" .Contributor)"
    cmp "$WORLD/photos/$author.jpg" "$(find "$tree" -name "$author.jpg")"
  done

  stars='[.Stars[] | [.User, .Count]] | sort'
  expect words '["The lake & <the boat>",["summer"]]' "$(of_photo alice '[.Description, .Subject]')"
  expect comments '["dave","I rowed"]' "$(of_photo alice '.Comments[] | [.Author, .Text]')"
  expect stars '[["alice",5],["carol",4],["dave",3]]' "$(of_photo alice "$stars")"
  expect "later stars" '[["dave",2]]' "$(of_photo dave "$stars")"
  grep -q " alice: Keep these" "$tree/trip/album.txt" || fail "album.txt lacks Alice's line"
done
held "exiftool reads authors, words and stars from Carol's and Erin's folders"
