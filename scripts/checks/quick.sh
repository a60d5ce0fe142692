#!/usr/bin/env bash
# quick.sh [BASE]: what `scripts/check.sh quick` runs. These are the lints, and the tests of what differs from the commit BASE.
set -euo pipefail
cd "$(dirname "$0")/../.."

# A filter of nextest for the tests of the files that differ from a commit. The program's own tests take minutes, so of those only
# the changed files run, and the tests that read sources and docs.
tests_of_changes() {
  local file folder package
  echo 'binary_id(calotype::suite) & test(/^(tidy|programs|contract::docs)::/)'
  { git diff --name-only "$1" && git ls-files --others --exclude-standard; } | while read -r file; do
    folder="$(dirname "$file")"
    until [ -f "$folder/Cargo.toml" ]; do folder="$(dirname "$folder")"; done
    package="$(sed -n '/^\[package\]/,/^name/s/^name = "\(.*\)"/\1/p' "$folder/Cargo.toml")"
    case "$file" in
      peer/tests/testkit/*) echo 'package(=quitting-commands)' ;;
      peer/tests/released/*) echo 'package(=calotype) & test(/^released_/)' ;;
      peer/tests/stories.rs | peer/tests/*/*.rs) echo "package(=calotype) & test($(sed 's|^peer/tests/||; s|/mod\.rs$||; s|\.rs$||; s|/|::|g' <<<"$file")::)" ;;
      crdt/*) echo 'package(crdt*)' ;;
      peer/*) echo 'binary_id(calotype)' ;;
      # Packages with a lock file of their own are outside the workspace.
      *) [ -e "$folder/Cargo.lock" ] || echo "package(=$package)" ;;
    esac
  done | sort -u
}

base="${1:-HEAD}"
[ -n "${1:-}$(git status --porcelain)" ] || base=HEAD^
git rev-parse --verify --quiet "$base^{commit}" >/dev/null || { echo "$base is no commit" >&2; exit 2; }
cargo nextest --version >/dev/null 2>&1 || { echo "quick needs cargo-nextest: https://nexte.st" >&2; exit 2; }

bash scripts/check.sh format shell python javascript workflows manual dependencies clippy

printf '\n== tests of what differs from %s\n' "$base"
cargo nextest run --workspace --locked --lib --test '*' -E "$(tests_of_changes "$base" | paste -sd '|')"
