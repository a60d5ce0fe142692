//! The commands of this crate. Within a group, the help lists them in this order.

use commands_core::command::{Entry, Group};

use crate::{add_received, album_folder, connect, connections, feeders, sent_files};

pub static COMMANDS: &[Entry] = &[
    Entry::command::<connect::Connect>(Group::System),
    Entry::command::<connections::Connections>(Group::System),
    Entry::request::<add_received::AddReceived>(),
    Entry::request::<sent_files::ReviewKept>(),
    Entry::request::<sent_files::FindMoved>(),
    Entry::request::<feeders::Feeders>(),
    Entry::request::<album_folder::AlbumFolder>(),
];
