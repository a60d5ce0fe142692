# shellcheck shell=bash
# A real Caddy before a home's proxy port, and curl as a paired phone. Sourced after peers.sh.

# caddy_before NAME: starts Caddy, and lets guests, apps and paired phones through it to that home and its household.
# Sets PUBLIC, the outer address.
caddy_before() {
  local upstream
  upstream="$(as "$1" guest-proxy https://127.0.0.81 | text upstream)"
  # The home has this port on 127.0.0.1, so no other script takes it at Caddy's address.
  PUBLIC="https://127.0.0.81:${upstream##*:}"
  does "$1" guest-proxy "$PUBLIC" --phones --browsers

  printf '{\nadmin off\nlocal_certs\nskip_install_trust\nauto_https disable_redirects\ndefault_bind 127.0.0.81\n}\n' >"$WORLD/Caddyfile"
  printf '%s {\nreverse_proxy %s\n}\n' "$PUBLIC" "${upstream#http://}" >>"$WORLD/Caddyfile"
  caddy run --config "$WORLD/Caddyfile" </dev/null >"$WORLD/caddy.log" 2>&1 &
  track caddy $!
  until_true "Caddy passes requests on" browse nobody -f -o /dev/null "$PUBLIC/status.php"
}

# browse PHONE WORD…: curl with the cookies of that phone, which are in $WORLD/PHONE.cookies.
browse() {
  local jar="$WORLD/$1.cookies"
  shift
  curl -q -sk --noproxy '*' --max-time "$DEADLINE_SECONDS" -b "$jar" -c "$jar" "$@"
}

# origin_of URL
origin_of() { cut -d / -f 1-3 <<<"$1"; }

# pair_phone PHONE LINK: opens a link that pairs. Prints the address of the page.
pair_phone() {
  printf '%s%s\n' "$(origin_of "$2")" "$(browse "$1" "$2" | sed -n 's/.*url=\([^"#]*\).*/\1/p')"
}

# page_post PHONE PAGE ROUTE JSON: sends what the page would. Prints the answer.
page_post() {
  local word
  word="$(browse "$1" "${2}api/home" | text word)"
  browse "$1" -H "Origin: $(origin_of "$2")" -H "Calotype-Word: $word" -H "Content-Type: application/json" --data-binary "$4" "$2$3"
}

# leave_home PHONE PAGE: does what "Use away from home" does on the page at home. Prints the address of the page behind Caddy.
leave_home() {
  local link
  link="$(page_post "$1" "$2" api/browsers/away '{}' | text url)"
  browse "$1" -f -o /dev/null "$link" || fail "$1 is not let in at $link"
  printf '%s\n' "${link%open\?*}"
}
