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

step "format"
cargo fmt --all --check

step "lints"
cargo clippy --workspace --all-targets --locked -- -D warnings

step "tests"
cargo test --workspace --locked

step "documentation"
RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --locked --quiet

CALOTYPE="${CARGO_TARGET_DIR:-target}/debug/calotype"
export CALOTYPE
step "demo"
"$CALOTYPE" demo

step "packages"
bash scripts/test_package.sh

for demo in scripts/demo_*.sh; do
  step "$demo"
  bash "$demo"
done

for network in one_lan two_homes stay_in_touch friends odd_networks relayed told_relay narrow_lines; do
  step "scripts/$network.sh"
  bash "scripts/$network.sh"
done

printf '\nall checks passed in %s s\n' "$SECONDS"
