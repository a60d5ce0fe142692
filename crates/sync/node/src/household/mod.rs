//! Several people on one computer. Each has an account and a home of their own, so keys, roles and private albums work as they do
//! between computers. `layout` says where those homes are.

mod layout;
mod measuring;
mod moving_out;
mod roster;
mod sharing_files;
mod tending;

use serde::{Deserialize, Serialize};

pub use layout::{FIRST_PASSWORD, Household, PersonsHome};
pub use measuring::{StoredFile, files_in};
pub use moving_out::moved_out_devices;
pub use moving_out::{note_moving_out, open_to_family};
pub use sharing_files::other_homes;
pub use sharing_files::siblings_of;
pub(crate) use tending::run;

/// Whether a command that covers the whole household, such as `backup`, has worked in one person's home.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CoveredPerson {
    pub name: String,
    /// Why it has not; `null` if it has.
    pub error: Option<String>,
}
