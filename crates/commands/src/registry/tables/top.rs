//! The commands of this crate, and the requests of the core.

use crate::cli::watch;
use crate::command::{Entry, Group};
use crate::control::Watch;
use crate::selection::shared_names::SharedNames;

pub const COMMANDS: &[Entry] = &[
    Entry::typed::<watch::Arguments>("watch", Group::Sharing),
    Entry::request::<Watch>(),
    Entry::request::<SharedNames>(),
];
