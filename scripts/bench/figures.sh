#!/usr/bin/env bash
# Prints the figures of docs/internals/performance.md, measured on release builds.
#
# The nodes run with --no-internet, and the build has no link-time optimisation, unlike the packages. A live addition is one entry
# without a file, timed from the reply to its author until the other peer reports it. So it includes the receiver's check and commit.
set -euo pipefail
cd "$(dirname "$0")/../.."
cargo build --release --locked -p calotype --bin calotype --features benchmarks --example figures
target="$(realpath "${CARGO_TARGET_DIR:-target}")"
"$target/release/examples/figures" "$target/release/calotype"
cargo test --quiet --locked -p crdt-suite an_add_costs -- --nocapture | grep 'of an add'
