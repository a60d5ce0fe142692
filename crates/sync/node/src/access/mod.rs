//! Who may connect, from where, and what was refused.

pub mod blocked_devices;
pub mod gate;
pub(crate) mod offline;
pub mod reach;
pub mod refused;
pub mod shut_out;
