#!/usr/bin/env bash
# Repeats `cargo test` while each processor is busy and the disk is written to, to find tests that depend on the computer's speed.
#
#   scripts/faults/under_load.sh [RUNS [ARGUMENT…]]    3 runs; the arguments are for `cargo test`
set -euo pipefail
cd "$(dirname "$0")/../.."
runs="${1:-3}"
[[ $runs =~ ^[1-9][0-9]*$ ]] || { echo "RUNS is a number from 1 on" >&2; exit 2; }

cargo test --locked --no-run "${@:2}"

# The homes of the tests are on the same disk as this folder.
work="$(mktemp -d)"
touch "$work/running"
trap 'rm "$work/running"; wait; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# The loads also end if this script is killed.
is_running() { [ -e "$work/running" ] && kill -0 $$ 2>/dev/null; }

for _ in $(seq "$(nproc)"); do
  while is_running; do :; done &
done

while is_running; do
  dd if=/dev/urandom of="$work/load" bs=1M count=16 conv=fsync status=none
  sleep 0.5
done &

failed=0
for _ in $(seq "$runs"); do
  cargo test --locked --no-fail-fast --quiet "${@:2}" || failed=$((failed + 1))
done

echo "$runs runs under load, $failed failed"
[ "$failed" = 0 ]
