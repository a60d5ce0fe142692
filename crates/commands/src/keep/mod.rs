//! The commands about what this machine keeps, and who else has it.

pub(crate) mod borrow;
pub(crate) mod delete_set_aside;
pub(crate) mod free_space;
pub(crate) mod holders;
mod household_room;
pub(crate) mod last_copies;
pub(crate) mod pin;
pub(crate) mod storage;
pub(crate) mod unpin;
