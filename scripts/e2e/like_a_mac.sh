#!/usr/bin/env bash
# Runs the tests of plain `cargo test` on Linux, under those conditions of a Mac that namespaces can imitate.
#
#   scripts/e2e/like_a_mac.sh [FILTER…]   the tests whose names contain one of these texts, or all
#
#   programs   there is no setsid, unshare and the like; sh is bash; stty prints its modes in another order
#   network    the only addresses are 127.0.0.1 and ::1
#   devices    there is no /dev/full and no /dev/shm
#   folders    /tmp and /var are symbolic links into /private; TMPDIR has 49 characters, below /var; there is no /run
#   limits     the soft limit on open files is 256
#
# The script proves each condition before it runs a test. It uses the build of `cargo test`, and leaves out the doctests, which would be
# compiled again. The kernel, /proc and the case-sensitive file system stay those of Linux, so this does not replace a run on a Mac.
set -euo pipefail
cd "$(dirname "$0")/../.."
source scripts/lib/skip.sh

LINUX_PROGRAMS=(setsid unshare nsenter flock timeout nproc systemctl xdg-open)
MAC_TMPDIR=/var/folders/zz/0123456789abcdefghijklmnopqrst/T/
MAC_OPEN_FILES=256
# The one test that a Mac cannot run either, because it mounts a disk in a namespace.
LINUX_ONLY_TEST=contract::bad::a_full_disk
NAMESPACES=(unshare --user --map-root-user --net --mount --pid --mount-proc --fork --kill-child)
# Where the real root folder is, once the imitation has taken its place.
REAL_ROOT=/linux

fail() {
  echo "FAILED: $*" >&2
  exit 1
}

# Prints the folder of the package and the path of each test program, with a tab between them. Builds only what `cargo test` would.
list_test_programs() {
  cargo test --locked --no-run --message-format json-render-diagnostics | python3 -c '
import json, os, sys

for message in map(json.loads, sys.stdin):
    if message.get("executable") and message["profile"]["test"]:
        print(os.path.dirname(message["manifest_path"]), message["executable"], sep="\t")
'
}

# link_entries FOLDER INTO: fills INTO with a symbolic link to each entry of the real FOLDER.
link_entries() {
  find "$1" -mindepth 1 -maxdepth 1 -printf "$REAL_ROOT%p\0" | xargs -0 ln -s -t "$2"
}

# replace_programs FOLDER NEW_ROOT: covers a folder of programs with links to them, without those that a Mac lacks.
replace_programs() {
  local folder="$1" copy="$2$1"

  mount -t tmpfs tmpfs "$copy"
  link_entries "$folder" "$copy"
  (cd "$copy" && rm -f "${LINUX_PROGRAMS[@]}")

  if [ -e "$folder/sh" ]; then
    ln -sf "$BASH" "$copy/sh"
  fi

  # The stty of macOS has `icanon isig` where that of GNU has `isig icanon`.
  if [ -e "$folder/stty" ]; then
    rm "$copy/stty"
    printf '%s\n' '#!/bin/sh' "$REAL_ROOT$folder/stty \"\$@\" | sed -E 's/(-?isig) (-?icanon)/\\2 \\1/'" >"$copy/stty"
    chmod +x "$copy/stty"
  fi
}

# Prints each folder in which tests could find a program that has to be hidden or replaced: in the PATH, or at a usual place.
list_program_folders() {
  local name
  for name in "${LINUX_PROGRAMS[@]}" sh stty; do
    PATH="$PATH:/usr/bin:/bin:/usr/sbin:/sbin" type -aP "$name" || true
  done | xargs -d '\n' dirname | xargs -d '\n' realpath | sort -u
}

