#!/usr/bin/env bash
# Runs the checks that scripts/checks.toml lists. It goes on after a failure, and lists what failed at its end.
#
#   scripts/check.sh               the tier `gate`, which every change must pass
#   scripts/check.sh full          the gate and all other tests, which a release must pass
#   scripts/check.sh nightly       the long forms of the tests
#   scripts/check.sh GROUP…        these groups, after the builds that they need. For example: scripts/check.sh store two-homes
#   scripts/check.sh PART…         the groups of `full` in these parts: lints, tests, browser, networks
#   scripts/check.sh list [TIER]   prints the groups with their times and commands, and builds nothing
#   scripts/check.sh quick [BASE]  the lints, and the tests of what differs from BASE. BASE is HEAD, or the commit before HEAD if
#                                  nothing has changed since
#
# The output of each group is kept in target/checks/GROUP.log. It needs Python 3.11 or newer; .ci/run installs the other tools.
set -euo pipefail
# With this variable, `cd` could lead into another checkout.
unset CDPATH
cd "$(dirname "$0")/.."
[ -n "${CARGO_TARGET_DIR:-}" ] || unset CARGO_TARGET_DIR
export CARGO_TERM_COLOR="${CARGO_TERM_COLOR:-never}"
export CALOTYPE_NO_DESKTOP=1 CALOTYPE_NO_PORT_MAPPING=1

# Most tests wait for processes that they started, so more of them run at once than a small computer has processors.
export RUST_TEST_THREADS="${RUST_TEST_THREADS:-4}"

# The lints have a build folder of their own, so that they can run beside a build without waiting for its lock.
export LINT_DIR="${CARGO_TARGET_DIR:-target}/lints"

case " $* " in
  *" -h "* | *" --help "*)
    sed -n '2,/^set /s/^# \{0,1\}//p' scripts/check.sh
    ;;
  " quick "*)
    exec bash scripts/checks/quick.sh "${2:-}"
    ;;
  *)
    python3 -c 'import tomllib' 2>/dev/null || { echo "scripts/check.sh needs Python 3.11 or newer as python3" >&2; exit 2; }
    exec python3 scripts/checks/check.py "$@"
    ;;
esac
