//! Writes many images into a folder or an archive, for `export` and `save`. An image that cannot be written does not stop the
//! others.
//!
//! A command lists the images with [`images_to_write`], and passes them to `write_images`, which hands them in groups to an
//! `ImageWriter`: `writing/folder.rs` or `writing/archive.rs`. The bytes come from `Blobs`, this machine's store of image
//! files, which checks them against their hash. No writer gets an image before the [`ExportPurpose`] has decided on its bytes.

mod archive;
pub(crate) mod delivery;
mod folder;
mod followed;
pub mod shown;
mod sidecars;

use crdt::note::RoughDate;
use std::collections::VecDeque;

use node::stacks::Stacks;
use node::storage::blobs::{discard_if_damaged, reporting_bytes};
use store::{BlobError, Blobs};

pub(crate) use self::archive::ArchiveWriter;
pub use self::archive::archive_time;
pub(crate) use self::delivery::{Delivery, DeliveryWriter, Leftovers, Order};
pub(super) use self::folder::io_failure;
pub(crate) use self::folder::{FolderWriter, write_film};
pub use self::folder::{create_folder, file_time};
pub use self::followed::{Cleared, Standing};
pub(crate) use self::followed::{FollowedFolder, Leftover, lost_originals, recover_originals};
use self::sidecars::{Sidecar, owners_of_stems, words_of};
use crate::images::export::{ExportLayout, ExportReport};
use crate::images::file_names::{FileName, file_names};
use crate::images::files::write_failure;
use crate::images::purpose::ExportPurpose;
use crate::images::sent_film::{FilmFacts, SentFilm};
use commands_core::common::holders::holders_hint;
use commands_core::common::transfers;
use commands_core::prelude::*;
use commands_core::progress::report_progress;

/// Bytes of images that are fetched together. A home with a limit needs room for them.
const FETCH_BYTES_MAX: u64 = 8 << 20;
/// Largest group of images that are written together, by their number and by their bytes. After each group the progress
/// is reported, and the work can be stopped.
const GROUP_IMAGES_MAX: usize = 512;
const GROUP_BYTES_MAX: u64 = 32 << 20;
/// Most sidecars that are written together. They are open at once, and macOS allows a process 256 files.
const SIDECARS_MAX: usize = 128;

pub struct ImageToWrite {
    /// The name that the album shows.
    pub shown_name: String,
    pub file: FileName,
    pub hash: BlobHash,
    /// As the album states it.
    pub size: u64,
    /// When the photo was taken, or if that is not known when it was added.
    pub time: String,
    is_turned: bool,
    id: crdt::FactId,
    album: AlbumId,
    /// The photo of its pair, if it is in one.
    photo: Option<BlobHash>,
    /// Whether a sidecar without the ending in its name would be this file's.
    owns_stem: bool,
    /// What its sidecar says, if it gets one.
    words: Option<Box<metadata::Words>>,
    /// Who added it, and when, in milliseconds since 1970.
    added: (UserId, u64),
    /// That member's name, if it gets a sidecar.
    author: String,
    pub film_facts: FilmFacts,
    /// Present for a video that differs from its stored file.
    film: Option<SentFilm>,
    /// The hash after these changes, by which a writer knows the file of an earlier export.
    written_hash: BlobHash,
}

impl ImageToWrite {
    /// The stored file of an entry, in no pair and without a sidecar.
    fn new(album: &Album, view: crdt::ImageView, file: FileName) -> Self {
        let image = view.image;
        ImageToWrite {
            shown_name: view.name,
            file,
            hash: image.hash,
            size: image.size,
            time: image.taken.unwrap_or_else(|| rfc3339(image.at)),
            is_turned: album.turn(&image.hash) != 0,
            id: view.id,
            album: album.id(),
            photo: None,
            owns_stem: false,
            words: None,
            added: (view.added_by, image.at),
            author: String::new(),
            film_facts: FilmFacts::default(),
            film: None,
            written_hash: image.hash,
        }
    }

