//! `add-image FILE --version-of NAME`: adds what another program has made of a photo as a version of that photo.
//!
//! Nobody can compute such a version again. So it is stored as the result of a job service's algorithm is, which every release shows
//! as not verifiable.
//!
//! Effects of `AddVersion`: part of `add-image`.

use album_import::{Import, ImportedFile};
use crdt::ImageView;
use crdt::fact::{Image, Version};
use crdt::id::Digest;
use decoder::explain::ExplainedError as _;
use lab_client::ALGORITHM_ENGINE;
use node::stacks;

use super::AddedImages;
use super::FoundBy;
use super::admitting::Admitting;
use super::sources::Sources;
use crate::images::adding::{
    AddOutcome, IfKnown, check_image_name, entries_of, note_stored, plan_adding, refuse_if_taken,
    require_right_to_add, stored_files,
};
use crate::notes::set_top::notes_to_show;
use commands_core::arrivals::Admitted;
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;

const RECIPE: &str = "algorithm:another-program";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddVersion {
    /// Exactly one file.
    #[serde(with = "paths::any_encoding")]
    pub paths: Vec<PathBuf>,
    /// The name of the photo, or of any file of its stack.
    pub photo: String,
    /// The name of the version, if it is not to be the file's.
    pub name: Option<String>,
    pub strip_gps: bool,
    /// Whether the album shows it in the photo's place.
    pub show: bool,
}

impl Command for AddVersion {
    const NAME: &str = "add-version";
    const ACCESS: Access = Access::Terminal;
    // Nobody knows what the other program has kept of a crop or a box, so the file may show anything.
    const REVEALS: Reveals<Self> = Reveals::CutParts(|request, label, node| {
        if !request.show {
            return Ok(Vec::new());
        }
        let album = node.album(label)?;
        let photo = photo_named(node, album, &request.photo)?.image.hash;
        Ok(Vec::from_iter(Edits::of(album).uncovered_by(&stacks::current(node, album), photo, None)))
    });
    completes_names_in!(photo);
    changes_album!();

    type Scope = OfAlbum;
    type Reply = AddedImages;

    fn typed_file(&self) -> Option<TypedFile> {
        TypedFile::entry(self.name.as_ref())
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let id = require_right_to_add(call.node, call.album.clone()).await?;
        let typed = self.photo.clone();
        let find_photo = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            Ok::<_, Failure>((album.clone(), photo_named(node, album, &typed)?))
        };
        let (before, photo) = call.node.read_snapshot(find_photo).await??;

        let name = self.name.as_deref().map(check_image_name).transpose()?;
        let has_name = name.is_some();
        let import = Import::new(call.node, id, name, self.strip_gps).await;
        let home = call.node.with(|node| node.home.path().to_owned()).await?;
        let (mut sources, mut report) =
            blocking(move || Sources::find(self.paths, Default::default(), None, &home)).await?;
        if sources.file_count() > 1 {
            return Err(one_file_only());
        }

        let (mut outcomes, _words) =
            Box::pin(sources.import(import, &mut report, call.node, call.progress)).await;
        let admitting = Admitting { album: id, found_by: &FoundBy::User, is_sent: false, is_dry_run: false };
        let admitted = Box::pin(admitting.after_import(call.node, &sources, &mut outcomes)).await?;

        let (mut versions, mut known) = (Vec::new(), Vec::new());
        match outcomes.pop() {
            Some(Ok(ImportedFile::New(file))) => {
                refuse_other_use(&before, &file.image.hash, &photo)?;
                let mut new = report.note_file(*file);
                if !has_name {
                    new.image.name = free_name(&before, &new.image.name)?;
                }
                versions.push((new.path, as_version(call.node, new.image, &photo.image).await?));
            }
            Some(Ok(ImportedFile::Known(file))) => {
                refuse_other_use(&before, &file.hash, &photo)?;
                known.push(file.hash);
                report.already.push(file.into());
            }
            Some(Err(failure)) => report.failed.push(failure),
            Some(Ok(ImportedFile::Unwanted(..))) | None => {}
        }

        report.album = before.name().to_owned();
        if versions.is_empty() && known.is_empty() {
            return report.into_result();
        }
        let (outcome, command) =
            write(call.node, id, photo.image.hash, versions, known, self.show, admitted).await?;

        report.already.extend(outcome.known.into_iter().map(Into::into));
        report.command = command.map(|command| command.hex());
        let read_entries = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            report.added = entries_of(node, album, &outcome.added);
            report.shown_for = self.show.then_some(photo.name);
            Ok(report)
        };
        call.node.read_snapshot(read_entries).await?
    }
}

