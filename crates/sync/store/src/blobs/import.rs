//! Stores images that are added to an album. Each becomes a *blob*: a file that is named by the hash of its bytes.
//!
//! The `import…` methods of `Blobs` use an [`ImportGroup`], which takes many images through each step together. That needs
//! far fewer waits for the disk than one image after the other.
//!
//! 1. `write` or `copy` puts each image into a temporary file, unless its blob is here already.
//! 2. `finish` syncs all these files, renames them, and syncs their folders.
//!
//! An image that fails in one step is left out of the later ones, and does not hinder the others.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;

use tempfile::NamedTempFile;

use crate::Hash;
use crate::blobs::paths::{BlobPaths, sync_all, write_error};
use crate::blobs::verify::verify;
use crate::blobs::{BLOB_BYTES_MAX, Blob, BlobError, Blobs, StagedBlob};

/// One blob of the group.
enum ImportState {
    /// It is in `tmp/`, whole and not synced.
    Written(StagedBlob),
    /// It is stored under its name. Its folder is still to be synced.
    Named(Blob),
    Failed(BlobError),
}

/// A group that is being imported. Files that are not renamed yet when this is dropped are removed.
pub(super) struct ImportGroup<'a> {
    blobs: &'a Blobs,
    paths: &'a BlobPaths,
    states: Vec<ImportState>,
}

