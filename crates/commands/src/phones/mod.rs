//! The connections of phones' apps and file managers, and the files that they send.

pub(crate) mod add_received;
pub(crate) mod album_folder;
pub(crate) mod connect;
pub(crate) mod connections;
pub(crate) mod feeders;
pub(crate) mod received;
pub(crate) mod sent_files;
