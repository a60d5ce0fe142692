//! All files of all albums, for the apps' searches and for the previews that they ask for by number.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crdt::id::AlbumId;
use crdt::id::UserId;
use dav::search::Found;
use dav::{Resource, Result, Source};
use node::ids::Hex;
use tokio::sync::Mutex;

use super::library::refusal;
use crate::node_connection::NodeConnection;
use cli::api::{Access, AlbumFolder, FolderEntries, FolderEntry};

/// How long the list is used for searches. Making it reads all albums.
const FRESH_TIME: Duration = Duration::from_secs(5);
/// How long it is used for numbers that it has. The node is asked anyway whether the album still has the file.
const KEEP_TIME: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct AlbumFiles(Mutex<Option<List>>);

struct List {
    maker: Hex<UserId>,
    made: Instant,
    files: Arc<[Found]>,
}

pub(crate) fn resource_of(entry: FolderEntry, album_id: Hex<AlbumId>) -> Resource {
    let hash = entry.hash.map(|hash| hash.hex());
    Resource {
        name: entry.name,
        size: entry.size,
        modified: entry.seconds,
        tag: hash.clone().unwrap_or_default(),
        sides: entry.sides,
        has_preview: entry.hash.is_some(),
        album_hash: hash.clone(),
        source: hash.map(|hash| Source::Album { album: album_id.hex(), hash }),
        ..Resource::default()
    }
}

impl AlbumFiles {
    pub(crate) async fn all(&self, node: &NodeConnection, maker: Hex<UserId>) -> Result<Arc<[Found]>> {
        self.not_older_than(FRESH_TIME, node, maker).await
    }

    pub(crate) async fn with_number(
        &self,
        node: &NodeConnection,
        maker: Hex<UserId>,
        number: u64,
    ) -> Result<Option<Resource>> {
        for age in [KEEP_TIME, FRESH_TIME] {
            let files = self.not_older_than(age, node, maker).await?;
            if let Some(file) = files.iter().find(|file| file.resource.number == number) {
                return Ok(Some(file.resource.clone()));
            }
        }
        Ok(None)
    }

    /// Frees the memory of a list that is too old, until it is dropped.
    pub(crate) async fn run(&self) {
        loop {
            node::run::rest::sleep_in_step(KEEP_TIME).await;
            self.0.lock().await.take_if(|list| list.made.elapsed() > KEEP_TIME);
        }
    }

    async fn not_older_than(
        &self,
        age: Duration,
        node: &NodeConnection,
        maker: Hex<UserId>,
    ) -> Result<Arc<[Found]>> {
        let mut kept = self.0.lock().await;
        if let Some(list) = kept.as_ref().filter(|list| list.maker == maker && list.made.elapsed() < age) {
            return Ok(list.files.clone());
        }

        let mut files = Vec::new();
        for album in ask(node, maker, Vec::new()).await?.entries {
            let FolderEntries { album_id, entries } = ask(node, maker, vec![album.name.clone()]).await?;
            for mut entry in entries {
                let mut folder = vec![album.name.clone()];
                folder.extend(entry.name.split('/').map(str::to_owned));
                entry.name = folder.pop().unwrap_or_default();
                files.push(Found::in_albums(&folder, resource_of(entry, album_id)));
            }
        }

        let files: Arc<[Found]> = files.into();
        *kept = Some(List { maker, made: Instant::now(), files: files.clone() });
        Ok(files)
    }
}

async fn ask(node: &NodeConnection, maker: Hex<UserId>, path: Vec<String>) -> Result<FolderEntries> {
    let folder = AlbumFolder { maker: maker.to_owned(), path, is_deep: true };
    let reply = node.for_sender(Access::PairedTemporarily).ask(folder).await;

    reply.map_err(refusal)
}
