#!/usr/bin/env bash
# Prints the album's CRDT beside crdts, automerge and loro, for docs/internals/performance.md. Argument: rounds (5).
# proptests/benches/ is a package of its own, so that neither users nor the gate compile the others.
#
# Each library plays one story (proptests/benches/src/scenario.rs) on 100,000 facts of 250 B. A replica gets 200 additions before
# anything but loading is timed, and before a merge one that was made apart, because Loro builds its tables at the first of each.
# A single change is the median of 200 by the wall clock; longer work is processor time. Each figure is that of its best round,
# since other work and the allocator's state only add time. Within a round, the libraries take turns.
set -euo pipefail
cd "$(dirname "$0")/../../proptests/benches"
cargo build --release --locked --quiet
target="${CARGO_TARGET_DIR:-target}"
"$target/release/benches" "${1:-5}"
echo
"$target/release/heap"
echo
"$target/release/moves"
