//! All that this crate adds to the program.

use commands_core::command::{Entry, FeatureEntry};

use crate::{page_command, web};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[],
    commands: &[
        Entry::request::<web::gallery::Details>(),
        Entry::request::<web::downloads::Originals>(),
        Entry::request::<web::downloads::ListFinished>(),
        Entry::request::<web::standing::Standing>(),
        Entry::request::<web::browse::Months>(),
        Entry::request::<web::browse::Tiles>(),
        Entry::request::<web::browse::HomeAlbums>(),
        Entry::request::<web::unread::ListUnread>(),
        Entry::request::<page_command::PageCommand>(),
        Entry::request::<page_command::InAllAlbums>(),
        Entry::request::<web::page_find::FindHits>(),
        Entry::request::<web::page_find::MapPlaces>(),
        Entry::request::<web::page_find::MapWindow>(),
        Entry::request::<web::whole_trash::WholeTrash>(),
        Entry::request::<web::set_aside::ListSetAside>(),
        Entry::request::<web::set_aside::RestoreSetAside>(),
        Entry::request::<web::stored_files::FindFiles>(),
        Entry::request::<web::stored_files::ReadRange>(),
        Entry::request::<web::add_uploads::AddUploads>(),
    ],
};
