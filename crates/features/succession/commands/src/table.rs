//! The commands of this crate. Within a group, the help lists them in this order.

use commands_core::command::{Entry, Group};

use crate::{continue_album, enter_album, follow_albums, hand_over, set_role, successions};

pub static COMMANDS: &[Entry] = &[
    Entry::typed::<enter_album::Arguments>("enter-album", Group::Album),
    Entry::request::<enter_album::EnterAlbum>(),
    Entry::typed::<set_role::Arguments>("set-role", Group::Sharing),
    Entry::command::<continue_album::ContinueAlbum>(Group::Album),
    Entry::request::<hand_over::HandOver>(),
    Entry::request::<follow_albums::FollowAlbums>(),
    Entry::request::<successions::Successions>(),
];
