//! One table of the index: for each file a value, and where that came from. [`store::CacheTable`] keeps the bytes of a row:
//!
//! ```text
//! source: 0 own, 1 checked, 2 unchecked (1 byte) | the member's device, or zeros (32) | whether a value follows (1) | value
//! ```
//!
//! All calls but `mark` block.

use std::io;
use std::marker::PhantomData;

use crdt::id::{BlobHash, PublicKey};
use crdt::{Album, FileNumbers};
use messages::Failure;
use parking_lot::Mutex;
use store::{Blobs, CacheTable, Hash, Home};

use super::{Kind, write_failure};
use node::photos::scope::files_of;

/// Bytes of a row before its value.
const HEAD_BYTES: usize = 34;
/// For more files than this, one pass over a table is quicker than a lookup of each.
const LOOKUPS_MAX: usize = 1024;

/// What a table holds.
pub trait Value: Sized {
    const KIND: Kind;
    const BYTES_MAX: usize;

    fn to_bytes(&self) -> Vec<u8>;

    /// Checks the bytes, which may be a member's.
    fn from_bytes(bytes: &[u8]) -> Option<Self>;
}

/// Who has made a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    Own,
    /// A member's device, of whose values a sample was made here too.
    Checked(PublicKey),
    Unchecked(PublicKey),
}

#[derive(Debug, Clone, PartialEq)]
pub struct Row<T> {
    pub file: BlobHash,
    /// `None`: it was tried here and gave nothing, as with a file that cannot be decoded or the fingerprint of a flat picture.
    pub value: Option<T>,
    pub source: Source,
}

impl<T> Row<T> {
    pub(super) fn map<U>(self, convert: impl FnOnce(T) -> Option<U>) -> Row<U> {
        Row { file: self.file, value: self.value.and_then(convert), source: self.source }
    }
}

pub struct Table<T>(Rows, PhantomData<fn() -> T>);

impl<T: Value> Table<T> {
    pub(super) fn new(home: &Home, name: &str) -> Self {
        let stored = CacheTable::new(home, name, (HEAD_BYTES + T::BYTES_MAX) as u16);
        Table(Rows { stored, writing: Mutex::default() }, PhantomData)
    }

    pub(super) fn rows(&self) -> &Rows {
        &self.0
    }

    /// A number that differs after each change, also if the file is deleted. Quick enough for the node's loop.
    pub fn mark(&self) -> u64 {
        self.0.stored.mark()
    }

    /// The row of each file, in their order.
    pub fn get(&self, files: &[BlobHash]) -> Vec<Option<Row<T>>> {
        self.0.get(files, |row| row.map(T::from_bytes))
    }

    /// Shows `visit` the rows of all albums. It must not call this table.
    pub fn for_each(&self, mut visit: impl FnMut(Row<T>)) {
        self.0.for_each(|row| visit(row.map(T::from_bytes)));
    }

    /// The same for the rows of some files, which are sorted. `visit` also gets the file's place among them.
    pub(crate) fn for_each_of(&self, files: &[BlobHash], mut visit: impl FnMut(usize, Row<T>)) {
        self.0.for_each_of(files, |place, row| visit(place, row.map(T::from_bytes)));
    }

    /// The same for the files of some albums, with their numbers.
    pub(crate) fn for_each_in(
        &self,
        albums: &[&Album],
        numbers: &FileNumbers,
        mut visit: impl FnMut(usize, Row<T>),
    ) {
        self.0.for_each_in(albums, numbers, |number, row| visit(number, row.map(T::from_bytes)));
    }

    /// The rows of the files whose hashes begin with this byte.
    pub(crate) fn starting_with(&self, first_byte: u8) -> Vec<Row<T>> {
        let mut rows = Vec::new();
        let add =
            |file: &Hash, bytes: &[u8]| rows.extend(decode(file, bytes).map(|it| it.map(T::from_bytes)));
        self.0.stored.for_each_starting_with(first_byte, add);
        rows
    }

    pub fn remove(&self, files: &[BlobHash]) -> Result<(), Failure> {
        self.0.stored.remove(&hashes(files)).map_err(write_failure)
    }

    /// Removes all that came from a device.
    pub(crate) fn remove_from(&self, device: PublicKey) -> Result<(), Failure> {
        self.0.remove_where(|row| [Source::Checked(device), Source::Unchecked(device)].contains(&row.source))
    }

