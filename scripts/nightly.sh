#!/usr/bin/env bash
# Runs the tier `nightly` of scripts/checks.toml: the long forms of the tests, one after the other, each within a time.
#
#   scripts/nightly.sh            all of them
#   scripts/nightly.sh PART…      these
#   scripts/nightly.sh PART=SIZE  with another number than the one in braces, such as sim=500
#   scripts/nightly.sh --list     their names, times and commands
#
# Not 0 if a part failed or could not run. The output of each, and report.md with the command, figures and date of its last run, are kept
# in NIGHTLY_LOGS (target/nightly). NIGHTLY_PATIENCE=4 allows four times the time, for a busy machine. Several calls may run side by side.
set -euo pipefail
cd "$(dirname "$0")/.."
LOGS="${NIGHTLY_LOGS:-${CARGO_TARGET_DIR:-target}/nightly}"
REPORT="$LOGS/report.md"
export CALOTYPE_NO_DESKTOP=1 CALOTYPE_NO_PORT_MAPPING=1 CARGO_TERM_COLOR=never
export BUILT="${CARGO_TARGET_DIR:-target}/debug"
# It has the libraries that .ci/run installs.
SYSTEM_PYTHON="$(command -v /usr/bin/python3 || echo python3)"
export SYSTEM_PYTHON

declare -a names
declare -A minutes figure command has_own_build

# part NAME MINUTES FIGURE COMMAND OWN_BUILD: notes a row of the tier `nightly`. scripts/checks.toml explains its fields.
# shellcheck disable=SC2317 # `eval` calls it
part() {
  names+=("$1")
  minutes[$1]=$(($2 * ${NIGHTLY_PATIENCE:-1})) figure[$1]="$3" command[$1]="$4" has_own_build[$1]="$5"
}

calls_of_part="$(bash scripts/check.sh --nightly-for-bash)"
eval "$calls_of_part"

refuse() {
  echo "$1; scripts/nightly.sh --list names parts and sizes" >&2
  exit 2
}

# sized PART[=SIZE]: its command with that size, or with its own.
sized() {
  local text="${command[${1%%=*}]}" size='\1'
  [[ $1 != *=* ]] || size="${1#*=}"
  sed -E "s/\{([0-9]+)\}/$size/" <<<"$text"
}

# lines PATTERN LOG: the last lines that match, as one cell of a table.
lines() {
  { grep -aE "$1" "$2" || true; } | tail -n 8 | tr '|\t' '/ ' |
    sed -E 's/^test [^ ]* \.\.\. //; s/^ *Summary .* ([0-9]+ tests?) run.*/\1 passed/; s/ +/ /g; s/^ //; s/^ok: //; $!s/$/;/' | paste -sd ' '
}

# verdict NAME EXIT_CODE: its figures, or why there are none.
verdict() {
  local figures missing
  figures="$(lines "${figure[$1]}" "$LOGS/$1.log")"
  missing="$(lines '(skipped|not run): ' "$LOGS/$1.log")"
  case "$2,${figures:+figures},${missing:+missing}" in
    0,figures,) echo "$figures" ;;
    0,figures,missing) echo "only partly run: $missing; $figures" ;;
    0,,missing | 77,*) echo "not run: ${missing#not run: }" ;;
    0,,) echo "FAILED: it printed no figure" ;;
    124,*) echo "FAILED: not done after ${minutes[$1]} min" ;;
    *) echo "FAILED (exit $2)" ;;
  esac
}

# record NAME ROW: replaces that row of the report.
record() (
  exec 9>>"$REPORT"
  flock 9
  rows="$(cat "$REPORT")"
  {
    printf '| part | command | figures | took | date |\n|---|---|---|---|---|\n'
    for other in "${names[@]}"; do
      if [ "$other" = "$1" ]; then echo "$2"; else grep "^| $other |" <<<"$rows" || true; fi
    done
  } >"$REPORT"
)

# run PART[=SIZE]
run() {
  local name="${1%%=*}" began=$SECONDS code=0 text result note=""
  text="$(sized "$1")"
  [ "$text" = "$(sized "$name")" ] || note=" (usually $(grep -oE '\{[0-9]+\}' <<<"${command[$name]}" | tr -d '{}'))"
  # timeout makes a process group of its own, and ends all of it.
  timeout -k 10 "${minutes[$name]}m" bash -e -o pipefail -c "$text" </dev/null >"$LOGS/$name.log" 2>&1 &
  child=$!
  wait "$child" || code=$?
  child=""
  result="$(verdict "$name" "$code")"
  echo "$name: $result ($((SECONDS - began)) s)"
  case "$result" in
    "not run"*) failed=1 ;;
    # A skip can be harmless, such as that of a test without its optional photos. A part that did not run is not.
    "only partly run"*"not run: "*) failed=1 ;;
    FAILED*) failed=1; tail -n 20 "$LOGS/$name.log" >&2 ;;
  esac
  record "$name" "| $name | \`$text\`$note | $result | $((SECONDS - began)) s | $(date -u +%F) |"
}

case "${1:-}" in
  --list)
    for name in "${names[@]}"; do printf '%-12s ≤ %3s min  %s\n' "$name" "${minutes[$name]}" "${command[$name]}"; done
    exit 0
    ;;
  -h | --help)
    sed -n '2,10s/^# \{0,1\}//p' "$0"
    exit 0
    ;;
esac

[ $# -gt 0 ] || set -- "${names[@]}"
needs_build=""
for choice in "$@"; do
  name="${choice%%=*}"
  [[ $name && ${command[$name]:-} ]] || refuse "there is no part $name"
  [[ $choice != *=* || (${choice#*=} =~ ^[1-9][0-9]*$ && ${command[$name]} =~ \{[0-9]+\}) ]] || refuse "$name cannot have the size ${choice#*=}"
  [ -n "${has_own_build[$name]:-}" ] || needs_build=yes
done
if [ -n "$needs_build" ]; then
  cargo build --config .config/checked.toml --workspace --locked --all-targets
  export CALOTYPE="${CALOTYPE:-$BUILT/calotype}" CALOTYPE_LAB="${CALOTYPE_LAB:-$BUILT/calotype-lab}"
fi

mkdir -p "$LOGS"
child="" failed=0
trap '[ -z "$child" ] || kill -- "-$child" 2>/dev/null || true' EXIT
trap 'exit 130' INT TERM
for choice in "$@"; do run "$choice"; done
exit "$failed"