    /// Lets the purpose decide on its bytes. Returns the outcome if it cannot be written now. Blocks.
    fn fit_to(&mut self, purpose: ExportPurpose, blobs: &Blobs) -> Result<Option<WriteOutcome>> {
        // The writer may find that the destination has such a file already, even if it is not here.
        if !self.film_facts.needs_work(purpose) {
            return Ok(None);
        }
        let Some(stored) = blobs.path(&self.hash.0).filter(|_| blobs.has(&self.hash.0)) else {
            return Ok(Some(WriteOutcome::NotDownloaded));
        };
        self.film = match SentFilm::find(&stored, purpose, &self.film_facts) {
            Ok(film) => film,
            Err(refusal) => return Ok(Some(WriteOutcome::Refused(refusal))),
        };

        let mut hasher = blake3::Hasher::new();
        let read = self.read_in_pieces(blobs, &mut |piece| {
            hasher.update(piece);
            Ok(())
        });
        self.written_hash = BlobHash(*hasher.finalize().as_bytes());
        read.err().map(|error| WriteOutcome::of_error(&error)).transpose()
    }

    /// As [`Blobs::read_in_pieces`], for the bytes that are written.
    fn read_in_pieces(
        &self,
        blobs: &Blobs,
        on_piece: &mut dyn FnMut(&[u8]) -> Result<(), BlobError>,
    ) -> Result<(), BlobError> {
        match &self.film {
            Some(film) => film.read_in_pieces(blobs, self.hash, on_piece),
            None => blobs.read_in_pieces(&self.hash.0, on_piece),
        }
    }

    /// The size of the file that is written. `None` if the stored one is not here.
    fn written_size(&self, blobs: &Blobs) -> Option<u64> {
        self.film.as_ref().map(SentFilm::size).or_else(|| blobs.size(&self.hash.0))
    }

    /// The file of the entry whose name it has. For an edit that is shown, that is its photo's.
    pub(crate) fn named_file(&self, album: &Album) -> BlobHash {
        album.image(&self.id).map_or(self.hash, |view| view.image.hash)
    }

    /// Gives it its folder and the words of its sidecar, if the export has those.
    pub fn lay_out(&mut self, node: &Snapshot, album: &Album, layout: ExportLayout) {
        let Some(view) = (layout.sidecars || layout.by_date).then(|| album.image(&self.id)).flatten() else {
            return;
        };
        if layout.by_date {
            // A film may state another date than its photo, or none.
            let photo = self.photo.and_then(|photo| album.images_of_blob(&photo).into_iter().next());
            let taken = photo.and_then(|photo| photo.image.taken).or(view.image.taken.clone());
            let month = taken.map(|taken| String::from_iter(RoughDate::told(&taken).chars().take(7)));
            let folder = month.map_or_else(|| "undated".to_owned(), |month| month.replace('-', "/"));
            for name in [&mut self.file.name, &mut self.file.former_name] {
                *name = format!("{folder}/{name}");
            }
        }
        if layout.sidecars {
            self.author = node.name_of(&self.added.0);
        }
        self.words = layout.sidecars.then(|| Box::new(words_of(node, album, &view.image)));
        if let Some(words) = self.words.as_mut().filter(|_| layout.lightroom && self.owns_stem) {
            words.about = Some(self.file.name.clone());
            // Lightroom shows a pair by its RAW, and people here write on its photo.
            if let Some(photo) = self.photo.and_then(|photo| album.images_of_blob(&photo).into_iter().next())
            {
                let of_photo = words_of(node, album, &photo.image);
                words.caption = words.caption.take().or(of_photo.caption);
                words.rating = words.rating.or(of_photo.rating);
            }
        }
    }
}