impl<'a> ImportGroup<'a> {
    pub(crate) fn new(blobs: &'a Blobs, len: usize) -> ImportGroup<'a> {
        ImportGroup { blobs, paths: &blobs.paths, states: Vec::with_capacity(len) }
    }

    pub(crate) fn add(&mut self, staged: StagedBlob) {
        self.states.push(ImportState::Written(staged));
    }

    /// Adds an image that is in memory to the group. `source` is the file from which it was read, if that may be cloned.
    pub(crate) fn write(&mut self, bytes: &[u8], source: Option<&Path>) {
        self.states.push(self.try_write(bytes, source).unwrap_or_else(ImportState::Failed));
    }

    /// As [`ImportGroup::write`], for the bytes of a file.
    pub(crate) fn copy(&mut self, path: &Path) {
        self.states.push(self.try_copy(path).unwrap_or_else(ImportState::Failed));
    }

    /// Whether the blob is here and good. A file of the right size may have rotted, and the bytes to be imported may
    /// be the last good ones. So the file is read, and replaced if it is not good. This costs a read when somebody
    /// imports an image again.
    fn is_here(&self, hash: &Hash, size: u64) -> bool {
        self.paths.size(hash) == Some(size) && verify(&self.paths.blob(hash), hash).is_ok()
    }

    /// The error counts the reserve as needed: else it would name fewer bytes than are free.
    fn require_room(&self, path: &Path, size: u64) -> Result<(), BlobError> {
        self.paths.require_room(size).map_err(write_error(path, size + self.paths.reserve_bytes))
    }

    fn try_write(&self, bytes: &[u8], source: Option<&Path>) -> Result<ImportState, BlobError> {
        let (hash, size) = (*blake3::hash(bytes).as_bytes(), bytes.len() as u64);
        let path = self.paths.blob(&hash);
        if size > BLOB_BYTES_MAX {
            return Err(BlobError::TooLarge { path, bytes: size });
        }
        if self.is_here(&hash, size) {
            return Ok(ImportState::Named(Blob { hash, size, was_here: true }));
        }
        self.require_room(&path, size)?;
        let temp = match source {
            Some(source) => self.clone_or_write(source, bytes, &hash),
            None => self.paths.temp_with(bytes),
        };
        let temp = temp.map_err(write_error(&path, size))?;
        Ok(ImportState::Written(StagedBlob { blob: Blob { hash, size, was_here: false }, temp, list: None }))
    }

    /// A temporary file with these bytes, which is a clone of `source` if possible.
    fn clone_or_write(&self, source: &Path, bytes: &[u8], hash: &Hash) -> io::Result<NamedTempFile> {
        let mut temp = self.paths.temp()?;
        if !platform::disk::clone_into(source, &mut temp)? {
            temp.write_all(bytes)?;
            return Ok(temp);
        }

        // The file may have changed since it was read, or the import may have removed its location.
        let has_size = temp.as_file().metadata()?.len() == bytes.len() as u64;
        if has_size && verify(temp.path(), hash).is_ok() {
            return Ok(temp);
        }
        self.paths.temp_with(bytes)
    }

    /// Copies a file into a temporary one, and hashes it on the way.
    fn try_copy(&self, path: &Path) -> Result<ImportState, BlobError> {
        let read_failed = |source| BlobError::Io { path: path.into(), source };
        // This is asked before opening the file, since opening a pipe would wait for its writer.
        if !fs::metadata(path).map_err(read_failed)?.is_file() {
            return Err(BlobError::NotAFile { path: path.into() });
        }
        let mut source = File::open(path).map_err(read_failed)?;
        let meta = source.metadata().map_err(read_failed)?;
        if meta.len() > BLOB_BYTES_MAX {
            return Err(BlobError::TooLarge { path: path.into(), bytes: meta.len() });
        }
        let staged = self.blobs.stage(&mut source, path, meta.len())?;
        Ok(match self.is_here(&staged.blob.hash, staged.blob.size) {
            true => ImportState::Named(Blob { was_here: true, ..staged.blob }),
            false => ImportState::Written(staged),
        })
    }

    /// Syncs the files, renames them and syncs the folders. Returns the results in the order in which the blobs came.
    pub(crate) fn finish(mut self) -> Vec<Result<Blob, BlobError>> {
        self.sync_files();
        self.rename_files();
        let named_blobs = self.states.iter().filter_map(|state| match state {
            ImportState::Named(blob) => Some(&blob.hash),
            ImportState::Written(..) | ImportState::Failed(_) => None,
        });
        // The folders of blobs that were here are synced too: another thread may have renamed such a blob just now,
        // and not have synced its folder yet.
        let synced = self.paths.sync_folders(named_blobs);
        let result_of = |state: ImportState| {
            let blob = match state {
                ImportState::Failed(e) => return Err(e),
                // After `rename_files` none is `Written` any more.
                ImportState::Named(blob) | ImportState::Written(StagedBlob { blob, .. }) => blob,
            };
            let Err(e) = &synced else { return Ok(blob) };
            // Each blob gets the error, which cannot be cloned.
            let same_error = io::Error::new(e.kind(), e.to_string());
            Err(write_error(&self.paths.blob(&blob.hash), blob.size)(same_error))
        };
        self.states.into_iter().map(result_of).collect()
    }

    /// Syncs the files that are written. A blob whose sync fails has failed.
    fn sync_files(&mut self) {
        let files = self.states.iter().filter_map(|state| match state {
            ImportState::Written(staged) => Some(staged.temp.as_file()),
            ImportState::Named(_) | ImportState::Failed(_) => None,
        });
        let results = sync_all(&files.collect::<Vec<&File>>());
        let written = self.states.iter_mut().filter(|state| matches!(state, ImportState::Written(..)));
        for (state, result) in written.zip(results) {
            if let (ImportState::Written(StagedBlob { blob, .. }), Err(e)) = (&*state, result) {
                *state = ImportState::Failed(write_error(&self.paths.blob(&blob.hash), blob.size)(e));
            }
        }
    }

    /// Gives each written file the name of its blob.
    fn rename_files(&mut self) {
        for state in &mut self.states {
            // A failure drops the temporary file, which removes it.
            if let ImportState::Written(StagedBlob { blob, temp, list }) = state {
                let source = self.paths.choose_source(&blob.hash);
                *state = match self.paths.move_to_blob_path(temp.path(), &blob.hash, source) {
                    Ok(()) => {
                        // A list that is not stored is made when a peer asks for it.
                        let _ =
                            list.as_ref().map(|list| self.paths.move_to_list_path(list.path(), &blob.hash));
                        ImportState::Named(*blob)
                    }
                    Err(e) => ImportState::Failed(write_error(&self.paths.blob(&blob.hash), blob.size)(e)),
                };
            }
        }
    }
}
