#!/usr/bin/env bash
# The gate: what must hold before anything lands. CI calls it; so do you.
#
#   scripts/check.sh               everything
#   scripts/check.sh PART…         some of it: lints, tests, browser, networks
#   scripts/check.sh quick [BASE]  format, lints, and the tests of what differs from BASE. That is HEAD, or the commit before it if
#                                  nothing has changed since
set -euo pipefail
cd "$(dirname "$0")/.."
export CARGO_TERM_COLOR="${CARGO_TERM_COLOR:-never}"
export CALOTYPE_NO_DESKTOP=1 CALOTYPE_NO_PORT_MAPPING=1
export CALOTYPE="${CARGO_TARGET_DIR:-target}/debug/calotype"

# Tests and scripts that cannot run here add a line to this file (scripts/lib/skip.rs, skip.sh).
work="$(mktemp -d)"
export CALOTYPE_SKIPS="$work/skips"
touch "$CALOTYPE_SKIPS"
background=""
trap '[ -z "$background" ] || kill -- "-$background" 2>/dev/null || true; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

steps=() starts=()
step() {
  printf '\n== %s (%ss)\n' "$1" "$SECONDS"
  steps+=("$1") starts+=("$SECONDS")
}

# Written by nextest (.config/nextest.toml).
TEST_REPORT=target/nextest/default/junit.xml

print_times() {
  local at
  printf '\n== times\n'
  for at in "${!steps[@]}"; do
    printf '%6d s  %s\n' "$((${starts[at + 1]:-$SECONDS} - starts[at]))" "${steps[at]}"
  done
  [ -s "$work/tests.xml" ] || return 0
  printf '\n== the ten slowest tests\n'
  sed -n 's/.*<testcase name="\([^"]*\)" classname="\([^"]*\)".* time="\([0-9]*\).*/\3 \2 \1/p' "$work/tests.xml" |
    sort -rn | awk 'NR <= 10 { printf "%6d s  %s %s\n", $1, $2, $3 }'
}

# The lints have a build folder of their own, so that they can run beside a build without waiting for its lock.
LINT_DIR="${CARGO_TARGET_DIR:-target}/lints"
CLIPPY="cargo clippy --workspace --all-targets --features calotype/benchmarks --locked --target-dir $LINT_DIR -- -D warnings"

# The packages that plain `cargo test` tests (`default-members` in Cargo.toml).
EVERYDAY=(calotype crdt proptests)

# The crates that `cargo run` builds without assertions and overflow checks. This file turns both on for their tests, and for
# `hostile`, which feeds them damaged files.
CHECKS_ON=.config/checked.toml
mapfile -t CHECKED < <(sed -n 's/ = {.*//p' "$CHECKS_ON")
CHECKED+=(hostile)

# Cargo's arguments for each of the two groups that `cargo test` leaves out. `features` keeps the dependencies from being built anew.
CHECKED_PACKAGES=(--config "$CHECKS_ON" --package=features "${CHECKED[@]/#/--package=}")
OTHER_PACKAGES=(--workspace "${EVERYDAY[@]/#/--exclude=}" "${CHECKED[@]/#/--exclude=}")

