//! Quitting an album. It is apart from `albums` because it runs `sync` first.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod quit_album;
pub mod table;
