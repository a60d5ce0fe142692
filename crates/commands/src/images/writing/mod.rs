//! Writes many images into a folder or an archive, for `export` and `save`. An image that cannot be written does not stop the
//! others.
//!
//! A command lists the images with [`images_to_write`], and passes them to [`write_images`], which hands them in groups to an
//! [`ImageWriter`]: `writing/folder.rs` or `writing/archive.rs`. The bytes come from `Blobs`, this machine's store of image
//! files, which checks them against their hash.

mod archive;
mod folder;

use std::collections::VecDeque;

use node::blobs::discard_if_damaged;
use store::Blobs;
use tokio::time::{Instant, sleep};

pub use self::archive::{ArchiveWriter, archive_time};
pub use self::folder::{FolderWriter, create_folder};
use crate::export::ExportReport;
use crate::images::file_names::{FileName, file_names};
use crate::prelude::*;
use crate::progress::report_progress;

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
        let (blobs, task_progress) = (node.blobs.clone(), progress_sender.clone());
        // Writing blocks, so it runs on another thread. Writer and report move there, and come back.
        let write_remaining = move || {
            let damaged =
                write_in_groups(&mut writer, &blobs, remaining, &mut report, total, &task_progress)?;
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

/// Writes images until all are done or the user stops the command. Counts them in `report`, except the damaged ones, which it
/// returns. `total` is the number of images of the whole command, for the progress.
fn write_in_groups(
    writer: &mut impl ImageWriter,
    blobs: &Blobs,
    images: Vec<ImageToWrite>,
    report: &mut ExportReport,
    total: u64,
    progress_sender: &ProgressSender,
) -> Result<Vec<ImageToWrite>> {
    let (mut damaged, mut queue) = (Vec::new(), VecDeque::from(images));
    while !queue.is_empty() {
        let done = total - (queue.len() + damaged.len()) as u64;
        if report_progress(progress_sender, "exporting", done, total, "images").is_break() {
            break;
        }
        let group = take_group(blobs, &mut queue);
        let outcomes = writer.write_group(blobs, &group)?;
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
    Ok(damaged)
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
