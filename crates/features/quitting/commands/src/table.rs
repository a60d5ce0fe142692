//! All that this crate adds to the program.

use commands_core::command::{Entry, FeatureEntry, Group};

use crate::quit_album;

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[],
    commands: &[
        Entry::typed::<quit_album::Arguments>("quit-album", Group::Album),
        Entry::request::<quit_album::QuitAlbum>(),
    ],
};
