//! All that this crate adds to the program.

use commands_core::command::{Entry, FeatureEntry, Group};

use crate::{borrow, delete_set_aside, free_space, holders, last_copies, pin, storage, unpin};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[],
    commands: &[
        Entry::typed::<storage::Arguments>("storage", Group::Disk),
        Entry::request::<storage::Storage>(),
        Entry::command::<holders::Holders>(Group::Disk),
        Entry::typed::<pin::Arguments>("pin", Group::Disk),
        Entry::request::<pin::Pin>(),
        Entry::typed::<unpin::Unpin>("unpin", Group::Disk),
        Entry::command::<free_space::FreeSpace>(Group::Disk),
        Entry::typed::<delete_set_aside::Arguments>("delete-set-aside", Group::Disk),
        Entry::request::<delete_set_aside::DeleteSetAside>(),
        Entry::request::<last_copies::LastCopies>(),
        Entry::request::<borrow::Borrow>(),
    ],
};
