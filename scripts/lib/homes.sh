# shellcheck shell=bash
# Homes behind narrow uplinks, and a central beside them. Sourced after lib/machines.sh, with HOMES and UPLINK set.
#
# The line is narrow at each home's router, which queues 1,000 packets as a bloated modem does, and TCP is CUBIC, which fills
# such a queue. A limit on the sender's own interface would be kinder: the system keeps a local queue short.

for tool in tc python3; do
  command -v "$tool" >/dev/null || skip "no $tool here"
done

machine server 198.18.0.250
ip netns exec server "$CALOTYPE" central --listen 198.18.0.250:7440 --no-mdns --data "$WORLD/central" \
  --ready-file "$WORLD/server.ready" </dev/null >>"$WORLD/server.log" 2>&1 &
track server $!
until_true "the central gets ready" is_ready server
# shellcheck disable=SC2034 # read by lib/machines.sh
SETTINGS=$'internet = false\ncentral = "198.18.0.250:7440"'

# home NUMBER: the computer homeNUMBER, at 198.19.NUMBER.2 behind its router.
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
    [ "$other" = "$1" ] || echo "route add 198.19.$other.0/24 via 198.18.0.$other"
  done | ip -n "$router" -batch -
  tc -n "$router" qdisc add dev net root handle 1: htb default 1
  tc -n "$router" class add dev net parent 1: classid 1:1 htb rate "$UPLINK" quantum 1514
  tc -n "$router" qdisc add dev net parent 1:1 pfifo limit 1000
}
# sent_by NUMBER: the bytes that have gone up that home's line, with all headers.
sent_by() { tc -n "router$1" -s qdisc show dev net | awk '/Sent/ { print $2; exit }'; }
# queue_ms NUMBER: how long that home's line needs for what waits in its router now.
queue_ms() {
  local rate="${UPLINK%bit}"
  tc -n "router$1" -s -json qdisc show dev net | grep -o '"backlog":[0-9]*' |
    awk -F : -v rate="$(numfmt --from=si "${rate^^}")" 'NR == 1 { print int($2 * 8000 / rate) }'
}

# joins NUMBER: that home's user registers, stays on, and is in the album of the first.
joins() {
  works "home$1" register "home$1" --password-file "$WORLD/password" >/dev/null
  stays "home$1"
  if [ "$1" = 1 ]; then
    works home1 create-album trip >/dev/null
  else
    works home1 add-user "home$1" >/dev/null
    until_true "home$1 enters" enters "home$1"
  fi
}
enters() { on "$1" enter-album trip >/dev/null; }
# sees NUMBER COUNT: whether that many members are online, as that home knows it.
sees() { [ "$(on "home$1" members | grep -o '"online":true' | wc -l)" = "$2" ]; }
# has_all NUMBER IMAGES: whether that home has the album's images and their files.
has_all() { on "home$1" status | grep -q '"pending_bytes":0,' && [ "$(pictures_of "home$1")" = "$2" ]; }

# chat_ms FROM TO: the milliseconds that a chat line takes between two homes.
chat_ms() {
  local text="line-$RANDOM" begun
  begun="$(millis)"
  works "home$1" say "$text" --no-sync >/dev/null
  until_true "the chat line arrives" has_heard "$2" "$text"
  echo $(($(millis) - begun))
}
has_heard() { on "home$1" chat | grep -q "$2"; }
