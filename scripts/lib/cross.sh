# shellcheck shell=bash
# Builds for other systems on x86-64 Linux: Rust's library for each target, C compilers and linkers, and Wine. Sourced.
#
#   CROSS_TOOLCHAIN  folder for compilers' wrappers, and for a Rust with libraries that were built here
#   WINEPREFIX       Wine's folder
#
# Both are in ~/.cache/calotype-tools unless they are set.

CROSS_TOOLCHAIN="${CROSS_TOOLCHAIN:-${XDG_CACHE_HOME:-$HOME/.cache}/calotype-tools/toolchain}"
export WINEPREFIX="${WINEPREFIX:-${XDG_CACHE_HOME:-$HOME/.cache}/calotype-tools/wine}"
# Without these two libraries Wine does not offer to download .NET and a browser.
export WINEDEBUG="${WINEDEBUG:--all}" WINEDLLOVERRIDES='mscoree,mshtml='
export CARGO_TARGET_X86_64_PC_WINDOWS_GNU_RUNNER=wine
export PATH="$CROSS_TOOLCHAIN/bin:$PATH"

# Rust's name of each target that zig compiles C and links for, and zig's. zig brings the C library of each.
declare -A ZIG_TARGET=(
  [aarch64-apple-darwin]=aarch64-macos.11.0-none
  [x86_64-apple-darwin]=x86_64-macos.11.0-none
  [aarch64-unknown-linux-musl]=aarch64-linux-musl
  [x86_64-unknown-linux-musl]=x86_64-linux-musl
)
FRAMEWORKS="$CROSS_TOOLCHAIN/frameworks"
# zig links its own musl, in place of the one that comes with Rust.
flags_for() { [[ $1 != *-musl ]] || echo "-C link-self-contained=no"; }
name_compilers() {
  local target name
  for target in "${!ZIG_TARGET[@]}"; do
    name="${target//-/_}"
    export "CC_$name=$CROSS_TOOLCHAIN/bin/$target-zig-cc" "AR_$name=$CROSS_TOOLCHAIN/bin/zig-ar"
    export "CARGO_TARGET_${name^^}_LINKER=$CROSS_TOOLCHAIN/bin/$target-zig-cc"
    [ -z "$(flags_for "$target")" ] || export "CARGO_TARGET_${name^^}_RUSTFLAGS=$(flags_for "$target")"
  done
}
name_compilers
export MACOSX_DEPLOYMENT_TARGET=11.0

# For checks: quick to build, slow to run.
cheap_profile() {
  export CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_PROFILE_DEV_CODEGEN_UNITS=64 CARGO_PROFILE_DEV_INCREMENTAL=true
}

# needs PROGRAM HOW_TO_GET_IT: ends the script with 77, "not run", if the program is missing.
needs() {
  command -v "$1" >/dev/null || { echo "not run: needs $1 ($2)" >&2; exit 77; }
}

# toolchain_for TARGET: after it, `cargo build --target TARGET` works.
toolchain_for() {
  needs cargo https://rustup.rs
  if [ "$1" = x86_64-pc-windows-gnu ]; then
    needs x86_64-w64-mingw32-gcc "apt install gcc-mingw-w64-x86-64-win32"
  else
    wrap_zig "$1"
    [[ $1 != *-darwin ]] || describe_frameworks
  fi
  has_library "$1" || { rustup target add "$1" 2>/dev/null && has_library "$1"; } || build_library_apart "$1"
}

has_library() { compgen -G "$(rustc --print target-libdir --target "$1")/libstd-*.rlib" >/dev/null; }

# cargo wants a compiler as one word. cargo-zigbuild turns what rustc and build scripts say into what zig takes.
wrap_zig() {
  local found zig zigbuild more=""
  [[ $1 != *-darwin ]] || more="-F\"$FRAMEWORKS\" "
  needs cargo-zigbuild "pip install cargo-zigbuild ziglang"
  # Their own files: Python's launchers would start anew for each C file.
  found="$(python3 -c 'import ziglang; print(ziglang.__path__[0])' 2>/dev/null)" && zig="$found/zig" || zig=zig
  needs "$zig" "pip install ziglang"
  zigbuild="$(python3 -c 'import sysconfig; print(sysconfig.get_path("scripts"))')/cargo-zigbuild"
  [ -x "$zigbuild" ] || zigbuild=cargo-zigbuild
  mkdir -p "$CROSS_TOOLCHAIN/bin"
  printf '#!/bin/sh\nexec "%s" ar "$@"\n' "$zig" >"$CROSS_TOOLCHAIN/bin/zig-ar"
  printf '#!/bin/sh\nCARGO_ZIGBUILD_ZIG_PATH="%s" exec "%s" zig cc -- -fno-sanitize=all -target %s %s"$@"\n' \
    "$zig" "$zigbuild" "${ZIG_TARGET[$1]}" "$more" >"$CROSS_TOOLCHAIN/bin/$1-zig-cc"
  chmod +x "$CROSS_TOOLCHAIN/bin"/{zig-ar,"$1-zig-cc"}
}

