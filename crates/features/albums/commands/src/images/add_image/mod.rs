//! `add-image`: adds files and folders to an album.
//!
//! The node finds the files, imports them (reads, checks and stores their bytes), and then adds all new images to the album in
//! one edit. `add_image/report.rs` has the reply. `add_image/classic.rs` has the command's other form,
//! `/addImage NAME HASH SIZE`, which adds an entry without a file. `add_image/removed.rs` keeps removed images from coming back.
//! `add_image/sources.rs` takes the files from folders and archives, and `add_image/words.rs` makes facts of their captions and the like.
//!
//! Effects of `add-image`: adds a file.

mod admitting;
pub mod again;
mod chapters;
mod classic;
mod dry_run;
mod people;
mod previews;
mod removed;
mod report;
mod sources;
pub mod stated;
mod version;
mod words;

use std::ffi::OsString;

use album_import::library::SentFolders;
use album_import::{CheckedFile, EXCLUDED, Exclusions, FoundPath, Import, ImportedFile};
use crdt::fact::Image;
use node::loading::AlbumUse;

use self::admitting::Admitting;
pub use self::classic::{AddClassic, AddClassics};
pub use self::removed::{FoundBy, RemovedFile};

pub use self::report::{AddedImages, KnownImage, UnsupportedFiles};
use self::sources::Sources;
pub use self::version::AddVersion;
pub use self::words::{LostWords, WordCounts};
use self::words::{Telling, ToldFile, restore_entry, settle_sidecars};
use crate::images::adding::{self, IfKnown, check_image_name, entries_of, require_right_to_add};
use crate::images::folder_albums::{FolderAlbums, add_as_albums};
use commands_core::arrivals::Admitted;
use commands_core::outsiders::WAITING_TAG;
use commands_core::prelude::*;
use commands_core::rights::will_contribute;

