//! `save`: writes images to files.
//!
//! Effects of `save`: none.

use commands_core::selection::short_names::TypedNames;
use std::ffi::OsString;
use std::path::Path;

use crate::images::sent_film::SentFilm;
use album_import::IMAGE_ENDINGS;
use decoder::explain::read_head;
use node::stacks::{self, Reach};
use node::storage::blobs::{discard_if_damaged, reporting_bytes};
use platform::disk::{Destination, IfExists};
use store::BlobError;

use crate::images::export::ExportReport;
use crate::images::export_shown::{Listing, write};
use crate::images::file_names::file_name_of_one;
use crate::images::files::{LocalImage, write_failure};
use crate::images::finished::FileWishes;
use crate::images::own_picture::{OnePicture, picture_for};
use crate::images::purpose::ExportPurpose;
use crate::images::writing::shown::finished_images;
use crate::images::writing::{
    FolderWriter, ImageToWrite, create_folder, images_to_write, io_failure, write_film,
};
use commands_core::outsiders::is_edited;
use commands_core::prelude::*;
use commands_core::selection::image_choice::{ImageChoice, means_one_image};
use commands_core::selection::select::{SelectFlags, StackFlags};

pub(crate) const UNCORRECTED_REMARK: &str =
    "without the corrected date or place, which only export --sidecars gives for this format";

/// Save images to a file or folder, as the album shows them
///
/// A photo is saved with its edit, upright, and with the date and the place that the album shows. An untouched photo is
/// saved byte for byte, unless the path ends in .jpg, .png or .webp and it has another format. --original saves the stored files instead.
///
/// You can select several images by name, with patterns such as 'IMG*', or with the flags of get-images. They are then
/// saved to a folder, which is created if it does not exist. To save a single image to a new folder, end the path with a
/// slash. With - as the path, a single image goes to standard output.
///
/// When you save an unedited photo to a folder, its RAW file, its Live Photo video and its versions are saved too.
#[derive(Debug, Args)]
#[command(override_usage = "calotype save [OPTIONS] <NAME>... <PATH>")]
#[command(after_help = "Example:
  calotype save sunset.jpg ~/Desktop/
  calotype save --min-rating 4 ~/best
  /save sunset.jpg moon.jpg ~/Desktop/")]
pub struct Arguments {
    /// Names of images, or patterns; then the file or folder to write to
    // One argument: clap cannot tell the last of several words where a flag stands between them.
    #[arg(id = "words", value_names = ["NAME", "PATH"], num_args = 1.., required = true)]
    pub words: Vec<OsString>,
    /// Overwrite existing files
    #[arg(long)]
    pub force: bool,
    /// Save the files exactly as they are stored, without edits and rotations
    #[arg(long)]
    pub original: bool,
    /// Which images.
    #[command(flatten)]
    pub select: SelectFlags,
    #[command(flatten)]
    pub stacks: StackFlags,
}

impl Typed for Arguments {
    arguments_are!([Many(Image), One(Target)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        let (album, force, stacks) = (context.album(), self.force, self.stacks.are_taken());
        let typed_path = self.words.pop().unwrap_or_default();
        if self.words.is_empty() && !self.select.narrows() {
            // Only one word was typed. It is more likely an image than a path.
            let message = format!("where is {} to be saved?", clean(&typed_path.to_string_lossy()));
            return Err(Failure::new(
                Code::Usage,
                message,
                "the file or folder comes last: \0/save NAME PATH",
            ));
        }
        let mut path = paths::resolve_path(&typed_path, context)?;
        if ends_with_slash(Path::new(&paths::meant_path(platform::names::Style::HERE, &typed_path))) {
            // The absolute path has lost the slash. This puts it back.
            path.push("");
        }
        let to_image_name = |word: OsString| {
            word.into_string().map_err(|word| {
                let message = format!("the name {} is not UTF-8", word.display());
                Failure::new(Code::Usage, message, "\0/getImages lists the names")
            })
        };
        let names = self.words.into_iter().map(to_image_name).collect::<Result<_>>()?;
        let which = ImageChoice { names, select: self.select };
        let purpose = if self.original { ExportPurpose::Archive } else { ExportPurpose::OWN_PICTURE };
        let is_piped = typed_path == "-";
        Ok(DoorTask::Ask(match which.single_name() {
            Some(name) => {
                let save =
                    Save { name: name.to_owned(), path, force, stacks, purpose, is_piped }.in_album(album);
                if is_piped {
                    return Ok(DoorTask::SaveToOutput(save.into()));
                }
                save.into()
            }
            None if is_piped => return Err(several_for_output()),
            None => SaveImages { which: which.with_stacks(stacks), dir: path, force, purpose }
                .in_album(album)
                .into(),
        }))
    }
}

fn several_for_output() -> Failure {
    Failure::new(
        Code::Usage,
        "only one image can go to standard output",
        "give its name, or a folder instead of -",
    )
}

/// Whether a path ends with a slash, and so means a folder.
fn ends_with_slash(path: &Path) -> bool {
    path.to_string_lossy().ends_with(std::path::is_separator)
}

/// The request for a single image.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Save {
    pub name: String,
    /// A file, or the folder to write into: an existing one, or a path that ends with a slash.
    pub path: PathBuf,
    pub force: bool,
    /// Whether what lies beneath it in its stack is wanted too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stacks: bool,
    pub purpose: ExportPurpose,
    /// Whether the door copies the file to its standard output.
    pub is_piped: bool,
}

