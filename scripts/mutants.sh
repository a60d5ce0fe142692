#!/usr/bin/env bash
# Do the tests notice broken code? Breaks it in a copy of the tree, in one place at a time, and runs tests there.
#
#   scripts/mutants.sh kept [NAME…]          the mutants of proptests/mutants.toml, or some of them
#   scripts/mutants.sh since COMMIT          what cargo-mutants generates for the lines changed since a commit
#   scripts/mutants.sh only FILE [PATTERN…]  … for a file (a glob), and functions or changes that match a regular expression
#   scripts/mutants.sh share COUNT [SEED]    … about COUNT neighbouring ones of all; SEED (default: today) says where
#
# `cargo install cargo-mutants --locked` is needed for all but the first. A mutant runs the tests of its own package.
# Not 0 if tests miss one, except for `share`. The copy and its build stay in MUTANTS_TARGET_DIR (target/mutants): a
# shared target folder would be left with broken artifacts. Details: mutants.out and crdt/mutants.out in that folder.
set -euo pipefail
cd "$(dirname "$0")/.."
mkdir -p "${MUTANTS_TARGET_DIR:-target/mutants}"
WORK="$(cd "${MUTANTS_TARGET_DIR:-target/mutants}" && pwd)"
TREE="$WORK/tree"
export CARGO_TARGET_DIR="$WORK" CARGO_INCREMENTAL=1 CARGO_TERM_COLOR=never
# Much is built and little is run. In many codegen units, a mutant is compiled with little else.
QUICK=(--config=.config/checked.toml --config=profile.dev.codegen-units=64 --locked)
# Every package gets the features of the whole workspace, or each would build the dependencies anew. That flag is unstable:
# https://doc.rust-lang.org/cargo/reference/unstable.html#feature-unification
export RUSTC_BOOTSTRAP=1 CARGO_UNSTABLE_FEATURE_UNIFICATION=true CARGO_RESOLVER_FEATURE_UNIFICATION=workspace
for pure in codec crdt engine filters vault-format; do QUICK+=("--config=profile.dev.package.$pure.opt-level=1"); done

# Brings the copy up to the tree: tracked files as they are now. Others keep their times, so that cargo keeps their builds.
copy_tree() {
  local file
  mkdir -p "$TREE"
  git ls-files -z | while IFS= read -r -d '' file; do
    [ -f "$file" ] || continue
    cmp -s "$file" "$TREE/$file" && continue
    mkdir -p "$TREE/$(dirname "$file")"
    cp "$file" "$TREE/$file"
  done
  comm -13 <(git ls-files | sort) <(cd "$TREE" && find . -type f -printf '%P\n' | sort) |
    while IFS= read -r file; do rm "$TREE/$file"; done
}

# Not in the crates that only test others. Without the exhaustive histories of crdt, which take longer than all its tests.
generated() {
  local status=0
  cargo_mutants --output "$WORK" --workspace --exclude 'proptests/**' --exclude 'crdt/**' "$@" || status=$?

  # Most tests of crdt are in another package, so its mutants need a run of their own.
  cargo_mutants --output "$WORK/crdt" --package crdt --test-package crdt --test-package crdt-suite "$@" || status=$?
  return "$status"
}

cargo_mutants() {
  cargo mutants --dir "$TREE" --in-place --timeout 300 --build-timeout 1800 \
    "${QUICK[@]/#/--cargo-arg=}" --cargo-arg=--all-targets "$@" -- -- --skip exhaustive::
}

usage() {
  sed -n '2,12s/^# \{0,1\}//p' "$0"
  exit "$1"
}

[ $# -gt 0 ] || usage 2
mode="$1"
shift
exec 9>"$WORK/mutants.lock"
flock -n 9 || { echo "another run works in $WORK" >&2; exit 2; }
case "$mode" in
  kept)
    copy_tree
    CARGO_ARGS="${QUICK[*]}" python3 scripts/lib/kept_mutants.py "$TREE" "$@"
    ;;
  since)
    [ $# -eq 1 ] || usage 2
    copy_tree
    git diff "$1" -- '*.rs' >"$WORK/since.diff"
    generated --in-diff "$WORK/since.diff"
    ;;
  only)
    [ $# -gt 0 ] || usage 2
    copy_tree
    file="$1"
    shift
    generated --file "$file" "${@/#/--re=}"
    ;;
  share)
    [ $# -gt 0 ] || usage 2
    copy_tree
    all="$(generated --list | wc -l)"
    shares=$((all / $1 + 1))
    share=$((${2:-$(date +%s) / 86400} * 7919 % shares))
    echo "share $share of $shares of $all generated mutants"
    # 2: a mutant was missed; 3: one did not end. 1 is an error of cargo-mutants itself.
    generated --shard "$share/$shares" || [[ $? == [23] ]]
    ;;
  -h | --help) usage 0 ;;
  *) usage 2 ;;
esac
