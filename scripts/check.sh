#!/usr/bin/env bash
# The only gate: what must hold before anything lands. CI calls it; so do you. One profile, dev.
set -euo pipefail
cd "$(dirname "$0")/.."
export CARGO_TERM_COLOR="${CARGO_TERM_COLOR:-never}"
export CARGO_INCREMENTAL=0
# Most tests wait for processes that they started: more of them at once than there are processors.
export RUST_TEST_THREADS="${RUST_TEST_THREADS:-4}"

step() {
  printf '\n== %s (%ss)\n' "$1" "$SECONDS"
}

# Tests and scripts that cannot run here add a line to this file (scripts/lib/skip.rs, skip.sh).
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
export CALOTYPE_SKIPS="$work/skips"
touch "$CALOTYPE_SKIPS"

step "format"
cargo fmt --all --check

step "scripts and dependencies"
bash scripts/lint.sh shell
bash scripts/lint.sh python
bash scripts/lint.sh dependencies

step "lints"
cargo clippy --workspace --all-targets --locked -- -D warnings

step "tests"
cargo test --workspace --locked

step "documentation"
RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --locked --quiet

CALOTYPE="${CARGO_TARGET_DIR:-target}/debug/calotype"
export CALOTYPE
step "packages"
bash scripts/e2e/test_package.sh

for demo in scripts/e2e/demo_*.sh; do
  step "$demo"
  bash "$demo"
done

# These allow a join only seconds, so nothing runs beside them.
for network in one_lan two_homes; do
  step "scripts/net/$network.sh"
  bash "scripts/net/$network.sh"
done

# These mostly wait, each in a network of its own. The output of each is printed in one piece.
step "networks, side by side"
# shellcheck disable=SC2016 # expanded by the inner shell
printf '%s\n' stay_in_touch narrow_lines lost_machine friends odd_networks silent_dht relayed told_relay |
  xargs -P 3 -n 1 bash -c 'bash "scripts/net/$1.sh" >"$0/$1.log" 2>&1; code=$?; printf "\n-- %s.sh\n%s\n" "$1" "$(cat "$0/$1.log")"; exit $((code != 0))' "$work"

if [ -s "$CALOTYPE_SKIPS" ]; then
  printf '\nwhat ran has passed in %s s; %s skipped:\n' "$SECONDS" "$(sort -u "$CALOTYPE_SKIPS" | wc -l)"
  sort -u "$CALOTYPE_SKIPS" | sed 's/^/  /'
else
  printf '\nall checks passed in %s s, nothing skipped\n' "$SECONDS"
fi
