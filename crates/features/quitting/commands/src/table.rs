//! The commands of this crate. Within a group, the help lists them in this order.

use commands_core::command::{Entry, Group};

use crate::quit_album;

pub static COMMANDS: &[Entry] = &[
    Entry::typed::<quit_album::Arguments>("quit-album", Group::Album),
    Entry::request::<quit_album::QuitAlbum>(),
];
