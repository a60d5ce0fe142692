//! Keeps the previews that this machine has made in place of outdated ones (`poster::renewing`). Each is a file in the folder
//! `index/previews`, named by the hash of its original. A table there lists all originals that were examined.

use std::collections::HashSet;
use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;

use crate::Finding;
use crdt::id::BlobHash;
use messages::Failure;
use store::{Blobs, CacheTable, Home};

use super::write_failure;
use node::common::blocking;
use node::purge::forget_if_purged;
use node::run::Handle;

/// The value in the table for an original that has got a new preview.
const RENEWED: u8 = 1;
/// The value for one whose preview is right. Earlier releases wrote 0, but did not look at colour spaces, so that does not count.
const UP_TO_DATE: u8 = 2;

/// All calls block.
pub struct RenewedPreviews {
    folder: PathBuf,
    /// It is emptied at each start, so a crash leaves no picture that a purge would miss.
    temporary_folder: PathBuf,
    examined: CacheTable,
}

impl RenewedPreviews {
    pub(super) fn new(home: &Home) -> RenewedPreviews {
        let folder = CacheTable::folder_in(home).join("previews");
        RenewedPreviews {
            examined: CacheTable::at(folder.join("examined"), 1),
            temporary_folder: home.path().join("tmp"),
            folder,
        }
    }

    fn path(&self, file: &BlobHash) -> PathBuf {
        self.folder.join(file.hex())
    }

    /// The originals that need no further look. One whose new preview was lost is not among them.
    pub fn examined_files(&self) -> HashSet<BlobHash> {
        let mut files = HashSet::new();
        self.examined.for_each(|hash, value| {
            let file = BlobHash(*hash);
            if value == [UP_TO_DATE] || (value == [RENEWED] && self.path(&file).is_file()) {
                files.insert(file);
            }
        });
        files
    }

    fn put(&self, file: &BlobHash, preview: Option<&[u8]>, blobs: &Blobs) -> io::Result<()> {
        platform::private::folder().recursive(true).create(&self.folder)?;
        let value = if preview.is_some() { RENEWED } else { UP_TO_DATE };
        self.examined.put(&[(file.0, vec![value])], blobs)?;

        let Some(preview) = preview else { return Ok(()) };
        blobs.require_room(preview.len() as u64)?;
        let mut temporary = platform::disk::temp_file(&self.temporary_folder)?;
        temporary.write_all(preview)?;
        platform::disk::sync_data(temporary.as_file())?;
        platform::disk::persist(temporary, &self.path(file))
    }

    /// Removes all traces of the originals that are not wanted.
    pub fn retain(&self, is_wanted: impl Fn(&BlobHash) -> bool) -> io::Result<()> {
        let entries = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        let mut files: Vec<_> =
            entries.filter_map(|entry| BlobHash::from_hex(entry.file_name().to_str()?)).collect();
        self.examined.for_each(|hash, _| files.push(BlobHash(*hash)));

        files.retain(|file| !is_wanted(file));
        self.forget(&files)
    }

    pub(super) fn forget(&self, files: &[BlobHash]) -> io::Result<()> {
        if !self.folder.is_dir() {
            return Ok(());
        }
        for path in files.iter().map(|file| self.path(file)).filter(|path| path.is_file()) {
            platform::scratch::remove_file(path)?;
        }
        self.examined.remove(&Vec::from_iter(files.iter().map(|file| file.0)))
    }
}

/// The file that is shown in place of the album's preview of an original, if there is one.
pub fn renewed_preview(handle: &Handle, file: &BlobHash) -> Option<PathBuf> {
    Some(handle.feature::<Finding>().index.previews.path(file)).filter(|path| path.is_file())
}

/// Notes that an original was examined, and keeps its new preview if it has got one.
pub async fn keep_renewed_preview(
    handle: &Handle,
    file: BlobHash,
    preview: Option<Vec<u8>>,
) -> Result<(), Failure> {
    let handle = handle.clone();
    blocking(move || {
        let result = handle.feature::<Finding>().index.previews.put(&file, preview.as_deref(), &handle.blobs);
        forget_if_purged(&handle, vec![file]);
        result.map_err(write_failure)
    })
    .await
}
