//! Writes many images into a folder or an archive, for `export` and `save`. Existing files stay as they are, unless
//! `save --force` replaces them. An image that cannot be written does not stop the others.

use std::collections::VecDeque;
use std::fs::{File, Permissions};
use std::io::{BufWriter, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use node::blobs::discard_if_damaged;
use store::{BlobError, Blobs, sync_user_dir};
use tempfile::NamedTempFile;
use tokio::time::{Instant, sleep};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, DateTime, ZipWriter};

use crate::export::ExportReport;
use crate::prelude::*;
use crate::shared::file_names::{FileName, file_names};
use crate::shared::files::write_failure;
use crate::shared::progress::report_progress;

/// How long to wait for damaged images while a connected member may send them again.
const RESEND_WAIT: Duration = Duration::from_secs(60);
/// Time between two checks whether these images have come.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Largest group of images that are written together, by their number and by their bytes. After each group the progress
/// is reported, and the work can be stopped.
const GROUP_IMAGES_MAX: usize = 128;
const GROUP_BYTES_MAX: u64 = 32 << 20;

pub struct ImageToWrite {
    /// The name that the album shows.
    shown_name: String,
    pub file: FileName,
    pub hash: BlobHash,
    /// When the photo was taken, or if that is not known when it was added.
    pub time: String,
}

/// Lists the images to write. File names depend on all images of the album, so that a file always has the same name,
/// whichever images are chosen.
pub fn images_to_write(album: &Album, chosen: Vec<crdt::ImageView>) -> Vec<ImageToWrite> {
    let all: Vec<_> = album.images().map(|view| (view.id, (view.image.name, view.image.hash))).collect();
    let (ids, names): (Vec<_>, Vec<_>) = all.into_iter().unzip();
    let mut files: BTreeMap<_, _> = ids.into_iter().zip(file_names(&names)).collect();
    let image_to_write = |view: crdt::ImageView| {
        let file = files.remove(&view.id)?;
        let time = view.image.taken.unwrap_or_else(|| rfc3339(view.image.at));
        Some(ImageToWrite { shown_name: view.name, file, hash: view.image.hash, time })
    };
    chosen.into_iter().filter_map(image_to_write).collect()
}

/// What became of an image.
pub enum WriteOutcome {
    Written,
    /// A file with the same content exists already.
    AlreadyThere,
    /// A file with the same name and another content exists already.
    NameTaken,
    NotDownloaded,
    Damaged,
}

/// Writes images to one destination.
pub trait ImageWriter: Send + Sized + 'static {
    /// Writes these images. Returns what became of each, in their order.
    /// Errors: only those that would happen to all other images as well, such as a full disk.
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>>;

    /// Called after the last image. `was_stopped` means that the user stopped the command, so some may not be written.
    fn finish(self, was_stopped: bool) -> Result<()>;
}

/// Writes the images, and counts them in `report`. If some are not written, the failure carries the report, which names
/// them. Images that turn out to be damaged are waited for, as long as a connected member may send them.
pub async fn write_images<W: ImageWriter>(
    node: &Handle,
    progress_sender: &ProgressSender,
    images: Vec<ImageToWrite>,
    open_writer: impl FnOnce() -> Result<W> + Send + 'static,
    mut report: ExportReport,
) -> Result<Reply> {
    let mut writer = blocking(open_writer).await?;
    let total = images.len() as u64;
    let mut remaining = images;
    // Damaged images get a second try, once members have had time to send them again.
    for is_last_try in [false, true] {
        let (blobs, task_steps) = (node.blobs.clone(), progress_sender.clone());
        let write_remaining = move || {
            let (mut damaged, mut queue) = (Vec::new(), VecDeque::from(remaining));
            while !queue.is_empty() {
                let done = total - (queue.len() + damaged.len()) as u64;
                if report_progress(&task_steps, "exporting", done, total, "images").is_break() {
                    break;
                }
                let group = take_group(&blobs, &mut queue);
                let outcomes = writer.write_group(&blobs, &group)?;
                for (image, outcome) in group.into_iter().zip(outcomes) {
                    match outcome {
                        WriteOutcome::Written => report.written += 1,
                        WriteOutcome::AlreadyThere => report.already += 1,
                        WriteOutcome::NameTaken => report.clashes.push(image.file.name),
                        WriteOutcome::NotDownloaded => report.missing.push(image.shown_name),
                        WriteOutcome::Damaged => damaged.push(image),
                    }
                }
            }
            Ok::<_, Failure>((writer, report, damaged))
        };
        (writer, report, remaining) = blocking(write_remaining).await?;
        if remaining.is_empty() {
            break;
        }
        for image in &remaining {
            // Sets the damaged bytes aside, and has members send them again.
            discard_if_damaged(node, image.hash).await;
        }
        if !is_last_try {
            wait_for_images(node, progress_sender, remaining.iter().map(|image| image.hash).collect())
                .await?;
        }
    }
    report.missing.extend(remaining.into_iter().map(|image| image.shown_name));
    let was_stopped = progress_sender.is_closed();
    blocking(move || writer.finish(was_stopped)).await?;
    report.into_reply()
}

