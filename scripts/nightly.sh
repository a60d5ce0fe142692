#!/usr/bin/env bash
# The long forms of the tests, one after the other, each within a time.
#
#   scripts/nightly.sh            all of them
#   scripts/nightly.sh PART…      these
#   scripts/nightly.sh PART=SIZE  with another number than the one in braces, such as sim=500
#   scripts/nightly.sh --list     their names, times and commands
#
# Not 0 if a part failed or could not run. The output of each, and report.md with the command, figures and date of its last run, are kept
# in NIGHTLY_LOGS (target/nightly). NIGHTLY_PATIENCE=4 allows four times the time, for a busy machine. Several calls may run side by side.
# shellcheck disable=SC2016 # commands are expanded when they run
set -euo pipefail
cd "$(dirname "$0")/.."
LOGS="${NIGHTLY_LOGS:-${CARGO_TARGET_DIR:-target}/nightly}"
REPORT="$LOGS/report.md"
export CALOTYPE_NO_DESKTOP=1 CALOTYPE_NO_PORT_MAPPING=1 CARGO_TERM_COLOR=never
BUILT="${CARGO_TARGET_DIR:-target}/debug"
TESTS=scripts/lib/tests.sh
PASSED="tests? run: "
# It has the libraries that .ci/run installs.
SYSTEM_PYTHON="$(command -v /usr/bin/python3 || echo python3)"

declare -a names
declare -A minutes figure command has_own_build

# part NAME MINUTES FIGURE COMMAND: uses the gate's build. FIGURE is a pattern (grep -E) for the lines of the output that are its
# figures. Without such a line it fails.
part() {
  names+=("$1")
  minutes[$1]=$(($2 * ${NIGHTLY_PATIENCE:-1})) figure[$1]="$3" command[$1]="$4"
}

# The same for one that measures speed or needs other compiler flags. Its minutes include its build.
part_with_build() {
  part "$@"
  has_own_build[$1]=yes
}

part convergence 60 "$PASSED" "PROPTEST_CASES={5000} PROPTEST_RNG_SEED=$(date -u +%Y%m%d) $TESTS proptests peers_that_send peers_with_different"
part sim 60 "seeds, .* converged" "$BUILT/sim --peers 7 --seeds {10000} --jobs 2"
part crowd 30 "members|links|reach all|converged" "$BUILT/sim --crowd {1000}"
part sim-200 30 "seeds, .* converged" "$BUILT/sim --peers 200 --seeds {5}"
part losses 30 "counts checked" "LOSSES_SEEDS={2000} $TESTS proptests losses::"
part heirs 30 "looks into successors" "HEIRS_SEEDS={1000} $TESTS proptests heirs::"
part vault-days 20 "$PASSED" "VAULT_SEEDS={500} $TESTS vault late_files"
part stage 60 "equal screens|longest takeover" "STAGE_SEEDS={20000} $TESTS proptests stage::"
part exhaustive 120 "parts, .* beginnings" \
  "CRDT_EXHAUSTIVE=5 CRDT_EXHAUSTIVE_PARTS=22 CRDT_EXHAUSTIVE_MINUTES={110} $TESTS crdt exhaustive::"
part notes 20 "$PASSED" "PROPTEST_CASES={20000} $TESTS crdt notes::"
part kills 30 "kills in" "STORE_KILLS={1000} $TESTS store calls::"
part cuts 30 "images, .* cut" "STORE_CUTS={500} $TESTS store torn::"
part flips 15 "found, .* in free space" "STORE_FLIPS={1000} $TESTS store db::a_flipped"
part heal 15 "flips, .* healed" "HEAL_FLIPS={100} $TESTS calotype heal::"
part read-back 40 "$PASSED" "READ_BACK_TIMES={50} $TESTS '*' read_back"
part phones 15 "byte for byte" "FILES={1500} bash scripts/e2e/phone_folder.sh"
part connections 15 "ok:" "bash scripts/phone/connections.sh"
part firefox 60 "^ +[0-9]+ (passed|skipped)" "ENGINE=firefox bash scripts/e2e/gallery.sh --output target-browser/firefox"
part webkit 60 "^ +[0-9]+ (passed|skipped)" "ENGINE=webkit bash scripts/e2e/gallery.sh --output target-browser/webkit"
part old-browser 15 "all held" "python3 scripts/publish/old_browser.py"
part answers 20 "all held|^ +[0-9]+ passed" "$SYSTEM_PYTHON scripts/publish/answers.py nginx folder && ANSWERS_SPACE=nginx bash scripts/e2e/gallery.sh answers"
part vaults 20 "all held" "python3 scripts/vault/apart.py"
part vaults-continued 20 "ok:" "$SYSTEM_PYTHON scripts/vault/continued.py"
part vault-losses 90 "seeds, .* failed" "$SYSTEM_PYTHON scripts/vault/losses.py --seeds {200}"
part outsiders 90 "seeds, .* failed" "$SYSTEM_PYTHON scripts/publish/outsiders.py --seeds {60} --steps 60"
part library 30 "files came|nothing lost" "bash scripts/e2e/library.sh {2000}"
part model 30 "real model finds|spare time" "bash scripts/e2e/find_real_model.sh"
part faces 30 "purity|later photos|against OpenCV" \
  'if [ -d "${FACES_PHOTOS:-}" ]; then python3 scripts/faces/measure.py purity opencv; else echo "not run: FACES_PHOTOS names no folder"; fi'
