//! `export --shown`: writes one finished file for each photo, into a folder or an archive.
//!
//! Effects of `ExportShown`: part of `export`.

use codec::UndecodedMedia;
use futures_util::{StreamExt as _, stream};
use node::storage::blobs::discard_if_damaged;

use super::cut_warning::{CutWarning, with_warnings};
use super::export::{Export, ExportLayout, ExportReport, ExportZip, nothing_to_pack};
use super::files::write_failure;
use super::finished::{FileRecipient, FileWishes, FinishedFile, Finishing};
use super::place_warning::{CheckingWriter, PlaceWarning};
use super::watched_output::WatchedForOthers;
use super::writing::shown::{FinishedWriter, finished_images};
use super::writing::{ArchiveWriter, ImageToWrite, WriteOutcome, write_images};
use commands_core::common::transfers;
use commands_core::outsiders::cuts::Edits;
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::outsiders::left_out::undecoded_kind;
use commands_core::prelude::*;
use commands_core::progress::report_progress;
use commands_core::selection::select::SelectFlags;

/// How many pictures are made at the same time. The decoder bounds their memory.
const PICTURES_AT_ONCE: usize = 4;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct ExportShown {
    album: Option<String>,
    path: PathBuf,
    is_archive: bool,
    select: SelectFlags,
    by_date: bool,
    wishes: FileWishes,
}

struct Listing {
    report: ExportReport,
    images: Vec<(ImageToWrite, Option<Finishing>)>,
    /// The photos that are not written, by their names.
    refused: Vec<(String, Failure)>,
    warning: CutWarning,
}

impl Command for ExportShown {
    const NAME: &str = "export-shown";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_AWAITED_AFTER_STOP: bool = true;
    selects_by!(select);

    type Reply = ExportReport;

    fn typed_file(&self) -> Option<TypedFile> {
        Some(TypedFile::Path(self.path.clone()))
    }

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Self::Reply> {
        let (path, is_archive) = (self.path.clone(), self.is_archive);
        let album = self.album.clone();
        let listing = node.read_snapshot(move |node| self.list(node)).await??;

        if is_archive {
            if listing.images.is_empty() && listing.refused.is_empty() {
                return Err(nothing_to_pack(&listing.report.album));
            }
            let writer = blocking(move || ArchiveWriter::open(path)).await?;
            Box::pin(write(node, writer, listing, progress_sender)).await
        } else {
            let watched = WatchedForOthers::find(node, album).await?;
            let writer = blocking(move || watched.open_export(path)).await?;
            Box::pin(write(node, writer, listing, progress_sender)).await
        }
    }
}

impl ExportShown {
    pub(super) fn for_folder(export: Export, wishes: FileWishes) -> Self {
        let Export { album, dir, select, layout } = export;
        let select = SelectFlags { stacks: true, ..select };
        ExportShown { album, path: dir, is_archive: false, select, by_date: layout.by_date, wishes }
    }

    pub(super) fn for_archive(export: ExportZip, wishes: FileWishes) -> Self {
        let ExportZip { album, zip, select, layout } = export;
        ExportShown {
            is_archive: true,
            ..Self::for_folder(Export { album, dir: zip, select, layout }, wishes)
        }
    }

    /// Whoever has asked for small JPEGs must not get another picture unnoticed. A film is no picture.
    fn may_go_as_stored(&self, album: &Album, file: &BlobHash) -> bool {
        let Some((wish, view)) = self.wishes.jpeg.zip(album.images_of_blob(file).pop()) else {
            return true;
        };

        wish.is_met_by(&view.image) || undecoded_kind(&view).is_some_and(UndecodedMedia::is_film)
    }

