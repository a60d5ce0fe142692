#!/usr/bin/env bash
# A household: four people are added with four commands, and each backs a phone up by rclone. No phone reads another's camera, and
# after kill -9 of the service all is there again, at the same addresses.
set -euo pipefail
source "$(dirname "$0")/../lib/skip.sh"
for tool in caddy curl rclone; do
  command -v "$tool" >/dev/null || skip "no $tool here"
done
source "$(dirname "$0")/../lib/peers.sh"
source "$(dirname "$0")/../lib/away.sh"

# Another address of this computer stands for the local network.
export CALOTYPE_TEST_LAN=127.0.0.2 CALOTYPE_TEST_CHEAP_PASSWORDS=1 no_proxy='*'
echo "mdns = false" >>"$WORLD/user/calotype/config.toml"
echo "a password of tests" >"$WORLD/password"

PEOPLE=(ann ben cy dee)
declare -A HOME_OF PAGE DAV APP_USER APP_PASSWORD CAMERA HASH

status_of() { browse "$@" -o /dev/null -w '%{http_code}'; }
answers() { [ "$(status_of "${@:2}")" = "$1" ]; }
# app PERSON WORD…: rclone with the name and password of that person's app.
app() {
  rclone --config /dev/null --no-check-certificate --retries 1 --low-level-retries 1 --webdav-vendor nextcloud --webdav-url "${DAV[$1]}" \
    --webdav-user "${APP_USER[$1]}" --webdav-pass "$(rclone obscure "${APP_PASSWORD[$1]}")" "${@:2}"
}
camera_of() { browse "$1" "${PAGE[$1]}albums/${CAMERA[$1]}/api/images"; }
has_photo() { camera_of "$1" | grep -q "\"name\":\"$2\""; }
is_closed() { flock -n "${HOME_OF[$1]}/lock" true; }

join_world attic
family="$(as attic create-album family | text album_id)"

say "four commands add four people"
for person in "${PEOPLE[@]}"; do
  does attic household add "$person" --album family
  HOME_OF[$person]="$(text home <"$WORLD/answer.json")"
  PAGE[$person]="$(pair_phone "$person" "$(text url <"$WORLD/answer.json")")"
done

say "each taps Back up this phone, and uploads"
colour=0
for person in "${PEOPLE[@]}"; do
  made="$(page_post "$person" "${PAGE[$person]}" api/command '{"command":"connect","fields":{"kind":"phone"}}')"
  DAV[$person]="$(text dav <<<"$made")"
  APP_USER[$person]="$(text user <<<"$made")"
  APP_PASSWORD[$person]="$(text password <<<"$made")"
  CAMERA[$person]="$(text album_id <<<"$made")"

  colour=$((colour + 50))
  app "$person" copy "$(picture "$person.bmp" "$colour" 0 0)" :webdav: || fail "$person cannot upload"
done
for person in "${PEOPLE[@]}"; do
  until_true "the photo of $person arrives" has_photo "$person" "$person.bmp"
  [ "$(camera_of "$person" | text author)" = "$person" ] || fail "the photo of $person has another name on it"
  HASH[$person]="$(camera_of "$person" | text hash)"
  answers 200 "$person" "${PAGE[$person]}albums/${CAMERA[$person]}/original/${HASH[$person]}" || fail "$person lacks their own photo"
done
[ "$(as attic household | grep -o '"last_upload":"' | wc -l)" = 4 ] || fail "household does not list four uploads"
held "each photo carries its person's name"

cookie_of() { awk '$6 == "calotype" { print $7 }' "$WORLD/$1.cookies"; }
for reader in "${PEOPLE[@]}"; do
  for owner in "${PEOPLE[@]}"; do
    [ "$reader" != "$owner" ] || continue
    photo="albums/${CAMERA[$owner]}/original/${HASH[$owner]}"
    answers 403 nobody -H "Cookie: calotype=$(cookie_of "$reader")" "${PAGE[$owner]}$photo" || fail "$reader opens the page of $owner"
    answers 404 "$reader" "${PAGE[$reader]}$photo" || fail "$reader has the camera of $owner"
    answers 404 "$reader" "${PAGE[$reader]}albums/$family/original/${HASH[$owner]}" || fail "$reader gets the photo of $owner by its hash"
    answers 401 nobody -u "${APP_USER[$reader]}:${APP_PASSWORD[$reader]}" "${DAV[$owner]}$owner.bmp" || fail "the app of $reader reads $owner"
  done
  as attic list | grep -q "${CAMERA[$reader]}" && fail "the first home has the camera of $reader"
done
held "no phone reads another's camera"

say "ann shares a photo, and ben comments on it through Caddy"
photo="[{\"hash\":\"${HASH[ann]}\",\"name\":\"ann.bmp\"}]"
page_post ann "${PAGE[ann]}" "albums/${CAMERA[ann]}/api/command" "{\"command\":\"copy-image\",\"fields\":{\"to\":\"$family\"},\"images\":$photo}" >/dev/null
until_true "ben gets the photo" answers 200 ben "${PAGE[ben]}albums/$family/original/${HASH[ann]}"
caddy_before attic
until_true "ben's home follows the proxy" answers 200 nobody "$PUBLIC/ben/status.php"
away="$(leave_home ben "${PAGE[ben]}")"
page_post ben "$away" "albums/$family/api/command" "{\"command\":\"comment\",\"fields\":{\"words\":[\"lovely\"]},\"images\":$photo}" >/dev/null
has_comment() { as attic comments ann.bmp --album family | grep lovely | grep -q '"ben"'; }
until_true "ben's comment arrives" has_comment
as attic status | grep -q '"computers":1' || fail "five homes count as more than one computer"
held "the comment carries ben's name, and all counts as one computer"

say "the service is killed"
crash attic
for person in "${PEOPLE[@]}"; do
  until_true "the home of $person ends with it" is_closed "$person"
done
up attic
for person in "${PEOPLE[@]}"; do
  until_true "the page of $person is back" has_photo "$person" "$person.bmp"
  until_true "the app of $person is let in" answers 200 nobody -u "${APP_USER[$person]}:${APP_PASSWORD[$person]}" "${DAV[$person]}$person.bmp"
  app "$person" cat ":webdav:$person.bmp" | cmp - "$WORLD/pictures/$person.bmp" || fail "the photo of $person has changed"
done
has_comment || fail "ben's comment is gone"
until_true "ben's page is back behind Caddy" answers 200 ben "${away}api/home"
held "all is there again, at the same addresses"
down attic
