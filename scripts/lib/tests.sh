#!/usr/bin/env bash
# tests.sh PACKAGE [FILTER…]: runs tests one after the other, with their output and without a limit of time. Not 0 if none matches.
# PACKAGE is a glob. They come from the build of the whole workspace: `cargo test -p` would build the dependencies anew.
set -euo pipefail
cd "$(dirname "$0")/../.."
cargo nextest --version >/dev/null 2>&1 || { echo "not run: needs cargo-nextest (https://nexte.st)" >&2; exit 77; }
exec cargo nextest run --workspace --locked --tests --profile long --no-capture --no-tests fail -E "package($1)" "${@:2}"
