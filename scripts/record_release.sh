#!/usr/bin/env bash
# Records what a released program takes, answers and leaves on a disk, for peer/tests/released and lab/tests/released: later
# programs are held to it.
#
#   scripts/record_release.sh COMMIT [PROGRAM]
#
# PROGRAM is the release's own calotype; without it, it is built from COMMIT. What is typed (calls.txt, looks.txt, files/) is copied
# from the release before, where the new one has none. Needs nginx, and python3 with `cryptography`.
# Afterwards write COMMIT into scripts/lib/newest_release.txt, from which other scripts take the release to compare with.
# Delete calls.json and flags.txt of the release before, since only the newest calls are played.
#
# The lab is recorded only with LAB=1, which is for a release that has changed its routes or its tables; otherwise its last
# recording stands for this release too. That needs curl, PostgreSQL, and the release's calotype-lab beside PROGRAM.
set -euo pipefail
cd "$(dirname "$0")/.."
commit="${1:?which commit?}"
program="${2:-}"
releases=peer/tests/released

if [ -z "$program" ]; then
  tree="$(mktemp -d)"
  trap 'git worktree remove --force "$tree"' EXIT
  git worktree add --detach "$tree" "$commit"
  cargo build --manifest-path "$tree/Cargo.toml" --target-dir "$tree/target" -p calotype -p calotype-lab
  program="$tree/target/debug/calotype"
fi
program="$(realpath "$program")"

last="$(git log --diff-filter=A --format= --name-only -- "$releases/*/calls.txt" | sed -n 1p | xargs -r dirname)"
mkdir -p "$releases/$commit"
for typed in calls.txt looks.txt files; do
  [ -e "$releases/$commit/$typed" ] || cp -r "$last/$typed" "$releases/$commit/"
done

echo "what it takes"
python3 scripts/lib/flags.py "$program" >"$releases/$commit/flags.txt"
# In this order: the second test looks at the homes that the first one leaves.
for test in every_call_ends_as_it_did_and_its_json_has_the_same_keys old_homes_open_whole_and_go_on; do
  CALOTYPE_RECORD_RELEASE="$commit" CALOTYPE_RECORD_PROGRAM="$program" \
    cargo test --package calotype --test slow -- "::$test" --nocapture
done
du -sh "$releases/$commit"

lab=lab/tests/released
last_lab="$(git log --diff-filter=A --format= --name-only -- "$lab/*/calls.txt" | sed -n 1p | xargs -r dirname)"
if [ "${LAB:-}" != 1 ]; then
  echo "The lab is not recorded. Run this again with LAB=1 if a route or a table has changed in:"
  echo "  git diff $(basename "$last_lab") $commit -- lab/src crates/lab/jobs/src"
  exit
fi
if [ ! -e "$lab/$commit" ]; then
  mkdir "$lab/$commit"
  find "$last_lab" -maxdepth 1 -type f -exec cp {} "$lab/$commit/" \;
fi
CALOTYPE_RECORD_RELEASE="$commit" CALOTYPE_RECORD_LAB="$program-lab" cargo test --package calotype-lab --test suite released::
du -sh "$lab/$commit"
