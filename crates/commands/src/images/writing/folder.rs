//! Writes images as files into a folder, for `export` and `save`. Existing files stay as they are, unless `save --force`
//! replaces them.
//!
//! For each group of images it first sorts out those that need no copy: they are not downloaded, or the folder has them
//! already. Then `Blobs`, this machine's store of image files, copies the others in one call.

use std::path::Path;

use store::{BlobError, Blobs, sync_user_dir};

use super::{ImageToWrite, ImageWriter, WriteOutcome};
use crate::images::files::write_failure;
use crate::prelude::*;

pub struct FolderWriter {
    dir: PathBuf,
    /// Whether to replace existing files.
    force: bool,
}

impl FolderWriter {
    /// Creates the folder if it does not exist.
    pub fn open(dir: PathBuf, force: bool) -> Result<Self> {
        create_folder(&dir)?;
        Ok(Self { dir, force })
    }
}

/// Creates a folder if it does not exist.
pub fn create_folder(dir: &Path) -> Result<()> {
    std::fs::create_dir_all(dir).map_err(|error| {
        let (message, hint) = match error.kind() {
            std::io::ErrorKind::AlreadyExists => (
                format!("{} is a file, not a folder", dir.display()),
                "name another folder, or move the file away",
            ),
            _ => (
                format!("cannot make the folder {}: {error}", dir.display()),
                "choose a folder that you may write to",
            ),
        };
        Failure::new(Code::Denied, message, hint)
    })
}

impl ImageWriter for FolderWriter {
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>> {
        let paths: Vec<PathBuf> = images.iter().map(|image| self.dir.join(&image.file.name)).collect();
        let mut outcomes: Vec<WriteOutcome> = Vec::with_capacity(images.len());
        // The images to copy: their positions in the group, and what is copied where.
        let (mut positions, mut copies) = (Vec::new(), Vec::new());
        for (image, path) in images.iter().zip(&paths) {
            let size = blobs.size(&image.hash.0);
            let has_content = |path: &Path| has_bytes(blobs, path, size.unwrap_or(image.size), &image.hash);
            outcomes.push(if has_content(path) || has_content(&self.dir.join(&image.file.former_name)) {
                WriteOutcome::AlreadyThere
            } else if size.is_none() {
                WriteOutcome::NotDownloaded
            } else {
                positions.push(outcomes.len());
                copies.push((image.hash.0, path.as_path()));
                // Replaced below if the copy fails.
                WriteOutcome::Written
            });
        }
        for (position, copied) in positions.into_iter().zip(blobs.export_many(&copies, self.force)) {
            outcomes[position] = match copied {
                Ok(_) => WriteOutcome::Written,
                Err(BlobError::Corrupt { .. }) => WriteOutcome::Damaged,
                Err(BlobError::Missing { .. }) => WriteOutcome::NotDownloaded,
                // Two images of one group may have the same bytes, and so one file.
                Err(BlobError::Exists { .. }) => {
                    let (path, hash) = (&paths[position], &images[position].hash);
                    match blobs.size(&hash.0).is_some_and(|size| has_bytes(blobs, path, size, hash)) {
                        true => WriteOutcome::AlreadyThere,
                        false => WriteOutcome::NameTaken,
                    }
                }
                Err(error) if error.is_stop() => WriteOutcome::Stopped,
                Err(error) => return Err(write_failure(&error)),
            };
        }
        Ok(outcomes)
    }

    fn finish(self, _was_stopped: bool) -> Result<()> {
        sync_user_dir(&self.dir)
            .map_err(|source| write_failure(&BlobError::Io { path: self.dir.clone(), source }))
    }
}

/// Whether a file has this size and content.
fn has_bytes(blobs: &Blobs, path: &Path, size: u64, hash: &BlobHash) -> bool {
    let has_size = std::fs::metadata(path).is_ok_and(|metadata| metadata.is_file() && metadata.len() == size);
    has_size && blobs.read_copy_in_pieces(path, &hash.0, &mut |_| Ok(())).is_ok()
}
