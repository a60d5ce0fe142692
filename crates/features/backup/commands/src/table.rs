//! The commands of this crate. Within a group, the help lists them in this order.

use commands_core::command::Entry;

use crate::{Backup, merge};

pub static COMMANDS: &[Entry] = &[Entry::request::<Backup>(), Entry::request::<merge::MergeBackup>()];