/// The request for several images, which go into a folder.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct SaveImages {
    pub which: ImageChoice,
    pub dir: PathBuf,
    pub force: bool,
    pub purpose: ExportPurpose,
}

/// The answer to `save`. Also the answer to `open`, with the path of the copy for another program.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SavedFile {
    pub name: String,
    pub path: String,
    pub size: u64,
    /// Whether the album shows the image turned, and this file is not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_turn: bool,
    /// Whether it lacks a date or a place that a member has set, because its format cannot take it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_uncorrected: bool,
    /// Names the source if only the first of its frames or pages was used.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_frame_only: Vec<String>,
    /// Names of the files of its stack that were left out, because the path is that of one file.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left: Vec<String>,
}

reply_forms! {
    pub enum SaveReply {
        One(SavedFile),
        /// For a pattern, and for a photo with its stack.
        Many(ExportReport),
    }
}

impl Command for Save {
    const NAME: &str = "save";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_COPIES_OUT: bool = true;
    needs_one_album!(ReadsFiles);

    type Scope = OfAlbum;
    type Reply = SaveReply;

    fn typed_file(&self) -> Option<TypedFile> {
        Some(TypedFile::Path(self.path.clone()))
    }

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Some(TypedNames::new([&mut self.name]).unique())
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let is_pattern = !means_one_image(call.node, call.album.as_deref(), &self.name).await?;
        if is_pattern && self.is_piped {
            return Err(several_for_output());
        }
        let (request, label) = (self.clone(), call.album.clone());
        let StackOfOne { beneath: left, name_in_pair } = match is_pattern {
            true => StackOfOne::default(),
            false => {
                call.node.read_snapshot(move |node| request.find_stack(label.as_deref(), node)).await??
            }
        };
        if is_pattern || (self.is_into_folder() && !left.is_empty()) {
            let select = SelectFlags { stacks: self.stacks, twins: self.stacks, ..SelectFlags::default() };
            let which = ImageChoice { names: vec![self.name], select };
            let Save { path: dir, force, purpose, .. } = self;
            let album = call.album;
            let request = SaveImages { which, dir, force, purpose }.in_album(album);
            return request.run(call.node, call.progress).await.map(SaveReply::Many);
        }

        let is_into_folder = self.is_into_folder();
        let typed_format = versions::finishing::media_for(&self.path).ok().filter(|_| !is_into_folder);
        let image = (call.album, self.name);
        let picture = OnePicture::find(call.node, image, self.purpose, typed_format, call.progress).await?;

        let mut path = self.path;
        if is_into_folder {
            create_folder(&path)?;
            let LocalImage { name, file_name, .. } = &picture.image;
            path.push(name_in_pair.unwrap_or_else(|| file_name_of_one(name, file_name)));
        }

        let size = match &picture.finished {
            Some(file) => {
                refuse_other_format(&file.bytes, &picture.image.name, &path)?;
                path = with_ending_for(&file.bytes, path);
                let (destination, bytes) = (Destination::new(&path, self.force), file.bytes.clone());
                let written = blocking(move || destination.write(&bytes)).await;
                written.map_err(|error| io_failure(&path, error))?;
                file.bytes.len() as u64
            }
            None => {
                let destination = Destination::new(&path, self.force);
                copy_stored(call.node, &picture, self.purpose, destination, call.progress).await?
            }
        };

