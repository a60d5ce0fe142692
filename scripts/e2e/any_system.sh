#!/usr/bin/env bash
# What an installed calotype has to do on each system. It needs no more than the bash of macOS, or that of Git for Windows.
#
#   scripts/e2e/any_system.sh PROGRAM     by its absolute path, or its name on PATH
set -euo pipefail
program="${1:?usage: any_system.sh PROGRAM}"
work="$(mktemp -d)"
# The built-in central ends a little later, and Windows removes no file that is open.
trap 'cd / && rm -rf "$work" 2>/dev/null || true' EXIT
cp "$(dirname "$0")/../../crates/media/codec/tests/media/420.heic" "$work/photo.heic"
# Relative paths are the same on all systems.
cd "$work"
export CALOTYPE_CENTRAL=embedded CALOTYPE_CENTRAL_DIR=central
echo "correct horse battery staple" >password

does() {
  "$program" --no-internet --no-lan --home "$home" --no-input --json "$@" </dev/null >answer.json ||
    { echo "NOT: $*: $(cat answer.json)" >&2; exit 1; }
}
home=first
does register alice --password-file password
does create-album trip
does add-image photo.heic
does filter photo.heic sepia --as sepia.jpg
does backup backup
home=second
does restore-backup backup
does verify sepia.jpg
does export exported
cmp photo.heic exported/photo.heic
does fsck
echo "any_system.sh: all held for $("$program" --version)"
