//! `add-image`: adds files and folders to an album. Its other form, `/addImage NAME HASH SIZE`, is called classic here:
//! it adds an entry without a file, whose bytes another member may bring later.

use std::ffi::OsString;

use crdt::fact::Image;
use node::import::{self, CheckedFile, FailedFile, FoundPath, Import, ImportedFile, KnownFile};

use crate::prelude::*;
use crate::shared::adding::{
    IfKnown, KnownEntry, add_images, check_image_name, entries_of, require_right_to_add, start_adding_images,
};
use crate::shared::importing::import_all;
use crate::ui::{failure, unremoved_place_note};

/// Add photos and videos to the album: files, folders, patterns
///
/// Folders are searched for photos and videos; those of a kind that calotype does not take are named. A picture that
/// the album has already is not added twice. Where a photo does not say when it was taken, a file beside it may
/// (x.jpg.xmp, x.xmp, or the JSON of Google's export).
///
/// --strip-gps removes the place where a photo was taken before anything is stored. The picture itself stays as it is,
/// but the file in the album then differs from yours. If something in a file cannot be read and may still tell the
/// place, the file is named. The setting strip_gps = true does it always.
///
/// Exactly three words, NAME HASH SIZE, add an entry without a file: a name, the file's BLAKE3 hash in 64 hex digits
/// and its size in bytes. Another member may bring the file later.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype add-image ~/trip/*.jpg ~/more
  /addImage ~/trip/*.jpg ~/more")]
pub struct Arguments {
    /// Files, folders, patterns such as *.jpg; or NAME HASH SIZE
    #[arg(required = true, value_name = "PATH")]
    pub paths: Vec<OsString>,
    /// Name in the album, for a single file; it is then added even if the album has it under another name
    #[arg(long = "as", value_name = "NAME")]
    pub name: Option<String>,
    /// Remove the place where the photos were taken
    #[arg(long)]
    pub strip_gps: bool,
}

impl Arguments {
    pub(super) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        if let Some(mut classic) = parse_classic(&self.paths) {
            classic.album = context.album();
            classic.name = check::image_name(&classic.name)?;
            return Ok(DoorTask::Ask(classic.into()));
        }
        let paths = paths::resolve_paths(&self.paths, context)?;
        if self.name.is_some() && (paths.len() != 1 || paths[0].is_dir()) {
            let hint = "add the others without --as; each entry then has its file's name";
            return Err(Failure::new(Code::Usage, "--as fits one file only", hint));
        }
        let add = AddImage {
            album: context.album(),
            paths,
            name: self.name.map(|name| check::image_name(&name)).transpose()?,
            strip_gps: self.strip_gps || context.settings.strip_gps.value,
        };
        Ok(DoorTask::Ask(add.into()))
    }
}

/// Reads the classic form: exactly three words, the second 64 hex digits, the third a number.
fn parse_classic(words: &[OsString]) -> Option<AddClassic> {
    let [name, hash, size] = words else { return None };
    let (name, hash, size) = (name.to_str()?, hash.to_str()?, size.to_str()?);
    if hash.len() != 64
        || !hash.bytes().all(|b| b.is_ascii_hexdigit())
        || !size.bytes().all(|b| b.is_ascii_digit())
    {
        return None;
    }
    Some(AddClassic {
        album: None,
        name: name.to_owned(),
        hash: hash.to_ascii_lowercase(),
        size: size.parse().ok()?,
    })
}

/// Files and folders, already expanded from `~` and patterns.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AddImage {
    pub album: Option<String>,
    pub paths: Vec<PathBuf>,
    pub name: Option<String>,
    #[serde(default)]
    pub strip_gps: bool,
}

/// An entry without a file, as `/addImage NAME HASH SIZE` adds it. Another member may bring the bytes later.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddClassic {
    pub album: Option<String>,
    pub name: String,
    pub hash: String,
    pub size: u64,
}

/// Several `AddClassic` lines of a script, sent as one request so that the disk syncs once for all. They are carried out
/// up to the first that fails. The reply, which a failure carries too, has the results in order;
/// [`AddClassics::split_reply`] separates them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddClassics {
    /// The album for all entries; what an entry itself says is not read.
    pub album: Option<String>,
    pub entries: Vec<AddClassic>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AddedImages {
    pub album: String,
    pub added: Vec<ImageEntry>,
    /// Files whose bytes the album had already.
    pub already: Vec<KnownImage>,
    pub failed: Vec<FailedFile>,
    /// Files from which the place was removed, as asked. The stored bytes differ from the file.
    #[serde(default)]
    pub stripped: Vec<String>,
    /// Files that may still tell where they were taken, in a part that could not be checked.
    #[serde(default)]
    pub location_unsure: Vec<UnsureFile>,
    /// Photos and videos in folders, of kinds that are not supported.
    #[serde(default)]
    pub left_out: Vec<UnsupportedFiles>,
    /// Number of files in folders that are neither photos nor videos.
    pub skipped: u64,
    /// Files not looked at because the import was stopped.
    pub left: u64,
}

/// Files in folders, all of one kind that is not supported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnsupportedFiles {
    /// `video (AVI)`
    pub kind: String,
    pub paths: Vec<String>,
}

/// A file that may still tell where it was taken, although the place was to be removed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnsureFile {
    pub path: String,
    pub parts: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct KnownImage {
    /// The path of the file; for an entry without a file, its name.
    pub path: String,
    pub name: String,
    pub hash: String,
}

impl From<KnownEntry> for KnownImage {
    fn from(KnownEntry { source, name, hash }: KnownEntry) -> Self {
        KnownImage { path: source, name, hash }
    }
}

impl From<KnownFile> for KnownImage {
    fn from(KnownFile { path, hash, name }: KnownFile) -> Self {
        Self { path: path.display().to_string(), name, hash: hash.hex() }
    }
}

impl Command for AddImage {
    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let name = self.name.as_deref().map(check_image_name).transpose()?;
        let id = require_right_to_add(node, self.album).await?;
        let (files, mut report) = blocking(move || list_files(&self.paths)).await;
        if name.is_some() && files.len() != 1 {
            let message = format!("--as gives one name, but there are {} files", files.len());
            let hint = "add them without --as, or one at a time";
            return Err(Failure::new(Code::Usage, message, hint));
        }
        let file_count = files.len() as u64;
        let if_known = if name.is_some() { IfKnown::AddAgain } else { IfKnown::LeaveOut };
        let import = Import::new(node, id, name, self.strip_gps);
        let outcomes = import_all(import, files, progress_sender, node).await;
        report.left = file_count - outcomes.len() as u64;
        let mut images = Vec::new();
        for outcome in outcomes {
            match outcome {
                Ok(ImportedFile::New(looked)) => images.push(report.note_file(*looked)),
                Ok(ImportedFile::Known(known)) => report.already.push(known.into()),
                Err(failure) => report.failed.push(failure),
            }
        }
        let images = sort_bursts(images).into_iter().map(|image| (image.path, image.image)).collect();
        report.add(node, id, images, if_known).await
    }
}

/// Finds the files to import at these paths, which may be folders. The report has what cannot be imported.
fn list_files(paths: &[PathBuf]) -> (Vec<PathBuf>, AddedImages) {
    let (mut files, mut report) = (Vec::new(), AddedImages::default());
    let mut unsupported: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    import::find_files(paths, &mut |listed| match listed {
        FoundPath::File(path) => files.push(path),
        FoundPath::Failed(failure) => report.failed.push(failure),
        FoundPath::Unsupported(path, kind) => {
            unsupported.entry(kind).or_default().push(path.display().to_string())
        }
        FoundPath::OtherFile => report.skipped += 1,
    });
    let unsupported = unsupported.into_iter();
    report.left_out =
        unsupported.map(|(kind, paths)| UnsupportedFiles { kind: kind.to_owned(), paths }).collect();
    (files, report)
}

/// An image that the album does not have yet.
struct NewImage {
    path: String,
    image: Image,
    /// When the photo was taken, in microseconds after the second that `image` states.
    micros: u32,
}

/// Puts photos of the same second in the order in which they were taken; all others stay where they are. The album keeps
/// the order in which images are added, so the photos of a burst stay in order.
fn sort_bursts(images: Vec<NewImage>) -> Vec<NewImage> {
    let mut positions_by_second = BTreeMap::<&str, Vec<usize>>::new();
    for (position, new_image) in images.iter().enumerate() {
        if let Some(second) = &new_image.image.taken {
            positions_by_second.entry(second).or_default().push(position);
        }
    }
    // For each new position, the old position of the image that comes there.
    let mut order: Vec<usize> = (0..images.len()).collect();
    for positions in positions_by_second.into_values() {
        let mut by_time_taken = positions.clone();
        by_time_taken.sort_by_key(|position| images[*position].micros);
        for (new_position, old_position) in positions.into_iter().zip(by_time_taken) {
            order[new_position] = old_position;
        }
    }
    let mut images: Vec<Option<NewImage>> = images.into_iter().map(Some).collect();
    order.into_iter().filter_map(|old_position| images[old_position].take()).collect()
}

impl AddedImages {
    /// Notes whether the place was removed from a checked file, and returns its image.
    fn note_file(&mut self, file: CheckedFile) -> NewImage {
        let path = file.path.display().to_string();
        if file.stripped {
            self.stripped.push(path.clone());
        }
        if !file.unread.is_empty() {
            self.location_unsure.push(UnsureFile { path: path.clone(), parts: file.unread });
        }
        NewImage { path, image: file.image, micros: file.micros }
    }

    /// Adds the images to the album, and returns the command's result. Each image comes with the path of its file.
    async fn add(
        mut self,
        node: &Handle,
        id: AlbumId,
        images: Vec<(String, Image)>,
        if_known: IfKnown,
    ) -> Result<Reply> {
        let outcome = add_images(node, id, images, if_known).await?;
        self.already.extend(outcome.known.into_iter().map(KnownImage::from));
        let read_entries = move |node: &mut Node| {
            let album = album_here(node, id)?;
            self.album = album.name().to_owned();
            self.added = entries_of(node, album, &outcome.added);
            Ok::<_, Failure>(self)
        };
        node.with(read_entries).await??.into_result()
    }

    /// The command's result. If some files could not be added, it is a failure that also carries what was added.
    fn into_result(self) -> Result<Reply> {
        let (failed_count, done_count) = (self.failed.len(), self.added.len() + self.already.len());
        let mut failure = match self.failed.first() {
            None if self.left_out.is_empty() => return Ok(Reply::Added(self)),
            None => {
                let unsupported_count = self.left_out.iter().map(|files| files.paths.len() as u64).sum();
                let what = human::count(unsupported_count, "photo or video", "photos and videos");
                let message = format!("{what} of a kind that is not supported yet: not added");
                Failure::new(Code::Partial, message, "save them as JPEG, PNG or MP4 and add those")
            }
            Some(first) if done_count == 0 => {
                let message = format!("{}: {}", first.path, first.message);
                Failure::new(first.code, message, first.hint.clone())
            }
            Some(_) => {
                let message = format!("{failed_count} of {} could not be added", failed_count + done_count);
                Failure::new(Code::Partial, message, "the others are in the album; see each message")
            }
        };
        failure.reply = Reply::Added(self).for_failure();
        Err(failure)
    }
}

impl AddClassic {
    /// Checks the entry, and makes an image of it. Returns it with its name, which stands here for the path of a file.
    fn checked_image(&self) -> Result<(String, Image)> {
        let name = check_image_name(&self.name)?;
        let Some(hash) = BlobHash::from_hex(&self.hash) else {
            let message = format!("{:?} is not a BLAKE3 hash", self.hash);
            let hint = "it has 64 hex digits: /addImage NAME HASH SIZE";
            return Err(Failure::new(Code::Usage, message, hint));
        };
        let (size, size_max) = (self.size, store::BLOB_BYTES_MAX);
        if size > size_max {
            let message = format!("{size} bytes are more than the limit of {size_max}");
            return Err(Failure::new(Code::TooLarge, message, "add a smaller file"));
        }
        let image = Image {
            name: name.clone(),
            hash,
            size,
            at: clock_ms(),
            shape: None,
            taken: None,
            damaged: false,
            preview: None,
            version: None,
        };
        Ok((name, image))
    }
}

impl Command for AddClassic {
    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let image = self.checked_image()?;
        let id = require_right_to_add(node, self.album).await?;
        AddedImages::default().add(node, id, vec![image], IfKnown::LeaveOut).await
    }
}

impl Command for AddClassics {
    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let id = require_right_to_add(node, self.album).await?;
        // All entries are written in one step, up to the first that is wrong, so that the disk syncs once for them.
        let begin_edits = move |node: &mut Node| {
            let mut edits = Vec::with_capacity(self.entries.len());
            for entry in &self.entries {
                let image = entry.checked_image();
                let edit =
                    image.and_then(|image| start_adding_images(node, id, vec![image], IfKnown::LeaveOut));
                let has_failed = edit.is_err();
                edits.push(edit);
                if has_failed {
                    break;
                }
            }
            edits
        };
        let (mut added_hashes, mut already, mut first_failure) = (Vec::new(), Vec::new(), None);
        for edit in node.with(begin_edits).await? {
            let written = match edit {
                Ok((outcome, durable)) => wait_until_stored(durable).await.map(|()| outcome),
                Err(failure) => Err(failure),
            };
            match written {
                Ok(outcome) => {
                    added_hashes.extend(outcome.added);
                    already.extend(outcome.known.into_iter().map(KnownImage::from));
                }
                Err(failure) => {
                    first_failure = Some(failure);
                    break;
                }
            }
        }
        let read_entries = move |node: &mut Node| {
            let album = album_here(node, id)?;
            let added = entries_of(node, album, &added_hashes);
            let album = album.name().to_owned();
            Ok::<_, Failure>(AddedImages { album, added, already, ..AddedImages::default() })
        };
        let reply = Reply::Added(node.with(read_entries).await??);
        match first_failure {
            None => Ok(reply),
            Some(failure) => Err(Failure { reply: reply.for_failure(), ..failure }),
        }
    }
}

impl AddClassics {
    /// Splits the reply into one for each entry, as its own command would have returned it, up to the first that failed.
    pub fn split_reply(entries: &[AddClassic], reply: AddedImages) -> Vec<AddedImages> {
        let AddedImages { album, added, already, .. } = reply;
        let (mut added, mut already) = (added.into_iter().peekable(), already.into_iter());
        let replies = entries.iter().map_while(|entry| {
            // Each hash is added at most once. So if the next added image has the entry's hash, it belongs to the entry.
            let new = added.next_if(|image| image.hash == entry.hash);
            let known = if new.is_none() { Some(already.next()?) } else { None };
            let (added, already) = (new.into_iter().collect(), known.into_iter().collect());
            Some(AddedImages { album: album.clone(), added, already, ..AddedImages::default() })
        });
        replies.collect()
    }
}

impl AddedImages {
    /// `added 3 images, 1 already here, 2 failed`
    fn summary(&self) -> String {
        let mut parts = vec![format!("added {}", human::count(self.added.len() as u64, "image", "images"))];
        if !self.already.is_empty() {
            parts.push(format!("{} already here", self.already.len()));
        }
        if !self.failed.is_empty() {
            parts.push(format!("{} failed", self.failed.len()));
        }
        if self.skipped > 0 {
            parts.push(format!("{} skipped", human::count(self.skipped, "other file", "other files")));
        }
        if self.left > 0 {
            parts.push(format!("stopped with {} not looked at", self.left));
        }
        parts.join(", ")
    }

    fn unsupported_files_text(&self) -> String {
        let line = |files: &UnsupportedFiles| {
            let names: Vec<String> = files.paths.iter().map(|path| file_name(path).to_owned()).collect();
            format!("  not added, {}: {}\n", shorten(&files.kind, 40), human::list_names(&names, 5))
        };
        self.left_out.iter().map(line).collect()
    }

    /// One remark for all files with the same unreadable parts, as the photos of one camera have.
    fn unsure_files_text(&self) -> String {
        let mut paths_by_parts = BTreeMap::<&[String], Vec<String>>::new();
        for file in &self.location_unsure {
            paths_by_parts.entry(&file.parts).or_default().push(file.path.clone());
        }
        paths_by_parts.iter().map(|(parts, paths)| unremoved_place_note(paths, parts)).collect()
    }
}

impl Show for AddedImages {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let all_failed = self.added.is_empty() && self.already.is_empty() && !self.failed.is_empty();
        let mut out = if all_failed { String::new() } else { format!("{}\n", self.summary()) };
        let row = |image: &ImageEntry| {
            let pixels = match (image.width, image.height) {
                (Some(width), Some(height)) => format!("{width}×{height}"),
                _ => "the file may come later".to_owned(),
            };
            let name = shorten(&image.name, IMAGE_NAME_COLUMNS);
            vec![left(name), right(human::bytes(image.size)), left(pixels)]
        };
        let rows: Vec<_> = self.added.iter().map(row).collect();
        out.push_str(&lay_out_rows("  ", &rows));
        for known in &self.already {
            let (path, name) = (clean(&known.path), shorten(&known.name, IMAGE_NAME_COLUMNS));
            out.push_str(&format!("  {} is here as {name}\n", paint.dim(&path)));
        }
        let is_sure = |path: &&String| self.location_unsure.iter().all(|unsure| unsure.path != **path);
        let stripped: Vec<String> = self.stripped.iter().filter(is_sure).cloned().collect();
        if !stripped.is_empty() {
            out.push_str(&format!(
                "  place removed from {}: the file in the album differs from yours\n",
                human::list_names(&stripped, 3)
            ));
        }
        let mut notes = self.unsupported_files_text() + &self.unsure_files_text();
        // If a single file failed, the command's own failure says why.
        if !(all_failed && self.failed.len() == 1) {
            notes.extend(
                self.failed.iter().map(|file| failure::item_line(&file.path, &file.message, &file.hint)),
            );
        }
        let next = self.added.first().map(|image| {
            let name = as_argument(&image.name);
            // `/filter` takes what stands after `--` for the recipe, so such an image is named by its hash.
            let filtered = if name.starts_with("-- ") { human::short_id(&image.hash) } else { name.clone() };
            format!("/getImages, /filter {filtered} sepia, /rateImage {name} 5")
        });
        Page { out, notes, next }
    }
}

/// The last part of a path.
fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn photos_of_one_second_are_in_the_order_in_which_they_were_taken() {
        let image = |name: &str, taken: Option<&str>, micros| {
            let image = Image {
                name: name.to_owned(),
                hash: BlobHash([0; 32]),
                size: 1,
                at: 1,
                shape: None,
                taken: taken.map(str::to_owned),
                damaged: false,
                preview: None,
                version: None,
            };
            NewImage { path: name.to_owned(), image, micros }
        };
        let (one, two) = (Some("2024-07-14T18:30:05"), Some("2024-07-14T18:30:06"));
        let images = vec![
            image("a", one, 900_000),
            image("b", None, 0),
            image("c", two, 7),
            image("d", one, 100_000),
            image("e", None, 0),
            image("f", one, 500_000),
        ];
        let names: Vec<String> = sort_bursts(images).into_iter().map(|image| image.path).collect();
        assert_eq!(names, ["d", "b", "c", "f", "e", "a"]);
    }

    #[test]
    fn only_three_fitting_words_are_the_classic_form() {
        let hash = "0123456789abcdefABCDEF0123456789abcdef0123456789abcdef0123456789";
        assert_eq!(hash.len(), 64);
        let check = |words: &[&str], expect: bool| {
            let words: Vec<OsString> = words.iter().map(OsString::from).collect();
            assert_eq!(parse_classic(&words).is_some(), expect, "{words:?}");
        };
        check(&["a.jpg", hash, "100"], true);
        check(&["a.jpg", hash, "0"], true);
        check(&["a.jpg", hash], false);
        check(&["a.jpg", hash, "100", "b.jpg"], false);
        check(&["a.jpg", &hash[1..], "100"], false);
        check(&["a.jpg", &hash.replace('0', "g"), "100"], false);
        check(&["a.jpg", hash, "-1"], false);
        check(&["a.jpg", hash, "1e3"], false);
        check(&["a.jpg", hash, "+1"], false);
        check(&["a.jpg", hash, ""], false);
        check(&["a.jpg", hash, "99999999999999999999999"], false);
        let words: Vec<OsString> = ["a.jpg", hash, "7"].iter().map(OsString::from).collect();
        let found = parse_classic(&words).unwrap();
        assert_eq!((found.hash, found.size), (hash.to_lowercase(), 7));
    }
}
