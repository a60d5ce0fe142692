#!/usr/bin/env bash
# Builds a commit from an empty folder as a new user would. Prints the time, and the memory of the largest process.
# It needs GNU time. Let nothing else run meanwhile.
#
#   scripts/bench/bench_first_build.sh run [COMMIT]         what `cargo run` builds; by default of HEAD
#   scripts/bench/bench_first_build.sh install [COMMIT]     what `cargo install` builds
set -euo pipefail
cd "$(dirname "$0")/../.."
commit="${2:-HEAD}"
dir="$(mktemp -d)"
trap 'rm -rf "$dir"' EXIT

case "${1:-}" in
  run) command=(cargo build --locked --quiet --bin calotype) ;;
  install) command=(cargo install --locked --quiet --path peer --root "$dir/installed") ;;
  *) echo "usage: $0 run|install [COMMIT]" >&2 && exit 2 ;;
esac

# The archive has no .cargo/config.toml of a contributor, and the download is not part of the time.
git archive "$commit" | tar -x -C "$dir"
cd "$dir"
export CARGO_TARGET_DIR="$dir/target"
cargo fetch --quiet --locked

/usr/bin/time --output time.txt --format '%U %S %e %M' "${command[@]}"
awk -v title="cargo $1 of $commit" '{
  printf "%s: %.0f s of processor time, %.0f s elapsed, largest process %.2f GB\n", title, $1 + $2, $3, $4 * 1024 / 1e9
}' time.txt
