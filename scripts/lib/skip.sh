# shellcheck shell=bash
# How a checking script says that it cannot run here; skip.rs is the same for Rust tests. Sourced.

# skip REASON: ends the script. The reason goes into the file CALOTYPE_SKIPS, which check.sh lists at its end. With CI=true it is a
# failure: .ci/run has to provide what is missing.
skip() {
  local line="${0##*/}: $*"
  echo "skipped: $line"
  [ "${CI:-}" != true ] || exit 1
  [ -z "${CALOTYPE_SKIPS:-}" ] || echo "$line" >>"$CALOTYPE_SKIPS"
  # A script's own last words would say that all held.
  export SKIPPED=yes
  exit 0
}
