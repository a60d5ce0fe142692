//! The crate's quick tests: golden bytes, histories, laws, litmus tests, limits, hostile bytes, conformance vectors.

// Tests may unwrap; clippy's own exemption does not reach the helpers of integration tests.
#![allow(clippy::unwrap_used)]
// Golden files are files, and an environment variable asks for the deep forms.
#![allow(clippy::disallowed_methods)]

mod carrying;
mod checkpoint;
mod golden;
mod held;
mod histories;
mod history;
mod hostile;
mod laws;
mod limits;
mod litmus;
mod naming;
mod notes;
mod order;
mod passes;
mod past;
mod people;
mod replica;
mod revoked_work;
#[allow(dead_code, reason = "the slow tests use the rest")]
mod story;
mod succession;
mod texts;
mod undo;
mod vectors;
#[allow(dead_code, reason = "the slow tests use the rest")]
mod world;
