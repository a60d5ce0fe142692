//! Writes images as files into a folder, for `export` and `save`. Existing files stay as they are, unless `save --force`
//! replaces them.
//!
//! For each group of images it first sorts out those that need no copy: they are not downloaded, or the folder has them
//! already. Then `Blobs`, this machine's store of image files, copies the others in one call.

use crate::images::sent_film::SentFilm;
use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::Path;
use std::time::UNIX_EPOCH;

use platform::disk::Destination;
use store::{BlobError, Blobs, sync_user_dir};

use super::shown::FinishedWriter;
use super::{ImageToWrite, ImageWriter, Sidecar, WriteOutcome};
use crate::images::files::write_failure;
use commands_core::prelude::*;

pub(crate) struct FolderWriter {
    dir: PathBuf,
    /// Whether to replace existing files.
    force: bool,
    /// The folders below `dir` that were written into.
    subfolders: BTreeSet<PathBuf>,
    /// The images that an earlier export has written under their former names, by the names that they have now.
    formerly_named: BTreeSet<String>,
    /// The albums that the exported one continues. Their sidecars count as its own.
    former_albums: Vec<AlbumId>,
}

impl FolderWriter {
    /// Creates the folder if it does not exist.
    pub(crate) fn open(dir: PathBuf, force: bool) -> Result<Self> {
        create_folder(&dir)?;
        Ok(Self {
            dir,
            force,
            subfolders: BTreeSet::new(),
            formerly_named: BTreeSet::new(),
            former_albums: Vec::new(),
        })
    }

    /// As [`FolderWriter::open`], for `export`. A folder that has nothing else gets a label, so that imports leave it out.
    pub(crate) fn open_for_export(dir: PathBuf) -> Result<Self> {
        let replaces_files = false;
        let writer = Self::open(dir, replaces_files)?;

        if store::is_empty_folder(&writer.dir).unwrap_or(false) {
            // Some disks keep no labels.
            let _ = platform::disk::set_label(&writer.dir, album_import::EXPORT_LABEL);
        }
        Ok(writer)
    }

    pub(crate) fn continuing(self, former_albums: Vec<AlbumId>) -> Self {
        Self { former_albums, ..self }
    }

    fn create_folder_of(&mut self, file: &Path) -> Result<()> {
        let folder = file.parent().unwrap_or(&self.dir);
        if folder != self.dir && !self.subfolders.contains(folder) {
            create_folder(folder)?;
            self.subfolders.extend(folder.ancestors().take_while(|it| *it != self.dir).map(Path::to_owned));
        }
        Ok(())
    }
}

