//! The program `calotype`: how a person or a script reaches the node. `main.rs` starts it.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![deny(deprecated, reason = "keeps `Blobs::remove` out of reach")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod doors;
