#!/usr/bin/env bash
# Fails if a program that uses the library crates of a release might no longer compile (docs/internals/interface.md).
#
#   scripts/interface.sh [COMMIT]
#
# COMMIT is the release, by default the newest. Needs python3.
set -euo pipefail
cd "$(dirname "$0")/.."
commit="${1:-$(cat scripts/lib/newest_release.txt)}"

# rustdoc's JSON may change with the compiler, so first see that each kind of break is still found.
python3 scripts/interface/self_test.py

released="$(bash scripts/interface/describe.sh "$commit")"
today="$(bash scripts/interface/describe.sh)"
python3 scripts/interface/compare.py "$released" "$today"