/// Creates a folder if it does not exist.
pub fn create_folder(dir: &Path) -> Result<()> {
    std::fs::create_dir_all(dir).map_err(|error| {
        if error.kind() == io::ErrorKind::StorageFull {
            return io_failure(dir, error);
        }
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

impl FinishedWriter for FolderWriter {
    fn write_finished(&mut self, image: &ImageToWrite, bytes: &[u8]) -> Result<WriteOutcome> {
        let path = self.dir.join(&image.file.name);
        let has_content = |path: &Path| {
            let has_size =
                path.metadata().is_ok_and(|about| about.is_file() && about.len() == bytes.len() as u64);
            has_size && std::fs::read(path).is_ok_and(|there| there == bytes)
        };
        if has_content(&path) || has_content(&self.dir.join(&image.file.former_name)) {
            return Ok(WriteOutcome::AlreadyThere);
        }

        self.create_folder_of(&path)?;
        match Destination::new(&path, self.force).write(bytes) {
            Ok(()) => {
                // Some disks keep no such time.
                let _ = set_time(&path, &image.time);
                Ok(WriteOutcome::Written)
            }
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(WriteOutcome::NameTaken),
            Err(error) => Err(io_failure(&path, error)),
        }
    }
}

impl ImageWriter for FolderWriter {
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>> {
        let paths: Vec<PathBuf> = images.iter().map(|image| self.dir.join(&image.file.name)).collect();
        let mut outcomes: Vec<WriteOutcome> = Vec::with_capacity(images.len());
        // The images to copy: their positions in the group, and what is copied where.
        let (mut positions, mut copies) = (Vec::new(), Vec::new());
        // The positions of the videos that change on the way, and what came of them.
        let mut changed = Vec::new();
        for (image, path) in images.iter().zip(&paths) {
            let size = image.written_size(blobs);
            let has_content =
                |path: &Path| has_bytes(blobs, path, size.unwrap_or(image.size), &image.written_hash);
            outcomes.push(if has_content(path) {
                WriteOutcome::AlreadyThere
            } else if image.file.former_name != image.file.name
                && has_content(&self.dir.join(&image.file.former_name))
            {
                self.formerly_named.insert(image.file.name.clone());
                WriteOutcome::AlreadyThere
            } else if size.is_none() {
                WriteOutcome::NotDownloaded
            } else {
                self.create_folder_of(path)?;
                if let Some(film) = &image.film {
                    changed.push((
                        outcomes.len(),
                        write_film(blobs, image.hash, film, &Destination::new(path, self.force)),
                    ));
                } else {
                    positions.push(outcomes.len());
                    copies.push((image.hash.0, path.as_path()));
                }
                // Replaced below if the copy fails.
                WriteOutcome::Written
            });
        }
        let as_stored = blobs.export_many(&copies, self.force).into_iter().map(|copied| copied.map(drop));
        for (position, copied) in positions.into_iter().zip(as_stored).chain(changed) {
            outcomes[position] = match copied {
                Ok(()) => {
                    // Some disks keep no such time; the file is whole all the same.
                    let _ = set_time(&paths[position], &images[position].time);
                    WriteOutcome::Written
                }
                // Two images of one group may have the same bytes, and so one file.
                Err(BlobError::Exists { .. }) => {
                    let (path, image) = (&paths[position], &images[position]);
                    match image
                        .written_size(blobs)
                        .is_some_and(|size| has_bytes(blobs, path, size, &image.written_hash))
                    {
                        true => WriteOutcome::AlreadyThere,
                        false => WriteOutcome::NameTaken,
                    }
                }
                Err(error) => WriteOutcome::of_error(&error)?,
            };
        }
        Ok(outcomes)
    }

    fn write_sidecars(
        &mut self,
        blobs: &Blobs,
        images: &[&ImageToWrite],
    ) -> Result<Vec<(String, WriteOutcome)>> {
        // All are written before the first is synced, so that the disk can join its work.
        let (mut outcomes, mut unnamed) = (Vec::new(), Vec::new());
        for image in images {
            let file = &image.file;
            let name = if self.formerly_named.contains(&file.name) { &file.former_name } else { &file.name };
            let Some(sidecar) = Sidecar::of(image, name, blobs, Some(self.dir.join(name))) else { continue };
            let path = self.dir.join(&sidecar.name);
            let there = read_sidecar(&path);
            if there.as_deref() == Some(sidecar.text.as_bytes()) {
                continue;
            }
            // That of an earlier export is brought up to date, but not if another program has put its work into it.
            let replaces = there.is_some_and(|bytes| {
                let mut albums = std::iter::once(&image.album).chain(&self.former_albums);
                albums.any(|album| super::sidecars::is_of_earlier_export(album, &image.hash, &bytes))
            });
            let begun = Destination::new(&path, replaces).begin_with(sidecar.text.as_bytes());
            unnamed.push((sidecar.name, path, begun));
        }
        for (name, path, begun) in unnamed {
            let named = begun.and_then(platform::disk::OutputFile::finish);
            let is_taken =
                |kind| matches!(kind, io::ErrorKind::AlreadyExists | io::ErrorKind::InvalidFilename);
            match named {
                Ok(()) => outcomes.push((name, WriteOutcome::Written)),
                // Two entries with the same name and bytes have one sidecar.
                Err(_) if outcomes.iter().any(|(written, _)| *written == name) => {}
                Err(error) if is_taken(error.kind()) => outcomes.push((name, WriteOutcome::NameTaken)),
                Err(error) => return Err(io_failure(&path, error)),
            }
            self.create_folder_of(&path)?;
        }
        Ok(outcomes)
    }

    fn finish(self, _was_stopped: bool) -> Result<()> {
        let mut folders = self.subfolders.iter().chain([&self.dir]);
        folders.try_for_each(|folder| sync_user_dir(folder).map_err(|error| io_failure(folder, error)))
    }
}

/// The file appears whole or not at all.
pub(crate) fn write_film(
    blobs: &Blobs,
    stored: BlobHash,
    film: &SentFilm,
    destination: &Destination,
) -> Result<(), BlobError> {
    let failed = |error| disk_error(&destination.path, error);
    let output = destination.begin().map_err(failed)?;
    film.read_in_pieces(blobs, stored, &mut |piece| output.as_file().write_all(piece).map_err(failed))?;
    output.finish().map_err(failed)
}

pub(crate) fn io_failure(path: &Path, source: io::Error) -> Failure {
    write_failure(&disk_error(path, source))
}

fn disk_error(path: &Path, source: io::Error) -> BlobError {
    match source.kind() {
        io::ErrorKind::AlreadyExists => BlobError::Exists { path: path.to_owned() },
        io::ErrorKind::StorageFull => BlobError::DiskFull { path: path.to_owned(), needed: 4096 },
        _ => BlobError::Io { path: path.to_owned(), source },
    }
}

pub(super) fn read_sidecar(path: &Path) -> Option<Vec<u8>> {
    let (file, mut bytes) = (path.is_file().then(|| File::open(path))?.ok()?, Vec::new());
    file.take(metadata::limits::XMP_BYTES_MAX as u64).read_to_end(&mut bytes).ok().map(|_| bytes)
}

/// Reads the time of a photo. That of a camera's clock has no zone, and is read in this machine's.
pub fn file_time(time: &str) -> Option<jiff::Timestamp> {
    let by_the_clock = || {
        let zoned =
            time.parse::<jiff::civil::DateTime>().ok()?.to_zoned_datetime(jiff::tz::TimeZone::system());
        Some(zoned.ok()?.timestamp())
    };
    time.parse().ok().or_else(by_the_clock)
}

/// Gives a file the time of its photo.
fn set_time(path: &Path, time: &str) -> Option<()> {
    let time = file_time(time)?;
    let apart = Duration::from_secs(time.as_second().unsigned_abs());
    let time =
        if time.as_second() < 0 { UNIX_EPOCH.checked_sub(apart) } else { UNIX_EPOCH.checked_add(apart) };
    File::options().write(true).open(path).ok()?.set_modified(time?).ok()
}

/// Whether a file has this size and content.
fn has_bytes(blobs: &Blobs, path: &Path, size: u64, hash: &BlobHash) -> bool {
    let has_size = std::fs::metadata(path).is_ok_and(|metadata| metadata.is_file() && metadata.len() == size);
    has_size && blobs.read_copy_in_pieces(path, &hash.0, &mut |_| Ok(())).is_ok()
}
