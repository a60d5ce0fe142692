//! Commands that list, create, enter and leave albums.

pub(crate) mod create_album;
pub(crate) mod enter_album;
pub(crate) mod entering;
pub(crate) mod leave_album;
pub(crate) mod list;
