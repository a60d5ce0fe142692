#!/usr/bin/env bash
# Checks the ports to Windows, macOS and ARM, as far as x86-64 Linux can.
#
#   scripts/ports.sh [PART…]   these parts, or all
#
#   clippy   the program for Windows, macOS (arm64, x86-64) and ARM Linux; for Windows and macOS also the tests of plain `cargo test`
#   tests    those of platform, store and crdt, in Wine
#   msi      the Windows packages; the .msi is installed, upgraded and removed in Wine
#   names    names that Windows forbids, and paths as they are typed there, in Wine
#   prompt   passwords, Tab, Ctrl-C and the gallery, in a console of Wine
#   memory   a decoder ends at its limit where the system sets none: in Wine and under qemu
#   album    a Windows peer in Wine, an ARM peer under qemu and a Linux peer share an album, and open each other's homes
#
# It adds Rust's targets itself. Where another tool is missing it says how to install it, and ends with 77. CALOTYPE names a
# Linux program that is built already. Builds go to CARGO_TARGET_DIR (target/ports); scripts/lib/cross.sh names the other folders.
set -euo pipefail
cd "$(dirname "$0")/.."
source scripts/lib/cross.sh
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-target/ports}"
cheap_profile
WINDOWS=x86_64-pc-windows-gnu ARM=aarch64-unknown-linux-musl

parts=("$@")
[ $# -gt 0 ] || parts=(clippy tests msi names prompt memory album)
for part in "${parts[@]}"; do
  [[ $part =~ ^(clippy|tests|msi|names|prompt|memory|album)$ ]] || { sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2; exit 2; }
done
[ "$(uname -sm)" = "Linux x86_64" ] || { echo "not run: needs Linux on x86-64" >&2; exit 77; }

build_for() {
  toolchain_for "$1"
  cargo build --locked --target "$1" -p calotype
}

build_for_linux() {
  [ -z "${CALOTYPE:-}" ] || return 0
  cargo build --locked -p calotype
  export CALOTYPE="$CARGO_TARGET_DIR/debug/calotype"
}

part_clippy() {
  local target said selection
  for target in "$WINDOWS" aarch64-apple-darwin x86_64-apple-darwin "$ARM"; do
    toolchain_for "$target"
    # `--tests` takes the test programs of plain `cargo test`, and so leaves out `slow`.
    selection=(--lib --bins --tests)
    [ "$target" != "$ARM" ] || selection=(-p calotype)

    # With `-D warnings` nothing that a plain `cargo clippy` has left would be used.
    said="$(cargo clippy --locked --target "$target" "${selection[@]}" --message-format short --keep-going 2>&1)" || { echo "$said"; exit 1; }
    ! grep -E '(^|: )warning' <<<"$said" || exit 1
    echo "  ok: no warning for $target"
  done
}

part_tests() {
  toolchain_for "$WINDOWS"
  prepare_wine
  # Wine keeps no list of rights: a new file is private there only by its mode.
  umask 077
  echo "left out: all_histories_of_few_ops of crdt, which calls nothing of the system, and takes many minutes in this profile"
  LC_ALL=C.UTF-8 cargo test --locked --target "$WINDOWS" -p platform -p store -p crdt -p crdt-suite --lib --test '*' --no-fail-fast -- --quiet --skip all_histories_of_few_ops
  umask 022
}

# Here and below: with CI=true a skip is a failure.
part_msi() {
  prepare_wine
  build_for "$WINDOWS"
  build_for_linux
  CI=true bash scripts/e2e/windows_package.sh "$CARGO_TARGET_DIR/$WINDOWS/debug"
}

part_names() {
  prepare_wine
  build_for "$WINDOWS"
  build_for_linux
  CI=true bash scripts/e2e/windows_names.sh "$CARGO_TARGET_DIR/$WINDOWS/debug/calotype.exe"
}

part_prompt() {
  needs tmux "apt install tmux"
  prepare_wine
  build_for "$WINDOWS"
  build_for_linux
  CI=true bash scripts/e2e/windows_prompt.sh "$CARGO_TARGET_DIR/$WINDOWS/debug/calotype.exe"
}

part_memory() {
  needs qemu-aarch64 "apt install qemu-user"
  prepare_wine
  build_for "$WINDOWS"
  build_for "$ARM"
  bash scripts/e2e/decoder_memory.sh wine "$CARGO_TARGET_DIR/$WINDOWS/debug/calotype.exe"
  bash scripts/e2e/decoder_memory.sh qemu-aarch64 "$CARGO_TARGET_DIR/$ARM/debug/calotype"
}

part_album() {
  needs qemu-aarch64 "apt install qemu-user"
  prepare_wine
  build_for "$WINDOWS"
  build_for "$ARM"
  build_for_linux
  CI=true bash scripts/net/three_systems.sh "$CARGO_TARGET_DIR/$WINDOWS/debug/calotype.exe" "$CARGO_TARGET_DIR/$ARM/debug/calotype"
}

for part in "${parts[@]}"; do
  printf '\n== %s (%ss)\n' "$part" "$SECONDS"
  "part_$part"
done
printf '\nports: %s passed in %s s\n' "${parts[*]}" "$SECONDS"