# zig has the C library of macOS but none of its frameworks; two of them check the certificates of HTTPS. To link, the path of a framework
# and the names in it are enough. The names are those that its Rust crate declares.
describe_frameworks() {
  local name crate prefix source folder
  while read -r name crate prefix; do
    source="$(cargo metadata --locked --format-version 1 | grep -oE "\"manifest_path\":\"[^\"]*/$crate-[0-9][^/]*/" | tail -n 1 | cut -d '"' -f 4)"
    folder="$FRAMEWORKS/$name.framework"
    mkdir -p "$folder"
    printf '%s\n' '--- !tapi-tbd' 'tbd-version: 4' 'targets: [ x86_64-macos, arm64-macos ]' \
      "install-name: '/System/Library/Frameworks/$name.framework/Versions/A/$name'" 'exports:' '  - targets: [ x86_64-macos, arm64-macos ]' \
      "    symbols: [ $(grep -rhoP "\b(fn|static( mut)?) \Kk?$prefix\w+" "${source:?no $crate}src" | sort -u | sed 's/^/_/' | paste -sd ,) ]" '...' >"$folder/$name.tbd"
  done <<<$'CoreFoundation core-foundation-sys CF\nSecurity security-framework-sys Sec'
}

# Where rustup is missing or reaches no server: a copy of this Rust, and in it the target's library, built from its source.
build_library_apart() {
  local target="$1" root source="$CROSS_TOOLCHAIN/lib/rustlib/src" work part
  local library="$CROSS_TOOLCHAIN/lib/rustlib/$1/lib"
  echo "rustup cannot add $target; building its library in $CROSS_TOOLCHAIN" >&2
  work="$(mktemp -d)"
  if [ ! -x "$CROSS_TOOLCHAIN/bin/rustc" ]; then
    root="$(rustc --print sysroot)"
    mkdir -p "$CROSS_TOOLCHAIN"
    cp -al "$root"/{bin,lib} "$CROSS_TOOLCHAIN" 2>/dev/null || cp -af "$root"/{bin,lib} "$CROSS_TOOLCHAIN"
    hash -r
  fi
  if [ ! -d "$source" ]; then
    needs micromamba "or: rustup target add $target"
    micromamba create -y -q -p "$work/source" -c conda-forge --no-deps "rust-src=$(rustc --version | cut -d ' ' -f 2)"
    cp -a "$work/source/lib/rustlib/src" "$source"
  fi
  mkdir -p "$work/src" "$library"
  touch "$work/src/lib.rs"
  printf '[package]\nname = "empty"\nedition = "2024"\n' >"$work/Cargo.toml"
  RUSTC_BOOTSTRAP=1 cargo build --quiet --release -Zbuild-std=std,test,panic_abort --target "$target" \
    --manifest-path "$work/Cargo.toml" --target-dir "$work/target"
  if [ "$target" = x86_64-pc-windows-gnu ]; then
    for part in rsbegin rsend; do
      RUSTC_BOOTSTRAP=1 rustc --target "$target" -O --emit=obj -o "$library/$part.o" "$source/rust/library/rtstartup/$part.rs"
    done
  fi
  rm -r "$work/target/$target/release/build/empty"
  cp "$work/target/$target"/release/build/*/*/out/*.{rlib,rmeta} "$library"
  rm -rf "$work"
}

# Makes Wine's folder. Rust's library takes random bytes from bcryptprimitives.dll, which Wine 8 does not have.
prepare_wine() {
  local system="$WINEPREFIX/drive_c/windows/system32"
  needs wine "apt install wine wine64"
  if [ ! -d "$system" ]; then
    mkdir -p "$WINEPREFIX"
    wine wineboot --init
    wineserver --wait
  fi
  [ ! -e "$system/bcryptprimitives.dll" ] || return 0
  needs x86_64-w64-mingw32-gcc "apt install gcc-mingw-w64-x86-64-win32"
  x86_64-w64-mingw32-gcc -shared -o "$system/bcryptprimitives.dll" -x c - -ladvapi32 <<'C'
#include <windows.h>
BOOLEAN NTAPI SystemFunction036(PVOID, ULONG);
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE bytes, SIZE_T count) { return SystemFunction036(bytes, (ULONG)count); }
C
}

# own_wine FOLDER: goes on with a Wine of its own in a new folder, which shares the system's files. All programs of one folder have one
# server, and that opens their sockets: in its network namespace, not in theirs.
own_wine() {
  (cd "$WINEPREFIX" && find drive_c/users drive_c/windows/temp -maxdepth 3 -type d -printf "$1/%p\0") | xargs -0 mkdir -p
  cp -a "$WINEPREFIX"/{*.reg,.update-timestamp,dosdevices} "$1"
  ln -s "$WINEPREFIX"/drive_c/windows/{system32,winsxs,globalization} "$1/drive_c/windows"
  # Wine reads the names of files in the encoding of the locale.
  export WINEPREFIX="$1" LC_ALL=C.UTF-8
}

# Starts Wine's server and services, which end with the namespaces of lib/machines.sh. Started by a program, they would keep its output open.
start_wine() {
  wineserver --persistent </dev/null >/dev/null 2>&1
  wine wineboot </dev/null >/dev/null 2>&1
}
