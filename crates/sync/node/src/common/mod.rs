//! Small types and functions that many folders need. They use no other folder but `run`.

mod addresses;
mod any_result;
mod blocking_pool;
pub mod known_device;
mod listed_album;
pub(crate) mod name_to_show;
mod own_computers;
mod quits;
mod restart;
pub mod stored;
pub mod too_old;
mod whole_home;

use messages::Progress;
use tokio::sync::mpsc;

pub(crate) use addresses::{is_built_in_central, is_nearby};
pub use addresses::{is_loopback, own_addresses, reachable_addresses, way_name};
pub(crate) use any_result::AnyResult;
pub use blocking_pool::blocking;
pub use known_device::{ADDRESSES_MAX, DEVICES_MAX, KnownDevice};
pub use listed_album::ListedAlbum;
pub(crate) use own_computers::is_own_computer;
pub(crate) use quits::{Step, step_of, was_deleted_by_quitting};
pub use quits::{has_quit, quitters};
pub use restart::RESTART_ADVICE;
pub use whole_home::WholeHome;
pub(crate) use whole_home::{Loading, Stage};

/// Takes reports of how far a request is. If the door is slow, it misses some; the work never waits for it.
pub type ProgressSender = mpsc::Sender<Progress>;

/// What a guest sends after the first byte. It shows that the guest knows the number of a code.
pub type CodeTag = [u8; 16];
