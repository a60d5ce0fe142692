//! All that this crate adds to the program.

use std::sync::Arc;

use commands_core::command::{Entry, FeatureEntry, Group};
use commands_core::prelude::*;
use node::feature::{BoxFuture, Feature};

use crate::{add_received, album_folder, connect, connections, feeders, sent_files};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[|_, _| Arc::new(Phones)],
    commands: &[
        Entry::command::<connect::Connect>(Group::System),
        Entry::command::<connections::Connections>(Group::System),
        Entry::request::<add_received::AddReceived>(),
        Entry::request::<sent_files::ReviewKept>(),
        Entry::request::<sent_files::FindMoved>(),
        Entry::request::<feeders::Feeders>(),
        Entry::request::<album_folder::AlbumFolder>(),
    ],
};

/// The files that wait in the folders of connections.
struct Phones;

impl Feature for Phones {
    fn name(&self) -> &'static str {
        "phones"
    }

    fn report_health<'a>(&'a self, node: &'a Handle) -> BoxFuture<'a, Result<()>> {
        Box::pin(connections::report_all(node))
    }

    fn after_own_purge<'a>(
        &'a self,
        node: &'a Handle,
        album: AlbumId,
        files: &'a BTreeMap<BlobHash, u64>,
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(sent_files::delete_purged(node, album, files.clone()))
    }
}