/// Lists the images to write. File names depend on all images of the album, so that a file always has the same name,
/// whichever images are chosen.
pub fn images_to_write(album: &Album, chosen: Vec<crdt::ImageView>) -> Vec<ImageToWrite> {
    let (mut ids, mut names, mut ranks) = (Vec::new(), Vec::new(), Vec::new());
    // Two entries of one file may share a sidecar, so both name whoever added it first.
    let mut first_added = BTreeMap::new();
    let stacks = Stacks::within(
        album,
        album.images().inspect(|view| {
            ids.push(view.id);
            first_added.entry(view.image.hash).or_insert((view.added_by, view.image.at));
            ranks.push(sidecars::rank(&view.image));
            names.push((view.image.name.clone(), view.image.hash));
        }),
    );
    let names = file_names(&names, &|file| stacks.photo_of_pair(file));
    let owners = owners_of_stems(names.iter().map(|it| &it.name[..]).zip(ranks));
    let mut files: BTreeMap<_, _> = ids.into_iter().zip(names).collect();
    let image_to_write = |view: crdt::ImageView| {
        let file = files.remove(&view.id)?;
        Some(ImageToWrite {
            owns_stem: owners.contains(&file.name),
            photo: stacks.photo_of_pair(&view.image.hash),
            added: *first_added.get(&view.image.hash)?,
            ..ImageToWrite::new(album, view, file)
        })
    };
    chosen.into_iter().filter_map(image_to_write).collect()
}

/// What became of an image.
pub(crate) enum WriteOutcome {
    Written,
    /// A file with the same content exists already.
    AlreadyThere,
    /// A file with the same name and another content exists already.
    NameTaken,
    NotDownloaded,
    Damaged,
    /// The user stopped the command while it was being written.
    Stopped,
    /// It cannot be made fit for the purpose.
    Refused(Failure),
}

impl WriteOutcome {
    /// Fails if the error would happen to all other images as well.
    fn of_error(error: &BlobError) -> Result<WriteOutcome> {
        match error {
            BlobError::Corrupt { .. } => Ok(WriteOutcome::Damaged),
            BlobError::Missing { .. } => Ok(WriteOutcome::NotDownloaded),
            _ if error.is_stop() => Ok(WriteOutcome::Stopped),
            _ => Err(write_failure(error)),
        }
    }
}

/// Writes images to one destination.
pub(crate) trait ImageWriter: Send + Sized + 'static {
    /// Writes these images. Returns what became of each, in their order.
    /// Errors: only those that would happen to all other images as well, such as a full disk.
    fn write_group(&mut self, blobs: &Blobs, images: &[ImageToWrite]) -> Result<Vec<WriteOutcome>>;

    /// Writes the sidecars of these images, which are written or were there. Returns the name of each, and what became of it.
    fn write_sidecars(
        &mut self,
        blobs: &Blobs,
        images: &[&ImageToWrite],
    ) -> Result<Vec<(String, WriteOutcome)>>;

    /// Called after the last image. `was_stopped` means that the user stopped the command, so some may not be written.
    fn finish(self, was_stopped: bool) -> Result<()>;
}

/// Writes the images, and counts them in `report`. If some are not written, the failure carries the report, which names
/// them. Images that are not here or turn out to be damaged are fetched, if a connected member has them.
pub(crate) async fn write_images<W: ImageWriter>(
    node: &Handle,
    progress_sender: &ProgressSender,
    images: Vec<ImageToWrite>,
    purpose: ExportPurpose,
    open_writer: impl FnOnce() -> Result<W> + Send + 'static,
    report: ExportReport,
) -> Result<ExportReport> {
    let (report, hint) = write_and_fetch(node, progress_sender, images, purpose, open_writer, report).await?;
    report.into_reply(hint.as_deref().unwrap_or("\0/sync fetches what online members have"))
}

