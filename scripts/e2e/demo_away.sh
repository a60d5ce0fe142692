#!/usr/bin/env bash
# Away from home: two people of a household reach their own homes through one Caddy, and nothing of each other's.
set -euo pipefail
source "$(dirname "$0")/../lib/skip.sh"
for tool in caddy curl; do
  command -v "$tool" >/dev/null || skip "no $tool here"
done
source "$(dirname "$0")/../lib/peers.sh"
source "$(dirname "$0")/../lib/away.sh"

mia=ann/household/mia
status_of() { browse "$@" -o /dev/null -w '%{http_code}'; }
answers() { [ "$(status_of "${@:2}")" = "$1" ]; }
# link_of NAME: a link that pairs a browser.
link_of() { "$CALOTYPE" --home "$WORLD/$1" "${CENTRAL[@]}" <<<"/gallery --json" | text url; }

central_up
up ann --register --user ann --password-file "$WORLD/password" --no-lan --no-mdns
caddy_before ann

say "mia's home is made after the proxy was set up"
mkdir -m 700 "$WORLD/ann/household" "$WORLD/$mia"
touch "$WORLD/ann/household/.household"
up "$mia" --register --user mia --password-file "$WORLD/password" --no-lan --no-mdns
until_true "mia's home follows the proxy" answers 200 nobody "$PUBLIC/mia/status.php"
album="$(as "$mia" create-album trip | text album_id)"
does "$mia" add-image "$(picture sea.bmp 0 0 200)"
photo="[{\"hash\":\"$(as "$mia" get-images | text hash)\",\"name\":\"sea.bmp\"}]"

anns_page="$(leave_home anns "$(pair_phone anns "$(link_of ann)")")"
at_home="$(pair_phone mias "$(link_of "$mia")")"
page="$(leave_home mias "$at_home")"
[ "$anns_page $page" = "$PUBLIC/away/ $PUBLIC/mia/away/" ] || fail "the pages are at $anns_page and $page"

page_post mias "$page" "albums/$album/api/command" "{\"command\":\"comment\",\"fields\":{\"words\":[\"lovely\"]},\"images\":$photo}" >/dev/null
as "$mia" comments sea.bmp | grep lovely | grep -q '"mia"' || fail "mia's comment is missing"
page_post mias "$page" "albums/$album/api/command" "{\"command\":\"purge\",\"images\":$photo}" | grep -q "away from home" || fail "a purge was not refused"
held "mia comments under her own name, and purges nothing"

cookie_of() { awk -v name="$2" '$6 == name { print $7 }' "$WORLD/$1.cookies"; }
answers 200 nobody -H "Cookie: calotype-away=$(cookie_of mias calotype-away)" "${page}api/home" || fail "mia's cookie is refused"
answers 403 nobody -H "Cookie: calotype-away=$(cookie_of mias calotype-away)" "${anns_page}api/home" || fail "mia reads ann's home"
answers 403 nobody -H "Cookie: calotype-away=$(cookie_of anns calotype-away)" "${page}api/home" || fail "ann reads mia's home"
answers 403 nobody -H "Cookie: calotype=$(cookie_of mias calotype-away)" "${at_home}api/home" || fail "the outer cookie holds at home"
answers 403 nobody -H "Cookie: calotype-away=$(cookie_of mias calotype)" "${page}api/home" || fail "the cookie of home holds outside"
link="$(page_post mias "$at_home" api/browsers/away '{}' | text url)"
answers 410 nobody "${link/\/mia\//\/}" || fail "mia's ticket holds in ann's home"
answers 200 mias "$link" || fail "a new ticket is refused"
answers 410 nobody "$link" || fail "a ticket holds twice"
held "a cookie or ticket holds in one place only"

as "$mia" connect phone >"$WORLD/app.json"
account="$(text user <"$WORLD/app.json"):$(text password <"$WORLD/app.json")"
files="$(text dav <"$WORLD/app.json")"
answers 201 nobody -u "$account" -T "$(picture sun.bmp 200 200 0)" "${files}sun.bmp" || fail "mia's app cannot upload to $files"
answers 401 nobody -u "$account" "$PUBLIC/remote.php/webdav/" || fail "mia's password holds in ann's home"
answers 200 nobody "$(as "$mia" guest-link -a trip | text url)" || fail "mia's guest is not let in"
down "$mia"
answers 503 nobody -u "$account" "${files}sun.bmp" || fail "a home that is down must answer 503"
answers 200 anns "$anns_page" || fail "ann's page went down with mia's"
up "$mia" --no-lan --no-mdns
until_true "mia's page is back" answers 200 mias "$page"
held "mia's app and guests come through too, also after a restart"

does "$mia" browsers --end all
answers 403 mias "$page" || fail "the outer cookie outlasts the pairing"
does ann guest-proxy "$PUBLIC" --phones
answers 404 anns "$anns_page" || fail "browsers come through without --browsers"
until_true "mia's home turns browsers off" answers 404 mias "$page"
does ann guest-proxy "$PUBLIC" --phones --browsers
answers 403 anns "$anns_page" || fail "an old cookie holds again"
held "ending the pairing, or leaving out --browsers, ends the way in"
