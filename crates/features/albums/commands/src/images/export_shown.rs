//! `export --shown`: writes one finished file for each photo, into a folder or an archive.
//!
//! Effects of `ExportShown`: part of `export`.

use codec::UndecodedMedia;
use futures_util::{StreamExt as _, stream};
use node::storage::blobs::discard_if_damaged;

use super::export::{Export, ExportLayout, ExportReport, nothing_to_pack};
use super::files::write_failure;
use super::finished::{FileRecipient, FileWishes, FinishedFile, Finishing, no_jpeg};
use super::name_pattern::NamePattern;
use super::own_picture::picture_for;
use super::purpose::ExportPurpose;
use super::watched_output::WatchedForOthers;
use super::writing::shown::{FinishedWriter, ListedFile, finished_images};
use super::writing::{
    ArchiveWriter, Delivery, DeliveryWriter, ImageToWrite, Leftovers, Order, WriteOutcome, write_images,
};
use commands_core::common::transfers;
use commands_core::outsiders::left_out::undecoded_kind;
use commands_core::prelude::*;
use commands_core::progress::report_progress;
use commands_core::selection::select::SelectFlags;

/// How many pictures are made at the same time. The decoder bounds their memory.
pub(super) const PICTURES_AT_ONCE: usize = 4;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ExportShown {
    pub export: Export,
    pub wishes: FileWishes,
    pub pattern: Option<NamePattern>,
    /// Whether the files of an export of another kind may be replaced.
    pub force: bool,
}

/// What a command is going to write.
pub(super) struct Listing {
    pub report: ExportReport,
    pub images: Vec<ListedFile>,
    pub purpose: ExportPurpose,
}

impl Command for ExportShown {
    const NAME: &str = "export-shown";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_COPIES_OUT: bool = true;
    const IS_AWAITED_AFTER_STOP: bool = true;

    type Scope = OfAlbum;
    type Reply = ExportReport;

    fn selection(&mut self) -> Option<&mut SelectFlags> {
        self.export.selection()
    }

    fn typed_file(&self) -> Option<TypedFile> {
        self.export.typed_file()
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (path, is_archive) = (self.export.dir.clone(), self.export.is_archive);
        let pattern = self.pattern.as_ref().map(|pattern| pattern.text().to_owned());
        let (wishes, force) = (self.wishes, self.force);
        let list = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            let listing = self.list(node, album)?;
            let photos =
                listing.images.iter().map(|(image, _)| (image.file.name.clone(), image.named_file(album)));
            Ok::<_, Failure>((album.id(), BTreeMap::from_iter(photos), listing))
        };
        let (album, photos_by_name, listing) = call.node.read_snapshot(list).await??;

        if is_archive {
            if listing.images.is_empty() && listing.report.refused.is_empty() {
                return Err(nothing_to_pack(&listing.report.album));
            }
            let writer = blocking(move || ArchiveWriter::open(path)).await?;
            return Box::pin(write(call.node, writer, listing, call.progress)).await;
        }

        let watched = WatchedForOthers::find(call.node, Some(album.into())).await?;
        let dir = path.clone();
        let folder = blocking(move || watched.open_export(dir)).await?;
        let order = Order { dir: path, wishes, pattern, force, wanted: photos_by_name };
        let delivery = Delivery::begin(call.node, album, order).await?;
        let writer = DeliveryWriter::new(delivery.clone(), folder)?;
        let result = Box::pin(write(call.node, writer, listing, call.progress)).await;

        let Leftovers { deleted, not_updated, not_deleted, is_unnoted } =
            delivery.finish(call.progress.is_closed()).await?;
        let with_leftovers =
            |report| ExportReport { deleted, not_updated, not_deleted, is_unnoted, ..report };
        match result {
            Ok(report) => Ok(with_leftovers(report)),
            Err(failure) => match failure.reply() {
                Some(report) => Err(failure.with_reply(with_leftovers(report))),
                None => Err(failure),
            },
        }
    }
}

impl ExportShown {
    /// Whoever has asked for small JPEGs must not get another picture unnoticed. A film is no picture.
    fn may_go_as_stored(&self, album: &Album, file: &BlobHash) -> bool {
        let Some((wish, view)) = self.wishes.jpeg.zip(album.images_of_blob(file).pop()) else {
            return true;
        };

        wish.is_met_by(&view.image) || undecoded_kind(&view).is_some_and(UndecodedMedia::is_film)
    }

