//! Chapters, and an order that is made by hand. `crdt::order` has the rules, and says which notes make a change.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod arrange;
pub mod chapter;
pub mod list;
pub mod table;
pub mod writing;
