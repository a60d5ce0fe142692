//! The command `gallery`, and the requests of its page.

pub mod add_uploads;
pub mod browse;
pub mod change_report;
pub mod downloads;
pub mod gallery;
pub mod page_find;
pub mod set_aside;
pub mod standing;
pub mod stored_files;
pub mod unread;
pub mod whole_trash;