/// Takes the next images, which are written together.
fn take_group(blobs: &Blobs, queue: &mut VecDeque<ImageToWrite>) -> Vec<ImageToWrite> {
    let (mut group, mut group_bytes) = (Vec::new(), 0);
    while group.len() < GROUP_IMAGES_MAX
        && group_bytes < GROUP_BYTES_MAX
        && let Some(image) = queue.pop_front()
    {
        group_bytes += blobs.size(&image.hash.0).unwrap_or(0);
        group.push(image);
    }
    group
}

/// Waits until these images are here again, or nobody who is connected can send the missing ones.
async fn wait_for_images(
    node: &Handle,
    progress_sender: &ProgressSender,
    hashes: Vec<BlobHash>,
) -> Result<()> {
    let deadline = Instant::now() + RESEND_WAIT;
    let hashes = std::sync::Arc::new(hashes);
    loop {
        let hashes = hashes.clone();
        let some_may_come = move |node: &mut Node| {
            hashes.iter().any(|hash| !node.engine.is_here(hash) && node.engine.may_come(hash))
        };
        if !node.with(some_may_come).await? || progress_sender.is_closed() || Instant::now() >= deadline {
            return Ok(());
        }
        sleep(POLL_INTERVAL).await;
    }
}

impl ExportReport {
    /// The reply, or if some images were not written, a failure that carries it.
    fn into_reply(self) -> Result<Reply> {
        let missing_text = match self.missing.len() {
            0 => None,
            1 => Some("1 image is not downloaded yet".to_owned()),
            n => Some(format!("{n} images are not downloaded yet")),
        };
        let clash_text = match self.clashes.len() {
            0 => None,
            1 => Some("1 file with another content is there already".to_owned()),
            n => Some(format!("{n} files with another content are there already")),
        };
        let hint = match (&missing_text, &clash_text) {
            (None, None) => return Ok(Reply::Exported(self)),
            (Some(_), None) => "/sync fetches what online members have",
            (None, Some(_)) => "move them away, or write into another folder",
            (Some(_), Some(_)) => "/sync fetches what online members have; move the other files away",
        };
        let message = missing_text.into_iter().chain(clash_text).collect::<Vec<_>>().join("; ");
        let mut failure = Failure::new(Code::Partial, message, hint);
        failure.reply = Reply::Exported(self).for_failure();
        Err(failure)
    }
}

