#!/usr/bin/env bash
# How photos and edits spread among homes with uplinks of 5 Mbit/s, in network namespaces.
#
#   bench_swarm.sh photos [HOMES [OLDER]]   8 photos, 26 MB, from one home to all; then the same by Syncthing, if it is there.
#                                           With OLDER, a released calotype, every third home runs that, and Syncthing does not run
#   bench_swarm.sh edits [HOMES]            the messages of one edit, idle bytes and links, beside those of 12 homes
#
# HOMES is by default 12 and 40. CALOTYPE names the program, UPLINK another rate for `tc`. SYNCTHING_SECONDS=0 leaves Syncthing out.
#
# Each router has a queue of 1,000 packets. Bytes are counted there, with all headers. The homes find each other through a central
# server. calotype's time includes the import, and the seconds that the script needs to ask each home whether it has all photos.
set -euo pipefail
cd "$(dirname "$0")/../.."
case "${1:-}" in
  photos) HOMES="${2:-12}" ;;
  edits) HOMES="${2:-40}" ;;
  *) sed -n '4,8s/^# \{0,3\}//p' "$0" >&2 && exit 2 ;;
esac
OLDER="${3:+$(realpath "$3")}" UPLINK="${UPLINK:-5mbit}"
# shellcheck source=/dev/null
source scripts/lib/machines.sh
# shellcheck source=/dev/null
source scripts/lib/homes.sh
ratio() { awk "BEGIN { printf \"%.2f\", $1 / $2 }"; }

# gather FIRST LAST: these homes join.
gather() {
  for ((n = $1; n <= $2; n++)); do
    home "$n"
    if [ -n "$OLDER" ] && ((n % 3 == 0)); then CALOTYPE="$OLDER" joins "$n"; else joins "$n"; fi
  done
  until_true "all are online" sees 1 "$2"
}

photos() {
  gather 1 "$HOMES"
  python3 scripts/lib/small_jpegs.py "$WORLD/photos" 8 5760 3840
  local bytes one_copy before begun chats=() took
  bytes="$(cat "$WORLD"/photos/* | wc -c)"
  one_copy="$(tc -n router1 class show dev net | awk -v bytes="$bytes" '/rate/ {
    for (i = 1; $i != "rate"; i++); print 8 * bytes / ($(i + 1) * ($(i + 1) ~ /M/ ? 1000 : 1)); exit }')"
  say "$HOMES homes, $((bytes / 1000)) kB; the line needs $(ratio "$one_copy" 1000) s for one copy"
  before="$(sent_by 1)" begun="$(millis)"
  works home1 add-image "$WORLD/photos" --no-sync >/dev/null
  for ((n = 2; n <= HOMES; n++)); do
    until has_all "$n" 8; do
      [ $(($(millis) - begun)) -lt 600000 ] || fail "home$n lacks files after 10 minutes"
      chats+=("$(chat_ms 1 $((2 + ${#chats[@]} % (HOMES - 1))))")
      sleep 1
    done
  done
  took=$(($(millis) - begun))
  held "calotype: all have all after $((took / 1000)) s, $(ratio "$took" "$one_copy") × one copy; the author sent" \
    "$(ratio $(($(sent_by 1) - before)) "$bytes") copies"
  held "meanwhile ${#chats[@]} chat lines from the author took at most $(printf '%s\n' "${chats[@]}" | sort -n | tail -n 1) ms"
  for ((n = 1; n <= HOMES; n++)); do
    on "home$n" status | grep -o '"refused":{[^}]\+}' | sed "s/^/  home$n: /" || true
    ends "home$n"
  done
  if [ -z "$OLDER" ] && [ "${SYNCTHING_SECONDS:-}" != 0 ] && command -v syncthing >/dev/null; then
    before="$(sent_by 1)"
    took="$(python3 scripts/bench/syncthing_homes.py "$WORLD" "$HOMES" "${SYNCTHING_SECONDS:-600}")"
    held "Syncthing: ${took#* } after $((${took%% *} / 1000)) s, $(ratio "${took%% *}" "$one_copy") × one copy; the author sent" \
      "$(ratio $(($(sent_by 1) - before)) "$bytes") copies"
  fi
}

# sum COUNT COMMAND…: the sum of what the command prints for each of the first homes.
sum() { for ((n = 1; n <= $1; n++)); do "${@:2}" "$n"; done | awk '{ sum += $1 } END { print sum }'; }
links_of() { on "home$1" status | grep -o '"peers":[0-9]*' | cut -d : -f 2; }
gossip_of() {
  on "home$1" net | python3 -c 'import json, sys
print(sum(it["messages_out"] for it in json.load(sys.stdin)["kinds"] if it["kind"] in ("edits", "hints")))'
}

# measure COUNT: prints the figures, and leaves the idle bytes in IDLE.
measure() {
  local before messages
  # The links settle, and the last who joined have told that they are there.
  sleep 30
  before="$(sum "$1" sent_by)"
  sleep 60
  IDLE=$((($(sum "$1" sent_by) - before) / $1))
  before="$(sum "$1" gossip_of)"
  chat_ms 2 "$1" >/dev/null
  sleep 2
  messages=$(($(sum "$1" gossip_of) - before))
  held "$1 homes: one edit takes $messages messages; an idle home sends $((IDLE / 1000)) kB a minute and has at most" \
    "$(for ((n = 1; n <= $1; n++)); do links_of "$n"; done | sort -n | tail -n 1) links"
}

edits() {
  gather 1 12
  measure 12
  local of_twelve="$IDLE"
  gather 13 "$HOMES"
  measure "$HOMES"
  held "idle bytes beside 12 homes: $(ratio "$IDLE" "$of_twelve") ×"
  for ((n = 1; n <= HOMES; n++)); do
    sees "$n" "$HOMES" || fail "home$n does not know that all are online"
    on "home$n" status | grep -o '"refused":{[^}]\+}' | sed "s/^/  home$n: /" || true
  done
  held "each knows that all are online"
}

"$1"
