//! A *scope*: the albums among which photos are listed or searched, one or all. A file that several of them have counts once. `photo`
//! says which turn and date it has.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::Arc;

use crdt::id::{AlbumId, BlobHash};
use crdt::{Album, DatedFile, ImageView};
use messages::Failure;

use super::Kept;
use super::photo::Photo;
use crate::run::{Handle, Snapshot};
use crate::timeline::Timeline;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scope {
    albums: Arc<[AlbumId]>,
    /// Whether all albums were asked for. There may be only one.
    pub is_library: bool,
}

/// Each album of a scope, with a number that changes with it.
pub type Marks = Vec<(AlbumId, u64)>;

pub(crate) type KeptTimeline = Kept<Marks, Vec<DatedFile>>;

impl From<AlbumId> for Scope {
    fn from(album: AlbumId) -> Self {
        Self { albums: Arc::new([album]), is_library: false }
    }
}

impl FromIterator<AlbumId> for Scope {
    fn from_iter<T: IntoIterator<Item = AlbumId>>(albums: T) -> Self {
        Self { albums: albums.into_iter().collect(), is_library: true }
    }
}

impl Scope {
    pub fn albums(&self) -> &[AlbumId] {
        &self.albums
    }

    /// Calls `read` beside the node's loop. Fails: `not_found` if an album was quit meanwhile.
    pub async fn read<T: Send + 'static>(
        &self,
        handle: &Handle,
        read: impl FnOnce(&Snapshot, &[&Album]) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let ids = self.albums.clone();
        let result = handle.read_snapshot(move |node| {
            let albums: Option<Vec<_>> = ids.iter().map(|id| node.engine.album(id)).collect();
            Some(read(node, &albums?))
        });
        result.await?.ok_or_else(super::album_gone)
    }

    /// Sorted.
    pub async fn files(&self, handle: &Handle) -> Result<Vec<BlobHash>, Failure> {
        self.read(handle, |_, albums| files_of(albums)).await
    }
}

pub fn marks(albums: &[&Album], mark: fn(&Album) -> u64) -> Marks {
    albums.iter().map(|album| (album.id(), mark(album))).collect()
}

/// Sorted.
pub fn files_of(albums: &[&Album]) -> Vec<BlobHash> {
    let mut files = Vec::with_capacity(albums.iter().map(|album| album.image_count()).sum());
    files.extend(albums.iter().flat_map(|album| album.files()));
    files.sort();
    files.dedup();
    files
}

/// The first entry of a file in each album that has it, with the album's position. The oldest comes first.
pub fn entries_of(albums: &[&Album], file: &BlobHash) -> Vec<(usize, ImageView)> {
    let first_entry = |at: usize| Some((at, albums[at].images_of_blob(file).into_iter().next()?));
    let mut entries: Vec<_> = (0..albums.len()).filter_map(first_entry).collect();
    entries.sort_by_key(|(_, view)| view.image.at);
    entries
}

/// The tops of these albums' timelines as one list, the newest first.
pub fn merged_timeline(
    handle: &Handle,
    albums: &[&Album],
    timelines: &[Arc<Timeline>],
) -> Arc<Vec<DatedFile>> {
    handle.merged_timeline.get_or(marks(albums, Album::entries_mark), || {
        let count = timelines.iter().map(|timeline| timeline.tops().len()).sum();
        let (mut tops, mut positions) =
            (Vec::<DatedFile>::with_capacity(count), HashMap::with_capacity(count));
        for (album, timeline) in albums.iter().zip(timelines) {
            for top in timeline.tops() {
                let position = *positions.entry(top.file).or_insert(tops.len());
                let speaks_for_it =
                    || Photo::among(albums, top.file).album_of_date().is_some_and(|it| it.id() == album.id());
                match tops.get_mut(position) {
                    None => tops.push(*top),
                    // Its date was mended in one album only.
                    Some(other) if newest_first(other) != newest_first(top) && speaks_for_it() => {
                        *other = *top
                    }
                    Some(_) => {}
                }
            }
        }
        tops.sort_by_key(newest_first);
        tops
    })
}

pub fn newest_first(file: &DatedFile) -> Reverse<(u32, u32)> {
    Reverse((file.day, file.time_of_day))
}