/// Writes images as files into a folder.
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
            let has_content = |path: &Path| size.is_some_and(|size| has_bytes(path, size, &image.hash));
            outcomes.push(if size.is_none() {
                WriteOutcome::NotDownloaded
            } else if has_content(path) || has_content(&self.dir.join(&image.file.former_name)) {
                WriteOutcome::AlreadyThere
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
                    match blobs.size(&hash.0).is_some_and(|size| has_bytes(path, size, hash)) {
                        true => WriteOutcome::AlreadyThere,
                        false => WriteOutcome::NameTaken,
                    }
                }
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
fn has_bytes(path: &Path, size: u64, hash: &BlobHash) -> bool {
    let has_size = std::fs::metadata(path).is_ok_and(|metadata| metadata.is_file() && metadata.len() == size);
    let hash_file = || {
        let mut hasher = blake3::Hasher::new();
        hasher.update_reader(File::open(path)?)?;
        Ok::<_, std::io::Error>(hasher.finalize())
    };
    has_size && hash_file().is_ok_and(|file_hash| *file_hash.as_bytes() == hash.0)
}

/// Writes images into a new ZIP archive. Its file appears when it is complete.
pub struct ArchiveWriter {
    path: PathBuf,
    zip: ZipWriter<BufWriter<NamedTempFile>>,
    /// Names of the files in it. If two images have the same bytes, the archive has them once.
    names: BTreeSet<String>,
}

impl ArchiveWriter {
    pub fn open(path: PathBuf) -> Result<Self> {
        if path.symlink_metadata().is_ok() {
            return Err(write_failure(&BlobError::Exists { path }));
        }
        let folder = path.parent().unwrap_or(Path::new("/"));
        // The file belongs to the person: others may read it as far as the umask allows.
        let file = tempfile::Builder::new()
            .prefix(".calotype-")
            .permissions(Permissions::from_mode(0o666))
            .tempfile_in(folder)
            .map_err(|error| archive_failure(&path, &error))?;
        Ok(Self { zip: ZipWriter::new(BufWriter::new(file)), path, names: BTreeSet::new() })
    }

    fn add_image(&mut self, blobs: &Blobs, image: &ImageToWrite) -> Result<WriteOutcome> {
        let name = &image.file.name;
        if self.names.contains(name) {
            return Ok(WriteOutcome::AlreadyThere);
        }
        let bytes = match blobs.read(&image.hash.0) {
            Ok(bytes) => bytes,
            Err(BlobError::Corrupt { .. }) => return Ok(WriteOutcome::Damaged),
            Err(BlobError::Missing { .. }) => return Ok(WriteOutcome::NotDownloaded),
            Err(error) => return Err(write_failure(&error)),
        };
        // Photos are compressed already, so compressing them again would only take time.
        let options = SimpleFileOptions::default()
            .compression_method(CompressionMethod::Stored)
            .last_modified_time(archive_time(&image.time));
        let started = self.zip.start_file(name, options).map_err(std::io::Error::from);
        let written = started.and_then(|()| self.zip.write_all(&bytes));
        written.map_err(|error| archive_failure(&self.path, &error))?;
        self.names.insert(name.clone());
        Ok(WriteOutcome::Written)
    }
}

/// The failure for an archive that cannot be written.
fn archive_failure(path: &Path, error: &std::io::Error) -> Failure {
    if error.kind() == std::io::ErrorKind::StorageFull {
        let message = format!("disk full: {} is not written", path.display());
        return Failure::new(Code::DiskFull, message, "free some space and try again");
    }
    let message = format!("cannot write {}: {error}", path.display());
    Failure::new(Code::Denied, message, "check the folder and its permissions")
}

/// Converts a time such as `2026-11-21T08:30:00` for an archive. Archives cannot hold times before 1980; they get its
/// first moment.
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

impl ImageWriter for ArchiveWriter {
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>> {
        images.iter().map(|image| self.add_image(blobs, image)).collect()
    }

    fn finish(self, was_stopped: bool) -> Result<()> {
        if was_stopped {
            let message = format!("{} is not written, as the export was stopped", self.path.display());
            return Err(Failure::new(Code::Partial, message, "start it again"));
        }
        let path = &self.path;
        let move_into_place = || {
            let mut file = self.zip.finish()?.into_inner().map_err(std::io::IntoInnerError::into_error)?;
            file.flush()?;
            file.as_file().sync_all()?;
            file.persist_noclobber(path).map_err(|error| error.error)?;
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
