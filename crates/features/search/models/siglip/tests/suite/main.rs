//! Installing the model. Its processes need the program, so `peer/tests/find/model.rs` tests them.

#![allow(clippy::unwrap_used)]

mod hub;
mod install;
