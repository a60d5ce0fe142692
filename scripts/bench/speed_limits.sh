#!/usr/bin/env bash
# Runs the checking scripts that have a limit on speed, one at a time, and judges those limits. Run it on an idle computer.
#
#   scripts/bench/speed_limits.sh [SCRIPT…]     all of them, or these
#
# Each script names its limit, at its call of `judge_speed`. CALOTYPE and CALOTYPE_LAB name the programs (default: those of
# target/debug). The network scripts also need `cargo build -p dht --example dht_nodes`.
set -euo pipefail
cd "$(dirname "$0")/../.."
export CALOTYPE_JUDGE_SPEED=1
[ $# -gt 0 ] || set -- scripts/net/{one_lan,two_homes,mapped_port,forwarded_port,only_ipv6,stay_in_touch,relayed}.sh scripts/e2e/demo_sound.sh

log="$(mktemp)"
trap 'rm -f "$log"' EXIT

failed=0
for script in "$@"; do
  if ! bash "$script" 2>&1 | tee "$log"; then
    echo "speed: $script FAILED"
    failed=1
    continue
  fi

  figures="$(sed -n 's/^  ok: \([0-9]*\) ms are within the limit of \([0-9]*\) s$/\1 ms (limit \2 s)/p' "$log" | paste -sd ,)"
  if [ -n "$figures" ]; then
    echo "speed: ${script##*/} ${figures//,/, }"
  elif ! grep -q '^skipped: ' "$log"; then
    echo "speed: $script FAILED: it has judged no limit"
    failed=1
  fi
done
exit "$failed"
