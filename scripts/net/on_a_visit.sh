#!/usr/bin/env bash
# Ben and Cleo join an album in Anna's network, and afterwards depend on her computer for nothing. At home Ben installs the service,
# adds a computer and changes a setting.
#
#   scripts/net/on_a_visit.sh [RELEASED]
#
# With RELEASED, the program of the newest release also joins, hosts, and is upgraded.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
released="${1:-}"
today="$CALOTYPE"

# Each person has the program in their own PATH, and a script in the place of systemd.
cat >"$WORLD/program" <<'SH'
#!/bin/sh
export PATH="$HOME/bin:$PATH" CALOTYPE_TEST_SYSTEM="$HOME/system" CALOTYPE_NO_DESKTOP=1
exec calotype "$@"
SH
cat >"$WORLD/systemctl" <<'SH'
#!/bin/sh
case $1 in
enable) mkdir -p "${3%/*}/multi-user.target.wants" && ln -sf "$3" "${3%/*}/multi-user.target.wants" ;;
restart)
  eval "set -- $(sed -n 's/^ExecStart=//p' "$CALOTYPE_TEST_SYSTEM/etc/systemd/system/$2")"
  setsid "$@" >/dev/null 2>&1 &
esac
SH
chmod +x "$WORLD/program" "$WORLD/systemctl"
CALOTYPE="$WORLD/program"
password=(--password-file "$WORLD/password")

# computer NAME ADDRESS [PROGRAM]
computer() {
  machine "$1" "$2"
  mkdir -p "$WORLD/$1/bin" "$WORLD/$1/system/bin" "$WORLD/$1/system/run/systemd/system"
  ln -s "$WORLD/systemctl" "$WORLD/$1/system/bin"
  ln -s "${3:-$today}" "$WORLD/$1/bin/calotype"
}
# hosts NAME: makes an account and an album with one photo, and keeps running.
hosts() {
  works "$1" register "$1" "${password[@]}" >/dev/null
  works "$1" create-album trip >/dev/null
  works "$1" add-image "$(picture lake.bmp 10 90 200)" >/dev/null
  stays "$1"
}
# joins NAME CODE
joins() {
  on "$1" join "$2" --user "$1" "${password[@]}" >"$WORLD/joined.json" || fail "$1: $(cat "$WORLD/joined.json")"
  [ "$(pictures_of "$1")" -ge 1 ] || fail "$1 does not see the photo"
}
code_of() { works "$1" invite trip | text code; }
meets() { on "$1" peers | grep -q "\"user\":\"$2\",[^}]*\"state\":\"linked\""; }
has_own_central() { grep -q '"central": *"embedded"' "$WORLD/$1/.local/share/calotype/home/account.json"; }
# says TEXT NAME COMMAND…: the answer has this text, whatever the exit code is.
says() {
  on "${@:2}" >"$WORLD/answer" 2>&1 || true
  grep -qF -- "$1" "$WORLD/answer" || fail "${*:2} does not say $1: $(cat "$WORLD/answer")"
}

has_written() { on "$1" get-or-set | grep '"replica":"' >/dev/null; }

say "Ben has no account yet. Cleo has one, and first types wrong words"
computer anna 192.168.7.2
computer ben 192.168.7.3
computer cleo 192.168.7.4
hosts anna
joins ben "$(code_of anna)"
works ben service install --no-internet >/dev/null
works cleo register cleo "${password[@]}" >/dev/null
code="$(code_of anna)"
says wrong_code_words cleo join "${code%%-*}-carpet-monkey-lamp"
joins cleo "$(code_of anna)"
for name in ben cleo; do has_own_central "$name" || fail "the account of $name is on Anna's computer"; done
held "both are in, and have their own central servers"

say "Anna adds Ben to another album by his name, and switches off"
works anna create-album garden >/dev/null
works anna add-user ben >/dev/null
works ben enter-album garden >/dev/null
works ben enter-album trip >/dev/null
works ben sync --timeout "${DEADLINE_SECONDS}s" >/dev/null
ends anna
stays cleo
until_true "Ben and Cleo, who have added nothing, find each other" meets ben cleo
ends cleo
held "the guests are linked without her"

say "Ben goes home, adds a computer, and changes his password"
moves ben 192.168.9.3
computer desk 192.168.9.4
on ben approve-device "${password[@]}" >"$WORLD/approval" &
approving=$!
until_true "the code for the computer" grep -q '"code"' "$WORLD/approval"
says '"albums":["' desk link "$(text code <"$WORLD/approval")"
wait "$approving" || fail "$(cat "$WORLD/approval")"
stays desk
until_true "the album is on the desk" on desk enter-album trip >/dev/null
until_true "the desk has an op by which Anna learns of it" has_written desk
echo "another horse" >"$WORLD/new-password"
works ben change-password "${password[@]}" --new-password-file "$WORLD/new-password" >/dev/null

say "a guest of that second computer does not land on the first"
computer dora 192.168.9.5
works desk create-album cats >/dev/null
works desk add-image "$(picture cat.bmp 1 2 3)" >/dev/null
works desk invite cats >"$WORLD/invite.json"
! grep -q '"central":"' "$WORLD/invite.json" || fail "the guest is told to name a central: $(cat "$WORLD/invite.json")"
joins dora "$(text code <"$WORLD/invite.json")"
has_own_central dora || fail "Dora's account is on Ben's computer"
ends desk

say "he changes a setting, and restarts the service"
says '"needs_restart":true' ben config set upload_limit 5Mbit/s
says '"flags":["--no-internet"]' ben service restart
says '"state":"stopped"' ben service stop

say "Erin hears no announcements, as in a VPN, and types the line of a later code"
computer erin 192.168.7.5
stays anna
works erin config set mdns false >/dev/null
says CODE@HOST:PORT erin join "$(code_of anna)" --user erin "${password[@]}"
joins erin "$(works anna invite trip | with_central)"
held "she is in"

if [ -n "$released" ]; then
  say "the released program joins Anna, and hosts a guest with today's"
  computer old 192.168.7.6 "$released"
  computer host 192.168.7.7 "$released"
  computer guest 192.168.7.8
  joins old "$(code_of anna)"
  ends anna
  hosts host
  joins guest "$(code_of host)"
  has_own_central guest || fail "the guest's account is on the computer of the released host"
  ends host

  say "it runs as a service in another network, and is upgraded"
  moves old 192.168.10.6
  works old service install --no-mdns >/dev/null
  ln -sf "$today" "$WORLD/old/bin/calotype"
  says "calotype service restart" old status
  says "calotype service restart" old doctor
  says '"flags":["--no-mdns"]' old service restart
  works old status >/dev/null
  works old change-password "${password[@]}" --new-password-file "$WORLD/new-password" >/dev/null
  works old service stop >/dev/null
  held "the upgrade was noticed, and the password is changed"
fi