        let lacks_turn = picture.lacks_turn() && !picture.film_facts.is_turned();
        let first_frame_only = picture.first_frame_only();
        Ok(SavedFile {
            name: picture.image.name,
            path: path.display().to_string(),
            size,
            lacks_turn,
            is_uncorrected: picture.finished.is_none() && picture.film_facts.lacks_corrections(self.purpose),
            first_frame_only,
            left,
        }
        .into())
    }
}

/// A turned HEIC becomes a JPEG, for example. A name that promises no format stays.
fn with_ending_for(file: &[u8], path: PathBuf) -> PathBuf {
    let ending = path.extension().map(|ending| ending.to_string_lossy().to_ascii_lowercase());
    let promised = ending.as_deref().filter(|ending| IMAGE_ENDINGS.contains(ending));

    match promised.zip(codec::file_name_endings(file)) {
        Some((promised, fitting @ [usual, ..])) if !fitting.contains(&promised) => path.with_extension(usual),
        _ => path,
    }
}

/// Refuses an ending that promises another format than the file has. The ending of its own name is never refused.
fn refuse_other_format(head: &[u8], name: &str, path: &Path) -> Result<()> {
    let ending_of =
        |path: &Path| path.extension().map(|ending| ending.to_string_lossy().to_ascii_lowercase());
    let promised = ending_of(path).filter(|ending| IMAGE_ENDINGS.contains(&&ending[..]));
    let promised = promised.filter(|ending| Some(ending) != ending_of(Path::new(name)).as_ref());
    let fitting = codec::file_name_endings(head);

    match promised.zip(fitting) {
        Some((promised, fitting)) if !fitting.contains(&&promised[..]) => {
            let why = format!("{} cannot be saved as a .{promised} file", clean(name));
            Err(Failure::new(
                Code::NotAnImage,
                why,
                "keep its ending; only photos are converted, to .jpg, .png or .webp",
            ))
        }
        _ => Ok(()),
    }
}

/// Writes a file that is not made anew. Returns its size.
async fn copy_stored(
    node: &Handle,
    OnePicture { image, film_facts, .. }: &OnePicture,
    purpose: ExportPurpose,
    destination: Destination,
    progress_sender: &ProgressSender,
) -> Result<u64> {
    let (hash, name, facts) = (image.hash, image.file_name.clone(), film_facts.clone());
    let blobs = reporting_bytes(&node.blobs, progress_sender.clone(), format!("saving {}", image.name));

    let write = move || {
        let stored = blobs.path(&hash.0).unwrap_or_default();
        // Whoever asks for the stored bytes gets them under any name, and the door says what they are.
        if purpose != ExportPurpose::Archive {
            refuse_other_format(&read_head(&stored).unwrap_or_default(), &name, &destination.path)?;
        }

        Ok::<_, Failure>(match SentFilm::find(&stored, purpose, &facts)? {
            Some(film) => write_film(&blobs, hash, &film, &destination).map(|()| film.size()),
            None => blobs.export(&hash.0, &destination.path, destination.if_exists != IfExists::Refuse),
        })
    };
    let written_bytes = blocking(write).await?;

    if matches!(written_bytes, Err(BlobError::Corrupt { .. })) {
        // Sets the damaged bytes aside, and has members send them again.
        discard_if_damaged(node, hash).await;
    }
    written_bytes.map_err(|error| write_failure(&error))
}

/// What its stack means for a single image that is saved.
#[derive(Default)]
struct StackOfOne {
    /// Names of the files that go with it.
    beneath: Vec<String>,
    /// For a file of a pair, its name with the stem that both have.
    name_in_pair: Option<String>,
}

impl Save {
    fn is_into_folder(&self) -> bool {
        ends_with_slash(&self.path) || self.path.is_dir()
    }

    fn find_stack(&self, album_label: Option<&str>, node: &Snapshot) -> Result<StackOfOne> {
        let album = node.album(album_label)?;
        let (view, stacks) = (image_named(album, &self.name)?, stacks::current(node, album));
        let beneath = stacks.extend(album, vec![view.clone()], Reach::Beneath).into_iter().skip(1);
        let is_edit = self.purpose != ExportPurpose::Archive && is_edited(album, &view.image.hash);
        let beneath = beneath.filter(|_| self.stacks && !is_edit).map(|view| view.name).collect();
        let in_pair =
            stacks.photo_of_pair(&view.image.hash).and_then(|_| images_to_write(album, vec![view]).pop());
        Ok(StackOfOne { beneath, name_in_pair: in_pair.map(|image| image.file.name) })
    }
}