    fn list(&self, node: &Snapshot, album: &Album) -> Result<Listing> {
        let Export { dir, select, layout, .. } = &self.export;
        let stacks = node::stacks::current(node, album);

        let mut views = select.find(node, album)?.views;
        if select.asks_for_author() {
            // To edit somebody's photo does not make it one's own.
            views.retain(|view| {
                !view.image.version.as_ref().is_some_and(|it| album.was_made_to_show(&it.source, &view.image))
            });
        }
        let top_of = |file: BlobHash| stacks.top_above(&file).unwrap_or(file);
        // Each photo with its number, in the order of the selection.
        let mut numbers = BTreeMap::new();
        for view in &views {
            let next_number = numbers.len() + 1;
            numbers.entry(top_of(view.image.hash)).or_insert(next_number);
        }

        let mut pictures = Vec::new();
        let mut refused = Vec::new();
        for photo in numbers.keys().filter_map(|photo| album.images_of_blob(photo).pop()) {
            match picture_for(album, &stacks, &photo) {
                Ok(picture) => pictures.push(picture.image.hash),
                Err(refusal) => refused.push((photo.name, refusal)),
            }
        }

        let mut images = finished_images(node, album, &[album], &stacks, &pictures, self.wishes);
        for (image, finishing) in &mut images {
            let is_as_stored = matches!(finishing, Ok(it) if it.as_ref().is_none_or(|it| it.only_strips));
            if is_as_stored && !self.may_go_as_stored(album, &image.hash) {
                *finishing = Err(no_jpeg());
            }
        }

        for (image, _) in &mut images {
            if let Some((pattern, number)) = self.pattern.as_ref().zip(numbers.get(&top_of(image.hash))) {
                image.file.name = pattern.file_name(*number, numbers.len(), &image.file.name);
                image.file.former_name.clone_from(&image.file.name);
            }
            image.lay_out(node, album, ExportLayout { by_date: layout.by_date, ..ExportLayout::default() });
        }

        let report = ExportReport {
            album: album.name().to_owned(),
            dir: dir.display().to_string(),
            refused,
            ..ExportReport::default()
        };
        Ok(Listing { report, images, purpose: self.wishes.purpose })
    }
}

/// Writes the files that have to be made, and then copies the others.
pub(super) async fn write(
    node: &Handle,
    mut writer: impl FinishedWriter,
    listing: Listing,
    progress_sender: &ProgressSender,
) -> Result<ExportReport> {
    let Listing { mut report, images, purpose } = listing;
    let total = images.len() as u64;

    let mut as_stored = Vec::new();
    let mut to_make = Vec::new();
    for (image, finishing) in images {
        let keeps_format =
            matches!(&finishing, Ok(work) if work.as_ref().is_none_or(|work| work.only_strips));
        if keeps_format && image.film_facts.lacks_corrections(purpose) {
            report.uncorrected.push(image.shown_name.clone());
        }

        match finishing {
            Ok(Some(finishing)) => to_make.push((image, finishing)),
            Ok(None) => as_stored.push(image),
            Err(refusal) => report.refused.push((image.shown_name, refusal)),
        }
    }

    let mut made = make_all(node.clone(), to_make, progress_sender.clone());
    loop {
        // If the user stops the command, the files that are under way are still written.
        let _ =
            report_progress(progress_sender, "exporting", report.written + report.already, total, "files");
        let Some((image, outcome)) = made.next().await else { break };

        let file = match outcome {
            Ok(file) => file,
            Err(failure) if failure.code == Code::NotFound => {
                report.missing.push(image.shown_name);
                continue;
            }
            Err(failure) => {
                report.refused.push((image.shown_name, failure));
                continue;
            }
        };
        report.turned += u64::from(file.lacks_turn);
        report.turned_names.extend(file.lacks_turn.then(|| image.shown_name.clone()));
        report.first_frame_only.extend(file.lacks_frames.then(|| image.shown_name.clone()));

        let name = image.file.name.clone();
        let outcome;
        (outcome, writer) = blocking(move || (writer.write_finished(&image, &file.bytes), writer)).await;
        match outcome? {
            WriteOutcome::Written => report.written += 1,
            WriteOutcome::AlreadyThere => report.already += 1,
            _ => report.clashes.push(name),
        }
    }

    write_images(node, progress_sender, as_stored, purpose, move || Ok(writer), report).await
}

/// Makes several files at the same time, and gives them in their order. It begins no further one once the user has stopped.
fn make_all(
    node: Handle,
    images: Vec<(ImageToWrite, Finishing)>,
    progress_sender: ProgressSender,
) -> stream::BoxStream<'static, (ImageToWrite, Result<FinishedFile>)> {
    let begin = move |(image, finishing): (ImageToWrite, Finishing)| {
        let (node, progress_sender) = (node.clone(), progress_sender.clone());

        (!progress_sender.is_closed()).then_some(async move {
            let made = make_finished(&node, image.hash, &image.shown_name, finishing, &progress_sender);
            let outcome = Box::pin(made).await;
            (image, outcome)
        })
    };
    stream::iter(images.into_iter().map_while(begin)).buffered(PICTURES_AT_ONCE).boxed()
}

pub(super) async fn make_finished(
    node: &Handle,
    file: BlobHash,
    name: &str,
    mut finishing: Finishing,
    progress_sender: &ProgressSender,
) -> Result<FinishedFile> {
    let blobs = node.blobs.clone();
    finishing.prepare(node, file, name, progress_sender).await?;

    let stored = blocking(move || blobs.read(&file.0)).await;
    transfers::end_use(node, vec![file]);

    match stored {
        Ok(bytes) => finishing.finish(&node.decoder, bytes, FileRecipient::Member).await,
        Err(error) => {
            discard_if_damaged(node, file).await;
            Err(write_failure(&error))
        }
    }
}
