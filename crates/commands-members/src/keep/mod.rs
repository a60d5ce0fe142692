//! The commands about what this machine keeps, and who else has it.

pub mod borrow;
pub mod delete_set_aside;
pub mod free_space;
pub mod holders;
mod household_room;
pub mod last_copies;
pub mod pin;
pub mod storage;
pub mod unpin;