    /// Marks all that came from a device as checked.
    pub(crate) fn note_checked(&self, device: PublicKey) -> Result<(), Failure> {
        let _writing = self.0.writing.lock();
        let files = self.0.hashes_where(|row| row.source == Source::Unchecked(device));
        let checked = |file: &Hash, bytes: &[u8]| {
            Some(encode(&Row { source: Source::Checked(device), ..decode(file, bytes)? }))
        };
        self.0.stored.change(&files, checked).map_err(write_failure)
    }
}

/// A table whose values are plain bytes.
pub(super) struct Rows {
    stored: CacheTable,
    /// Held from reading rows to writing what depends on them.
    writing: Mutex<()>,
}

impl Rows {
    pub(super) fn stored(&self) -> &CacheTable {
        &self.stored
    }

    fn get<U>(&self, files: &[BlobHash], mut read: impl FnMut(Row<&[u8]>) -> U) -> Vec<Option<U>> {
        self.stored.get(&hashes(files), |file, bytes| decode(file, bytes).map(&mut read))
    }

    fn for_each(&self, mut visit: impl FnMut(Row<&[u8]>)) {
        self.stored.for_each(|file, bytes| decode(file, bytes).into_iter().for_each(&mut visit));
    }

    pub(super) fn for_each_of(&self, files: &[BlobHash], mut visit: impl FnMut(usize, Row<&[u8]>)) {
        let visit_if_among = |row: Row<&[u8]>| {
            if let Ok(place) = files.binary_search(&row.file) {
                visit(place, row);
            }
        };
        if files.len() > LOOKUPS_MAX {
            self.for_each(visit_if_among)
        } else {
            drop(self.get(files, visit_if_among))
        }
    }

    pub(super) fn for_each_in(
        &self,
        albums: &[&Album],
        numbers: &FileNumbers,
        mut visit: impl FnMut(usize, Row<&[u8]>),
    ) {
        if numbers.count() <= LOOKUPS_MAX {
            return self.for_each_of(&files_of(albums), visit);
        }
        self.for_each(|row| {
            if let Some(number) = numbers.number_of(&row.file) {
                visit(number as usize, row);
            }
        });
    }

    pub(super) fn put(&self, rows: Vec<Row<Vec<u8>>>, blobs: &Blobs) -> io::Result<()> {
        let _writing = self.writing.lock();
        let files: Vec<BlobHash> = rows.iter().map(|row| row.file).collect();
        let ranks = self.get(&files, |old| rank(&old));
        let better = rows.iter().zip(ranks).filter(|(row, old)| Some(rank(row)) >= *old);
        self.stored.put(&better.map(|(row, _)| (row.file.0, encode(row))).collect::<Vec<_>>(), blobs)
    }

    pub(super) fn remove_where(&self, is_meant: impl Fn(&Row<&[u8]>) -> bool) -> Result<(), Failure> {
        let _writing = self.writing.lock();
        self.stored.remove(&self.hashes_where(is_meant)).map_err(write_failure)
    }

    fn hashes_where(&self, is_meant: impl Fn(&Row<&[u8]>) -> bool) -> Vec<Hash> {
        let mut found = Vec::new();
        self.for_each(|row| found.extend(is_meant(&row).then_some(row.file.0)));
        found
    }
}

/// A row replaces those of its own rank and below: any value is better than none, and an own one is best.
fn rank<T>(row: &Row<T>) -> (bool, bool) {
    (row.value.is_some(), row.source == Source::Own)
}

fn hashes(files: &[BlobHash]) -> Vec<Hash> {
    files.iter().map(|file| file.0).collect()
}

fn encode(row: &Row<impl AsRef<[u8]>>) -> Vec<u8> {
    let (source, device) = match row.source {
        Source::Own => (0, [0; 32]),
        Source::Checked(device) => (1, device.0),
        Source::Unchecked(device) => (2, device.0),
    };
    let value = row.value.as_ref().map(AsRef::as_ref);
    [&[source][..], &device, &[value.is_some().into()], value.unwrap_or_default()].concat()
}

fn decode<'a>(file: &Hash, bytes: &'a [u8]) -> Option<Row<&'a [u8]>> {
    let ([source, device @ .., has_value], value) = bytes.split_first_chunk::<HEAD_BYTES>()?;
    let source = match source {
        0 => Source::Own,
        1 => Source::Checked(PublicKey(*device)),
        _ => Source::Unchecked(PublicKey(*device)),
    };
    Some(Row { file: BlobHash(*file), value: (*has_value != 0).then_some(value), source })
}
