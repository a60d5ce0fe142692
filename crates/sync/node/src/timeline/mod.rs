//! An album's *timeline*: its stacks and single files by the day taken, the newest first. Sorting takes a pass over the album, so
//! [`current`] keeps the result until entries, their names or their dates change.

pub mod film_lengths;
mod order;

use std::collections::{BTreeMap, HashSet};
use std::sync::{Arc, OnceLock};

use crdt::id::{AlbumId, BlobHash, UserId};
use crdt::{Album, DatedFile};
use parking_lot::Mutex;

pub use self::film_lengths::FilmLengths;
pub use self::order::{AlbumOrder, new_pen};
use crate::run::Snapshot;
use crate::stacks::{self, Stacks};

pub struct Timeline {
    tops: Vec<DatedFile>,
    stacks: Arc<Stacks>,
    films: OnceLock<HashSet<BlobHash>>,
    order: order::KeptOrder,
    /// What it was made of: [`Album::entries_mark`], and whose entries count as own.
    source: (u64, Option<UserId>),
}

impl Timeline {
    /// The files that lie beneath no other. Those without a date come last.
    pub fn tops(&self) -> &[DatedFile] {
        &self.tops
    }

    pub fn stacks(&self) -> &Stacks {
        &self.stacks
    }

    /// The films of its album. The first call reads every entry.
    pub fn films(&self, album: &Album) -> &HashSet<BlobHash> {
        self.films.get_or_init(|| {
            let media = album.entry_refs().filter_map(|entry| Some((entry.file(), entry.outline().media?)));
            media.filter(|(_, media)| media.starts_with("video/")).map(|(file, _)| file).collect()
        })
    }

    /// The file that stands for this one in the timeline.
    pub fn top_of(&self, file: BlobHash) -> BlobHash {
        self.stacks.top_above(&file).unwrap_or(file)
    }
}

/// The timelines that were asked for. Each takes 48 bytes a file.
#[derive(Default)]
pub(crate) struct Timelines {
    by_album: Mutex<BTreeMap<AlbumId, Arc<Timeline>>>,
    film_lengths: Arc<FilmLengths>,
}

/// The timeline of an album as it is now.
pub fn current(node: &Snapshot, album: &Album) -> Arc<Timeline> {
    let source = (album.entries_mark(), node.user());
    // It is not locked while one is made, since the loop may ask too.
    let by_album = || node.timelines.by_album.lock();
    by_album().retain(|id, timeline| match *id == album.id() {
        true => timeline.source == source,
        false => node.engine.album(id).is_some(),
    });
    let make = || {
        let (mut tops, stacks) = (album.files_by_date(node.user()), stacks::current(node, album));
        if stacks.entries_beneath() > 0 {
            tops.retain(|top| !stacks.is_beneath(&top.file));
        }
        let timeline =
            Arc::new(Timeline { tops, stacks, films: OnceLock::new(), order: Default::default(), source });
        by_album().insert(album.id(), timeline.clone());
        timeline
    };
    let known = by_album().get(&album.id()).filter(|timeline| timeline.source == source).cloned();
    known.unwrap_or_else(make)
}

pub fn film_lengths(node: &Snapshot) -> Arc<FilmLengths> {
    node.timelines.film_lengths.clone()
}