/// As [`write_images`], but returns the report whatever it says, and a hint if images are missing.
pub(super) async fn write_and_fetch<W: ImageWriter>(
    node: &Handle,
    progress_sender: &ProgressSender,
    images: Vec<ImageToWrite>,
    purpose: ExportPurpose,
    open_writer: impl FnOnce() -> Result<W> + Send + 'static,
    mut report: ExportReport,
) -> Result<(ExportReport, Option<String>)> {
    let mut writer = blocking(open_writer).await?;
    let total = images.len() as u64 + report.written + report.already;
    for image in images.iter().filter(|image| image.is_turned && !image.film_facts.is_turned()) {
        report.turned += 1;
        report.turned_names.push(image.shown_name.clone());
    }
    let write = |mut writer: W, mut report: ExportReport, images| {
        let (blobs, progress_sender) = (node.blobs.clone(), progress_sender.clone());
        // Writing blocks, so it runs on another thread. Writer and report move there, and come back.
        blocking(move || {
            let unwritten =
                write_in_groups(&mut writer, &blobs, images, purpose, &mut report, total, &progress_sender)?;
            Ok::<_, Failure>((writer, report, unwritten))
        })
    };
    let mut unwritten;
    (writer, report, unwritten) = write(writer, report, images).await?;
    let sort = move |node: &mut Node| -> (VecDeque<_>, VecDeque<_>) {
        unwritten.into_iter().partition(|image| transfers::is_within_reach(node, &image.hash))
    };
    let (mut to_fetch, mut missing) = node.with(sort).await?;
    let mut groups_without_room = 0;
    while !to_fetch.is_empty() && !progress_sender.is_closed() && groups_without_room < 2 {
        let group = take_group(&mut to_fetch, FETCH_BYTES_MAX);
        let blobs: Vec<BlobHash> = group.iter().map(|image| image.hash).collect();
        for blob in blobs.iter().copied() {
            if node.with(move |node| node.engine.is_here(&blob)).await? {
                discard_if_damaged(node, blob).await;
            }
        }
        let left = human::count((to_fetch.len() + group.len()) as u64, "file", "files");
        let has_room =
            transfers::download(node, blobs.clone(), &format!("({left} left)"), progress_sender).await?;
        // One group may be a film that is larger than the limit. If even that is not freed afterwards, nothing will be.
        groups_without_room = if has_room { 0 } else { groups_without_room + 1 };
        (writer, report, unwritten) = write(writer, report, group).await?;
        transfers::end_use(node, blobs);
        missing.extend(unwritten);
    }
    let first_missing = missing.front().map(|image| image.hash);
    let mut hint = node.with(move |node| first_missing.map(|blob| holders_hint(node, &blob))).await?;
    if !to_fetch.is_empty() && !progress_sender.is_closed() {
        missing.append(&mut to_fetch);
        hint = Some(
            "the limit is reached, and nothing can be freed, as no computer proves that it has the copies; see \0/storage"
                .to_owned(),
        );
    }
    report.missing.extend(missing.into_iter().map(|image| image.shown_name));
    let was_stopped = progress_sender.is_closed();
    blocking(move || writer.finish(was_stopped)).await?;
    Ok((report, hint))
}

/// Writes images until all are done or the user stops the command. Counts them in `report`, except those that are
/// not here or damaged, which it returns. `total` is the number of images of the whole command, for the progress.
fn write_in_groups(
    writer: &mut impl ImageWriter,
    blobs: &Blobs,
    images: Vec<ImageToWrite>,
    purpose: ExportPurpose,
    report: &mut ExportReport,
    total: u64,
    progress_sender: &ProgressSender,
) -> Result<Vec<ImageToWrite>> {
    let (mut unwritten, mut queue) = (Vec::new(), VecDeque::from(images));
    while !queue.is_empty() {
        let done = report.written + report.already + report.clashes.len() as u64;
        if report_progress(progress_sender, "exporting", done.min(total), total, "files").is_break() {
            break;
        }
        let next = take_group(&mut queue, GROUP_BYTES_MAX);
        // A film ends its group.
        let last_name = next.last().map_or("", |image| &image.shown_name);
        let reporting = reporting_bytes(blobs, progress_sender.clone(), format!("exporting {last_name}"));

        let (mut group, mut unfit) = (Vec::new(), Vec::new());
        for mut image in next {
            match image.fit_to(purpose, &reporting)? {
                Some(outcome) => unfit.push((image, outcome)),
                None => group.push(image),
            }
        }

        let outcomes = writer.write_group(&reporting, &group)?;
        let is_there =
            |outcome: &WriteOutcome| matches!(outcome, WriteOutcome::Written | WriteOutcome::AlreadyThere);
        let with_sidecar =
            group.iter().zip(&outcomes).filter(|(image, outcome)| image.words.is_some() && is_there(outcome));
        for some in with_sidecar.map(|(image, _)| image).collect::<Vec<_>>().chunks(SIDECARS_MAX) {
            for (name, outcome) in writer.write_sidecars(blobs, some)? {
                match outcome {
                    WriteOutcome::Written => report.sidecars += 1,
                    WriteOutcome::NameTaken => report.clashes.push(name),
                    _ => {}
                }
            }
        }
        for (image, outcome) in group.into_iter().zip(outcomes).chain(unfit) {
            match outcome {
                WriteOutcome::Written => report.written += 1,
                WriteOutcome::AlreadyThere => report.already += 1,
                WriteOutcome::NameTaken => report.clashes.push(image.file.name),
                WriteOutcome::NotDownloaded | WriteOutcome::Damaged => unwritten.push(image),
                WriteOutcome::Refused(refusal) => report.refused.push((image.shown_name, refusal)),
                WriteOutcome::Stopped => {}
            }
        }
    }
    Ok(unwritten)
}