impl Command for SaveImages {
    const NAME: &str = "save-images";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_COPIES_OUT: bool = true;
    const IS_AWAITED_AFTER_STOP: bool = true;
    selects_by!(which.select);
    needs_one_album!(ReadsFiles);

    type Scope = OfAlbum;
    type Reply = ExportReport;

    fn typed_file(&self) -> Option<TypedFile> {
        Some(TypedFile::Path(self.dir.clone()))
    }

    fn typed_names(&mut self) -> Option<TypedNames<'_>> {
        Some(TypedNames::new(&mut self.which.names).unique())
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let (dir, force) = (self.dir.clone(), self.force);
        let listing = call.node.read_snapshot(move |node| self.list(call.album.as_deref(), node)).await??;

        let writer = blocking(move || FolderWriter::open(dir, force)).await?;
        Box::pin(write(call.node, writer, listing, call.progress)).await
    }
}

impl SaveImages {
    fn list(&self, album_label: Option<&str>, node: &Snapshot) -> Result<Listing> {
        let album = node.album(album_label)?;
        let stacks = stacks::current(node, album);
        let mut chosen = self.which.find_stacked(node, album, Reach::Beneath)?;

        let (mut images, mut refused, mut uncorrected) = (Vec::new(), Vec::new(), Vec::new());
        if self.purpose != ExportPurpose::Archive {
            // An edit stands for its whole stack, whose other files may show what it leaves out.
            let files = chosen.iter().map(|view| view.image.hash);
            let edited: BTreeSet<BlobHash> = files.filter(|file| is_edited(album, file)).collect();
            chosen
                .retain(|view| !stacks.top_above(&view.image.hash).is_some_and(|top| edited.contains(&top)));

            let mut pictures = Vec::new();
            for view in &chosen {
                match picture_for(album, &stacks, view) {
                    Ok(picture) => pictures.push((view.image.hash, picture.image.hash)),
                    Err(refusal) => refused.push((view.name.clone(), refusal)),
                }
            }

            let wishes = FileWishes { purpose: self.purpose, jpeg: None, credits: false };
            let shown: Vec<BlobHash> = pictures.iter().map(|(_, picture)| *picture).collect();
            images = finished_images(node, album, &[album], &stacks, &shown, wishes);

            // An untouched file keeps the name that it has in an archive, and so the stem of its pair.
            let unedited: BTreeSet<BlobHash> = pictures
                .iter()
                .filter(|(named, picture)| named == picture)
                .map(|(named, _)| *named)
                .collect();
            let untouched = images.extract_if(.., |(image, work)| {
                matches!(work, Ok(None))
                    && unedited.contains(&image.hash)
                    && !image.film_facts.needs_work(self.purpose)
            });
            let untouched: Vec<ImageToWrite> = untouched.map(|(image, _)| image).collect();
            let lacking = untouched.iter().filter(|image| image.film_facts.lacks_corrections(self.purpose));
            uncorrected = lacking.map(|image| image.shown_name.clone()).collect();

            let untouched: BTreeSet<BlobHash> = untouched.iter().map(|image| image.hash).collect();
            chosen.retain(|view| untouched.contains(&view.image.hash));
        }
        images.extend(images_to_write(album, chosen).into_iter().map(|image| (image, Ok(None))));

        let (album, dir) = (album.name().to_owned(), self.dir.display().to_string());
        let report = ExportReport { album, dir, refused, uncorrected, ..ExportReport::default() };
        Ok(Listing { report, images, purpose: self.purpose })
    }
}

impl Show for SavedFile {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let (name, path) = (clean(&self.name), clean(&self.path));
        let mut notes = turned_note(self.lacks_turn.then(|| self.name.clone()).as_slice());
        notes.extend(
            commands_core::printing::page::first_frame_note(&self.first_frame_only).map(|note| note + "\n"),
        );
        if self.is_uncorrected {
            notes += &format!("{UNCORRECTED_REMARK}\n");
        }
        if !self.left.is_empty() {
            notes += &format!("a folder as the path would also take {}\n", human::list_names(&self.left, 5));
        }

        Page { out: format!("saved {name} as {path} ({})\n", human::bytes(self.size)), notes, next: None }
    }
}

/// A note that the files of these turned images are not turned; empty if there are none.
pub(crate) fn turned_note(names: &[String]) -> String {
    let what = format!("the album shows {} turned; written as added", human::files(names.len() as u64));
    commands_core::printing::page::names_note(&what, names, 10)
}
