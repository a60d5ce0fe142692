//! All that this crate adds to the program.

use std::sync::Arc;

use commands_core::command::{Entry, FeatureEntry, Group};

use crate::{duplicates, faces, index, keep_best, places, search, similar};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[
        |home, _| Arc::new(search_index::Finding::new(home)),
        |_, _| Arc::new(commands_core::selection::finder::Finder(&crate::selecting::ByIndex)),
    ],
    commands: &[
        Entry::command::<search::Search>(Group::Find),
        Entry::command::<similar::Similar>(Group::Find),
        Entry::command::<places::Places>(Group::Find),
        Entry::command::<duplicates::Duplicates>(Group::Find),
        Entry::typed::<keep_best::Arguments>("keep-best", Group::Find),
        Entry::request::<keep_best::KeepBest>(),
        Entry::request::<keep_best::KeepCopies>(),
        Entry::typed::<index::Arguments>("index", Group::Find),
        Entry::request::<index::Index>(),
        Entry::command::<faces::list_faces::Faces>(Group::Find),
        Entry::command::<faces::name_faces::NameFaces>(Group::Find),
    ],
};
