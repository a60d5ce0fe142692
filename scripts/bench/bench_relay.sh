#!/usr/bin/env bash
# Megabytes a second from one machine to another, directly and through a relay on a third: network namespaces of their own, on
# one wire. The wire has no limit of its own, unless a rate is given as tc has it: scripts/bench/bench_relay.sh 1gbit
#
# The relay runs with --relay-rate 100000, which lifts its default limit of 125 MB/s.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ -n "${CALOTYPE_INSIDE:-}${CALOTYPE:-}" ] || cargo build --quiet --release -p central --example relay --bin calotype-central
export CALOTYPE="${CALOTYPE:-$PWD/target/release/calotype-central}"
source scripts/lib/machines.sh
RATE="${1:-}"
MEGABYTES=$([ -n "$RATE" ] && echo 300 || echo 3000)
BENCH="$(dirname "$CALOTYPE")/examples/relay"

machine relay 10.9.0.1
machine sender 10.9.0.2
machine receiver 10.9.0.3
if [ -n "$RATE" ]; then
  for name in relay sender receiver; do
    ip netns exec "$name" tc qdisc add dev net root tbf rate "$RATE" burst 256kb latency 20ms
  done
fi
ip netns exec relay "$CALOTYPE" --relay --relay-rate 100000 --listen 10.9.0.1:7440 --no-mdns --data "$WORLD/relay" \
  --ready-file "$WORLD/relay.ready" </dev/null 2>>"$WORLD/relay.log" &
track relay $!
until_true "the relay serves" is_ready relay

listens() { [ -s "$WORLD/direct" ]; }
for _ in 1 2 3 4 5; do
  : >"$WORLD/direct"
  ip netns exec receiver "$BENCH" receive 10.9.0.3:9000 >"$WORLD/direct" &
  until_true "the receiver listens" listens
  ip netns exec sender "$BENCH" send 10.9.0.3:9000 "$MEGABYTES"
  wait $!
  ticket="$(ip netns exec sender "$BENCH" ticket 10.9.0.1:7440)"
  ip netns exec receiver "$BENCH" receive 10.9.0.1:7440 "$ticket" >"$WORLD/relayed" &
  ip netns exec sender "$BENCH" send 10.9.0.1:7440 "$MEGABYTES" "$ticket"
  wait $!
  direct="$(tail -n 1 "$WORLD/direct")" relayed="$(cat "$WORLD/relayed")"
  say "direct $direct MB/s, relayed $relayed MB/s: $((relayed * 100 / direct)) %"
done
