//! The second step of an import: reads a group of files into memory, removes the location from them if the user wants that, and
//! hashes them. By the hash it sorts out the files that the album has already. The others go on to `checking`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crdt::id::BlobHash;
use messages::Code;
use node::images::file_bytes::FileBytes;

use crate::file_state::{FileState, still_copied};
use crate::{FailedFile, Import, KnownFile, failed_file, file_failure, hash_of};
use node::common::blocking;
use node::images::film::Film;
use node::run::Node;

/// How many files are read and stored as one group. The disk is synced once for each group, so large groups take less
/// time.
pub const GROUP_FILES: usize = 256;
/// Bytes after which a group takes no further file. Three groups are in memory at the same time: one is being read, one
/// checked, one stored.
pub const GROUP_BYTES: usize = 24 << 20;

/// A file that was read.
pub enum ReadFile {
    Known(KnownFile),
    Unwanted(PathBuf, BlobHash),
    New(Box<UncheckedFile>),
}

/// A file that was read but not decoded yet.
pub struct UncheckedFile {
    pub(super) path: PathBuf,
    pub(super) name: String,
    /// The whole file, or the outline of a film.
    pub(super) bytes: Vec<u8>,
    pub(super) content: Content,
    /// The file's state before it was read.
    pub(super) state_before: FileState,
    /// This goes into the `CheckedFile` as it is.
    pub(super) stripped: bool,
}

pub(super) enum Content {
    Whole(BlobHash),
    /// Its hash is known only once it is copied.
    Film(Film),
}

impl UncheckedFile {
    fn hash(&self) -> Option<BlobHash> {
        match self.content {
            Content::Whole(hash) => Some(hash),
            Content::Film(_) => None,
        }
    }
}

impl Import {
    /// Reads a group of files, beginning with the one at position `first` of `paths`. It has at least one file.
    pub async fn read_group(
        self: Arc<Self>,
        paths: Arc<[PathBuf]>,
        first: usize,
    ) -> Vec<Result<ReadFile, FailedFile>> {
        let (import, paths_to_read) = (Arc::clone(&self), Arc::clone(&paths));
        let results = blocking(move || {
            let (mut results, mut group_bytes) = (Vec::new(), 0);
            for path in paths_to_read[first..].iter().take(GROUP_FILES) {
                let state = FileState::of(path);
                let result = match import.words.read(path) {
                    Ok(()) => import.read_file(path, state.clone()),
                    Err(withheld) => Err(file_failure(path, withheld.failure()).into()),
                };
                group_bytes += result.as_ref().map_or(0, |file| file.bytes.len());
                results.push((state, result));
                if group_bytes > GROUP_BYTES {
                    break;
                }
            }
            results
        });
        let mut files = Vec::new();
        for (path, (state, result)) in paths[first..].iter().zip(results.await) {
            if self.strip_gps {
                self.words.forget_place(path);
            } else if result.is_ok()
                && self.words.tells_place(path)
                && let Ok(Ok(codec::Shot { degrees: Some(own), .. })) = self.decoders.shot(path).await
            {
                self.words.compare_place(path, own);
            }
            files.push(match result {
                Ok(file) => Ok(file),
                Err(error) => {
                    let is_still_copied = error.may_be_copied && state.is_incomplete_copy(path).await;
                    Err(if is_still_copied { still_copied(path) } else { error.failed })
                }
            });
        }
        self.find_known_files(files).await
    }

    fn read_file(&self, path: &Path, state_before: FileState) -> Result<UncheckedFile, ReadError> {
        let name = self.name.clone().map_or_else(|| name_of(path), Ok)?;
        let content = FileBytes::read(&self.handle, path, self.strip_gps).map_err(|error| ReadError {
            failed: file_failure(path, error.failure),
            may_be_copied: error.may_be_copied,
        })?;

        let FileBytes { bytes, film, is_stripped: stripped } = content;
        let content = film.map_or_else(|| Content::Whole(hash_of(&bytes)), Content::Film);
        Ok(UncheckedFile { path: path.into(), name, bytes, content, state_before, stripped })
    }

    /// Finds out which files the album has already, with their bytes stored here. Damaged bytes do not count, so that adding
    /// the file again repairs them.
    async fn find_known_files(
        &self,
        files: Vec<Result<UncheckedFile, FailedFile>>,
    ) -> Vec<Result<ReadFile, FailedFile>> {
        let new_file =
            |file: UncheckedFile| match file.hash().filter(|hash| self.is_unwanted(hash, &file.path)) {
                Some(hash) => ReadFile::Unwanted(file.path, hash),
                None => ReadFile::New(Box::new(file)),
            };
        let names =
            self.names_in_album(files.iter().flatten().filter_map(UncheckedFile::hash).collect()).await;
        if names.is_empty() {
            return files.into_iter().map(|file| file.map(new_file)).collect();
        }
        let blobs = self.handle.blobs.clone();
        let keep_undamaged =
            move || names.into_iter().filter(|(hash, _)| blobs.read(&hash.0).is_ok()).collect();
        let known_names: BTreeMap<BlobHash, String> = blocking(keep_undamaged).await;
        let blobs = known_names.keys().copied().collect();
        self.handle.enqueue(move |node| node.feed(engine::Event::BlobsHere { blobs }));
        let sort_file = |file: UncheckedFile| match file.hash().and_then(|it| known_names.get_key_value(&it))
        {
            Some((hash, name)) => {
                ReadFile::Known(KnownFile { path: file.path, hash: *hash, name: name.clone() })
            }
            None => new_file(file),
        };
        files.into_iter().map(|file| file.map(sort_file)).collect()
    }

    pub(super) fn is_unwanted(&self, hash: &BlobHash, path: &Path) -> bool {
        self.unwanted.hashes.contains(hash) && !self.unwanted.except.contains(path)
    }

    /// The names under which the album has these bytes already. None if the file is to be added under a name of its own.
    pub(super) async fn names_in_album(&self, hashes: Vec<BlobHash>) -> BTreeMap<BlobHash, String> {
        let album = self.album;
        let find_names = move |node: &mut Node| {
            let album = node.engine.album(&album)?;
            let name = |hash: BlobHash| Some((hash, album.images_of_blob(&hash).into_iter().next()?.name));
            Some(hashes.into_iter().filter_map(name).collect::<BTreeMap<_, _>>())
        };
        match self.name {
            None => self.handle.with(find_names).await.ok().flatten().unwrap_or_default(),
            Some(_) => BTreeMap::new(),
        }
    }
}

/// Why a file was not read.
struct ReadError {
    failed: FailedFile,
    /// Whether the file may still be being copied, and so be complete later.
    may_be_copied: bool,
}

impl From<FailedFile> for ReadError {
    fn from(failed: FailedFile) -> ReadError {
        ReadError { failed, may_be_copied: false }
    }
}

fn name_of(path: &Path) -> Result<String, FailedFile> {
    let message = match path
        .file_name()
        .map(|name| crdt::name::image_name(&node::images::name_text::name_as_text(name)))
    {
        Some(Ok(name)) => return Ok(name),
        Some(Err(error)) => format!("cannot be an image's name: {error}"),
        None => "it has no name".to_owned(),
    };
    Err(failed_file(path, Code::Usage, message, "give it another name: \0/addImage FILE --as NAME"))
}
