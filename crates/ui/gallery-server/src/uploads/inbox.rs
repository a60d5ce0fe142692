//! The folder `uploads/` of the home. Unlike `tmp/` it outlasts the node, so an upload goes on after a restart.
//!
//! `uploads/KEY/NAME` has the bytes of a file that have come so far. `uploads/added` has a line for each file that was added, with
//! its fingerprint and its hash in the album. By that a file is known again although the album has it without its place, or
//! although its original is not kept on this machine.

use std::collections::HashMap;
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use crdt::id::BlobHash;
use node::ids::Hex;
use platform::deleting::{Permit, Reason};
use tokio::sync::{Mutex, Semaphore};

use crate::limits::{UNFINISHED_UPLOAD_KEEP_TIME, UNFINISHED_UPLOADS_MAX, UPLOAD_PIECES_AT_ONCE_MAX};

/// A sender is told "added" only when the album has the file, so nobody relies on the copy here.
const NOT_ACKNOWLEDGED: Permit = Permit::because(Reason::NoOriginal);

/// Size of the list of added files at which its older half is dropped, in bytes. A line has about 140.
const ADDED_BYTES_MAX: u64 = 32 << 20;

/// Clones share their permits. All methods block.
#[derive(Clone)]
pub(crate) struct Inbox {
    folder: PathBuf,
    pub piece_permits: Arc<Semaphore>,
    /// Held while files are added, so that a request that is sent again waits for the first.
    pub adding: Arc<Mutex<()>>,
}

impl Inbox {
    pub(crate) fn open(home: &Path) -> Inbox {
        let piece_permits = Arc::new(Semaphore::new(UPLOAD_PIECES_AT_ONCE_MAX));
        let inbox = Inbox { folder: home.join("uploads"), piece_permits, adding: Arc::default() };
        inbox.delete_old(UNFINISHED_UPLOADS_MAX);
        inbox
    }

    /// Where a file for an album is received. `id` stands for its content, and `name` must come from `check_name`.
    pub(crate) fn path(&self, album: &str, id: &str, name: &str) -> PathBuf {
        let key = blake3::hash(format!("{album} {id} {name}").as_bytes());
        self.folder.join(&key.to_hex()[..32]).join(name)
    }

    pub(crate) fn received_bytes(path: &Path) -> u64 {
        path.metadata().map_or(0, |about| about.len())
    }

    pub(crate) fn free_bytes(&self) -> u64 {
        self.folder.parent().and_then(platform::disk::space).map_or(u64::MAX, |space| space.free_bytes)
    }

    /// Writes a piece durably. Two requests may write the same piece at once.
    pub(crate) fn write(&self, path: &Path, offset: u64, bytes: &[u8]) -> io::Result<()> {
        if let Some(folder) = path.parent().filter(|folder| !folder.exists()) {
            self.delete_old(UNFINISHED_UPLOADS_MAX - 1);
            platform::private::folder().recursive(true).create(folder)?;
        }
        let file = platform::private::file().write(true).create(true).truncate(false).open(path)?;
        platform::disk::write_all_at(&file, bytes, offset)?;
        platform::disk::sync_data(&file)
    }

    pub(crate) fn delete(path: &Path) {
        let _ = path.parent().map(|folder| NOT_ACKNOWLEDGED.remove_folder(folder));
    }

    /// Deletes the files of which nothing has come for too long, and the oldest beyond `count_max`.
    fn delete_old(&self, count_max: usize) {
        let last_change = |folder: &Path| {
            let file = fs::read_dir(folder).ok()?.next().and_then(Result::ok);
            file.map_or_else(|| folder.metadata(), |file| file.metadata()).ok()?.modified().ok()
        };
        let folders = fs::read_dir(&self.folder).into_iter().flatten().flatten().map(|entry| entry.path());
        let mut folders: Vec<(SystemTime, PathBuf)> =
            folders.filter_map(|it| Some((last_change(&it)?, it))).collect();
        folders.sort_unstable();
        for (index, (time, folder)) in folders.into_iter().rev().enumerate() {
            if index >= count_max || time.elapsed().is_ok_and(|age| age > UNFINISHED_UPLOAD_KEEP_TIME) {
                let _ = NOT_ACKNOWLEDGED.remove_folder(folder);
            }
        }
    }

    /// The hashes under which files with these ids were added. One may have several: with its place and without.
    pub(crate) fn added_hashes(&self, ids: &[String]) -> HashMap<String, Vec<Hex<BlobHash>>> {
        let mut hashes: HashMap<String, Vec<Hex<BlobHash>>> =
            ids.iter().map(|id| (id.clone(), Vec::new())).collect();
        let text = fs::read_to_string(self.folder.join("added")).unwrap_or_default();
        for (id, hash) in text.lines().filter_map(|line| line.split_once(' ')) {
            let Ok(hash) = hash.parse() else { continue };
            if let Some(hashes) = hashes.get_mut(id).filter(|hashes| !hashes.contains(&hash)) {
                hashes.push(hash);
            }
        }
        hashes
    }

    /// Notes pairs of id and hash. If the note is lost, the files are only sent once more.
    pub(crate) fn note_added<'a>(
        &self,
        files: impl Iterator<Item = (String, &'a Hex<BlobHash>)>,
    ) -> io::Result<()> {
        let path = self.folder.join("added");
        if Inbox::received_bytes(&path) > ADDED_BYTES_MAX {
            let bytes = fs::read(&path)?;
            fs::write(&path, &bytes[bytes.len() / 2..])?;
        }
        // Each line begins with a line end, so one that a crash has cut off spoils no other.
        let lines: String = files.map(|(id, hash)| format!("\n{id} {hash}")).collect();
        platform::private::file().append(true).create(true).open(path)?.write_all(lines.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn unfinished_files_go_by_age_and_by_number() {
        let home = tempfile::tempdir().unwrap();
        let inbox = Inbox::open(home.path());
        let minute = Duration::from_secs(60);
        let ages = [UNFINISHED_UPLOAD_KEEP_TIME + minute, UNFINISHED_UPLOAD_KEEP_TIME - minute, minute];
        let paths = ["a", "b", "c"].map(|name| inbox.path("album", "id", name));
        paths.iter().for_each(|path| inbox.write(path, 0, b"x").unwrap());
        for (path, age) in paths.iter().zip(ages) {
            fs::File::open(path).unwrap().set_modified(SystemTime::now() - age).unwrap();
        }
        for (count_max, kept) in
            [(3, [false, true, true]), (2, [false, true, true]), (1, [false, false, true])]
        {
            inbox.delete_old(count_max);
            assert_eq!(paths.each_ref().map(|path| path.exists()), kept);
        }
    }
}
