//! Reads and copies blobs of any length in pieces, so that a film takes little memory. Long work reports its progress, and can
//! be stopped.

use std::fs::File;
use std::io::{self, Read, Write as _};
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

use tempfile::NamedTempFile;

use crate::Hash;
use crate::blobs::early_sync::EarlySync;
use crate::blobs::import::ImportGroup;
use crate::blobs::list::ListBuilder;
use crate::blobs::paths::write_error;
use crate::blobs::verify::read_pieces;
use crate::blobs::{BLOB_BYTES_MAX, Blob, BlobError, Blobs, CHUNK_BYTES, FILM_BYTES_MAX};

/// Work on a shorter blob reports nothing, in bytes.
const REPORTED_BYTES_MIN: u64 = 32 << 20;

/// Gets the bytes that are done and the size of the blob.
pub(super) type Report = dyn Fn(u64, u64) -> ControlFlow<()> + Send + Sync;

/// A blob in a temporary file, which [`Blobs::store_staged`] stores. If it is dropped, the file is removed.
pub struct StagedBlob {
    pub(super) blob: Blob,
    pub(super) temp: NamedTempFile,
    /// The chunk list, if the blob is so long that this is stored too.
    pub(super) list: Option<NamedTempFile>,
}

impl StagedBlob {
    /// The blob that it will be.
    pub fn blob(&self) -> Blob {
        self.blob
    }
}

impl Blobs {
    /// The same blobs, but reading or copying a long one calls `report` with the bytes that are done and its size. If that
    /// breaks, the work ends with an error for which [`BlobError::is_stop`] holds.
    #[must_use]
    pub fn reporting(&self, report: impl Fn(u64, u64) -> ControlFlow<()> + Send + Sync + 'static) -> Blobs {
        Blobs { report: Some(Arc::new(report)), ..self.clone() }
    }

    pub(super) fn report(&self, path: &Path, done: u64, size: u64) -> Result<(), BlobError> {
        match self.report.as_ref().filter(|_| size >= REPORTED_BYTES_MIN).map(|report| report(done, size)) {
            Some(ControlFlow::Break(())) => {
                let source = io::Error::new(io::ErrorKind::Interrupted, "stopped");
                Err(BlobError::Io { path: path.into(), source })
            }
            _ => Ok(()),
        }
    }

