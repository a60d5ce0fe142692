//! The program `calotype`: how a person or a script reaches the node. `main.rs` starts it.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod doors;

use std::process::ExitCode;

// It has no code, and only chooses the features of other crates. Cargo would warn that it is unused.
use workspace_hack as _;

/// Does what the arguments of this process ask for.
pub fn main(periods: node::Periods) -> ExitCode {
    // Child processes run this same program to decode foreign pictures, and to run models; see `decoder` and `runner`.
    decoder::child::run(std::env::args_os())
        .or_else(|| siglip::child::run(std::env::args_os()))
        .or_else(|| faces::child::run(std::env::args_os()))
        .unwrap_or_else(|| doors::main(periods))
}
