#!/usr/bin/env bash
# How often idle nodes wake with the default settings. Two members are linked in one local network, behind a router, with a private
# DHT beyond it. The inviter also serves the built-in central. Nothing leaves this machine. It takes about three minutes.
#
#   cargo build -p dht --example dht_nodes; CALOTYPE=PROGRAM scripts/bench/bench_idle.sh
#
# A wake-up is a voluntary context switch of any thread. The script waits 90 s, and then counts for a minute.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/machines.sh
source scripts/lib/internet.sh

router north west 203.0.113.1 drop
ip link add lan netns north type veth peer name to-north
ip link set to-north master wire up
ip -n north addr add 192.168.7.1/24 dev lan
ip -n north link set dev lan up

machine alice 192.168.7.20
machine bob 192.168.7.30
for name in alice bob; do ip -n "$name" route add default via 192.168.7.1; done

has_asked_dht() { [[ $(ip netns exec north nft list chain ip home through) =~ 6881\ counter\ packets\ [1-9] ]]; }

say "Alice invites Bob to an album of two pictures"
works alice register alice --password-file "$WORLD/password" >/dev/null
works alice create-album trip >/dev/null
works alice add-image "$(picture red.bmp 200 0 0)" "$(picture blue.bmp 0 0 200)" >/dev/null
stays alice
code="$(works alice invite trip | text code)"
until_true "her node uses the DHT" has_asked_dht
works bob join "$code" --user bob --password-file "$WORLD/password" >/dev/null
stays bob
until_true "they are linked" meets alice bob
works bob sync --timeout "${DEADLINE_SECONDS}s" >/dev/null

say "nobody does anything"
read -r inviter guest < <(PYTHONPATH=scripts/bench python3 -B -c '
import sys, idle_rows
print(*(f"{rate:.2f}" for rate in idle_rows.settled_wake_ups([int(pid) for pid in sys.argv[1:]])))' "$(pid_of alice)" "$(pid_of bob)")

# A node that has lost its peer or its part in the network would wake less often.
meets alice bob || fail "the two nodes are no longer linked"
for name in alice bob; do
  grep -qi mdns "/proc/$(pid_of "$name")"/task/*/comm || fail "$name does not take part in multicast DNS"
done

held "wake-ups a second: $inviter at the inviter, $guest at the guest (goal: at most 3)"
