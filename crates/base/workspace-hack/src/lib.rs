//! No code: the manifest asks for the features in which `calotype`, `calotype-lab` and the tests would differ.
//!
//! Cargo builds a crate anew for each set of features, and everything above it too. Both programs depend on this crate, so whatever
//! is built second finds the common crates ready. `scripts/lint.sh dependencies` says what is missing here.
//!
//! It also helps to test a single library. `cargo test -p store -p workspace-hack` gives the dependencies of `store` the features that they
//! have in the program, so the existing build is used.
