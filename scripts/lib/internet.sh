# An internet of this script's own: two providers, a long wire between them, and a private DHT of eight nodes. Sourced after
# machines.sh; nothing leaves this machine. DHT_NODES gives the DHT another size, DHT_SILENT the percentage of its nodes that never answer.
#
# Skips, and says so, where a tool for it is missing.

for tool in nft python3; do
  command -v "$tool" >/dev/null || skip "no $tool here"
done
[ -w /dev/net/tun ] || skip "no /dev/net/tun here"
NODES="$(dirname "$CALOTYPE")/examples/dht_nodes"
[ -x "$NODES" ] || fail "no program at $NODES: cargo build -p dht --example dht_nodes"

# joined ONE ADDRESS OTHER ADDRESS: a wire between two machines; each calls its end by the other's name.
joined() {
  ip link add "$3" netns "$1" type veth peer name "$1" netns "$3"
  ip -n "$1" addr add "$2/24" dev "$3"
  ip -n "$3" addr add "$4/24" dev "$1"
  ip -n "$1" link set dev "$3" up
  ip -n "$3" link set dev "$1" up
}
new() {
  ip netns add "$1"
  ip -n "$1" link set dev lo up
  ip netns exec "$1" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
}
# router NAME PROVIDER ADDRESS STRANGERS [fully-random]: a home router with that address in the internet, which may give each
# connection another port. It lets out everybody, and in whoever
# was asked; with others it does what `STRANGERS` says.
router() {
  new "$1"
  joined "$2" "${3%.*}.254" "$1" "$3"
  ip -n "$1" route add default via "${3%.*}.254"
  ip netns exec "$1" nft -f - <<RULES
table ip home {
  chain out { type nat hook postrouting priority srcnat; oifname "$2" masquerade ${5:-}; }
  chain to { type filter hook input priority filter; iifname "$2" ct state new $4; }
  chain through {
    type filter hook forward priority filter
    iifname "$2" ct state new drop
    oifname "$2" udp dport 6881 counter
    oifname "$2" counter
  }
}
RULES
}
# lives NAME ROUTER ADDRESS: a computer in the home of that router.
lives() {
  new "$1"
  comes_to "$1" "$2" "$3"
}
# comes_to NAME ROUTER ADDRESS: a computer that is there comes into the home of that router.
comes_to() {
  joined "$2" "${3%.*}.1" "$1" "$3"
  ip -n "$1" route add default via "${3%.*}.1"
}

# noise WIDTH HEIGHT: a picture of random pixels, as a BMP: a header and rows.
noise() {
  python3 -c '
import os, struct, sys
width, height = map(int, sys.argv[1:])
size = width * height * 3
sys.stdout.buffer.write(b"BM" + struct.pack("<IIIIIIHHIIIIII", 54 + size, 0, 54, 40, width, height, 1, 24, 0, size, 0, 0, 0, 0))
sys.stdout.buffer.write(os.urandom(size))' "$1" "$2"
}

meets() { on "$1" peers | grep -q "\"user\":\"$2\",[^}]*\"state\":\"linked\""; }
apart_of() { ! meets "$1" "$2"; }

new west
new east
python3 scripts/lib/wire.py 15 east west >"$WORLD/wire.log" 2>&1 &
track wire $!
until_true "the long wire" grep -q ready "$WORLD/wire.log"
ip link set east netns west
ip link set west netns east
for end in "west east 1" "east west 2"; do
  read -r here there n <<<"$end"
  ip -n "$here" addr add "10.0.0.$n/24" dev "$there"
  ip -n "$here" link set dev "$there" up
  ip -n "$here" route add default dev "$there"
done
at=()
for ((n = 10; n < 10 + ${DHT_NODES:-8}; n++)); do
  ip -n west addr add "192.0.2.$n/32" dev lo
  at+=("192.0.2.$n:6881")
done
ip netns exec west "$NODES" "--silent=${DHT_SILENT:-0}" "${at[@]}" >"$WORLD/nodes.log" 2>&1 &
track nodes $!
SETTINGS="dht = [\"${at[0]}\", \"${at[1]}\"]"