    /// Reads and verifies a blob. `on_piece` gets its bytes before it is known whether they are good: after an error the caller
    /// must not use any of them.
    pub fn read_in_pieces(
        &self,
        hash: &Hash,
        on_piece: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<(), BlobError> {
        self.read_copy_in_pieces(&self.paths.blob(hash), hash, on_piece)
    }

    /// The same for a file that should have the blob's bytes.
    pub fn read_copy_in_pieces(
        &self,
        path: &Path,
        hash: &Hash,
        on_piece: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<(), BlobError> {
        let (mut done, size) = (0, path.metadata().map_or(0, |about| about.len()));
        let mut take = |piece: &[u8]| {
            done += piece.len() as u64;
            on_piece(piece).and_then(|()| self.report(path, done, size))
        };
        read_pieces(path, hash, &mut take).map(drop)
    }

    /// The id that the first `size` bytes of `source` would have as a blob. `path` names the source in errors.
    pub fn hash_source(&self, source: &mut dyn Read, path: &Path, size: u64) -> Result<Hash, BlobError> {
        Ok(self.read_source(source, path, size, &mut |_| Ok(()))?.finish().0)
    }

    /// Copies the first `size` bytes of `source` into the home, and hashes them on the way. `path` names the source in errors.
    /// Fails at once if they are more than [`FILM_BYTES_MAX`], or more than the disk has room for.
    pub fn stage(&self, source: &mut dyn Read, path: &Path, size: u64) -> Result<StagedBlob, BlobError> {
        if size > FILM_BYTES_MAX {
            return Err(BlobError::TooLarge { path: path.into(), bytes: size });
        }
        let paths = &self.paths;
        // The error counts the reserve as needed: else it would name fewer bytes than are free.
        let write_failed = write_error(&paths.tmp(), size + paths.reserve_bytes);
        let mut temp = paths.require_room(size).and_then(|()| paths.temp()).map_err(&write_failed)?;
        let mut early_sync = EarlySync::default();
        let mut write = |piece: &[u8]| {
            // Other programs may fill the disk meanwhile.
            paths.require_room(piece.len() as u64)?;
            temp.write_all(piece)?;
            early_sync.note_written(temp.as_file(), piece.len())
        };
        let builder = self.read_source(source, path, size, &mut |it| write(it).map_err(&write_failed))?;
        early_sync.wait().map_err(&write_failed)?;
        self.finish_staging(temp, builder).map_err(write_failed)
    }

    /// [`Blobs::stage`] for a whole file, as a clone that takes no room. `None` if the file system cannot clone it, or if it does
    /// not have this size.
    pub fn stage_clone(&self, path: &Path, size: u64) -> Result<Option<StagedBlob>, BlobError> {
        if size > FILM_BYTES_MAX {
            return Err(BlobError::TooLarge { path: path.into(), bytes: size });
        }
        let paths = &self.paths;
        let write_failed = write_error(&paths.tmp(), size + paths.reserve_bytes);
        let mut temp = paths.require_room(0).and_then(|()| paths.temp()).map_err(&write_failed)?;

        let is_cloned = platform::disk::clone_into(path, &mut temp).map_err(&write_failed)?;
        if !is_cloned || temp.as_file().metadata().map_err(&write_failed)?.len() != size {
            return Ok(None);
        }

        // The clone is hashed, and not its source, which another program may change meanwhile.
        let builder = self.read_source(temp.as_file_mut(), path, size, &mut |_| Ok(()))?;
        self.finish_staging(temp, builder).map(Some).map_err(write_failed)
    }

    fn finish_staging(&self, temp: NamedTempFile, builder: ListBuilder) -> io::Result<StagedBlob> {
        let size = builder.size();
        let (hash, list) = builder.finish();
        let list = (size > BLOB_BYTES_MAX).then(|| self.paths.temp_with(list.as_flattened())).transpose()?;
        Ok(StagedBlob { blob: Blob { hash, size, was_here: false }, temp, list })
    }

    /// Stores a staged blob durably. It replaces a file of the same blob, which may have rotted.
    pub fn store_staged(&self, staged: StagedBlob) -> Result<Blob, BlobError> {
        let mut group = ImportGroup::new(self, 1);
        group.add(staged);
        group.finish().swap_remove(0)
    }

    fn read_source(
        &self,
        source: &mut dyn Read,
        path: &Path,
        size: u64,
        on_piece: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<ListBuilder, BlobError> {
        let (mut source, mut builder) = (source.take(size), ListBuilder::new());
        let mut piece = vec![0; CHUNK_BYTES];
        loop {
            let len = match source.read(&mut piece) {
                Err(e) if e.kind() == io::ErrorKind::Interrupted => continue,
                Ok(0) => return Ok(builder),
                other => other.map_err(|source| BlobError::Io { path: path.into(), source })?,
            };
            builder.update(&piece[..len]);
            on_piece(&piece[..len])?;
            self.report(path, builder.size(), size)?;
        }
    }

    /// Has the system copy a file. Some file systems let both files share their bytes until one is changed.
    pub(super) fn copy_file(
        &self,
        from: &File,
        to: &mut File,
        path: &Path,
        size: u64,
    ) -> Result<(), BlobError> {
        let mut done = 0;
        loop {
            match io::copy(&mut from.take(REPORTED_BYTES_MIN), to).map_err(write_error(path, size))? {
                0 => return Ok(()),
                copied => done += copied,
            }
            self.report(path, done, size)?;
        }
    }
}
