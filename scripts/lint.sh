#!/usr/bin/env bash
# The checks of the gate that need no compiler.
#
#   scripts/lint.sh shell          shellcheck
#   scripts/lint.sh python         ruff, which also asks for type annotations, and mypy
#   scripts/lint.sh dependencies   licences and sources of crates, by deny.toml
#
# The files in scripts/lib/unlinted.txt are older than these checks and stay out of them.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=/dev/null
source scripts/lib/skip.sh

needs() { command -v "$1" >/dev/null || skip "no $1 here"; }
# files PATTERN: those that are to be checked, a line each.
files() { find . -name 'target*' -prune -o -name "$1" -type f -print | cut -c 3- | { grep -vxFf scripts/lib/unlinted.txt || true; }; }

case "${1:-}" in
  shell)
    needs shellcheck
    files '*.sh' | xargs shellcheck --exclude SC1091 .ci/run
    ;;
  python)
    needs ruff
    needs mypy
    files '*.py' | xargs -r ruff check --quiet --no-cache --extend-select ANN
    files '*.py' | { grep -v /tests/ || true; } |
      xargs -r mypy --cache-dir /dev/null --ignore-missing-imports --follow-imports silent
    ;;
  dependencies)
    needs cargo-deny
    cargo deny --workspace --locked --log-level error check licenses sources
    ;;
  *)
    sed -n '4,6s/^# *//p' "$0" >&2
    exit 2
    ;;
esac
