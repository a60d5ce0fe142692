#!/usr/bin/env bash
# describe.sh [COMMIT]: makes rustdoc's JSON of all library crates, as they are in that commit or in the working tree, and prints its
# folder. That of a commit is made once for each compiler.
set -euo pipefail
cd "$(dirname "$0")/../.."
mkdir -p "${CARGO_TARGET_DIR:-target}"
target="$(realpath "${CARGO_TARGET_DIR:-target}")"

# describe FOLDER CARGO_FLAG…: uses the build folder of the gate's lints, where the dependencies are checked already.
describe() {
  local folder="$1"
  shift
  rm -rf "$folder" "$folder.part"
  mkdir -p "$folder.part"

  # Cargo would leave out each crate whose pages are up to date.
  rm -rf "$target/lints/doc"
  INTERFACE_JSON="$folder.part" RUSTDOC="$PWD/scripts/interface/rustdoc_json.sh" \
    cargo doc --quiet --workspace --lib --no-deps --target-dir "$target/lints" "$@"
  mv "$folder.part" "$folder"
}

if [ $# = 0 ]; then
  describe "$target/interface/today" --locked
  echo "$target/interface/today"
  exit
fi

commit="$(git rev-parse --short=8 "$1^{commit}")"
described="$target/interface/$commit-$(rustc --version | cut -d ' ' -f 2)"
if [ ! -d "$described" ]; then
  tree="$(mktemp -d)"
  trap 'rm -rf "$tree"' EXIT
  git archive "$commit" | tar -x -C "$tree"

  # With equal versions, cargo would take the crates of one tree for those of the other.
  git show "$commit:Cargo.toml" | sed -E "s/^version = \"(.*)\"/version = \"\1-at$commit\"/" >"$tree/Cargo.toml"
  describe "$described" --manifest-path "$tree/Cargo.toml"
fi
echo "$described"
