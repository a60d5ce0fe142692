//! All that this crate adds to the program.

use commands_core::command::{Entry, FeatureEntry, Group};

use crate::{arrange, chapter};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[],
    commands: &[
        Entry::command::<chapter::EditChapter>(Group::Details),
        Entry::command::<arrange::Arrange>(Group::Details),
    ],
};