check_texts() {
  step "format, scripts, dependencies"
  cargo fmt --all --check
  for kind in shell python javascript workflows manual dependencies; do
    bash scripts/lint.sh "$kind"
  done
}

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
      peer/tests/released/*) echo 'package(=calotype) & test(/^released_/)' ;;
      peer/tests/stories.rs | peer/tests/*/*.rs) echo "package(=calotype) & test($(sed 's|^peer/tests/||; s|/mod\.rs$||; s|\.rs$||; s|/|::|g' <<<"$file")::)" ;;
      peer/*) echo 'binary_id(calotype)' ;;
      # Packages with a lock file of their own are outside the workspace.
      *) [ -e "$folder/Cargo.lock" ] || echo "package(=$package)" ;;
    esac
  done | sort -u
}

quick() {
  local base="${1:-HEAD}"
  [ -n "${1:-}$(git status --porcelain)" ] || base=HEAD^
  git rev-parse --verify --quiet "$base^{commit}" >/dev/null || { echo "$base is no commit" >&2; exit 2; }
  cargo nextest --version >/dev/null 2>&1 || { echo "quick needs cargo-nextest: https://nexte.st" >&2; exit 2; }
  check_texts
  step "lints"
  $CLIPPY
  step "tests of what differs from $base"
  cargo nextest run --workspace --locked --lib --test '*' -E "$(tests_of_changes "$base" | paste -sd '|')"
}

# Cargo makes a missing build folder under another name and renames it. That replaces the empty one which a second cargo has just made
# for the lints, and the second cargo fails. So the folder is made before either starts, with cargo's tag that keeps it out of backups.
make_build_folder() {
  local folder="${CARGO_TARGET_DIR:-target}"
  [ ! -d "$folder" ] || return 0

  mkdir -p "$folder"
  echo 'Signature: 8a477f597d28d172789f06886806bc55' >"$folder/CACHEDIR.TAG"
}

# Tests and scripts mostly wait. Meanwhile clippy and rustdoc get the processor time that is left, in a process group of their own.
start_lints() {
  make_build_folder

  set -m
  RUSTDOCFLAGS="-D warnings" nice -n 19 bash -c "$CLIPPY && cargo doc --workspace --no-deps --locked --target-dir $LINT_DIR" >"$work/lints.log" 2>&1 &
  background=$!
  set +m
}

await_lints() {
  step "lints, documentation"
  wait "$background" || { cat "$work/lints.log"; exit 1; }
}

# What the scripts start.
build_programs() {
  step "build the programs"
  cargo build --workspace --locked --bins --example dht_nodes
}

# run_tests ARGUMENT…: the tests that cargo's arguments select.
run_tests() {
  if cargo nextest --version >/dev/null 2>&1; then
    # It overlaps the test programs.
    cargo nextest run --locked "$@"
    [ ! -e "$TEST_REPORT" ] || cat "$TEST_REPORT" >>"$work/tests.xml"
  else
    cargo test --locked "$@"
  fi
}

check_tests() {
  # Most tests wait for processes that they started, so more of them run at once than a small machine has processors.
  export RUST_TEST_THREADS=4

  step "cargo test"
  cargo test

  step "the slow tests that it leaves out"
  run_tests --test slow

  step "pixels and ciphers, with assertions and overflow checks"
  run_tests --tests "${CHECKED_PACKAGES[@]}"
  cargo test --locked --doc --quiet "${CHECKED_PACKAGES[@]}"

  step "the other crates"
  run_tests --tests "${OTHER_PACKAGES[@]}"
  cargo test --locked --doc --quiet "${OTHER_PACKAGES[@]}"
}

check_demos() {
  step "packages, demos"
  # The system's Python has the libraries that .ci/run installs.
  local python
  python="$(command -v /usr/bin/python3 || echo python3)"
  side_by_side 3 "python3 scripts/vault/apart.py folder minio nginx" "$python scripts/publish/story.py" \
    "$python scripts/publish/outsiders.py" "$python scripts/e2e/finished_files.py" "$python scripts/publish/answers.py minio" \
    "$python scripts/vault/losses.py" "python3 scripts/vault/family.py" "$python scripts/vault/continued.py library late links" \
    "python3 scripts/vault/outages.py" "python3 scripts/vault/whole_library.py" \
    scripts/e2e/test_package.sh scripts/e2e/demo_*.sh "scripts/e2e/library.sh 50"
}

# side_by_side COUNT 'COMMAND'…: runs COUNT at a time, and prints the output of each in one piece. Those that fail come last, so that
# the end of a log has the cause.
side_by_side() {
  # shellcheck disable=SC2016 # expanded by the inner shell
  local run_one='log="$(mktemp -p "$0")"
    if env "$@" >"$log" 2>&1; then
      printf "\n-- %s\n%s\n" "$*" "$(cat "$log")"
    else
      printf "\n-- %s\n%s\n-- FAILED: %s\n" "$*" "$(cat "$log")" "$*" >"$log.failed"
      echo "-- FAILED: $*"
      exit 1
    fi'
  printf '%s\n' "${@:2}" | xargs -P "$1" -L 1 bash -c "$run_one" "$work" || { cat "$work"/*.failed; exit 1; }
}

check_browser() {
  step "the lab's page and the gallery in browsers"
  # The desktop's specs take as long as all the others together.
  side_by_side 2 \
    "scripts/e2e/gallery.sh --project desktop --output target-browser/desktop" \
    "scripts/e2e/gallery.sh --project phone --output target-browser/phone" \
    scripts/e2e/lab_browser.sh \
    "ENGINE=firefox scripts/e2e/gallery.sh short_path --output target-browser/firefox" \
    "ENGINE=webkit scripts/e2e/gallery.sh short_path --output target-browser/webkit"
}

check_networks() {
  step "joining"
  # These allow a join only seconds, so no other test runs beside them.
  bash scripts/net/one_lan.sh
  bash scripts/net/two_homes.sh
  side_by_side 2 scripts/net/{mapped_port,forwarded_port,only_ipv6}.sh

  step "networks, side by side"
  # The longest first.
  side_by_side 3 scripts/net/{friends,stay_in_touch,silent_dht,narrow_lines,lost_machine,moving_out,odd_networks,told_relay,relayed}.sh
}

wants() { [[ " $parts " == *" $1 "* ]]; }

check_parts() {
  export CARGO_INCREMENTAL=0
  if wants lints; then check_texts; fi
  if wants lints; then start_lints; fi
  if wants tests; then check_tests; fi
  if wants tests || wants browser || wants networks; then build_programs; fi
  if wants tests; then check_demos; fi
  if wants browser; then check_browser; fi
  if wants networks; then check_networks; fi
  if wants lints; then await_lints; fi
}

if [ "${1:-}" = quick ]; then
  quick "${2:-}"
  set -- quick
else
  for part in "$@"; do
    [[ "$part" =~ ^(lints|tests|browser|networks)$ ]] || { sed -n '4,7s/^# \{0,3\}//p' "$0" >&2; exit 2; }
  done
  parts="${*:-lints tests browser networks}"
  check_parts
fi

print_times
if [ -s "$CALOTYPE_SKIPS" ]; then
  printf '\nwhat ran has passed in %s s; %s skipped:\n' "$SECONDS" "$(sort -u "$CALOTYPE_SKIPS" | wc -l)"
  sort -u "$CALOTYPE_SKIPS" | sed 's/^/  /'
else
  printf '\n%s checks passed in %s s, nothing skipped\n' "${*:-all}" "$SECONDS"
fi
