#!/usr/bin/env bash
# Builds a release and this tree from empty folders, and prints the processor time of each; then how quick the two programs are.
# The builds run side by side on one processor each, so that they meet the same noise. It takes about 25 minutes.
#
#   scripts/bench/bench_build.sh [COMMIT]     the release, by default the newest
set -euo pipefail
cd "$(dirname "$0")/../.."
commit="${1:-$(cat scripts/lib/newest_release.txt)}"
dir="$(mktemp -d)"
trap 'rm -rf "$dir"' EXIT
mkdir "$dir/tree"
git archive "$commit" | tar -x -C "$dir/tree"

# build NAME FOLDER
build() {
  cargo fetch --quiet --locked --manifest-path "$2/Cargo.toml"
  TIMEFORMAT='%U %S'
  { time cargo build --release --locked --quiet -j 1 --manifest-path "$2/Cargo.toml" --target-dir "$dir/$1" 2>&3; } 3>&2 2>"$dir/$1.time"
}
build released "$dir/tree" &
build today .
wait $!
cat "$dir/released.time" "$dir/today.time" | awk '{ s[NR] = $1 + $2 }
  END { printf "cargo build --release, processor time: released %.0f s, today %.0f s, %.2f ×\n\n", s[1], s[2], s[2] / s[1] }'
python3 scripts/bench/two_programs.py "$dir/released/release/calotype" "$dir/today/release/calotype"
