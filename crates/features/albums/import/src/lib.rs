//! Imports photos and videos from files. The command `add-image` calls these steps in order, and then makes the album's entries:
//!
//! | step | function | gives for each file |
//! |---|---|---|
//! | search folders | [`find_files`] | [`FoundPath`] |
//! | read and hash a group of files | [`Import::read_group`] | [`ReadFile`] |
//! | decode, and make the preview | [`Import::check_file`] | [`ImportedFile`] |
//! | store the group's bytes | [`store_files`] | |
//!
//! A file that fails in a step becomes a [`FailedFile`], and the others go on. The first three steps have a module each; this file
//! has the last one, and what the steps share. A long video is never in memory: see `film`.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod checking;
pub(crate) mod dating;
mod exclusions;
mod file_state;
mod finding;
mod libraries;
pub mod library;
mod own_folders;
pub mod poster;
mod reading;
mod side_files;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crdt::id::{AlbumId, BlobHash};
use decoder::Series;
use decoder::explain::ExplainedError as _;
use messages::{Cause, Code, Failure};
use node::images::film;
use serde::{Deserialize, Serialize};

use crate::library::WordsReader;
use node::common::blocking;
use node::run::{Handle, clock_ms};

pub use checking::CheckedFile;
pub use exclusions::{EXCLUDED, Exclusions, exclusion_doubts};
pub(crate) use finding::judge_by_name;
pub use finding::{
    FolderEntry, JudgedFile, count_left_out_pictures, judge_entry, judge_file, list_unopened_files,
    refusal_of_folder,
};
pub use finding::{FoundPath, IMAGE_ENDINGS, find_files};
pub(crate) use libraries::library_around;
pub use libraries::{APPLE_LIBRARY, APPLE_LIBRARY_HINT, LIBRARY_WARNING};
pub(crate) use own_folders::own_folders_among;
pub use own_folders::{
    ALBUM_ID_LABEL, ALBUM_MARK, ALBUM_TEXT, EXPORT_LABEL, OWN_FOLDER, OWN_FOLDER_HINT, PAGE, PAGE_FILES,
    PAGE_MARK_START, REMOVED_FOLDER, TREE_MARK, is_own_folder,
};
pub use reading::{GROUP_BYTES, GROUP_FILES, ReadFile, UncheckedFile};
pub use store::is_left_by_system;

/// Files on their way into one album.
pub struct Import {
    handle: Handle,
    album: AlbumId,
    /// The entry's name, if it is not to be the file's. Then an entry is made even if the album has the same bytes already.
    name: Option<String>,
    /// Whether to remove the location where photos were taken before anything is stored.
    strip_gps: bool,
    /// Whether a picture whose end is missing counts as still being copied if it was written lately.
    awaits_paused_copies: bool,
    /// Whether the files are only checked, and nothing is stored.
    is_dry_run: bool,
    /// When they are added, milliseconds since 1970.
    added_ms: u64,
    /// Decodes the pictures of this import, in child processes.
    decoders: Series,
    unwanted: UnwantedFiles,
    films: film::FilmCopier,
    frames: BTreeMap<PathBuf, Vec<u8>>,
    words: Arc<WordsReader>,
}

/// Files that an import leaves out, because they were removed from the album.
#[derive(Default)]
pub struct UnwantedFiles {
    pub hashes: Arc<BTreeSet<BlobHash>>,
    /// Files that are imported whatever their hash is.
    pub except: BTreeSet<PathBuf>,
}

impl Import {
    /// Locations are removed if the caller asks for that, and in any case if the setting `strip_gps` is on.
    pub async fn new(handle: &Handle, album: AlbumId, name: Option<String>, strip_gps: bool) -> Import {
        let strip_gps = strip_gps || handle.strip_gps.is_on().await;

        let decoders = handle.decoder.series();
        let unwanted = UnwantedFiles::default();
        let (handle, films) = (handle.clone(), film::FilmCopier::default());
        let words = Arc::default();
        Import {
            handle,
            album,
            name,
            strip_gps,
            awaits_paused_copies: false,
            is_dry_run: false,
            added_ms: clock_ms(),
            decoders,
            unwanted,
            films,
            frames: BTreeMap::new(),
            words,
        }
    }

    /// The same import, which leaves the words of its files with this reader.
    pub fn with_words(self, words: Arc<WordsReader>) -> Import {
        Import { words, ..self }
    }

