#!/usr/bin/env bash
# Plays the stories of scripts/demos that are named, or else all of them. Stops at the first one that fails.
# The README's demos use this file, so it must work with the bash 3.2 and the tools of macOS.
set -euo pipefail

root="$(dirname "$0")/../.."
CALOTYPE="${CALOTYPE:-$root/target/debug/calotype}"
[ -x "$CALOTYPE" ] || { echo "no program at $CALOTYPE: cargo build, or set CALOTYPE" >&2; exit 2; }

if [ "$#" -eq 0 ]; then
  set -- "$root"/scripts/demos/*.story
fi

for story in "$@"; do
  "$CALOTYPE" demo "$root/scripts/demos/$(basename "$story" .story).story"
  echo
done
echo "all held in $SECONDS s"
