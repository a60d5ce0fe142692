#!/usr/bin/env bash
# A released program and today's share an album: each once as its owner, with a central of the other's kind.
#
#   scripts/e2e/with_release.sh [PROGRAM]
#
# PROGRAM is the calotype of the newest release; without it one is built, in target/released. Each home is used by one program only.
set -euo pipefail
cd "$(dirname "$0")/../.."
released="${1:-$(bash scripts/lib/build_release.sh)}"
released="$(realpath "$released")"
source scripts/lib/peers.sh
today="$CALOTYPE"

# The released program finds no ffmpeg, so its films have no preview.
printf '#!/usr/bin/env bash\nPATH=/nowhere exec %q "$@"\n' "$released" >"$WORLD/released"
chmod +x "$WORLD/released"

# old COMMAND…, new COMMAND…: a function of lib/peers.sh with that program.
old() { CALOTYPE="$WORLD/released" "$@"; }
new() { CALOTYPE="$today" "$@"; }

# Both have the same, says each one's `sync`.
meet() {
  "$1" does "$2" sync --timeout "${DEADLINE_SECONDS}s"
  "$3" does "$4" sync --timeout "${DEADLINE_SECONDS}s"
  [ "$("$1" digest "$2")" = "$("$3" digest "$4")" ] || fail "their digests differ"
}

# notes USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD
notes() {
  new does "$1" caption blue.bmp "The sea"
  new does "$1" tag beach '*.bmp' '*.jpg'
  new does "$1" untag beach blue.bmp
  new does "$1" set-date blue.bmp --to 1974-08-17
  new does "$1" set-place blue.bmp --to Rome
  new does "$1" turn blue.bmp 90
  new does "$1" undo
  new does "$1" rename-image blue.bmp sea
  # The guest may be a viewer for this.
  [ "$1" = "$owner" ] || { old does "$2" set-role "$1" viewer && meet new "$1" old "$2"; }
  new does "$1" comment sea.bmp "Who took this?"
  new does "$1" comment sea.bmp "Never mind"
  new does "$1" set-name Oma Li
  new does "$1" undo
  meet new "$1" old "$2"
  old does "$2" rate-image sea.bmp 3
  meet new "$1" old "$2"
  old as "$2" held | grep -q '"held":\[\]' || fail "the old program holds notes: $(old as "$2" held)"
  new as "$1" info sea.bmp | grep -q '"mean":3.0.*"The sea".*"Who took this?"' || fail "words or stars are missing"
  held "with captions, tags, comments, dates, places, turns and names the digests are equal"
}

# arrangement: the old program knows no chapters. It is the only way from one new program to another.
arrangement() {
  local user
  say "two members run the new program, and one between them the old one"
  new central_up
  new join_world erin
  old join_world fred
  new join_world gina
  new does erin create-album trip
  for user in fred gina; do new does erin add-user "$user"; done
  old does fred enter-album trip
  new does gina enter-album trip
  meet new erin new gina
  down gina

  new does erin add-image "$(picture a.bmp 1 1 1)" "$(picture b.bmp 2 2 2)" "$(picture c.bmp 3 3 3)"
  new does erin chapter Sea b.bmp c.bmp --text "Two weeks"
  new does erin arrange c.bmp --first
  meet new erin old fred
  old does fred rate-image c.bmp 4
  meet new erin old fred
  old as fred held | grep -q '"held":\[\]' || fail "the old program holds the arrangement"
  down erin

  new up gina
  meet old fred new gina
  new as gina get-images | grep -q '"c.bmp".*"b.bmp".*"a.bmp"' || fail "the order has not arrived"
  new as gina chapter | grep -q '"Two weeks"' || fail "the chapter has not arrived"
  held "the old program stays in sync with an arranged album, and passes the arrangement on"
  for user in fred gina central; do down "$user"; done
  rm -r "$WORLD/central"
}

# shown_edit USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD
shown_edit() {
  new does "$1" filter picture-00001.jpg auto+saturation:9+warmth:9+shadows:9+highlights:-9 --as better.jpg
  new does "$1" set-top better.jpg
  meet new "$1" old "$2"
  old does "$2" verify better.jpg
  old does "$2" rate-image picture-00001.jpg 4
  meet new "$1" old "$2"
  new as "$1" info picture-00001.jpg | grep -q '"shows":{[^}]*"better.jpg"' || fail "the version is not shown"
  held "with a version that is shown for its photo the digests are equal"
}

