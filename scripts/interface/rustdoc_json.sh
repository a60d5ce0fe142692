#!/usr/bin/env bash
# Stands in for rustdoc, and writes JSON into the folder that INTERFACE_JSON names.
#
# A stable toolchain writes JSON only with RUSTC_BOOTSTRAP. It is set here and not for cargo, because some build scripts watch that
# variable, and all crates above them would be compiled again.
set -euo pipefail

arguments=()
previous=""
for argument in "$@"; do
  if [ "$previous" = -o ]; then arguments+=("$INTERFACE_JSON"); else arguments+=("$argument"); fi
  previous="$argument"
done

RUSTC_BOOTSTRAP=1 exec rustdoc "${arguments[@]}" -Z unstable-options --output-format json --document-hidden-items --cap-lints allow
