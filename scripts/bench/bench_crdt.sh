#!/usr/bin/env bash
# Prints the album's CRDT beside crdts, automerge and loro, for docs/internals/performance.md. Argument: rounds (5).
# proptests/benches/ is a package of its own, so that neither users nor the gate compile the others.
#
# Do not quote its joins and remote adds of loro and automerge. They include the first import into a fresh copy of the document, which
# takes loro about 200 ms, and a remote add is a mean.
set -euo pipefail
cd "$(dirname "$0")/../../proptests/benches"
cargo build --release --locked --quiet
target="${CARGO_TARGET_DIR:-target}"
"$target/release/benches" "${1:-5}"
echo
"$target/release/heap"
