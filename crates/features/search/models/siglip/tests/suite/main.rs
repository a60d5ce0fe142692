//! Installing the model. Its processes need the program, so `crates/features/search/commands/tests/suite/model.rs` tests them.

#![allow(clippy::unwrap_used)]

mod hub;
mod install;
