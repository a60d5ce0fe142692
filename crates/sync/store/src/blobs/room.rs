//! Keeps images from filling the disk to its last byte. The database needs room for every edit, also for one that removes an
//! image. So [`Blobs::open_with_reserve`] refuses imports and downloads that would leave less than a *reserve* free.
//!
//! The system does not tell how much of a quota is left. There only the database's own reserve (`db/ballast.rs`) helps.

use std::path::Path;
use std::{fs, io};

use crate::Home;
use crate::blobs::paths::BlobPaths;
use crate::blobs::{Blobs, CHUNK_BYTES};
use crate::files;

/// Bytes that images leave free. SQLite's log grows to 16 MiB, and copying it into the database may take as much again.
const RESERVE_BYTES: u64 = 32 * 1024 * 1024;
/// On a small disk the reserve is at most this share of it: 1/4.
const RESERVE_DIVISOR: u64 = 4;

/// Bytes beyond the reserve that originals leave free, for previews and other programs, unless somebody asks for the file.
const SPARE_BYTES: u64 = 2_000_000_000;
/// On a small disk that is at most this share of it: 1/10.
const SPARE_DIVISOR: u64 = 10;

/// What fits on the disk now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Room {
    /// Not even edits.
    Nothing,
    /// Edits, but no images.
    Edits,
    /// Edits, and this many bytes of images.
    Images(u64),
}

impl Blobs {
    /// As [`Blobs::open`], for a home whose database must stay writable.
    pub fn open_with_reserve(home: &Home) -> Blobs {
        let mut blobs = Blobs::open(home);
        let total_bytes = files::disk_space(home.path()).map_or(0, |space| space.total_bytes);
        blobs.paths.reserve_bytes = RESERVE_BYTES.min(total_bytes / RESERVE_DIVISOR);
        blobs
    }

    /// What fits according to the system, which leaves quotas out.
    pub fn room(&self) -> Room {
        let free_bytes = self.paths.free_bytes();
        match free_bytes.saturating_sub(self.paths.reserve_bytes) {
            _ if free_bytes < CHUNK_BYTES as u64 => Room::Nothing,
            bytes if bytes < CHUNK_BYTES as u64 => Room::Edits,
            bytes => Room::Images(bytes),
        }
    }

    /// Fails as a full disk does if writing `bytes` elsewhere in the home would take from the reserve.
    pub fn require_room(&self, bytes: u64) -> io::Result<()> {
        self.paths.require_room(bytes)
    }

    /// Bytes of the disk that originals may take by themselves.
    pub fn room_for_originals(&self) -> u64 {
        files::disk_space(&self.paths.tmp()).map_or(u64::MAX, |space| {
            let spare_bytes = SPARE_BYTES.min(space.total_bytes / SPARE_DIVISOR);
            space.free_bytes.saturating_sub(self.paths.reserve_bytes + spare_bytes)
        })
    }

    /// Bytes of all files in the home. Looks at each, which takes some microseconds.
    pub fn home_bytes(&self) -> u64 {
        self.other_bytes() + self.total_bytes().unwrap_or(0)
    }

    /// Bytes of the home's files that are no blobs. The homes of a household's people do not count.
    pub fn other_bytes(&self) -> u64 {
        let blobs = self.paths.blobs();
        let mut left_out = vec![blobs.as_path()];
        left_out.extend(self.paths.household_folder());

        blobs.parent().map_or(0, |home| bytes_in(home, &left_out))
    }

    /// As [`Blobs::room`], but also writes a temporary file, to notice a quota that is used up.
    pub fn try_room(&self) -> Room {
        let room = self.room();
        if room == Room::Nothing {
            return room;
        }
        // Zeros would take no room on a file system that compresses.
        let mut noise = vec![0; CHUNK_BYTES];
        blake3::Hasher::new().finalize_xof().fill(&mut noise);
        match self.paths.temp_with(&noise) {
            Err(error) if files::is_full(&error) => Room::Nothing,
            _ => room,
        }
    }
}

fn bytes_in(folder: &Path, left_out: &[&Path]) -> u64 {
    let entries = files::entries(folder).filter(|entry| !left_out.contains(&entry.path().as_path()));
    let bytes_of = |entry: fs::DirEntry| match entry.metadata() {
        Ok(about) if about.is_dir() => bytes_in(&entry.path(), left_out),
        about => about.map_or(0, |about| about.len()),
    };
    entries.map(bytes_of).sum()
}

impl BlobPaths {
    /// Fails as a full disk does if writing `bytes` would take from the reserve.
    pub(super) fn require_room(&self, bytes: u64) -> io::Result<()> {
        let fits = bytes == 0 || self.reserve_bytes == 0 || self.free_bytes() >= bytes + self.reserve_bytes;
        if fits { Ok(()) } else { Err(io::ErrorKind::StorageFull.into()) }
    }

    fn free_bytes(&self) -> u64 {
        files::disk_space(&self.tmp()).map_or(u64::MAX, |space| space.free_bytes)
    }
}
