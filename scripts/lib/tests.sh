#!/usr/bin/env bash
# tests.sh PACKAGE [FILTER…]: runs tests one after the other, with their output and without a limit of time. Not 0 if none matches.
# PACKAGE is a glob. They come from the nightly build: the whole workspace, with assertions and overflow checks in every crate.
set -euo pipefail
cd "$(dirname "$0")/../.."
cargo nextest --version >/dev/null 2>&1 || { echo "not run: needs cargo-nextest (https://nexte.st)" >&2; exit 77; }
exec cargo nextest run --config .config/checked.toml --workspace --locked --lib --test '*' --profile long --no-capture --no-tests fail -E "package($1)" "${@:2}"