# /tmp and /var can become links only in a new root folder. It is put together in /run, which a Mac does not have.
imitate_folders() {
  local root=/run entry folder
  mount -t tmpfs tmpfs "$root"

  for entry in /*; do
    case "$entry" in
      /dev | /run | /tmp | /var) continue ;;
    esac

    if [ -L "$entry" ]; then
      cp -P "$entry" "$root"
    elif [ -d "$entry" ]; then
      mkdir "$root$entry"
      mount --rbind "$entry" "$root$entry"
    fi
  done

  mkdir -p "$root"/{dev,private/tmp,private/var} "$root$REAL_ROOT"
  ln -s private/tmp private/var "$root"
  mount --rbind /tmp "$root/private/tmp"
  link_entries /var "$root/private/var"
  mkdir -p "$root/private$MAC_TMPDIR"

  link_entries /dev "$root/dev"
  rm -f "$root"/dev/{full,shm}

  while read -r folder; do
    replace_programs "$folder" "$root"
  done < <(list_program_folders)

  pivot_root "$root" "$root$REAL_ROOT"
  cd "$PWD"
  hash -r
  export TMPDIR="$MAC_TMPDIR"
}

# With the prefix /8, Linux takes every address from 127.0.0.0 to 127.255.255.255 for its own.
imitate_network() {
  ip link set lo up
  ip address del 127.0.0.1/8 dev lo
  ip address add 127.0.0.1/32 dev lo
}

can_bind() {
  python3 -c '
import socket, sys

family = socket.AF_INET6 if ":" in sys.argv[1] else socket.AF_INET
socket.socket(family).bind((sys.argv[1], 0))
' "$1" 2>/dev/null
}

prove_conditions() {
  local name modes

  for name in "${LINUX_PROGRAMS[@]}"; do
    ! PATH="$PATH:/usr/bin:/bin:/usr/sbin:/sbin" command -v "$name" || fail "$name is still there"
  done
  # shellcheck disable=SC2016 # the inner shell expands it
  sh -c '[ -n "$BASH_VERSION" ]' || fail "sh is not bash"
  modes="$(command -p stty -a </dev/ptmx)"
  [[ $modes == *"icanon isig"* ]] || fail "stty has the order of Linux: $modes"
  echo "ok: no ${LINUX_PROGRAMS[*]}; sh is bash; stty prints icanon before isig"

  can_bind 127.0.0.1 || fail "127.0.0.1 cannot be bound"
  ! can_bind 127.0.0.2 || fail "127.0.0.2 can be bound"
  can_bind ::1 || skip "this kernel has no IPv6, which a Mac has"
  echo "ok: 127.0.0.1 and ::1 can be bound, and 127.0.0.2 cannot"

  for name in /dev/full /dev/shm /run; do
    [ ! -e "$name" ] || fail "$name is still there"
  done
  echo "ok: no /dev/full, /dev/shm or /run"

  [ "${#TMPDIR}" = 49 ] || fail "TMPDIR has ${#TMPDIR} characters"
  [ "$(realpath -e "$TMPDIR")/" = "/private$TMPDIR" ] || fail "TMPDIR is behind no link"
  [ "$(realpath -e /tmp)" = /private/tmp ] || fail "/tmp is no link"
  echo "ok: TMPDIR is $TMPDIR; it and /tmp lead into /private"

  [ "$(sh -c 'ulimit -Sn')" = "$MAC_OPEN_FILES" ] || fail "the limit on open files is not $MAC_OPEN_FILES"
  echo "ok: a process starts with a limit of $MAC_OPEN_FILES open files"
}

# run_tests PROGRAMS [FILTER…]: runs each program in the folder of its package, as cargo does. Goes on after a failure.
run_tests() {
  local programs="$1" log="${TMPDIR}log" skips="${TMPDIR}skips" package program other_skips failed=()
  shift

  # With CI=true the Linux-only test would fail for its skip, so the skips are judged below. Outside of CI insta would write files.
  local variables=(CI= CALOTYPE_SKIPS="$skips" INSTA_UPDATE=no INSTA_WORKSPACE_ROOT="$PWD")
  touch "$skips"

  while IFS=$'\t' read -r package program; do
    printf '\n== %s\n' "${program##*/}"
    (cd "$package" && env "${variables[@]}" "$program" "$@" </dev/null 2>&1) | tee -a "$log" || failed+=("${program##*/}")
  done <<<"$programs"

  [ "${#failed[@]}" = 0 ] || fail "tests of ${failed[*]}"
  grep -q '^test result: ok\. [1-9]' "$log" || fail "no test has one of these in its name: $*"

  other_skips="$(grep -v "^$LINUX_ONLY_TEST: " "$skips" | paste -sd ' ')" || true
  [ -z "$other_skips" ] || skip "$other_skips"
}

# Outside the namespaces: find the test programs, and start this script again inside, where it is process 1.
if [ -z "${LIKE_A_MAC_PROGRAMS:-}" ] || [ $$ != 1 ]; then
  PATH="$PATH:/usr/sbin:/sbin"
  for tool in unshare ip pivot_root python3; do
    command -v "$tool" >/dev/null || skip "no $tool here"
  done
  "${NAMESPACES[@]}" true 2>/dev/null || skip "no namespaces for this user here"

  LIKE_A_MAC_PROGRAMS="$(list_test_programs | sort)"
  [ -n "$LIKE_A_MAC_PROGRAMS" ] || fail "cargo has named no test program"

  export LIKE_A_MAC_PROGRAMS
  exec "${NAMESPACES[@]}" bash scripts/e2e/like_a_mac.sh "$@"
fi

imitate_network
imitate_folders
ulimit -Sn "$MAC_OPEN_FILES"

prove_conditions
run_tests "$LIKE_A_MAC_PROGRAMS" "$@"
echo "like a Mac: the tests passed in $SECONDS s"
