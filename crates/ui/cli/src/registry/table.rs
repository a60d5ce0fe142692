//! The commands of this crate, and the requests of the core.

use crate::cli::watch;
use commands_core::command::{Entry, Group};
use commands_core::control::{FollowMessages, Watch};

pub(crate) static COMMANDS: &[Entry] = &[
    Entry::typed::<watch::Arguments>("watch", Group::Sharing),
    Entry::request::<Watch>(),
    Entry::request::<FollowMessages>(),
];
