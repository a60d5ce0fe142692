//! Commands that show pictures, in the terminal or in the system's viewer, as they are or through a filter.

pub mod browse_album;
pub mod compare;
pub mod filters;
pub mod open;
pub mod picture_of;
pub mod preview;
pub mod show;
