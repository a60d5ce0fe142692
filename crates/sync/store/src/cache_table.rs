//! Tables of what was worked out from files, by the file's hash. Each is a file `index/NAME` in the home, and can be deleted at any
//! time, also while it is in use. The caller decides what a value means.
//!
//! A table is a row of *slots* of one size, in no order. A slot whose checksum is wrong is free:
//!
//! ```text
//! hash (32 bytes) | length of the value (2) | value, filled up with zeros | CRC-32 of all that (4)
//! ```
//!
//! So damage, or a crash in a write, costs only the values that it hits, and nothing needs a sync. It is not SQLite because a
//! removed value must be gone: here it is overwritten in the only place where it ever was.

use std::collections::HashMap;
use std::fs::{self, File};
use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::SystemTime;

use parking_lot::{Mutex, MutexGuard};
use platform::disk::{file_id, open_file_id, read_exact_at, write_all_at};

use crate::files::{private_dir, remove_if_there};
use crate::{Blobs, Hash, Home};

/// Name of the folder in the home.
pub(crate) const FOLDER: &str = "index";
/// Most slots that are read. A file that is longer is damaged.
const SLOTS_MAX: u32 = 1 << 24;
/// Slots that one call of the system reads in a pass.
const SLOTS_PER_READ: u32 = 256;
const LENGTH_BYTES: usize = 2;
const CHECKSUM_BYTES: usize = 4;

/// One table. Its calls block, and wait for each other; only [`CacheTable::mark`] does not. Reading never fails: what cannot be
/// read is absent.
pub struct CacheTable {
    path: PathBuf,
    value_bytes_max: u16,
    /// Keyed, so that nobody can choose two hashes that share a [`CacheTable::key`].
    hasher: RandomState,
    /// Counts writes, since a file's time is too coarse to show each.
    writes: AtomicU64,
    /// `None` until it is needed.
    directory: Mutex<Option<Directory>>,
}

/// Where the values are. It takes about 20 bytes for each.
#[derive(Default)]
struct Directory {
    /// The state of the file for which this holds.
    stamp: Stamp,
    slots: HashMap<u64, u32>,
    free_slots: Vec<u32>,
    slot_count: u32,
}

/// Changes when somebody replaces or writes a file; `None` without a file.
type Stamp = Option<(FileId, u64, Option<SystemTime>)>;
type FileId = (u64, u64);

fn stamp(file: &File) -> Stamp {
    stamp_of(open_file_id(file), file.metadata())
}

fn stamp_of(id: io::Result<FileId>, about: io::Result<fs::Metadata>) -> Stamp {
    id.ok().zip(about.ok()).map(|(id, about)| (id, about.len(), about.modified().ok()))
}

impl CacheTable {
    /// Touches nothing. The file is made by the first [`CacheTable::put`].
    pub fn new(home: &Home, name: &str, value_bytes_max: u16) -> CacheTable {
        CacheTable::at(CacheTable::folder_in(home).join(name), value_bytes_max)
    }

    /// The folder of a home's tables. No backup has it.
    pub fn folder_in(home: &Home) -> PathBuf {
        home.path().join(FOLDER)
    }

    /// As [`CacheTable::new`], for a table in a folder below that.
    pub fn at(path: PathBuf, value_bytes_max: u16) -> CacheTable {
        CacheTable {
            path,
            value_bytes_max,
            hasher: RandomState::new(),
            writes: AtomicU64::new(0),
            directory: Mutex::default(),
        }
    }

    /// A number that differs after each change, by this program or another.
    pub fn mark(&self) -> u64 {
        let stamp = stamp_of(file_id(&self.path), fs::metadata(&self.path));
        self.hasher.hash_one((self.writes.load(Ordering::Acquire), stamp))
    }

    /// Gives `read` the value of each hash, in their order.
    pub fn get<T>(&self, hashes: &[Hash], mut read: impl FnMut(&Hash, &[u8]) -> Option<T>) -> Vec<Option<T>> {
        let mut open = self.open(false).ok();
        let mut value_of = |hash: &Hash| {
            let (found, value) = open.as_mut()?.read(self.key(hash))?;
            (found == *hash).then(|| read(hash, &value))?
        };
        hashes.iter().map(&mut value_of).collect()
    }

    /// Shows `visit` each value whose hash begins with this byte.
    pub fn for_each_starting_with(&self, first_byte: u8, mut visit: impl FnMut(&Hash, &[u8])) {
        let Ok(mut open) = self.open(false) else { return };
        let keys = open.directory().slots.keys().filter(|key| key.to_be_bytes()[0] == first_byte);
        for key in keys.copied().collect::<Vec<u64>>() {
            if let Some((hash, value)) = open.read(key) {
                visit(&hash, &value);
            }
        }
    }

