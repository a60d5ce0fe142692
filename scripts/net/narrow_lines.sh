#!/usr/bin/env bash
# Homes with narrow uplinks. The author adds camera-sized photos, filters one, runs `sync` and switches off at once. Then every
# file must be whole in every other home.
#
#   narrow_lines.sh [HOMES [UPLINK [PHOTOS [SECONDS]]]]     by default 3 2mbit 2 240
#
# The line is narrow at each home's router, which queues 1,000 packets as a bloated modem does, and TCP is CUBIC, which fills
# such a queue. A limit on the sender's own interface would be kinder: the system keeps a local queue short.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=/dev/null
source scripts/lib/machines.sh
HOMES="${1:-3}" UPLINK="${2:-2mbit}" PHOTOS="${3:-2}" LIMIT="${4:-240}"
for tool in tc python3; do
  command -v "$tool" >/dev/null || skip "no $tool here"
done

machine server 198.18.0.250
ip netns exec server "$CALOTYPE" central --listen 198.18.0.250:7440 --no-mdns --data "$WORLD/central" \
  --ready-file "$WORLD/server.ready" </dev/null >>"$WORLD/server.log" 2>&1 &
# shellcheck disable=SC2034 # read by lib/peers.sh
PID["server"]=$!
until_true 20 "the central gets ready" is_ready server
# shellcheck disable=SC2034 # read by lib/machines.sh
SETTINGS=$'internet = false\ncentral = "198.18.0.250:7440"'

# home NUMBER: the computer homeNUMBER behind its router.
home() {
  local name="home$1" router="router$1" other
  machine "$router" "198.18.0.$1"
  ip netns exec "$router" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
  ip netns add "$name"
  ip link add lan netns "$router" type veth peer name lan netns "$name"
  ip -n "$router" addr add "198.19.$1.1/24" dev lan
  ip -n "$name" addr add "198.19.$1.2/24" dev lan
  ip -n "$router" link set lan up
  ip -n "$name" link set lo up
  ip -n "$name" link set lan gso_max_segs 1 up
  ip -n "$name" route add default via "198.19.$1.1" congctl cubic
  ip -n server route add "198.19.$1.0/24" via "198.18.0.$1"
  for ((other = 1; other <= HOMES; other++)); do
    [ "$other" = "$1" ] || ip -n "$router" route add "198.19.$other.0/24" via "198.18.0.$other"
  done
  tc -n "$router" qdisc add dev net root handle 1: htb default 1
  tc -n "$router" class add dev net parent 1: classid 1:1 htb rate "$UPLINK" quantum 1514
  tc -n "$router" qdisc add dev net parent 1:1 pfifo limit 1000
}
sent_by() { tc -n "router$1" -s qdisc show dev net | awk '/Sent/ { print $2; exit }'; }
has_links() { on "$1" status | grep -q "\"peers\":$((HOMES - 1)),"; }

say "$HOMES homes with uplinks of $UPLINK share an album"
for ((n = 1; n <= HOMES; n++)); do
  home "$n"
  works "home$n" register "home$n" --password-file "$WORLD/password" >/dev/null
  stays "home$n"
done
works home1 create-album trip >/dev/null
for ((n = 2; n <= HOMES; n++)); do
  works home1 add-user "home$n" >/dev/null
  works "home$n" enter-album trip >/dev/null
done
until_true 60 "all are linked" has_links home1

# 20 megapixels and 3.2 MB each.
python3 scripts/lib/small_jpegs.py "$WORLD/photos" "$PHOTOS" 5472 3648

say "the first adds $PHOTOS photos, filters one, waits for sync and switches off"
begun="$SECONDS"
works home1 add-image "$WORLD/photos" >/dev/null
works home1 filter picture-00000.jpg resize:2048 >/dev/null
works home1 export "$WORLD/export1" >/dev/null
on home1 sync --timeout "${LIMIT}s" >"$WORLD/sync.json" || fail "$(cat "$WORLD/sync.json")"
kill -9 "$(pid_of home1)"
bytes="$(cat "$WORLD"/export1/* | wc -c)"
held "$((bytes / 1000)) kB were in sync after $((SECONDS - begun)) s; the author sent $(($(sent_by 1) / 1000)) kB"

# Nor can the others give each other anything from here on.
ip link set wire down
[ "$(find "$WORLD/export1" -type f | wc -l)" = $((PHOTOS + 1)) ] || fail "the author has not all files"
for ((n = 2; n <= HOMES; n++)); do
  works "home$n" export "$WORLD/export$n" >/dev/null
  diff -r "$WORLD/export1" "$WORLD/export$n" || fail "home$n has other files"
  ends "home$n"
done
held "every file is whole in every home"