    fn list(&self, node: &Snapshot) -> Result<Listing> {
        let album = node.album(self.album.as_deref())?;
        let stacks = node::stacks::current(node, album);
        let edits = Edits::of(album);
        let hidden = HiddenParts::in_other_albums(node, album);

        let mut photos: BTreeMap<BlobHash, Vec<BlobHash>> = BTreeMap::new();
        for view in self.select.find(node, album)?.views {
            let file = view.image.hash;
            photos.entry(stacks.top_above(&file).unwrap_or(file)).or_default().push(file);
        }

        let mut pictures = Vec::new();
        let mut refused = Vec::new();
        let mut warning = CutWarning::default();
        for (photo, selected) in photos {
            let picture = stacks.shown(album, &photo).map_or(photo, |edit| edit.image.hash);
            let lineage = edits.lineage(picture);
            let name = album.images_of_blob(&photo).pop().map(|view| view.name).unwrap_or_default();

            // These files are made to be passed on, so a crop that was removed or overruled still counts.
            if let Some(edit) = edits.undone_by(&stacks, photo, lineage.as_ref()) {
                let refusal = edits.refusal(&name, edit);
                refused.push((name, refusal));
                continue;
            }

            // Whoever selects a crop that the album does not show may expect to get that crop.
            let lacks_crop = selected.iter().all(|file| edits.shows_more(lineage.as_ref(), *file));
            warning.note_file(&name, lacks_crop, hidden.shown_by(picture, lineage.as_ref()));
            pictures.push(picture);
        }

        let mut images = finished_images(album, &[album], &stacks, &pictures, self.wishes);
        let as_stored = |(image, finishing): &mut (ImageToWrite, Option<Finishing>)| {
            finishing.as_ref().is_none_or(Finishing::only_strips_place)
                && !self.may_go_as_stored(album, &image.hash)
        };
        for (image, _) in images.extract_if(.., as_stored) {
            let why = "calotype cannot make a JPEG of this type of file";
            refused
                .push((image.shown_name, Failure::new(Code::NotAnImage, why, "\0/save writes it as it is")));
        }

        let keeps_place = |(_, finishing): &mut (ImageToWrite, Option<Finishing>)| {
            self.wishes.strip_gps && finishing.is_none()
        };
        for (image, _) in images.extract_if(.., keeps_place) {
            let why = "calotype cannot remove the location from a file of this size or type";
            refused.push((image.shown_name, Failure::new(Code::TooLarge, why, "\0/save writes it as it is")));
        }

        for (image, _) in &mut images {
            image.lay_out(node, album, ExportLayout { by_date: self.by_date, ..ExportLayout::default() });
        }

        let report = ExportReport {
            album: album.name().to_owned(),
            dir: self.path.display().to_string(),
            ..ExportReport::default()
        };
        Ok(Listing { report, images, refused, warning })
    }
}

/// Writes the files that have to be made, and then copies the others.
async fn write(
    node: &Handle,
    writer: impl FinishedWriter,
    listing: Listing,
    progress_sender: &ProgressSender,
) -> Result<ExportReport> {
    let Listing { mut report, images, mut refused, warning } = listing;
    let total = images.len() as u64;

    let mut as_stored = Vec::new();
    let mut to_make = Vec::new();
    for (image, finishing) in images {
        match finishing {
            Some(finishing) => to_make.push((image, finishing)),
            None => as_stored.push(image),
        }
    }

    let (mut writer, files_with_place) = CheckingWriter::around(writer);
    let mut made = make_all(node.clone(), to_make, progress_sender.clone());
    loop {
        // If the user stops the command, the files that are under way are still written.
        let _ =
            report_progress(progress_sender, "exporting", report.written + report.already, total, "images");
        let Some((image, outcome)) = made.next().await else { break };

        let file = match outcome {
            Ok(file) => file,
            Err(failure) if failure.code == Code::NotFound => {
                report.missing.push(image.shown_name);
                continue;
            }
            Err(failure) => {
                refused.push((image.shown_name, failure));
                continue;
            }
        };
        report.turned += u64::from(file.lacks_turn);

        let name = image.file.name.clone();
        let outcome;
        (outcome, writer) = blocking(move || (writer.write_finished(&image, &file.bytes), writer)).await;
        match outcome? {
            WriteOutcome::Written => report.written += 1,
            WriteOutcome::AlreadyThere => report.already += 1,
            _ => report.clashes.push(name),
        }
    }

    let result = write_images(node, progress_sender, as_stored, move || Ok(writer), report).await;

    let places = PlaceWarning { with_location: files_with_place.try_iter().collect() };
    match warning.add_to(with_refused(result, &refused)) {
        Ok(report) => Ok(ExportReport { places, ..report }),
        Err(failure) => Err(with_warnings(failure, places.text())),
    }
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
            let outcome = Box::pin(make(&node, &image, finishing, &progress_sender)).await;
            (image, outcome)
        })
    };
    stream::iter(images.into_iter().map_while(begin)).buffered(PICTURES_AT_ONCE).boxed()
}

async fn make(
    node: &Handle,
    image: &ImageToWrite,
    mut finishing: Finishing,
    progress_sender: &ProgressSender,
) -> Result<FinishedFile> {
    let (blobs, file) = (node.blobs.clone(), image.hash);
    finishing.prepare(node, file, &image.shown_name, progress_sender).await?;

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

/// Makes the result a partial failure that names the refused photos, and gives the reason for the first.
fn with_refused(result: Result<ExportReport>, refused: &[(String, Failure)]) -> Result<ExportReport> {
    let Some((_, first)) = refused.first() else { return result };
    let names: Vec<String> = refused.iter().map(|(name, _)| name.clone()).collect();
    let message = format!("not written: {} ({})", human::list_names(&names, 20), first.message);

    Err(match result {
        Ok(reply) => Failure::new(Code::Partial, message, first.hint.clone()).with_reply(reply),
        Err(failure) => Failure { message: format!("{}; {message}", failure.message), ..failure },
    })
}
