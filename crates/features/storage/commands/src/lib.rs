//! The commands about what this machine keeps, and who else has it.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod borrow;
pub mod delete_set_aside;
pub mod free_space;
pub mod holders;
mod household_room;
pub mod last_copies;
pub mod pin;
pub mod storage;
pub mod table;
pub mod unpin;
