//! The photos that an album has more than once, and which copy of each is the best.
//!
//! Only photos that stand for themselves are compared. Versions and the other files of a stack are meant to look like their photo,
//! and two films or GIFs may begin with the same picture.
//!
//! Fingerprints name the suspects, `sorting` has each pair confirmed by `looks`, and `candidate` says which copy is the better.

mod boxes;
mod candidate;
mod looks;
pub(crate) mod rescue;
mod sorting;

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use crate::Finding;
use crdt::id::BlobHash;
use crdt::{Album, ImageView};
use find::duplicates::Fingerprint;
use messages::Failure;
use serde::{Deserialize, Serialize};

pub use self::boxes::area_in_copy;
use self::candidate::Candidate;
use self::sorting::Crowd;
use crate::index;
use crate::index::{Kind, Table};
use node::ProgressSender;
use node::common::blocking;
use node::photos::Kept;
use node::photos::scope::{Marks, Scope, marks};
use node::run::Handle;
use node::stacks;

#[derive(Debug, Default)]
pub struct Duplicates {
    /// The files of each photo, the best first. One file is a group too if the album has it under two names.
    pub groups: Vec<Vec<BlobHash>>,
    pub compared: Compared,
    pub undecided: Vec<Undecided>,
}

/// Two files that may be copies, of which neither goes for the other.
#[derive(Debug)]
pub struct Undecided {
    pub files: [BlobHash; 2],
    pub why: Doubt,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Doubt {
    /// An original is not here.
    Absent,
    /// An original cannot be decoded as a whole.
    Unread,
    /// One is an edit of the other, and nothing tells which.
    Edited,
    /// Each has something that the other lacks.
    Loss,
}

/// How much of an album was looked at.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Compared {
    /// Number of photos that were compared.
    pub images: u64,
    /// Those that were not, since their previews are not here yet or the search was stopped.
    pub waiting: u64,
    /// Those that cannot be: they are flat, or cannot be decoded.
    pub blank: u64,
    /// Whether the user stopped the search.
    pub stopped: bool,
    /// Number of pairs that are [`Undecided`].
    #[serde(default, skip_serializing_if = "is_zero")]
    pub undecided: u64,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The last result, with the marks of the albums' entries, the number of files here and the mark of the fingerprints.
pub(crate) type LastDuplicates = Kept<(Marks, usize, u64), Duplicates>;

/// Finds a scope's duplicates, the oldest group first. Makes the fingerprints that are missing, until `progress` is closed.
pub async fn find(
    handle: &Handle,
    scope: impl Into<Scope>,
    progress: &ProgressSender,
) -> Result<Arc<Duplicates>, Failure> {
    let scope = scope.into();
    let stopped = crate::index::update_scope(handle, &scope, Kind::Fingerprint, progress).await?.stopped;
    let index = index::of(handle);
    let marks = scope.read(handle, |_, albums| marks(albums, Album::entries_mark)).await?;
    let files_here = handle.with(|node| node.engine.blob_count()).await?;
    let (last, state) =
        (&handle.feature::<Finding>().caches.duplicates, (marks, files_here, index.fingerprints.mark()));
    if let Some(duplicates) = last.get(&state) {
        return Ok(duplicates);
    }
    let candidates = scope.read(handle, |node, albums| {
        // One file in two albums takes its room once, and is meant to be in both.
        let (mut candidates, mut first_album) = (Vec::new(), HashMap::new());
        for (position, album) in albums.iter().enumerate() {
            let stacks = stacks::current(node, album);
            let of_album = album.entries().filter_map(|(image, _)| Candidate::of(image, &stacks));
            candidates
                .extend(of_album.filter(|it| *first_album.entry(it.file).or_insert(position) == position));
        }
        candidates
    });
    let candidates = candidates.await?;
    let Suspects { crowds, mut twice, added, compared } =
        blocking(move || Suspects::among(candidates, &index.fingerprints)).await;
    let mut duplicates = Duplicates::default();
    let sorted =
        index::until_stopped(progress, sorting::sort(handle, &scope, crowds, progress, &mut duplicates))
            .await;
    let stopped = sorted.transpose()?.is_none() || stopped;
    duplicates.groups.iter().flatten().for_each(|file| _ = twice.remove(file));
    duplicates.groups.extend(twice.into_iter().map(|file| vec![file]));
    duplicates.groups.sort_by_cached_key(|group| group.iter().map(|file| added.get(file)).min());
    duplicates.compared = Compared { stopped, undecided: duplicates.undecided.len() as u64, ..compared };
    let duplicates = Arc::new(duplicates);
    if !stopped {
        last.set(state, duplicates.clone());
    }
    Ok(duplicates)
}

/// The entries that a group has now, the best first.
pub fn entries(album: &Album, group: &[BlobHash]) -> Vec<ImageView> {
    group.iter().flat_map(|file| album.images_of_blob(file)).collect()
}

/// What hashes and fingerprints say.
#[derive(Default)]
struct Suspects {
    crowds: Vec<Crowd>,
    /// The files with several entries.
    twice: BTreeSet<BlobHash>,
    /// When each file was added.
    added: HashMap<BlobHash, u64>,
    compared: Compared,
}

impl Suspects {
    fn among(mut candidates: Vec<Candidate>, table: &Table<Fingerprint>) -> Self {
        candidates.sort_by_cached_key(Candidate::order);
        let mut known = HashMap::with_capacity(candidates.len());
        table.for_each(|row| _ = known.insert(row.file, row.value));
        let (mut suspects, mut photos, mut fingerprints) = (Self::default(), Vec::new(), Vec::new());
        for candidate in candidates {
            if suspects.added.contains_key(&candidate.file) {
                suspects.twice.insert(candidate.file);
                continue;
            }
            suspects.added.insert(candidate.file, candidate.added);
            match known.get(&candidate.file) {
                _ if candidate.is_film => {}
                None => suspects.compared.waiting += 1,
                Some(None) => suspects.compared.blank += 1,
                Some(Some(fingerprint)) => {
                    photos.push(Some((candidate, *fingerprint)));
                    fingerprints.push(*fingerprint);
                }
            }
        }
        suspects.compared.images = photos.len() as u64;
        let crowd = |group: Vec<usize>| group.into_iter().filter_map(|at| photos[at].take()).collect();
        suspects.crowds = find::duplicates::groups(&fingerprints).into_iter().map(crowd).collect();
        suspects
    }
}
