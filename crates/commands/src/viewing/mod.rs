//! Commands that show pictures, in the terminal or in the system's viewer, as they are or through a filter.

pub(crate) mod browse_album;
pub(crate) mod compare;
pub(crate) mod open;
pub(crate) mod picture_of;
pub(crate) mod preview;
pub(crate) mod show;