# everyday_edits USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD
everyday_edits() {
  local recipe name count=0 boxes
  boxes="$(seq -f 'hide:%g,10,4,9' -s + 0 5 195)"
  # The print is dark and has a colour cast, because a correction that changes no pixel makes no version.
  new does "$1" filter picture-00000.jpg resize:240+warmth:40+exposure:-2 --separate --as print.jpg

  for recipe in sepia enhance balance balance:200,180,150 exposure:1 unfade straighten:2 \
    unskew:2,2,210,4,208,150,4,148 look:golden,50 curve:20 lightness:-10 hide:20,30,40,40 "$boxes"; do
    name="edit-$((++count)).jpg"
    new does "$1" filter print.jpg "$recipe" --show --as "$name"
    meet new "$1" old "$2"
    new does "$1" verify "$name"

    old does "$2" verify "$name"
    old as "$2" info print.jpg >"$WORLD/answer.json"
    grep -q "\"shows\":{[^}]*\"$name\"" "$WORLD/answer.json" || fail "the old program does not show $recipe"
  done

  new does "$1" export "$WORLD/edits-$1" --name 'edit-*'
  old does "$2" export "$WORLD/edits-$2" --name 'edit-*'
  diff -r "$WORLD/edits-$1" "$WORLD/edits-$2" || fail "their edits differ"
  old as "$2" get-images >"$WORLD/answer.json"
  if grep -q '"verified":false' "$WORLD/answer.json"; then fail "the old program lists a version as false"; fi
  held "the old program gets and shows $count edits, the last with 41 hidden boxes, and calls none false"
}

# merged_edit USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD
merged_edit() {
  local merged="kid.hide-20-30-40-40+classic.jpg"

  new does "$1" filter picture-00001.jpg resize:200 --separate --as kid.jpg
  meet new "$1" old "$2"
  new does "$1" offline
  new does "$1" filter kid.jpg look:classic --show
  old does "$2" filter kid.jpg hide:20,30,40,40 --show
  new does "$1" online
  meet new "$1" old "$2"

  old as "$2" info kid.jpg | grep -q "\"shows\":{[^}]*\"$merged\"" || fail "the old program does not show the merged edit"
  old as "$2" verify "$merged" | grep -q '"verified":true' || fail "the old program does not verify the merged edit"
  held "the old program shows and verifies the merge of its edit with one of the new program"
}

# edits_of_two_releases USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD: the old program keeps a box behind the crop, and merges no style.
edits_of_two_releases() {
  local new_user="$1" old_user="$2" count=0 look photo before
  shown() { "$1" as "$2" info "$photo" | grep -o '"shows":{[^}]*' | text hash; }
  settle() { for _ in 1 2 3; do meet new "$new_user" old "$old_user"; done; }

  for look in look:classic style:ink; do
    photo="pair-$((++count)).jpg"
    new does "$1" filter picture-00001.jpg "resize:$((200 + count))" --separate --as "$photo"
    new does "$1" filter "$photo" crop:10,10,150,100 --show
    meet new "$1" old "$2"
    new does "$1" offline
    new does "$1" filter "$photo" "$look" --show
    old does "$2" filter "$photo" hide:20,30,40,40 --show
    new does "$1" online

    settle
    before="$(new digest "$1")"
    settle
    [ "$(new digest "$1")" = "$before" ] || fail "the two programs go on merging $look"
    [ "$(shown new "$1")" = "$(shown old "$2")" ] || fail "the two programs show different pictures for $look"
    new as "$1" info "$photo" | grep -q "\"summary\":\"${look#*:}, cropped, 1 box\"" || fail "a change is lost beside $look"
  done
  held "edits of both programs come to rest, and both show one picture with all changes"
}

