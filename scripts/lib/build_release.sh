#!/usr/bin/env bash
# build_release.sh [COMMIT]: builds the calotype of a release, by default the newest, in target/released, and prints its path.
set -euo pipefail
cd "$(dirname "$0")/../.."
commit="${1:-0cc12e71}"
tree="${CARGO_TARGET_DIR:-target}/released/$commit"
if [ ! -e "$tree/Cargo.toml" ]; then
  mkdir -p "$tree"
  git archive "$commit" | tar -x -C "$tree"
fi
cargo build --locked --manifest-path "$tree/Cargo.toml" --target-dir "$tree/target" --bin calotype
realpath "$tree/target/debug/calotype"