    /// Shows `visit` all values, in one pass over the file. It must not call this table.
    pub fn for_each(&self, mut visit: impl FnMut(&Hash, &[u8])) {
        let mut directory = self.directory.lock();
        let Ok(file) = File::open(&self.path) else { return };
        let mut count = 0;
        self.pass(&file, |_, content| {
            if let Some((hash, value)) = content {
                count += 1;
                visit(hash, value);
            }
        });
        // Damage by the disk itself leaves the stamp as it was.
        if directory.take_if(|directory| count < directory.slots.len()).is_some() {
            self.note_write();
        }
    }

    /// Stores values, each in place of the one before. Fails as a full disk does before it takes from the reserve of `blobs`.
    pub fn put(&self, values: &[(Hash, Vec<u8>)], blobs: &Blobs) -> io::Result<()> {
        if values.is_empty() {
            return Ok(());
        }
        let mut open = self.open(true)?;
        let directory = open.directory();
        let is_new = |(hash, _): &&(Hash, _)| !directory.slots.contains_key(&self.key(hash));
        let new_slots = values.iter().filter(is_new).count().saturating_sub(directory.free_slots.len());
        blobs.require_room((new_slots * self.slot_bytes()) as u64)?;
        for (hash, value) in values {
            let (bytes, directory) = (self.encode(hash, value)?, open.directory());
            let slot = directory.slots.get(&self.key(hash)).copied().or_else(|| directory.free_slots.pop());
            let slot = slot.unwrap_or(directory.slot_count);
            directory.slots.insert(self.key(hash), slot);
            directory.slot_count = directory.slot_count.max(slot + 1);
            open.write(slot, &bytes)?;
        }
        open.note_own_writes();
        Ok(())
    }

    /// Replaces the values of these hashes, as far as they have any, by what `change` makes of them.
    pub fn change(
        &self,
        hashes: &[Hash],
        change: impl Fn(&Hash, &[u8]) -> Option<Vec<u8>>,
    ) -> io::Result<()> {
        if hashes.is_empty() {
            return Ok(());
        }
        let mut open = self.open(true)?;
        for key in hashes.iter().map(|hash| self.key(hash)) {
            let changed = open.read(key).and_then(|(hash, value)| Some((hash, change(&hash, &value)?)));
            if let Some(((hash, value), slot)) = changed.zip(open.directory().slots.get(&key).copied()) {
                open.write(slot, &self.encode(&hash, &value)?)?;
            }
        }
        open.note_own_writes();
        Ok(())
    }

    /// Overwrites the values of these hashes, and returns when that is on the disk. Where that fails, as on a full disk that copies
    /// what is written, the whole table is deleted.
    pub fn remove(&self, hashes: &[Hash]) -> io::Result<()> {
        if hashes.is_empty() || !self.path.is_file() {
            return Ok(());
        }
        self.overwrite(hashes).or_else(|_| remove_if_there(&self.path).map(drop))
    }

    fn overwrite(&self, hashes: &[Hash]) -> io::Result<()> {
        let (mut open, mut has_written) = (self.open(true)?, false);
        for hash in hashes {
            has_written |= open.wipe(self.key(hash))?;
        }
        open.note_own_writes();
        if has_written { platform::disk::sync_data(&open.file) } else { Ok(()) }
    }

    /// Frees the memory that makes lookups quick. The next one takes a pass over the file.
    pub fn rest(&self) {
        if let Some(mut directory) = self.directory.try_lock() {
            *directory = None;
        }
    }

    /// Deletes all tables of the home but these.
    pub fn remove_all_but(kept: &[&CacheTable]) -> io::Result<()> {
        let entries = kept.first().and_then(|table| fs::read_dir(table.folder()).ok()).into_iter().flatten();
        for path in entries.flatten().map(|entry| entry.path()).filter(|path| path.is_file()) {
            if kept.iter().all(|table| table.path != path) {
                remove_if_there(&path)?;
            }
        }
        Ok(())
    }

    fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    fn note_write(&self) {
        self.writes.fetch_add(1, Ordering::Release);
    }

    /// A quarter of a hash's size in memory. It begins with the hash's first byte.
    fn key(&self, hash: &Hash) -> u64 {
        u64::from(hash[0]) << 56 | self.hasher.hash_one(hash) >> 8
    }

    fn slot_bytes(&self) -> usize {
        size_of::<Hash>() + LENGTH_BYTES + usize::from(self.value_bytes_max) + CHECKSUM_BYTES
    }

    fn offset(&self, slot: u32) -> u64 {
        u64::from(slot) * self.slot_bytes() as u64
    }

