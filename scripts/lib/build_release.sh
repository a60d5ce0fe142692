#!/usr/bin/env bash
# build_release.sh [COMMIT]: builds the calotype of a release, by default the newest, in target/released, and prints its path.
# CALOTYPE_RELEASED names the newest, if it is built already.
set -euo pipefail
[[ ${1:-} || ! ${CALOTYPE_RELEASED:-} ]] || exec realpath -e "$CALOTYPE_RELEASED"
cd "$(dirname "$0")/../.."
commit="${1:-$(cat scripts/lib/newest_release.txt)}"
tree="${CARGO_TARGET_DIR:-target}/released/$commit"
if [ ! -e "$tree/Cargo.toml" ]; then
  mkdir -p "$tree"
  git archive "$commit" | tar -x -C "$tree"
fi
cargo build --locked --manifest-path "$tree/Cargo.toml" --target-dir "$tree/target" --bin calotype
realpath "$tree/target/debug/calotype"
