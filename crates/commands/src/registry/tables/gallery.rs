//! The commands of this crate. Within a group, the help lists them in this order.

use crate::command::Entry;
use crate::page_command;
use crate::web::{
    add_uploads, browse, downloads, gallery, page_find, set_aside, standing, stored_files, unread,
    whole_trash,
};

pub const COMMANDS: &[Entry] = &[
    Entry::request::<gallery::Details>(),
    Entry::request::<downloads::Originals>(),
    Entry::request::<downloads::ListFinished>(),
    Entry::request::<standing::Standing>(),
    Entry::request::<browse::Months>(),
    Entry::request::<browse::Tiles>(),
    Entry::request::<browse::HomeAlbums>(),
    Entry::request::<unread::ListUnread>(),
    Entry::request::<page_command::PageCommand>(),
    Entry::request::<page_find::FindHits>(),
    Entry::request::<page_find::MapPlaces>(),
    Entry::request::<page_find::MapWindow>(),
    Entry::request::<whole_trash::WholeTrash>(),
    Entry::request::<set_aside::ListSetAside>(),
    Entry::request::<set_aside::RestoreSetAside>(),
    Entry::request::<stored_files::FindFiles>(),
    Entry::request::<stored_files::ReadRange>(),
    Entry::request::<add_uploads::AddUploads>(),
];