# people USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD
people() {
  new does "$1" name-person Oma blue.bmp --box 0.1,0.2,0.3,0.4
  new does "$1" name-person Gran 'picture-*'
  new does "$1" unname-person Gran picture-00001.jpg
  new does "$1" rename-person Gran Grandma
  new does "$1" merge-people Oma Grandma
  new does "$1" forget-person Grandma
  new does "$1" undo
  new does "$1" name-person Gran blue.bmp
  new does "$1" hide-person Gran
  [ "$1" != "$owner" ] || new does "$1" forbid-faces
  meet new "$1" old "$2"
  old does "$2" log
  old as "$2" held | grep -q '"held":\[\]' || fail "the old program holds names: $(old as "$2" held)"
  new as "$1" people | grep -q '"name":"Grandma","images":2' || fail "Grandma is not in two photos: $(new as "$1" people)"
  held "with people who were named, renamed, merged, hidden and forgotten the digests are equal"
}

# phone USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD
phone() {
  new does "$1" --no-lan connect phone --album trip --yes
  meet new "$1" old "$2"
  new as "$1" log | grep -q '"key":"phones"' || fail "the album has no note about phones"
  old does "$2" log
  old as "$2" held | grep -q '"held":\[\]' || fail "the old program holds the note: $(old as "$2" held)"
  new does "$1" connections --end all
  held "with the note about phones the digests are equal"
}

# versions USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD
versions() {
  local version
  version="$("$released" --version | cut -d ' ' -f 2)"
  new as "$1" peers >"$WORLD/answer.json"
  grep -q "\"program_versions\":{[^}]*\"$version\"" "$WORLD/answer.json" || fail "peers does not show $version for $2"
  held "peers shows that the old program is $version"
}

# late_preview USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD
late_preview() {
  old does "$2" add-image crates/media/codec/tests/media/h264-rotated.mp4
  meet new "$1" old "$2"
  new does "$1" add-image crates/media/codec/tests/media/h264-rotated.mp4
  meet new "$1" old "$2"
  new as "$1" show h264-rotated.mp4 | grep -q '"preview":true' || fail "the film has no preview"

  new does "$1" filter h264-rotated.mp4 grayscale --as gray.mp4
  meet new "$1" old "$2"
  old as "$2" verify gray.mp4 >"$WORLD/answer.json" || true
  grep -q '"verified":null' "$WORLD/answer.json" || fail "a filtered video is judged: $(cat "$WORLD/answer.json")"
  new does "$1" remove-image gray.mp4 --no-stacks

  old does "$2" remove-image h264-rotated.mp4
  meet new "$1" old "$2"
  held "with a later preview and a filtered video the digests are equal, and no sync waits"
}

# apart USER_OF_THE_NEW_PROGRAM USER_OF_THE_OLD
apart() {
  local photo
  photo="$(picture green.bmp 0 255 0)"
  old does "$2" add-image "$photo"
  meet new "$1" old "$2"

  new does "$1" offline
  old does "$2" remove-image green.bmp
  new does "$1" add-image "$photo"
  new does "$1" online
  meet new "$1" old "$2"
  old does "$2" rate-image green.bmp 1
  held "an add that was made offline wins over the old program's removal"

  old does "$2" rate-image green.bmp none
  meet new "$1" old "$2"
  new does "$1" remove-image green.bmp
  meet new "$1" old "$2"
}

# links OWNERS_PROGRAM OWNER GUESTS_PROGRAM GUEST: the owner ends a link that the other has published.
links() {
  local id
  # Nothing can listen on port 0.
  id="$("$3" as "$4" publish "$WORLD/space-$4" --url http://127.0.0.1:0 | grep -o '"id":"[0-9a-f]*"' | cut -d '"' -f 4)"
  meet "$@"
  "$1" as "$2" members | grep -q "\"id\":\"$id\"" || fail "the owner is not told of the link"
  "$1" does "$2" published --end "$id"
  meet "$@"
  "$3" does "$4" sync --timeout "${DEADLINE_SECONDS}s"
  meet "$@"
  [ -z "$(find "$WORLD/space-$4" -path '*/[0-9a-f]/*' -type f)" ] || fail "the ended link still has its photos"
  if "$1" as "$2" members | grep -q "$id"; then fail "the ended link is still listed"; fi
  held "the owner sees and ends a link of the other program"
}

# stays_out HOME PHOTO: that home tries to sync, and does not get the photo.
stays_out() {
  "$1" as "$2" sync --timeout 3s >"$WORLD/answer.json" || true
  if "$1" names "$2" | grep -q "$3"; then fail "$2 has got $3"; fi
}

