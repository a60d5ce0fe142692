//! Exports images: copies stored image files (*blobs*, named by their hash) to files of the user's.
//!
//! A copy is written under a temporary name in its folder, and verified on the way. Then it is synced and renamed. So a
//! file appears only if every byte of it is right. Where the file system can, the copy is a clone, which takes no room.

use std::io::{self, Write as _};
use std::path::Path;

use platform::disk::{Destination, OutputFile, SharedSync};

use crate::blobs::early_sync::EarlySync;
use crate::blobs::paths::write_error;
use crate::blobs::{BLOB_BYTES_MAX, BlobError, Blobs};
use crate::{Hash, sync_user_dir};

/// Threads that write copies: while one waits for the disk, the others read and hash.
const THREADS: usize = 4;
/// Most copies that a thread has open. macOS allows a process 256 files.
const OPEN_MAX: usize = 32;
/// The same where they share a sync. Linux allows 1,024.
const SHARING_MAX: usize = 128;
/// Fewer copies than this get a sync each.
const SHARING_MIN: usize = 16;

/// A copy that is whole, but still under a temporary name.
struct UnnamedCopy<'a> {
    size: u64,
    dest: &'a Path,
    output: OutputFile,
}

impl Blobs {
    /// Copies a blob, verified, to a file of the user's. The file appears whole or not at all. Returns its size in
    /// bytes.
    pub fn export(&self, hash: &Hash, dest: &Path, overwrite: bool) -> Result<u64, BlobError> {
        let size = self.write_copy(hash, dest, overwrite)?.sync()?.name()?;
        sync_user_dir(folder_of(dest)).map_err(write_error(dest, size))?;
        Ok(size)
    }

    /// [`Blobs::export`] for many, which the disk writes together; one result for each, in order.
    /// The names are durable once the caller has synced their folder with [`sync_user_dir`], after the last group.
    pub fn export_many(&self, copies: &[(Hash, &Path)], overwrite: bool) -> Vec<Result<u64, BlobError>> {
        let copies_per_thread = copies.len().div_ceil(THREADS).max(1);
        std::thread::scope(|scope| {
            let shares = copies.chunks(copies_per_thread);
            let threads: Vec<_> =
                shares.map(|share| scope.spawn(move || self.export_share(share, overwrite))).collect();
            threads.into_iter().flat_map(|thread| thread.join().expect("copying does not panic")).collect()
        })
    }

    /// Several copies are written before the first is synced, so that the disk can join its work.
    fn export_share(&self, copies: &[(Hash, &Path)], overwrite: bool) -> Vec<Result<u64, BlobError>> {
        let mut results = Vec::with_capacity(copies.len());
        while let left @ [(_, dest), ..] = &copies[results.len()..] {
            let shared = (left.len() >= SHARING_MIN).then(|| SharedSync::of(folder_of(dest))).flatten();
            let some = left.iter().take(if shared.is_some() { SHARING_MAX } else { OPEN_MAX });
            let unnamed: Vec<_> = some.map(|(hash, dest)| self.write_copy(hash, dest, overwrite)).collect();
            let files = unnamed.iter().flatten().map(|copy| copy.output.as_file());
            let are_synced = shared.is_some_and(|shared| shared.sync(files));
            let synced = unnamed.into_iter().map(|copy| if are_synced { copy } else { copy?.sync() });
            results.extend(synced.map(|copy| copy?.name()));
        }
        results
    }

    fn write_copy<'a>(
        &self,
        hash: &Hash,
        dest: &'a Path,
        overwrite: bool,
    ) -> Result<UnnamedCopy<'a>, BlobError> {
        let Some(size) = self.paths.size(hash) else {
            return Err(BlobError::Missing { hash: *hash });
        };
        let write_failed = output_error(dest, size);
        let mut output = Destination::new(dest, overwrite).begin().map_err(&write_failed)?;
        let temp = &mut output.temp;

        if platform::disk::clone_into(&self.paths.blob(hash), temp).map_err(&write_failed)? {
            self.read_copy_in_pieces(temp.path(), hash, &mut |_| Ok(()))?;
            return Ok(UnnamedCopy { size, dest, output });
        }

        // A film that cannot fit is refused before it fills the disk.
        let is_too_small = |space: platform::disk::Space| space.free_bytes < size;
        if size > BLOB_BYTES_MAX && platform::disk::space(folder_of(dest)).is_some_and(is_too_small) {
            return Err(BlobError::DiskFull { path: dest.into(), needed: size });
        }

        let mut early_sync = EarlySync::default();
        self.read_in_pieces(hash, &mut |piece| {
            let written = temp.write_all(piece);
            written.and_then(|()| early_sync.note_written(temp.as_file(), piece.len())).map_err(&write_failed)
        })?;
        early_sync.wait().map_err(&write_failed)?;
        Ok(UnnamedCopy { size, dest, output })
    }
}

fn folder_of(dest: &Path) -> &Path {
    dest.parent().filter(|p| !p.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

impl UnnamedCopy<'_> {
    fn sync(self) -> Result<Self, BlobError> {
        platform::disk::sync(self.output.as_file()).map_err(write_error(self.dest, self.size))?;
        Ok(self)
    }

    /// Gives a synced copy its name. Returns its size. The name is durable once its folder is synced.
    fn name(self) -> Result<u64, BlobError> {
        self.output.finish_synced().map_err(output_error(self.dest, self.size))?;
        Ok(self.size)
    }
}

fn output_error(dest: &Path, size: u64) -> impl Fn(io::Error) -> BlobError {
    move |error| match error.kind() {
        io::ErrorKind::AlreadyExists => BlobError::Exists { path: dest.into() },
        _ => write_error(dest, size)(error),
    }
}