    fn encode(&self, hash: &Hash, value: &[u8]) -> io::Result<Vec<u8>> {
        let length = u16::try_from(value.len()).ok().filter(|length| *length <= self.value_bytes_max);
        let mut slot = [hash, &length.ok_or(io::ErrorKind::InvalidInput)?.to_le_bytes()[..], value].concat();
        slot.resize(self.slot_bytes() - CHECKSUM_BYTES, 0);
        slot.extend(crc32fast::hash(&slot).to_le_bytes());
        Ok(slot)
    }

    /// Shows `visit` each slot with its content, and returns their number.
    fn pass(&self, file: &File, mut visit: impl FnMut(u32, Option<(&Hash, &[u8])>)) -> u32 {
        let whole_slots = file.metadata().map_or(0, |about| about.len()) / self.slot_bytes() as u64;
        let (count, mut bytes) = (whole_slots.min(SLOTS_MAX.into()) as u32, Vec::new());
        for first in (0..count).step_by(SLOTS_PER_READ as usize) {
            bytes.resize(SLOTS_PER_READ.min(count - first) as usize * self.slot_bytes(), 0);
            if read_exact_at(file, &mut bytes, self.offset(first)).is_err() {
                bytes.fill(0);
            }
            (first..).zip(bytes.chunks(self.slot_bytes())).for_each(|(slot, it)| visit(slot, decode(it)));
        }
        count
    }

    /// Opens the file anew for each call, as it may have been deleted.
    fn open(&self, to_write: bool) -> io::Result<OpenTable<'_>> {
        let mut directory = self.directory.lock();
        let file = if to_write { self.open_to_write()? } else { File::open(&self.path)? };
        let stamp = stamp(&file);
        directory.take_if(|directory| directory.stamp != stamp);
        if directory.is_none() {
            *directory = Some(self.read_directory(&file, stamp));
        }
        Ok(OpenTable { table: self, file, directory })
    }

    fn open_to_write(&self) -> io::Result<File> {
        let open = || platform::private::file().read(true).create(true).truncate(false).open(&self.path);
        open().or_else(|_| {
            // The folder is missing, or something else stands in its place or in the file's.
            let _ = (platform::scratch::remove_file(self.folder()), fs::remove_dir(&self.path));
            private_dir(self.folder())?;
            open()
        })
    }

    fn read_directory(&self, file: &File, stamp: Stamp) -> Directory {
        let (mut slots, mut free_slots) = (HashMap::new(), Vec::new());
        let slot_count = self.pass(file, |slot, content| match content {
            Some((hash, _)) => free_slots.extend(slots.insert(self.key(hash), slot)),
            None => free_slots.push(slot),
        });
        // The first are filled first.
        free_slots.reverse();
        Directory { stamp, slots, free_slots, slot_count }
    }
}

/// The hash and the value in a slot; `None` if it is free.
fn decode(slot: &[u8]) -> Option<(&Hash, &[u8])> {
    let (content, checksum) = slot.split_last_chunk()?;
    let (hash, rest) = content.split_first_chunk()?;
    let (length, value) = rest.split_first_chunk()?;
    let value = value.get(..usize::from(u16::from_le_bytes(*length)))?;
    (crc32fast::hash(content) == u32::from_le_bytes(*checksum)).then_some((hash, value))
}

/// A table during one call.
struct OpenTable<'a> {
    table: &'a CacheTable,
    file: File,
    directory: MutexGuard<'a, Option<Directory>>,
}

impl OpenTable<'_> {
    fn directory(&mut self) -> &mut Directory {
        self.directory.get_or_insert_default()
    }

    fn read(&mut self, key: u64) -> Option<(Hash, Vec<u8>)> {
        let slot = *self.directory().slots.get(&key)?;
        let mut bytes = vec![0; self.table.slot_bytes()];
        read_exact_at(&self.file, &mut bytes, self.table.offset(slot)).ok()?;
        decode(&bytes).map(|(hash, value)| (*hash, value.to_vec()))
    }

    /// Until [`OpenTable::note_own_writes`] the directory counts as stale, so after an error it is read again.
    fn write(&mut self, slot: u32, bytes: &[u8]) -> io::Result<()> {
        self.directory().stamp = None;
        let result = write_all_at(&self.file, bytes, self.table.offset(slot));
        self.table.note_write();
        result
    }

    /// Returns whether there was a value.
    fn wipe(&mut self, key: u64) -> io::Result<bool> {
        let Some(slot) = self.directory().slots.remove(&key) else { return Ok(false) };
        self.directory().free_slots.push(slot);
        self.write(slot, &vec![0; self.table.slot_bytes()]).map(|()| true)
    }

    fn note_own_writes(&mut self) {
        self.directory().stamp = stamp(&self.file);
    }
}