# shutting_out OWNERS_PROGRAM OWNER GUESTS_PROGRAM GUEST: the owner removes a member and revokes a computer. Those two run the guest's
# program, and the guest has to keep them out.
shutting_out() {
  local third="$2-friend" laptop="$2-laptop"
  "$1" does "$2" set-role "$4" contributor
  "$3" join_world "$third"
  "$1" does "$2" add-user "$third"
  "$3" does "$third" enter-album trip

  "$1" does "$2" escrow on --yes --password-file "$WORLD/password"
  "$3" up "$laptop" --user "$2" --password-file "$WORLD/password" --device-name laptop
  "$3" does "$laptop" enter-album trip
  meet "$1" "$2" "$3" "$third"
  meet "$1" "$2" "$3" "$laptop"

  if [ "$1" = new ]; then
    # A laptop with 0.1.3 shares a phone's album without asking. Later versions ask.
    new does "$2" --no-lan connect phone
    if "$released" --version | grep -q ' 0\.1\.'; then
      grep -q '"may_be_shared":true' "$WORLD/answer.json" || fail "a phone's album is called private beside a laptop that does not ask"
    elif grep -q '"may_be_shared":true' "$WORLD/answer.json"; then
      fail "a phone's new album is not called private beside a laptop that asks"
    fi
    new does "$2" connections --end all
  fi

  "$1" does "$2" remove-user "$third" --yes
  "$1" does "$2" revoke-device laptop --yes --password-file "$WORLD/password"
  meet "$@"
  "$3" does "$4" add-image "$(picture later.bmp 9 9 9)"
  meet "$@"

  stays_out "$3" "$third" later.bmp
  stays_out "$3" "$laptop" later.bmp
  "$1" names "$2" | grep -q later.bmp || fail "the owner has not got later.bmp"
  down "$third"
  crash "$laptop"
  held "after a removal and a revocation by the $1 program the digests are equal, and both stay out"
}

# share OWNERS_PROGRAM OWNER GUESTS_PROGRAM GUEST
share() {
  local a="$1" owner="$2" b="$3" guest="$4" story
  say "the owner runs the $a program; the guest and the central run the $b one"
  "$b" central_up
  "$a" join_world "$owner"
  "$b" join_world "$guest"
  "$a" does "$owner" create-album trip
  "$a" does "$owner" add-user "$guest"
  "$b" does "$guest" enter-album trip

  "$a" does "$owner" add-image "$WORLD/photos/picture-00000.jpg" "$(picture red.bmp 255 0 0)"
  "$b" does "$guest" add-image "$WORLD/photos/picture-00001.jpg" "$(picture blue.bmp 0 0 255)"
  meet "$@"
  "$a" does "$owner" filter blue.bmp sepia --as sepia.png
  "$b" does "$guest" filter picture-00000.jpg invert --as inverted.jpg
  "$a" does "$owner" rate-image picture-00001.jpg 5
  "$b" does "$guest" say hello
  "$a" does "$owner" remove-image red.bmp
  "$b" does "$guest" remove-image blue.bmp
  "$b" does "$guest" restore blue.bmp
  meet "$@"
  "$a" does "$owner" verify inverted.jpg
  "$b" does "$guest" verify sepia.png
  "$a" does "$owner" export "$WORLD/export-$owner"
  "$b" does "$guest" export "$WORLD/export-$guest"
  diff -r "$WORLD/export-$owner" "$WORLD/export-$guest" || fail "their files differ"
  [ "$(find "$WORLD/export-$guest" -type f | wc -l)" = 5 ] || fail "they have not five images"
  held "both have one digest and the same five files, and each verifies the other's version"
  if [ "$a" = new ]; then
    new does "$owner" filter blue.bmp background:picture-00001.jpg --as elsewhere.webp
    meet "$@"
    old does "$guest" verify elsewhere.webp
    held "the old program verifies a version with another background"
  fi
  links "$@"
  for story in apart late_preview shown_edit everyday_edits merged_edit edits_of_two_releases people phone notes versions; do
    if [ "$a" = new ]; then "$story" "$owner" "$guest"; else "$story" "$guest" "$owner"; fi
  done
  shutting_out "$@"
  down "$owner"
  down "$guest"
  down central
  rm -r "$WORLD/central"
}

