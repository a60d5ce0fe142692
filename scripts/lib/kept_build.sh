#!/usr/bin/env bash
# Makes FOLDER an exact copy of this working tree, except for the build that an earlier run has left in FOLDER/target.
#
#   scripts/lib/kept_build.sh FOLDER
#
# Cargo judges sources by their times, and test programs have the tree's path compiled in. So a new clone cannot use an earlier
# build, but this copy can: its path stays, and only the files whose bytes differ get a new time.
set -euo pipefail
folder="$(realpath -m "${1:?name a folder}")"
cd "$(dirname "$0")/../.."

MARK="$folder/.kept-build"
LARGEST_BUILD_GB=30

if [ -e "$folder" ] && [ ! -e "$MARK" ]; then
  echo "$folder is no kept build, and its files would be deleted; name a folder that does not exist yet" >&2
  exit 2
fi
mkdir -p "$folder"
touch "$MARK"

# Cargo never deletes what other versions and settings have built.
if [ -d "$folder/target" ] && [ "$(du -sBG "$folder/target" | cut -dG -f1)" -gt "$LARGEST_BUILD_GB" ]; then
  rm -rf "$folder/target"
fi

# Only what the compiler made is kept, and nothing that a test wrote.
if [ -d "$folder/target" ]; then
  echo "== using the build that is kept in $folder"
  find "$folder/target" -mindepth 1 -maxdepth 1 ! -name debug ! -name lints ! -name CACHEDIR.TAG -exec rm -rf {} +
  mkdir "$folder/target/tmp"
fi

rsync --recursive --links --perms --checksum --delete --exclude=/target --exclude=/.kept-build ./ "$folder/"
