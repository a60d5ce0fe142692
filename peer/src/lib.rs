//! The program `calotype`: how a person or a script reaches the node. `main.rs` starts it.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod doors;

// It has no code, and only chooses the features of other crates. Cargo would warn that it is unused.
use workspace_hack as _;