# has_warned PROGRAM HOME TEXT
has_warned() { "$1" as "$2" status | grep -q -e "$3"; }

# overruling OWNER MEMBERS_PROGRAM MEMBER SUBJECT: the owner's home goes back to before a removal that only the central has. Her grant
# then names that op under the key `over`, which the released program has to accept.
overruling() {
  down "$3"
  down "$4"
  down "$1"
  cp -R "$WORLD/$1" "$WORLD/$1.before"
  new does "$1" say "this is lost"
  new does "$1" remove-user "$4" --yes
  rm -r "${WORLD:?}/$1"
  mv "$WORLD/$1.before" "$WORLD/$1"

  new up "$1"
  until_true "the owner hears of her lost removal" has_warned new "$1" '"paused":\[{'
  new does "$1" add-user "$4"
  "$2" up "$3"
  "$2" up "$4"
  new does "$1" add-image "$(picture overruled.bmp 5 5 5)"
  meet new "$1" "$2" "$3"
  meet new "$1" "$2" "$4"
  grep -q -a '"over":\["' "$WORLD/$3"/calotype.db* || fail "no op with the key over has reached $3"
  held "the $2 program takes a grant that overrules a lost removal, and the digests are equal"
}

# while_off OWNERS_PROGRAM MEMBERS_PROGRAM CENTRALS_PROGRAM: the owner removes a member, lets another in and revokes a computer, while
# a third member is off.
while_off() {
  local a="$1" b="$2" name="$1$2$3"
  local owner="o$name" member="m$name" removed="r$name" invited="i$name" laptop="l$name"
  say "the owner runs the $a program, the members the $b one, and the central the $3 one"

  "$3" central_up
  "$a" join_world "$owner"
  "$a" does "$owner" create-album trip
  "$a" does "$owner" escrow on --yes --password-file "$WORLD/password"
  "$b" up "$laptop" --user "$owner" --password-file "$WORLD/password" --device-name laptop
  for user in "$member" "$removed" "$invited"; do "$b" join_world "$user"; done
  for user in "$member" "$removed"; do "$a" does "$owner" add-user "$user"; done
  for user in "$member" "$removed" "$laptop"; do "$b" does "$user" enter-album trip; done
  for user in "$member" "$removed" "$laptop"; do meet "$a" "$owner" "$b" "$user"; done

  for user in "$member" "$removed" "$laptop"; do down "$user"; done
  "$a" does "$owner" remove-user "$removed" --yes
  "$a" does "$owner" add-user "$invited"
  "$b" does "$invited" enter-album trip
  "$a" does "$owner" revoke-device laptop --yes --password-file "$WORLD/password"
  meet "$a" "$owner" "$b" "$invited"
  down "$owner"
  down "$invited"

  # The member needs the signed op, which the central passes on.
  "$b" up "$member"
  until_true "the removal travels through the central" has_warned "$b" "$member" "\"paused\":\\[{\"user\":\"$removed\""
  "$b" does "$member" add-image "$(picture early.bmp 8 8 8)"
  stays_out "$b" "$removed" early.bmp

  "$a" up "$owner"
  "$b" up "$invited"
  meet "$a" "$owner" "$b" "$member"
  "$b" does "$member" add-image "$(picture later.bmp 9 9 9)"
  meet "$a" "$owner" "$b" "$member"
  meet "$b" "$member" "$b" "$invited"
  stays_out "$b" "$removed" later.bmp
  stays_out "$b" "$laptop" later.bmp
  held "the digests are equal, the new member has the photo, and the other two stay out"

  if [ "$a$3" = newnew ]; then overruling "$owner" "$b" "$member" "$invited"; fi
  for user in "$owner" "$member" "$invited" central; do down "$user"; done
  rm -r "$WORLD/central"
}

# Each is larger than a chunk.
python3 scripts/lib/small_jpegs.py "$WORLD/photos" 2 2000 1500
arrangement
share old alice new bob
share new carol old dave
while_off old new old
while_off old new new
while_off new old old
while_off new old new
while_off new new old
CALOTYPE="$today" bash scripts/net/on_a_visit.sh "$released"
CALOTYPE="$today" python3 scripts/vault/with_released.py "$released"