part lab-api 15 "[0-9] generated" "bash scripts/e2e/lab_api.sh {1000}"
part spleeter 10 "from Spleeter" \
  'if python3 -c "import spleeter"; then python3 scripts/e2e/spleeter_conversion.py "$CALOTYPE_LAB"; else echo "not run: needs Spleeter"; fi'
part old-cpu 20 "the same pixels" "bash scripts/e2e/old_cpu.sh"
part disk-full 15 "acknowledged is there" "bash scripts/faults/disk_full.sh"
part fsync 15 "last acknowledged" "bash scripts/faults/fsync_error.sh"
part peer-kills 30 "kills, .* lost|PEER_SEED" "PEER_KILLS={500} $TESTS calotype faults::kills"
part frozen 10 "$PASSED" "PEER_FROZEN_S={60} $TESTS calotype a_frozen_peer"
part peer-floods 15 "(replays|do not read): .*KiB" "PEER_FLOOD={3000000} $TESTS calotype faults::floods"
part machines 15 "alice grew|all held" "bash scripts/net/three_machines.sh"
part narrow 40 "kB were|waited|whole" "bash scripts/net/narrow_lines.sh {12} 5mbit 8 900 && bash scripts/net/narrow_lines.sh 2 300kbit 2 900"
part routers 15 "album was open|all held" 'for by in pcp nat-pmp upnp; do CALOTYPE_JUDGE_SPEED=1 bash scripts/net/mapped_port.sh "$by" long || exit; done'
part speed-limits 30 "^speed: " "bash scripts/bench/speed_limits.sh"
part released 60 "all held" "bash scripts/e2e/with_release.sh"
part owner-gone 60 "ok:|all held" "bash scripts/e2e/owner_gone.sh && SERVER=gone bash scripts/e2e/owner_gone.sh"
part last-copy 60 "seeds, .* failed" 'python3 scripts/faults/last_copy "$CALOTYPE" "$(bash scripts/lib/build_release.sh)" --seeds {30}'
part_with_build interface 45 "released items" "bash scripts/interface.sh"
part_with_build loaded 90 "runs under load" "bash scripts/faults/under_load.sh {3}"
part_with_build floods 15 "p99|messages in|KiB more" \
  "NET_FLOOD_SECONDS={30} cargo test --release -p net --lib tests::processes -- --nocapture --test-threads=1"
part_with_build sessions 15 "^[0-9]+ .*sessions|KiB each|p99" "cargo run --release -p central --example sessions -- {10000} 30"
part_with_build ports 120 "all held|^ports:" "bash scripts/ports.sh"
fuzz_targets=(proptests/fuzz/fuzz_targets/*.rs)
part_with_build fuzz $((60 + 11 * ${#fuzz_targets[@]})) "targets, .* executions" "bash scripts/fuzz.sh {600}"
part_with_build mutants 120 "mutants, .* caught" "bash scripts/mutants.sh kept"
part_with_build generated 240 "^share|^MISSED|mutants? tested" "bash scripts/mutants.sh share {20}"
part_with_build benches 60 "^\\| (figure|join, from the wire|one remote add|load) \\|" "bash scripts/bench/bench_crdt.sh {5}"

refuse() {
  echo "$1; --list names parts and sizes" >&2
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
    0,figures,*) echo "$figures${missing:+; $missing}" ;;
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
  timeout -k 10 "${minutes[$name]}m" bash -c "$text" </dev/null >"$LOGS/$name.log" 2>&1 &
  child=$!
  wait "$child" || code=$?
  child=""
  result="$(verdict "$name" "$code")"
  echo "$name: $result ($((SECONDS - began)) s)"
  case "$result" in
    "not run"*) failed=1; return ;;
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
