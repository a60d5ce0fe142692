//! No code: the manifest asks for the features in which `calotype` and `calotype-lab` would differ.
//!
//! Cargo builds a crate anew for each set of features, and everything above it too. Both programs depend on this crate, so the one
//! that is built second finds their common crates ready. `scripts/lint.sh dependencies` says what is missing here.
