//! The kit of these tests. Here all its commands and peers are processes of the built program.

#![allow(dead_code, reason = "each test program uses a part of it")]

pub(crate) use testkit::*;

pub(crate) mod redact;
pub(crate) mod stories;

#[ctor::ctor(unsafe)]
fn test_the_built_program() {
    test_processes_of(env!("CARGO_BIN_EXE_calotype"));
}
