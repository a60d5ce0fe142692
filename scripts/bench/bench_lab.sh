#!/usr/bin/env bash
# Figures of the job service (docs/internals/performance.md): frames a second, beside `apply`; an 8K picture; the queue with 100,000 jobs.
# How the equalisation computes beside OpenCV: scripts/bench/bench_filters.sh 5 equalize
#
# The frames are uploaded one after the other, each over its own connection. The configurations take turns, and the best round counts.
set -euo pipefail
cd "$(dirname "$0")/../.."
cargo build --release --locked -p calotype -p calotype-lab
cargo run --release --locked -p calotype-lab --example bench -- "$PWD/target/release/calotype-lab" "$PWD/target/release/calotype"
folder="$(mktemp -d)"
trap 'rm -rf "$folder"' EXIT
cargo run --release --locked -p jobs --example queue -- "$folder"