    /// The same import, which reports how far it is within a film, and stops there when the receiver is closed.
    pub fn reporting_to(mut self, progress_sender: &node::ProgressSender) -> Import {
        self.films.progress_sender = Some(progress_sender.clone());
        self
    }

    /// The same import, with a picture of some films, by their paths. It becomes the preview if ffmpeg makes none.
    pub fn with_frames(self, frames: BTreeMap<PathBuf, Vec<u8>>) -> Import {
        Import { frames, ..self }
    }

    /// The same import, for a caller that tries again later if a file may still be being copied.
    pub fn awaiting_paused_copies(self, awaits_paused_copies: bool) -> Import {
        Import { awaits_paused_copies, ..self }
    }

    /// The same import, which stores nothing if this is true.
    pub fn with_dry_run(self, is_dry_run: bool) -> Import {
        Import { is_dry_run, ..self }
    }

    pub fn is_dry_run(&self) -> bool {
        self.is_dry_run
    }

    /// The same import, without these files.
    pub fn without(self, unwanted: UnwantedFiles) -> Import {
        Import { unwanted, ..self }
    }
}

/// The result of an import for one file.
pub enum ImportedFile {
    New(Box<CheckedFile>),
    /// The album has its bytes already, and they are stored here undamaged. So the picture was not decoded.
    Known(KnownFile),
    /// It is one of the [`UnwantedFiles`].
    Unwanted(PathBuf, BlobHash),
}

/// A file whose bytes the album has already.
pub struct KnownFile {
    pub path: PathBuf,
    pub hash: BlobHash,
    /// The entry's name.
    pub name: String,
}

/// Stores the bytes of all checked files, and returns once they are on the disk. If one fails, the others are still stored.
pub async fn store_files(handle: &Handle, results: &mut [Result<ImportedFile, FailedFile>]) {
    // For each blob to store, the position of the file in `results` to which it belongs.
    let mut positions = Vec::new();
    let (mut new_blobs, mut films) = (Vec::new(), Vec::new());
    for (position, result) in results.iter_mut().enumerate() {
        if let Ok(ImportedFile::New(file)) = result {
            for bytes in std::mem::take(&mut file.bytes) {
                // A preview is not worth the attempt to clone it from the file.
                let is_original = bytes.len() as u64 == file.image.size;
                positions.push(position);
                new_blobs.push((bytes, is_original.then(|| file.path.clone())));
            }
            films.extend(file.film.take().map(|film| (position, film)));
        }
    }
    let blobs = handle.blobs.clone();
    let store_all = move || {
        let films = films.into_iter().map(|(position, film)| (position, blobs.store_staged(film)));
        positions.into_iter().zip(blobs.import_or_clone(new_blobs)).chain(films).collect::<Vec<_>>()
    };
    for (position, stored) in blocking(store_all).await {
        if let (Err(error), Ok(ImportedFile::New(file))) = (stored, &results[position]) {
            results[position] = Err(file_failure(&file.path, error.failure()));
        }
    }
}

/// Reads places and cameras of files that were just stored, while the system still has them in memory. Else the first search would
/// wait until the disk has given each again.
pub async fn index_files(handle: &Handle, results: &[Result<ImportedFile, FailedFile>]) {
    let hash =
        |file: &ImportedFile| if let ImportedFile::New(file) = file { Some(file.image.hash) } else { None };
    let files = results.iter().flatten().filter_map(hash).collect();
    Box::pin(search_index::index::read_cameras_of(handle, files)).await;
}

/// A file that did not become an entry, and why.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FailedFile {
    pub path: String,
    pub code: Code,
    pub message: String,
    pub hint: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Box<Cause>>,
}

/// The message does not name the file, as the path is shown beside it.
pub fn failed_file(path: &Path, code: Code, message: String, hint: &str) -> FailedFile {
    FailedFile { path: path.display().to_string(), code, message, hint: hint.into(), cause: None }
}

/// As [`failed_file`], with the cause of the failure.
pub fn file_failure(path: &Path, failure: Failure) -> FailedFile {
    let cause = failure.cause().cloned().map(Box::new);
    FailedFile { cause, ..failed_file(path, failure.code, failure.message, &failure.hint) }
}

fn hash_of(bytes: &[u8]) -> BlobHash {
    BlobHash(*blake3::hash(bytes).as_bytes())
}
