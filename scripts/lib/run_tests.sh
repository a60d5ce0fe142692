#!/usr/bin/env bash
# run_tests.sh ARGUMENT…: does what `cargo test ARGUMENT…` does, without doctests. It uses nextest if that is installed, because
# nextest runs the tests of several test programs at the same time.
set -euo pipefail
cd "$(dirname "$0")/../.."

if ! cargo nextest --version >/dev/null 2>&1; then
  output="$(mktemp)"
  trap 'rm -f "$output"' EXIT
  cargo test --locked --no-fail-fast "$@" | tee "$output"

  # Unlike nextest, cargo is content if a filter matches no test.
  grep -q '^test result: ok\. [1-9]' "$output" || { echo "no test has run" >&2; exit 1; }
  exit
fi

# nextest writes this report (.config/nextest.toml). scripts/check.sh takes the slowest tests from it.
report=target/nextest/default/junit.xml
rm -f "$report"

status=0
cargo nextest run --locked "$@" || status=$?

if [ -n "${CALOTYPE_TEST_REPORTS:-}" ] && [ -e "$report" ]; then
  cp "$report" "$CALOTYPE_TEST_REPORTS/$$.xml"
fi
exit "$status"