/// Takes the next images, which are written together.
fn take_group(queue: &mut VecDeque<ImageToWrite>, bytes_max: u64) -> Vec<ImageToWrite> {
    let (mut group, mut group_bytes) = (Vec::new(), 0);
    while group.len() < GROUP_IMAGES_MAX
        && group_bytes < bytes_max
        && let Some(image) = queue.pop_front()
    {
        group_bytes = image.size.saturating_add(group_bytes);
        group.push(image);
    }
    group
}

impl ExportReport {
    /// The reply, or if some images were not written, a failure that carries it.
    pub(crate) fn into_reply(mut self, missing_hint: &str) -> Result<ExportReport> {
        let refused = std::mem::take(&mut self.refused);
        let result = self.unless_incomplete(missing_hint);
        let Some((first_name, first)) = refused.first() else { return result };

        let names: Vec<String> = refused.iter().map(|(name, _)| name.clone()).collect();
        let why = match refused.iter().all(|(_, failure)| failure.message == first.message) {
            true => first.message.clone(),
            false => format!("for different reasons; {first_name}: {}", first.message),
        };
        let message = format!("not written: {} ({why})", human::list_names(&names, 20));
        Err(match result {
            Ok(reply) => Failure::new(Code::Partial, message, first.hint.clone()).with_reply(reply),
            Err(failure) => Failure { message: format!("{}; {message}", failure.message), ..failure },
        })
    }

    fn unless_incomplete(self, missing_hint: &str) -> Result<ExportReport> {
        let missing_text = match self.missing.len() {
            0 => None,
            1 => Some("1 image is not downloaded yet".to_owned()),
            n => Some(format!("{n} files are not downloaded yet")),
        };
        let clash_text = match self.clashes.len() {
            0 => None,
            1 => Some("1 file with another content is there already".to_owned()),
            n => Some(format!("{n} files with another content are there already")),
        };
        let left_out = self.web.as_ref().map_or(0, |web| web.left_out.len() as u64);
        let left_out_text =
            (left_out > 0).then(|| format!("the page cannot show {}", human::files(left_out)));
        let hint = match (&missing_text, &clash_text) {
            (None, None) if left_out == 0 => return Ok(self),
            (None, None) => {
                "all else is written; export without --web writes the files as they are".to_owned()
            }
            (Some(_), None) => missing_hint.to_owned(),
            (None, Some(_)) => "move them away, or write into another folder".to_owned(),
            (Some(_), Some(_)) => format!("{missing_hint}; move the other files away"),
        };
        let message =
            missing_text.into_iter().chain(clash_text).chain(left_out_text).collect::<Vec<_>>().join("; ");
        Err(Failure::new(Code::Partial, message, hint).with_reply(self))
    }
}