/// Add photos and videos from files, folders or patterns
///
/// Folders are searched for photos and videos. Files in an unsupported format are listed in the output. A picture that is
/// already in the album is not added twice, and a picture that was removed is added again only if you name its file. Naming
/// a single file always counts as a new addition, so the picture stays even if another member has concurrently removed it.
///
/// Captions, keywords, ratings, dates and locations are imported from the photo and from its sidecar files (x.jpg.xmp,
/// x.xmp, or the JSON files of a Google export). They never replace what a member has entered. A ZIP file is read like a
/// folder. Give all parts of a Google or iCloud export in one command. Photos that were hidden or deleted in those services
/// are listed in the output, but not added. The libraries of Apple's Photos and of Immich do not tell which those are, so you
/// are asked before their files go into an album that others see.
///
/// --strip-gps removes the GPS location from each photo before anything is stored, and ignores the locations in sidecar
/// files. The picture itself does not change, but the file in the album then differs from your file. A file whose
/// location cannot be removed is not added. To always remove locations, use
/// the setting strip_gps = true.
///
/// --version-of adds a picture that you have edited in another program as a version of its photo. Nobody can verify such a
/// version. If the photo has a box, or a crop in an album with a link, --show asks first.
///
/// --dry-run checks the files and lists those that would be added, but adds nothing. --exclude leaves out the files and
/// folders whose names match a pattern, also in ZIP files. A pattern with a slash matches the end of a path.
///
/// With exactly three arguments, NAME HASH SIZE, the command adds an entry without a file, unless NAME is a file here. HASH is the file's BLAKE3 hash
/// in 64 hex digits, and SIZE is its size in bytes. Another member can supply the file later. For experiments, you can use
/// any word as the hash.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype add-image ~/trip/*.jpg ~/more
  calotype add-image /media/card --exclude '*.CR3' --exclude private --dry-run
  calotype add-image ~/Pictures/*/ --as-albums
  calotype add-image ~/Downloads/takeout-*.zip --tag-folders
  calotype add-image retouched.jpg --version-of IMG_0042.JPG --show
  /addImage ~/trip/*.jpg ~/more")]
pub struct Arguments {
    /// Files, folders, patterns such as *.jpg; or NAME HASH SIZE
    #[arg(required = true, value_name = "PATH")]
    pub paths: Vec<OsString>,
    /// Add a single file under this name, even if the album already has it under another name
    #[arg(long = "as", value_name = "NAME")]
    pub name: Option<String>,
    /// Remove the GPS location from the photos
    #[arg(long)]
    pub strip_gps: bool,
    /// Tag each photo with the names of its folders, starting at the folder that you give
    #[arg(long)]
    pub tag_folders: bool,
    /// Make a chapter of each subfolder, or of each folder if you give several
    #[arg(long, conflicts_with_all = ["name", "version_of"])]
    pub chapters: bool,
    /// Add each folder to a private album of its name, which is created and entered if it is missing
    #[arg(long, conflicts_with = "name")]
    pub as_albums: bool,
    /// Add a single picture as a version of this photo
    #[arg(long, value_name = "IMAGE", conflicts_with_all = ["as_albums", "tag_folders", "dry_run", "exclude"])]
    pub version_of: Option<String>,
    /// Show that version in the album, in place of the photo
    #[arg(long, requires = "version_of")]
    pub show: bool,
    /// Leave out files and folders with such a name, in any case of letters; can be repeated
    #[arg(long, value_name = "PATTERN")]
    pub exclude: Vec<String>,
    /// List what would be added, and add nothing
    #[arg(long, conflicts_with = "as_albums")]
    pub dry_run: bool,
}

impl Typed for Arguments {
    arguments_are!([Many(Path)]);

    fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        if let Some(photo) = self.version_of {
            paths::refuse_split_path(&self.paths, context)?;
            let paths = paths::resolve_paths(&self.paths, context)?;
            if paths.len() != 1 || paths[0].is_dir() {
                return Err(version::one_file_only());
            }
            let name = self.name.map(|name| check::image_name(&name)).transpose()?;
            let strip_gps = self.strip_gps || context.settings.strip_gps.value;
            let add = AddVersion { paths, photo, name, strip_gps, show: self.show }.in_album(context.album());
            return Ok(DoorTask::Ask(add.into()));
        }

        // `Summer trip 2024` has the form NAME WORD SIZE too, but a folder of that name goes first.
        paths::refuse_split_path(&self.paths, context)?;
        if classic::is_about_file(&self.paths, context)? {
            self.paths.truncate(1);
        }

        // An entry without a file has nothing to look at, so with --dry-run all words are paths.
        if !self.dry_run {
            let classic = match AddClassic::of_words(&self.paths)? {
                None => classic::with_any_word(&self.paths, context)?,
                classic => classic,
            };
            if let Some(classic) = classic {
                return Ok(DoorTask::Ask(classic.in_album(context.album()).into()));
            }
        }

        paths::refuse_stray_word(&self.paths, context)?;
        let paths = paths::resolve_paths(&self.paths, context)?;
        if self.name.is_some() && (paths.len() != 1 || paths[0].is_dir()) {
            let hint = "add the others without --as; each entry then has its file's name";
            return Err(Failure::new(Code::Usage, "--as fits one file only", hint));
        }
        let add = AddImage {
            paths,
            name: self.name.map(|name| check::image_name(&name)).transpose()?,
            strip_gps: self.strip_gps || context.settings.strip_gps.value,
            tag_folders: self.tag_folders,
            chapters: self.chapters,
            as_albums: self.as_albums,
            exclude: paths::resolve_patterns(&self.exclude, context),
            dry_run: self.dry_run,
            found_by: None,
        }
        .in_album(context.album());
        Ok(DoorTask::Ask(add.into()))
    }
}

/// Files and folders, already expanded from `~` and patterns.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AddImage {
    #[serde(with = "paths::any_encoding")]
    pub paths: Vec<PathBuf>,
    pub name: Option<String>,
    pub strip_gps: bool,
    pub tag_folders: bool,
    pub chapters: bool,
    /// Whether each path is a folder that goes into an album of its name.
    pub as_albums: bool,
    /// The patterns of `--exclude`.
    pub exclude: Vec<String>,
    pub dry_run: bool,
    /// Who chose the paths. `None`: the user has typed them.
    pub found_by: Option<FoundBy>,
}

reply_forms! {
    pub enum AddReply {
        Images(AddedImages),
        Albums(FolderAlbums),
    }
}

impl Command for AddImage {
    const NAME: &str = "add-image";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_AWAITED_AFTER_STOP: bool = true;
    changes_album!();

    type Scope = OfAlbum;
    type Reply = AddReply;

    fn access(&self) -> Access {
        // A browser names no paths. The gallery's server gives those of its uploads, and says who chose them.
        if self.found_by.is_some() && !self.as_albums { Access::PairedTemporarily } else { Self::ACCESS }
    }

    fn bears_mistyped_selection(&self) -> bool {
        self.dry_run
    }

    fn album_use(&self) -> Option<AlbumUse> {
        (!self.as_albums).then_some(AlbumUse::Edits)
    }

    fn typed_file(&self) -> Option<TypedFile> {
        TypedFile::entry(self.name.as_ref())
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if self.as_albums {
            return Box::pin(add_as_albums(self, call.node, call.progress)).await.map(AddReply::Albums);
        }

        let has_name = self.name.is_some();
        let is_each_meant = again::is_each_meant(&self.paths) && !has_name;
        let typed_by = if is_each_meant { FoundBy::UserByName } else { FoundBy::User };
        let found_by = self.found_by.clone().unwrap_or(typed_by);

        let (report, command) =
            self.add_files(call.album.clone(), found_by, call.node, call.progress).await?;
        if report.would_add.is_some() {
            return report.into_result().map(AddReply::Images);
        }

        // Without `--as`, a file that counts as added is new to the album.
        let may_be_known = has_name || report.added.is_empty();
        let added_again = match command {
            Some(command) if may_be_known => again::name_if_added_again(call.node, &report, command).await?,
            _ => None,
        };

        Ok(AddedImages { added_again, ..report.into_result()? }.into())
    }
}

impl AddImage {
    pub async fn add_files(
        self,
        album_label: Option<AlbumLabel>,
        found_by: FoundBy,
        node: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<(AddedImages, Option<CommandId>)> {
        Box::pin(self.add_noting_hashes(
            album_label,
            found_by,
            None,
            node,
            progress_sender,
            &mut BTreeMap::new(),
        ))
        .await
    }

    /// Whether a folder could be read, and has no photo or video at all.
    pub(super) async fn finds_nothing_in(&self, node: &Handle, folder: PathBuf) -> Result<bool> {
        let home = node.with(|node| node.home.path().to_owned()).await?;
        let exclusions = read_exclusions(&self.exclude, std::slice::from_ref(&folder))?;
        let (sources, report) =
            blocking(move || Sources::find(vec![folder], exclusions, None, &home)).await?;

        let is_readable = report.failed.iter().all(|failed| failed.code == Code::NotFound);
        Ok(sources.file_count() == 0 && report.left_out.is_empty() && is_readable)
    }

    /// As [`AddImage::add_files`], and notes by path the hash that each file has in the album. `sent` is given for the files of a browser.
    pub async fn add_noting_hashes(
        self,
        album_label: Option<AlbumLabel>,
        found_by: FoundBy,
        sent: Option<SentFolders>,
        node: &Handle,
        progress_sender: &ProgressSender,
        hashes: &mut BTreeMap<String, Hex<BlobHash>>,
    ) -> Result<(AddedImages, Option<CommandId>)> {
        let name = self.name.as_deref().map(check_image_name).transpose()?;
        let label = album_label.clone();
        let awaited = move |node: &mut Node| {
            node.album(label.as_deref()).ok().filter(|it| will_contribute(node, it)).map(Album::id)
        };
        let id = match node.with(awaited).await? {
            Some(id) => id,
            None => require_right_to_add(node, album_label).await?,
        };
        let unwanted = removed::unwanted_files(node, id, &found_by, &self.paths).await?;
        let admitting =
            Admitting { album: id, found_by: &found_by, is_sent: sent.is_some(), is_dry_run: self.dry_run };
        let frames = previews::sent_frames(sent.as_ref());
        let chapter_depth = self.chapters.then(|| chapters::depth_below(&self.paths));
        let home = node.with(|node| node.home.path().to_owned()).await?;
        let exclusions = read_exclusions(&self.exclude, &self.paths)?;
        let (mut sources, mut report) =
            blocking(move || Sources::find(self.paths, exclusions, sent, &home)).await?;
        if name.is_some() && sources.file_count() != 1 {
            let message = format!("--as gives one name, but there are {} files", sources.file_count());
            let hint = "add them without --as, or one at a time";
            return Err(Failure::new(Code::Usage, message, hint));
        }
        Box::pin(admitting.before_import(node, &sources)).await?;

        let if_known = if name.is_some() { IfKnown::AddAgain } else { IfKnown::LeaveOut };
        let import = Import::new(node, id, name, self.strip_gps).await.without(unwanted).with_frames(frames);
        let import =
            import.awaiting_paused_copies(matches!(found_by, FoundBy::Watcher(_))).with_dry_run(self.dry_run);
        let (mut outcomes, mut found) =
            Box::pin(sources.import(import, &mut report, node, progress_sender)).await;
        let admitted = Box::pin(admitting.after_import(node, &sources, &mut outcomes)).await?;
        if self.dry_run {
            let mut report = report.with_dry_run(node, id, outcomes).await?;
            report.paths_mut().for_each(|path| sources.show_origin(path));
            return Ok((report, None));
        }
        settle_sidecars(node, id, &outcomes, &mut found).await?;
        let (mut images, mut removed_files, mut told_files) = (Vec::new(), Vec::new(), Vec::new());
        let stated_of = |path: &PathBuf| match &found_by {
            FoundBy::Phone { stated, .. } | FoundBy::Visitor { stated, .. } => stated.get(path),
            _ => None,
        };
        let mut words_of = |path: &PathBuf, hash| {
            let mut told = found.files.remove(path).unwrap_or_default();
            if self.tag_folders {
                told.words.tags.splice(..0, sources.folder_names(path));
            }
            if let Some(stated) = stated_of(path) {
                told.words.tags.splice(..0, stated.tags.iter().cloned());
            }
            ToldFile { path: path.clone(), hash, told }
        };
        for outcome in outcomes {
            match outcome {
                Ok(ImportedFile::New(mut file)) => {
                    let mut words = words_of(&file.path, file.image.hash);
                    restore_entry(&mut file.image, &words.told, if_known == IfKnown::AddAgain);
                    if let Some(stated) = stated_of(&file.path)
                        && let Some(date) =
                            stated.better_date(file.image.taken.as_deref(), words.told.dated_by)
                    {
                        file.image.taken = Some(date);
                        words.told.dated_by = crdt::note::Source::Change;
                    }
                    told_files.push(words);
                    images.push(report.note_file(*file));
                }
                Ok(ImportedFile::Known(known)) => {
                    told_files.push(words_of(&known.path, known.hash));
                    report.already.push(known.into());
                }
                Ok(ImportedFile::Unwanted(path, hash)) => removed_files.push((path, hash)),
                Err(failure) => report.failed.push(failure),
            }
        }
        hashes.extend(told_files.iter().map(|file| (file.path.display().to_string(), Hex(file.hash))));
        if matches!(found_by, FoundBy::User | FoundBy::UserByName) {
            let files = told_files.iter().map(|file| file.hash).collect();
            Box::pin(keep_again(node, files)).await?;
        }
        report.removed = removed::describe(node, id, removed_files).await?;
        let images = sort_bursts(images).into_iter().map(|image| (image.path, image.image)).collect();
        let lost = |(path, reason): (PathBuf, String)| LostWords { path: path.display().to_string(), reason };
        report.words_left_out = found.unreadable.into_iter().map(lost).collect();
        let chapters =
            chapter_depth.map(|depth| chapters::by_folder(&sources, &told_files, depth)).unwrap_or_default();
        let addition = Addition { chapters, images, told_files, if_known, found_by, admitted };
        let (mut report, command) = report.add(node, id, addition).await?;
        Box::pin(report.make_lacking_previews(node, id, progress_sender)).await;
        report.paths_mut().for_each(|path| sources.show_origin(path));
        Ok((report, command))
    }
}

/// Ends an earlier `free-space` of these files, which would otherwise delete them again as soon as others have them.
async fn keep_again(node: &Handle, files: BTreeSet<BlobHash>) -> Result<()> {
    // Most homes have freed nothing, and asking that is cheaper than a snapshot.
    if node.with(|node| node.engine.policy().freed.is_empty()).await? {
        return Ok(());
    }

    let find_freed = move |node: &Snapshot| {
        let freed = node.engine.policy().freed.iter().map(|(_, file)| *file);
        freed.filter(|file| files.contains(file)).collect::<BTreeSet<BlobHash>>()
    };
    let freed = node.read_snapshot(find_freed).await?;
    if freed.is_empty() {
        return Ok(());
    }

    node::keep::change_policy(node, move |policy| policy.freed.retain(|(_, file)| !freed.contains(file)))
        .await
}

/// Reads the patterns of `--exclude`, for an import of these paths.
pub fn read_exclusions(patterns: &[String], paths: &[PathBuf]) -> Result<Exclusions> {
    Exclusions::new(patterns, paths)
        .map_err(|hint| Failure::new(Code::Usage, "a pattern of --exclude is wrong", hint))
}

/// Finds the files to import at these paths, which may be folders. The report gets what cannot be imported.
fn list_files(paths: &[PathBuf], is_excluded: IsExcluded<'_>, report: &mut AddedImages) -> Vec<PathBuf> {
    let mut files = Vec::new();
    album_import::find_files(paths, &mut |found| files.extend(report.note_found(found, is_excluded)));
    report.left_out.sort_by(|one, other| one.kind.cmp(&other.kind));
    files
}

/// Tells whether `--exclude` leaves out the file with this path.
type IsExcluded<'a> = &'a dyn Fn(&std::path::Path) -> bool;

/// What an import is about to write.
struct Addition {
    chapters: chapters::FolderChapters,
    /// Each with the path of its file.
    images: Vec<(String, Image)>,
    told_files: Vec<ToldFile>,
    if_known: IfKnown,
    found_by: FoundBy,
    admitted: Admitted,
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
///
/// With the times taken, in seconds: `a 5.9, b unknown, c 6.0, d 5.1` becomes `d, b, c, a`. Only `a` and `d` share a second.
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
    /// Returns a file that is to be imported, and notes anything else.
    fn note_found(&mut self, found: FoundPath, is_excluded: IsExcluded<'_>) -> Option<PathBuf> {
        match found {
            FoundPath::File(path) | FoundPath::Unsupported(path, _) if is_excluded(&path) => {
                self.passed_over.entry(EXCLUDED.to_owned()).or_default().push(path.display().to_string());
            }
            FoundPath::Failed(failure) if is_excluded(failure.path.as_ref()) => {}
            FoundPath::File(path) => return Some(path),
            FoundPath::Failed(failure) => self.failed.push(failure),
            FoundPath::Unsupported(path, kind) => {
                let path = path.display().to_string();
                match self.left_out.iter_mut().find(|files| files.kind == kind) {
                    Some(files) => files.paths.push(path),
                    None => self.left_out.push(UnsupportedFiles { kind: kind.to_owned(), paths: vec![path] }),
                }
            }
            FoundPath::PassedOver(path, reason) => {
                let paths = self.passed_over.entry(reason.to_owned()).or_default();
                let path = path.display().to_string();
                // A folder of an archive comes once for each of its pictures.
                if paths.last() != Some(&path) {
                    paths.push(path);
                }
            }
            FoundPath::OtherFile => self.skipped += 1,
            FoundPath::SideFile(path) => {
                self.skipped += 1;
                self.side_files_unread.push(path.display().to_string());
            }
        }
        None
    }

    /// Notes whether the GPS position was removed from a checked file, and returns its image.
    fn note_file(&mut self, file: CheckedFile) -> NewImage {
        let path = file.path.display().to_string();
        if let Some(why) = file.no_preview {
            self.no_preview.entry(why).or_default().push(file.image.name.clone());
        }
        if let Some(why) = file.shown_poorly {
            self.shown_poorly.entry(why).or_default().push(file.image.name.clone());
        }
        if file.stripped {
            self.stripped.push(path.clone());
        }
        NewImage { path, image: file.image, micros: file.micros }
    }

    /// As [`Self::add`], for a guest who is not let in yet.
    async fn keep_waiting(
        mut self,
        node: &Handle,
        id: AlbumId,
        images: Vec<(String, Image)>,
        told_files: Vec<ToldFile>,
    ) -> Result<Self> {
        let make_facts = move |node: &mut Node| {
            let album = album_here(node, id)?;
            let (words, lost) = Telling::new(node, album, &images).into_facts(&told_files);
            (self.album, self.waiting) =
                (album.name().to_owned(), Some(images.len() as u64).filter(|count| *count > 0));
            self.words_left_out.extend(lost);
            let blobs =
                images.iter().flat_map(|(_, it)| it.preview.map(|it| it.hash).into_iter().chain([it.hash]));
            node.feed(engine::Event::BlobsHere { blobs: blobs.collect() });
            Ok::<_, Failure>((self, images.into_iter().map(|(_, it)| Fact::Image(it)).chain(words).collect()))
        };
        let (report, facts) = node.with(make_facts).await??;
        node.keep_until_admitted(id, facts).await.map(|()| report)
    }

    /// Adds the images and the words to the album, and returns the report and the id of the command.
    async fn add(
        mut self,
        node: &Handle,
        id: AlbumId,
        addition: Addition,
    ) -> Result<(AddedImages, Option<CommandId>)> {
        let Addition { chapters, images, told_files, if_known, found_by, admitted } = addition;
        if node.with(move |node| album_here(node, id).map(|album| will_contribute(node, album))).await?? {
            return Ok((self.keep_waiting(node, id, images, told_files).await?, None));
        }

        let brings_new_photos = !images.is_empty();
        let told_files = match found_by {
            FoundBy::UserByName if brings_new_photos => again::renew_first(node, id, told_files).await?,
            _ => told_files,
        };

        let origin = found_by.origin();
        let plan = move |node: &Snapshot| {
            let (mut facts, lost) =
                Telling::new(node, album_here(node, id)?, &images).into_facts(&told_files);
            let counts = WordCounts::of(&facts);
            if let FoundBy::Guest { link, label } = &found_by {
                let guest = crdt::note::Guest { link, browser: "", name: label };
                facts.extend(images.iter().map(|(_, image)| Fact::Note(guest.note(image.hash, image.at))));
            }
            if let FoundBy::Visitor { link, browser, name, is_held, .. } = &found_by {
                let guest = crdt::note::Guest { link, browser, name };
                let mut notes = Vec::new();
                for (_, image) in &images {
                    notes.push(guest.note(image.hash, image.at));
                    notes.extend(
                        is_held.then(|| crdt::note::Note::tag(image.hash, WAITING_TAG, true, image.at)),
                    );
                }

                // They come before the photos' own keywords, however many those are, and so in one op with the images.
                facts.splice(..0, notes.into_iter().map(Fact::Note));
            }
            let files = adding::stored_files(images.iter().map(|(_, image)| image));
            let (outcome, mut entries) = adding::plan_adding(node, id, images, if_known)?;

            let album = album_here(node, id)?;
            let renewal = match found_by {
                FoundBy::UserByName if !brings_new_photos => again::draft_for_files(node, album, &told_files),
                _ => crdt::Draft::default(),
            };

            entries.extend(renewal.facts);
            entries.extend(facts);
            let chapter_notes = chapters::plan(node, album, chapters, &entries)?;
            entries.extend(chapter_notes.into_iter().map(Fact::Note));
            crdt::overruled::mark_as_imported(&mut entries, clock_ms());
            Ok(((outcome, files, counts, lost), id, Wish::draft(entries, renewal.removes)))
        };
        let ((mut outcome, files, counts, lost), edit) = plan_edit(node, origin, plan).await?;
        for part in Vec::from_iter(files.iter().copied()).chunks(node::run::FACTS_PER_TURN) {
            let part = part.iter().copied().collect();
            node.with(move |node| adding::note_stored(node, part)).await??;
        }
        outcome.command =
            edit.with(admitted).write_if(node, files, Box::new(adding::refuse_if_taken)).await?;
        self.command = outcome.command.map(|command| command.hex());
        self.words = counts;
        self.words_left_out.extend(lost);
        self.already.extend(outcome.known.into_iter().map(KnownImage::from));
        let read_entries = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            self.album = album.name().to_owned();
            self.set_added(node, album, entries_of(node, album, &outcome.added));
            if !self.added.is_empty() {
                self.seen_by = commands_core::entrances::announcements::Publication::following(node, album);
            }
            Ok::<_, Failure>((self, outcome.command))
        };
        node.read_snapshot(read_entries).await?
    }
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
}
