//! Writes images into a new ZIP archive, for `export --zip`. The archive grows in a temporary file beside its path, and gets
//! its name only when it is complete. The bytes come from `Blobs`, this machine's store of image files.

use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;

use platform::disk::{Destination, IfExists, OutputFile};
use store::{BlobError, Blobs, sync_user_dir};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use super::shown::FinishedWriter;
use super::{ImageToWrite, ImageWriter, Sidecar, WriteOutcome};
use commands_core::prelude::*;

/// Longest file that is read whole before it is written, in bytes.
const CHECKED_BYTES_MAX: u64 = 32 << 20;

pub(crate) struct ArchiveWriter {
    path: PathBuf,
    zip: ZipWriter<BufWriter<File>>,
    output: OutputFile,
    /// Names of the files in it. If two images have the same bytes, the archive has them once.
    names: BTreeSet<String>,
}

impl ArchiveWriter {
    pub(crate) fn open(path: PathBuf) -> Result<Self> {
        let destination = Destination { path: path.clone(), if_exists: IfExists::Refuse };
        let output = destination.begin().map_err(|error| archive_failure(&path, &error))?;
        let file = output.as_file().try_clone().map_err(|error| archive_failure(&path, &error))?;
        Ok(Self { zip: ZipWriter::new(BufWriter::new(file)), output, path, names: BTreeSet::new() })
    }

    fn add_image(&mut self, blobs: &Blobs, image: &ImageToWrite) -> Result<WriteOutcome> {
        let name = &image.file.name;
        if self.names.contains(name) {
            return Ok(WriteOutcome::AlreadyThere);
        }
        let Some(size) = image.written_size(blobs) else { return Ok(WriteOutcome::NotDownloaded) };
        let options = options_for_photo(image).large_file(size >= zip::ZIP64_BYTES_THR);
        let ArchiveWriter { path, zip, names, .. } = self;
        let zip_failure = |error: zip::result::ZipError| archive_failure(path, &error.into());
        // What is aborted stays in the archive's file unless something is written over it. So a photo is checked before.
        let checked = match size <= CHECKED_BYTES_MAX && image.film.is_none() {
            true => blobs.read(&image.hash.0).map(Some),
            false => Ok(None),
        };
        let write_failed = |source| BlobError::Io { path: path.clone(), source };
        let is_started = checked.is_ok();
        if is_started {
            zip.start_file(name, options).map_err(zip_failure)?;
        }
        let mut write = |piece: &[u8]| zip.write_all(piece).map_err(write_failed);
        let written = checked.and_then(|bytes| match bytes {
            Some(bytes) => write(&bytes),
            None => image.read_in_pieces(blobs, &mut write),
        });
        let outcome = match written {
            Ok(()) => {
                names.insert(name.clone());
                return Ok(WriteOutcome::Written);
            }
            Err(BlobError::Io { path: failed, source }) if failed == *path => {
                return Err(archive_failure(path, &source));
            }
            Err(error) => WriteOutcome::of_error(&error)?,
        };
        if is_started {
            zip.abort_file().map_err(zip_failure)?;
        }
        Ok(outcome)
    }

    fn add_bytes(&mut self, name: &str, options: SimpleFileOptions, bytes: &[u8]) -> Result<()> {
        let started = self.zip.start_file(name, options).map_err(std::io::Error::from);
        started.and_then(|()| self.zip.write_all(bytes)).map_err(|error| archive_failure(&self.path, &error))
    }
}

/// Photos are compressed already, so compressing them again would only take time.
fn options_for_photo(image: &ImageToWrite) -> SimpleFileOptions {
    let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    options.last_modified_time(archive_time(&image.time))
}

/// The failure for an archive that cannot be written.
fn archive_failure(path: &Path, error: &std::io::Error) -> Failure {
    if error.kind() == std::io::ErrorKind::AlreadyExists {
        let message = BlobError::Exists { path: path.to_owned() }.to_string();
        return Failure::new(Code::Exists, message, "choose another name, or move that file away");
    }
    if error.kind() == std::io::ErrorKind::StorageFull {
        let message = format!("disk full: {} is not written", path.display());
        return Failure::new(Code::DiskFull, message, "free some space and try again");
    }
    let message = format!("cannot write {}: {error}", path.display());
    Failure::new(Code::Denied, message, "check the folder and its permissions")
}

/// Converts a time such as `2026-11-21T08:30:00` for an archive, reading each number at its fixed offset. A time that an archive
/// cannot hold, such as one before 1980, becomes the first moment of 1980.
pub fn archive_time(time: &str) -> DateTime {
    let number = |from: usize, len: usize| time.get(from..from + len)?.parse::<u16>().ok();
    let two_digits = |from| u8::try_from(number(from, 2)?).ok();
    let read_time = || {
        let (year, month, day) = (number(0, 4)?, two_digits(5)?, two_digits(8)?);
        let (hour, minute, second) = (two_digits(11)?, two_digits(14)?, two_digits(17)?);
        DateTime::from_date_and_time(year, month, day, hour, minute, second).ok()
    };
    read_time().unwrap_or_default()
}

impl FinishedWriter for ArchiveWriter {
    fn write_finished(&mut self, image: &ImageToWrite, bytes: &[u8]) -> Result<WriteOutcome> {
        self.add_bytes(&image.file.name, options_for_photo(image), bytes)?;
        Ok(WriteOutcome::Written)
    }
}

impl ImageWriter for ArchiveWriter {
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>> {
        images.iter().map(|image| self.add_image(blobs, image)).collect()
    }

    fn write_sidecars(
        &mut self,
        blobs: &Blobs,
        images: &[&ImageToWrite],
    ) -> Result<Vec<(String, WriteOutcome)>> {
        let mut outcomes = Vec::new();
        for image in images {
            let Some(Sidecar { name, text, .. }) = Sidecar::of(image, &image.file.name, blobs, None) else {
                continue;
            };
            if self.names.insert(name.clone()) {
                let options = SimpleFileOptions::default().last_modified_time(archive_time(&image.time));
                self.add_bytes(&name, options, text.as_bytes())?;
                outcomes.push((name, WriteOutcome::Written));
            }
        }
        Ok(outcomes)
    }

    fn finish(self, was_stopped: bool) -> Result<()> {
        if was_stopped {
            let message = format!("{} is not written, as the export was stopped", self.path.display());
            return Err(Failure::new(Code::Partial, message, "start it again"));
        }
        let path = &self.path;
        let move_into_place = || {
            self.zip.finish()?.flush()?;
            self.output.finish()?;
            sync_user_dir(path.parent().unwrap_or(Path::new("/")))
        };
        move_into_place().map_err(|error| archive_failure(path, &error))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_archive_has_the_time_of_a_photo() {
        let time_in_archive = |time| archive_time(time).to_string();
        assert_eq!(time_in_archive("2026-11-21T08:30:58"), "2026-11-21 08:30:58");
        assert_eq!(time_in_archive("2026-11-21T08:30:58.123Z"), "2026-11-21 08:30:58");
        for wrong in ["", "1979-12-31T00:00:00", "2108-01-01T00:00:00", "yesterday", "写真写真写真写真"]
        {
            assert_eq!(time_in_archive(wrong), "1980-01-01 00:00:00", "{wrong}");
        }
    }
}
