//! Quick ways through all files of a large album.

use std::collections::{BTreeMap, BTreeSet};
use std::hint::black_box;

use crate::album::Album;
use crate::graph::{FactPosition, Graph};
use crate::id::BlobHash;
use crate::index::key_prefix;

/// Facts that [`read_ahead`] fetches together.
const FACTS_AHEAD: usize = 64;
/// Files that a bucket of [`FileNumbers`] has on average.
const BUCKET_FILES: usize = 8;

/// The same facts, each in the processor's cache when its turn comes. In the order of their hashes they lie all over the memory, and
/// a pass would mostly wait for that. In a short loop the processor waits for many at once.
pub(crate) fn read_ahead(
    graph: &Graph,
    mut facts: impl Iterator<Item = FactPosition>,
) -> impl Iterator<Item = FactPosition> {
    let next_batch = move || {
        let mut batch = Vec::with_capacity(FACTS_AHEAD);
        batch.extend(facts.by_ref().take(FACTS_AHEAD));
        black_box(batch.iter().fold(0, |sum, fact| sum ^ graph.data(fact.op).len()));
        let bytes: Vec<&[u8]> = batch.iter().map(|fact| graph.packed(*fact).0).collect();
        let ends = bytes.iter().filter_map(|bytes| Some(bytes.first()? ^ bytes.last()?));
        black_box(ends.fold(0, |sum, byte| sum ^ byte));
        (!batch.is_empty()).then_some(batch)
    };
    std::iter::from_fn(next_batch).flatten()
}

impl Album {
    /// Each file of a live entry once, sorted.
    pub fn files(&self) -> impl Iterator<Item = BlobHash> + '_ {
        self.files_from(BlobHash([0; 32]))
    }

    /// [`Album::files`] from this hash on.
    pub fn files_from(&self, first: BlobHash) -> impl Iterator<Item = BlobHash> + '_ {
        let (graph, mut last) = (&self.graph, None);
        let entries = read_ahead(graph, self.live.images.files_from(graph, first));
        entries.map(|entry| graph.packed(entry).file()).filter(move |file| last.replace(*file) != Some(*file))
    }

    /// The files for which a blob may be the picture: itself, and those with it as their preview. Not all need be in the album.
    pub fn files_shown_by(&self, blob: BlobHash) -> impl Iterator<Item = BlobHash> + '_ {
        let entries = self.live.images.by_preview.range_of_prefix(key_prefix(&blob.0), &from_the_first);
        let files = entries.map(|entry| self.graph.packed(entry).file());
        files.chain(self.late_previews.files_shown_by(&blob)).chain([blob])
    }
}

fn from_the_first(_: FactPosition) -> std::cmp::Ordering {
    std::cmp::Ordering::Greater
}

/// Numbers the files of some albums from 0 on, in the order of their hashes. It has only the first eight bytes of each, which the
/// albums' indices give without a look at any entry.
#[derive(Debug)]
pub struct FileNumbers {
    prefixes: Vec<u64>,
    /// Where each bucket of prefixes begins, and the last one ends.
    starts: Vec<u32>,
    /// The files of each prefix that has several, sorted. A member may state any hash.
    crowded: BTreeMap<u64, Vec<BlobHash>>,
}

impl FileNumbers {
    /// Those of the live entries.
    pub fn of(albums: &[&Album]) -> Self {
        let mut prefixes = Vec::with_capacity(albums.iter().map(|album| album.image_count()).sum());
        for album in albums {
            prefixes.extend(album.live.images.by_file.slots().map(|(prefix, _)| prefix));
        }
        prefixes.sort_unstable();
        let repeated = prefixes.chunk_by(u64::eq).filter(|run| run.len() > 1);
        let crowded: BTreeMap<u64, Vec<BlobHash>> = repeated
            .map(|run| (run[0], Vec::from_iter(BTreeSet::from_iter(files_with_prefix(albums, run[0])))))
            .filter(|(_, files)| files.len() > 1)
            .collect();
        prefixes.dedup();
        prefixes.extend(crowded.iter().flat_map(|(prefix, files)| files[1..].iter().map(|_| *prefix)));
        prefixes.sort_unstable();
        let mut starts = Vec::new();
        for (number, prefix) in (0..).zip(&prefixes) {
            starts.resize(bucket_of(*prefix, prefixes.len()) + 1, number);
        }
        starts.resize(bucket_of(u64::MAX, prefixes.len()) + 2, prefixes.len() as u32);
        Self { prefixes, starts, crowded }
    }

    /// How many files there are.
    pub fn count(&self) -> usize {
        self.prefixes.len()
    }

    /// A file that the albums lack gets a number too if one of theirs has its first eight bytes. That happens only by a member's
    /// design, who could as well have stated the whole hash.
    pub fn number_of(&self, file: &BlobHash) -> Option<u32> {
        let prefix = key_prefix(&file.0);
        let first = self.first_with(prefix);
        let offset = self.crowded.get(&prefix).map_or(Ok(0), |files| files.binary_search(file)).ok()?;
        (self.prefixes.get(first) == Some(&prefix)).then_some((first + offset) as u32)
    }

    /// The file with a number. It may be `None` if the file has left the albums since.
    pub fn file(&self, albums: &[&Album], number: u32) -> Option<BlobHash> {
        let prefix = *self.prefixes.get(number as usize)?;
        match self.crowded.get(&prefix) {
            Some(files) => files.get(number as usize - self.first_with(prefix)).copied(),
            None => files_with_prefix(albums, prefix).next(),
        }
    }

    fn first_with(&self, prefix: u64) -> usize {
        let bucket = bucket_of(prefix, self.count());
        let [start, end] = [bucket, bucket + 1].map(|bucket| self.starts[bucket] as usize);
        start + self.prefixes[start..end].partition_point(|other| *other < prefix)
    }
}

fn bucket_of(prefix: u64, file_count: usize) -> usize {
    (((prefix >> 32) * (file_count / BUCKET_FILES) as u64) >> 32) as usize
}

fn files_with_prefix(albums: &[&Album], prefix: u64) -> impl Iterator<Item = BlobHash> {
    albums.iter().flat_map(move |album| {
        let entries = album.live.images.by_file.range_of_prefix(prefix, &from_the_first);
        entries.map(|entry| album.graph.packed(entry).file())
    })
}