/// Adds the new version, and shows it or the `known` one, as one command. Planning it checks the consent to uncover once more, since
/// somebody may have hidden a part of the photo during the import.
async fn write(
    node: &Handle,
    id: AlbumId,
    photo: BlobHash,
    versions: Vec<(String, Image)>,
    known: Vec<BlobHash>,
    show: bool,
    admitted: Admitted,
) -> Result<(AddOutcome, Option<CommandId>)> {
    let files = stored_files(versions.iter().map(|(_, image)| image));
    let stored = files.clone();
    node.with(move |node| note_stored(node, stored)).await??;

    let plan = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        let pictures = versions.iter().map(|(_, image)| image.hash).chain(known);
        let shown = pictures.filter(|_| show).map(|picture| (photo, picture)).collect();

        let (outcome, mut facts) = plan_adding(node, id, versions, IfKnown::LeaveOut)?;
        facts.extend(notes_to_show(album, &stacks::current(node, album), shown));
        Ok((outcome, id, Wish::draft(facts, Vec::new())))
    };
    let (outcome, edit) = plan_edit(node, Origin::Person, plan).await?;
    Ok((outcome, edit.with(admitted).write_if(node, files, Box::new(refuse_if_taken)).await?))
}

pub(super) fn one_file_only() -> Failure {
    Failure::new(Code::Usage, "--version-of fits one file only", "add each version with a command of its own")
}

/// The top of the named file's stack. As a version of an edit, the new file would count as having that edit's crop and boxes.
fn photo_named(node: &Snapshot, album: &Album, name: &str) -> Result<ImageView> {
    let named = image_named(album, name)?;
    let top = stacks::current(node, album).top_above(&named.image.hash);
    let photo = top.and_then(|top| album.images_of_blob(&top).into_iter().next()).unwrap_or(named);

    if !is_picture(&photo.image) || photo.image.version.is_some() {
        let message = format!("{} is not the original of a photo", photo.name);
        return Err(Failure::new(Code::Usage, message, "add the file without --version-of"));
    }
    Ok(photo)
}

fn is_picture(image: &Image) -> bool {
    image.shape.as_ref().is_some_and(|shape| shape.media.starts_with("image/"))
}

/// A file has one place in an album's stacks.
fn refuse_other_use(album: &Album, file: &BlobHash, photo: &ImageView) -> Result<()> {
    let is_its_version =
        |entry: &ImageView| entry.image.version.as_ref().is_some_and(|it| it.source == photo.image.hash);
    let Some(other) = album.images_of_blob(file).into_iter().find(|entry| !is_its_version(entry)) else {
        return Ok(());
    };

    let hint = if *file == photo.image.hash {
        "give the file that the other program has written".to_owned()
    } else {
        format!("\0/removeImage {} first, to add it as a version", as_argument(&other.name))
    };
    Err(Failure::new(Code::Exists, format!("this file is in the album already, as {}", other.name), hint))
}

/// Programs often save under the name that they opened. The version then becomes `a.edited.jpg`, so that `a.jpg` still means one image.
fn free_name(album: &Album, name: &str) -> Result<String> {
    let (stem, ending) = name.rsplit_once('.').unwrap_or((name, ""));
    let dot = if ending.is_empty() { "" } else { "." };

    let mut free = name.to_owned();
    let mut number = 1;
    while !album.namesakes(&free).is_empty() {
        let counter = if number == 1 { String::new() } else { format!("-{number}") };
        free = format!("{stem}.edited{counter}{dot}{ending}");
        number += 1;
    }
    check_image_name(&free)
}

/// Makes the entry of a stored file that of a version.
async fn as_version(node: &Handle, image: Image, photo: &Image) -> Result<Image> {
    if !is_picture(&image) || stacks::is_raw(&image) {
        let message = format!("{} is a video or a RAW file, and a version has to be a picture", image.name);
        return Err(Failure::new(Code::Usage, message, "save it as JPEG, PNG or TIFF"));
    }

    // Every version states the hash of its pixels, which an import does not work out.
    let (blobs, file) = (node.blobs.clone(), image.hash);
    let bytes = blocking(move || blobs.read(&file.0)).await.map_err(|error| error.failure())?;
    let picture = node.decoder.decode(&bytes).await.map_err(|error| error.failure())?;
    let pixels = blocking(move || picture.decoded.raster.pixel_hash()).await;

    let version = Version {
        source: photo.hash,
        recipe: RECIPE.to_owned(),
        pixel_engine: ALGORITHM_ENGINE.to_owned(),
        encoder: ALGORITHM_ENGINE.to_owned(),
        pixels: Digest(pixels),
    };
    // The album may have corrected the date that the file still has.
    Ok(Image { taken: photo.taken.clone().or(image.taken), version: Some(Box::new(version)), ..image })
}
