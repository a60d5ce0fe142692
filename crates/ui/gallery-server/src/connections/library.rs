//! What a connection gets from the node: the folders of the albums, and the bytes of files.

use std::collections::VecDeque;
use std::fs::File;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::http::StatusCode;
use axum::http::request::Parts;
use crdt::id::AlbumId;
use crdt::id::BlobHash;
use dav::search::Found;
use dav::{Pending, Refusal, Resource, Source};
use node::ids::Hex;
use tokio::sync::Mutex;

use super::album_files::{AlbumFiles, resource_of};
use crate::node_connection::NodeConnection;
use crate::ranges::{self, Content, Output};
use crate::responses::Answer;
use crate::stored_files::{RangeReader, damaged_failure, find_in_album};
use cli::api::{Access, AdmitGuest, AlbumFolder, Code, Failure, FindMoved, FolderEntries};
use cli::host::run_blocking;
use cli::sharing::DavConnection;

/// How long a listing is used again, and how many are. A file manager asks for each file, and a listing reads the whole album.
const LISTING_LIFE: Duration = Duration::from_secs(5);
const LISTINGS_MAX: usize = 32;
/// How much of a file is read at once.
const PIECE_BYTES: u64 = 1 << 20;

/// What stands for the node's `denied`.
pub(crate) const ALBUM_CLOSED: &str = "its album was deleted or quit, or you may no longer add to it";

/// The newest first.
#[derive(Default)]
pub(crate) struct Listings(Mutex<VecDeque<Listing>>);

struct Listing {
    folder: AlbumFolder,
    made: Instant,
    resources: Arc<[Resource]>,
}

pub(crate) struct Library<'a> {
    pub node: &'a NodeConnection,
    pub listings: &'a Listings,
    pub album_files: &'a AlbumFiles,
    pub connection: &'a DavConnection,
}

/// The node's own words may name members, or paths of this machine.
pub(super) fn refusal(failure: Failure) -> Refusal {
    match failure.code {
        Code::Denied => Refusal::new(StatusCode::FORBIDDEN, ALBUM_CLOSED),
        Code::Auth => Refusal::unavailable("nobody is logged in to calotype"),
        Code::NotFound => Refusal::unavailable("no computer that has this file is online"),
        _ => Refusal::unavailable("calotype cannot do this now"),
    }
}

async fn send_from_disk(file: Arc<File>, range: Range<u64>, output: Output) -> Result<(), Failure> {
    for offset in range.clone().step_by(PIECE_BYTES as usize) {
        let (file, mut bytes) = (file.clone(), vec![0; PIECE_BYTES.min(range.end - offset) as usize]);
        let read = move || platform::disk::read_exact_at(&file, &mut bytes, offset).map(|()| bytes);
        output.send(run_blocking(read).await?.map_err(|_| damaged_failure())?).await;
    }
    Ok(())
}

impl Library<'_> {
    /// The album that has a file which this connection has sent. It may have been moved out of the connection's own.
    async fn album_with(&self, hash: Hex<BlobHash>) -> Hex<AlbumId> {
        let own = self.connection.album.unwrap_or_default();
        if find_in_album(self.node, &own.hex(), hash).await.is_ok() {
            return own;
        }

        let request = FindMoved { maker: self.connection.maker, hash, or_removed: false };
        let reply = self.node.ask(request).await;
        reply.map_or(own, |found| found.album_id)
    }

    /// The album in which to look for a listed file, and its hash there.
    pub(super) async fn place_of(&self, file: &Resource) -> Option<(String, Hex<BlobHash>)> {
        if let Some(Source::Album { album, hash }) = &file.source {
            return Some((album.clone(), hash.parse().ok()?));
        }

        let hash = file.album_hash.as_ref()?.parse().ok()?;
        Some((self.album_with(hash).await.hex(), hash))
    }
}

impl dav::Library for Library<'_> {
    fn require_open(&self) -> Pending<'_, ()> {
        let (album, maker) = (self.connection.album.unwrap_or_default(), self.connection.maker);
        Box::pin(async move {
            self.node
                .ask(AdmitGuest { album, maker, ..AdmitGuest::default() })
                .await
                .map(drop)
                .map_err(refusal)
        })
    }

    fn list<'a>(&'a self, path: &'a [String]) -> Pending<'a, Arc<[Resource]>> {
        Box::pin(async {
            let folder = AlbumFolder { maker: self.connection.maker, path: path.to_vec(), is_deep: false };
            let mut listings = self.listings.0.lock().await;
            listings.retain(|listing| listing.made.elapsed() < LISTING_LIFE);
            if let Some(listing) = listings.iter().find(|listing| listing.folder == folder) {
                return Ok(listing.resources.clone());
            }
            let reply = self.node.for_sender(Access::PairedTemporarily).ask(folder.clone()).await;
            let FolderEntries { album_id, entries } = reply.map_err(refusal)?;
            let resources: Arc<[Resource]> =
                entries.into_iter().map(|entry| resource_of(entry, album_id)).collect();
            listings.push_front(Listing { folder, made: Instant::now(), resources: resources.clone() });
            listings.truncate(LISTINGS_MAX);
            Ok(resources)
        })
    }

    fn album_files(&self) -> Pending<'_, Arc<[Found]>> {
        Box::pin(self.album_files.all(self.node, self.connection.maker))
    }

    fn album_file(&self, number: u64) -> Pending<'_, Option<Resource>> {
        Box::pin(self.album_files.with_number(self.node, self.connection.maker, number))
    }

    fn has_or_had<'a>(&'a self, hash: &'a str) -> Pending<'a, bool> {
        Box::pin(async move {
            let Ok(hash) = hash.parse() else { return Ok(false) };
            let request = FindMoved { maker: self.connection.maker, hash, or_removed: true };
            match self.node.ask(request).await {
                Ok(_) => Ok(true),
                Err(failure) if failure.code == Code::NotFound => Ok(false),
                Err(failure) => Err(refusal(failure)),
            }
        })
    }

    fn send<'a>(&'a self, file: &'a Resource, request: &'a Parts) -> Pending<'a, Answer> {
        Box::pin(async {
            let content = Content { content_type: file.content_type(), len: file.size, tag: &file.tag };
            let (album, hash) = match file.source.clone() {
                Some(Source::Disk(path)) => {
                    let file = Arc::new(File::open(path)?);
                    let write = |range, output| send_from_disk(file, range, output);
                    return ranges::answer(request, content, write).await.map_err(refusal);
                }
                Some(Source::Added(hash)) => {
                    let hash = hash.parse().map_err(|_| Refusal::gone())?;
                    (self.album_with(hash).await.hex(), hash)
                }
                Some(Source::Album { album, hash }) => (album, hash.parse().map_err(|_| Refusal::gone())?),
                Some(Source::Gone) | None => return Err(Refusal::gone()),
            };
            let found = find_in_album(self.node, &album, hash).await;
            found.map_err(
                |failure| if failure.code == Code::NotFound { Refusal::gone() } else { refusal(failure) },
            )?;
            let node = self.node.for_sender(Access::Guest);
            let write = |range, output: Output| async move {
                output.send_all(RangeReader::new(&node, &album, hash, range)).await
            };
            ranges::answer(request, content, write).await.map_err(refusal)
        })
    }
}
