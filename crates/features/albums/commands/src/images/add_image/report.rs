//! The reply of `add-image`: what became of each file. `add_image/mod.rs` fills it in while it imports. This file decides whether the
//! command counts as failed, and how the reply reads as text.

use album_import::{FailedFile, KnownFile};
use node::photos::{PhotoCount, Photos};

use super::removed::{self, RemovedFile};
use super::words::{LostWords, WordCounts};
use crate::images::adding::KnownEntry;
use commands_core::entrances::announcements::{Publication, audience_line};
use commands_core::prelude::*;
use commands_core::printing::page;
use commands_core::selection::entries::unverifiable_mark;

/// How many files a line names.
const NAMED_MAX: usize = 3;
/// Up to so many files that failed for one reason have a line each.
const SINGLE_FAILURES_MAX: usize = 10;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AddedImages {
    pub album: String,
    pub added: Vec<ImageEntry>,
    /// How many of these are photos by themselves.
    pub photos: PhotoCount,
    /// Only for `--dry-run`: the paths of the files that would be added.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub would_add: Option<Vec<String>>,
    /// Files whose bytes the album had already.
    pub already: Vec<KnownImage>,
    /// Files in folders whose images were removed from the album, and stay so.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removed: Vec<RemovedFile>,
    pub failed: Vec<FailedFile>,
    /// Files from which the place where they were taken was removed, as `--strip-gps` asks. The stored bytes differ from the
    /// file.
    pub stripped: Vec<String>,
    /// Always empty: a file whose place cannot be removed is among `failed`.
    pub location_unsure: Vec<String>,
    /// The names of the films that are in the album without a preview, by the reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub no_preview: BTreeMap<String, Vec<String>>,
    /// The names of the RAWs of which only a thumbnail or nothing can be shown, by a sentence that says which and why.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shown_poorly: BTreeMap<String, Vec<String>>,
    /// Photos and videos in folders, of kinds that are not supported.
    pub left_out: Vec<UnsupportedFiles>,
    /// Photos, videos and folders of them that were left out on purpose, such as a camera's thumbnails, by the reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub passed_over: BTreeMap<String, Vec<String>>,
    /// Number of files in folders that are neither photos nor videos.
    pub skipped: u64,
    /// Files not looked at because the import was stopped.
    pub left: u64,
    /// What came along with the files.
    #[serde(default, skip_serializing_if = "WordCounts::is_empty")]
    pub words: WordCounts,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub words_left_out: Vec<LostWords>,
    /// Those of the skipped files that may say something about photos, but belong to none or are of a kind that is not read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub side_files_unread: Vec<String>,
    /// Number of images that go in when the user, who came by a link, is let in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u64>,
    /// The links by which people who are no members may see the new images.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub seen_by: Vec<Publication>,
    /// The name of an image that the album had already, and that has got a new entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub added_again: Option<String>,
    /// For `--version-of` with `--show`: the name of the photo in whose place the version is shown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shown_for: Option<String>,
    /// Id of the command, hex, if it wrote something. Only the gallery reads it.
    #[serde(skip)]
    pub command: Option<String>,
}

/// Files in folders, all of one kind that is not supported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnsupportedFiles {
    /// `video (AVI)`
    pub kind: String,
    pub paths: Vec<String>,
}

/// A file whose bytes the album has already, as the image `name`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct KnownImage {
    /// The path of the file; for an entry without a file, its name.
    pub path: String,
    pub name: String,
    pub hash: Hex<BlobHash>,
}

impl From<KnownEntry> for KnownImage {
    fn from(KnownEntry { source, name, hash }: KnownEntry) -> Self {
        KnownImage { path: source, name, hash }
    }
}

impl From<KnownFile> for KnownImage {
    fn from(KnownFile { path, hash, name }: KnownFile) -> Self {
        Self { path: path.display().to_string(), name, hash: hash.into() }
    }
}

impl AddedImages {
    /// The command's result. If some files could not be added, it is a failure that also carries what was added.
    pub fn into_result(self) -> Result<AddedImages> {
        let (failed_count, done_count) =
            (self.failed.len(), self.new_count() + self.already.len() + self.waiting.unwrap_or(0) as usize);
        let failure = match self.failed.first() {
            None if self.left_out.is_empty() => return Ok(self),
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
                let hint = if self.would_add.is_some() {
                    "nothing was added, as this is a dry run; see each message"
                } else if self.added.is_empty() {
                    "the others are in the album; see each message"
                } else {
                    "the others are in the album; see each message; \0/undo takes the new ones back"
                };
                Failure::new(Code::Partial, message, hint)
            }
        };
        Err(failure.with_reply(self))
    }

    /// How many images were added, or would be.
    fn new_count(&self) -> usize {
        self.would_add.as_ref().map_or(self.added.len(), Vec::len)
    }

    /// Notes the entries that were added, and counts their photos.
    pub(super) fn set_added(
        &mut self,
        node: &node::run::Snapshot,
        album: &crdt::Album,
        added: Vec<ImageEntry>,
    ) {
        // Most imports bring only plain pictures, and are spared the pass over the album.
        let may_be_beneath = |image: &ImageEntry| {
            image.version_of.is_some() || image.media.as_deref().is_some_and(node::stacks::may_lie_beneath)
        };
        let albums = if added.iter().any(may_be_beneath) { vec![album] } else { Vec::new() };

        self.photos = Photos::new(node, albums, false).count_tops(added.iter().map(|image| image.hash.0));
        self.added = added;
    }

    /// Why the file with this path has failed or was left out on purpose, if that is so.
    pub fn reason_against(&self, path: &str) -> Option<&str> {
        if let Some(failed) = self.failed.iter().find(|failed| failed.path == path) {
            return Some(&failed.message);
        }

        let (reason, _) =
            self.passed_over.iter().find(|(_, paths)| paths.iter().any(|other| other == path))?;
        Some(reason)
    }

    /// All paths of files in it.
    pub(super) fn paths_mut(&mut self) -> impl Iterator<Item = &mut String> {
        (self.already.iter_mut().map(|file| &mut file.path))
            .chain(self.removed.iter_mut().map(|file| &mut file.path))
            .chain(self.failed.iter_mut().map(|file| &mut file.path))
            .chain(self.would_add.iter_mut().flatten())
            .chain(&mut self.stripped)
            .chain(&mut self.side_files_unread)
            .chain(self.left_out.iter_mut().flat_map(|files| &mut files.paths))
            .chain(self.passed_over.values_mut().flatten())
            .chain(self.words_left_out.iter_mut().map(|file| &mut file.path))
    }

    /// The lines below the summary. Except in a dry run, they are as few for a library as for three photos.
    fn details(&self, paint: Paint, names_new_images: bool) -> String {
        let mut lines: Vec<String> =
            self.would_add.iter().flatten().map(|path| clean(path).to_string()).collect();
        match &self.added[..] {
            [] => {}
            _ if !names_new_images => {}
            [image] => {
                let pixels = match (image.width, image.height) {
                    (Some(width), Some(height)) => format!("{width}×{height}"),
                    _ => "an entry without a file".to_owned(),
                };
                lines.push(format!(
                    "{}  {}  {pixels}",
                    shorten(&image.name, IMAGE_NAME_COLUMNS),
                    human::bytes(image.size)
                ));
                if let Some(photo) = &image.source {
                    lines.push(format!(
                        "a version of {}{}",
                        shorten(photo, IMAGE_NAME_COLUMNS),
                        unverifiable_mark(image)
                    ));
                }
            }
            images => {
                let names: Vec<String> = images.iter().map(|image| image.name.clone()).collect();
                let size = human::bytes(images.iter().map(|image| image.size).sum());
                lines.push(format!("{} ({size})", human::list_names(&names, NAMED_MAX)));
            }
        }
        lines.extend(self.came_along_text());
        match &self.already[..] {
            [] => {}
            [known] => {
                let (path, name) = (clean(&known.path), shorten(&known.name, IMAGE_NAME_COLUMNS));
                lines.push(format!("{} is here as {name}", paint.dim(&path)));
            }
            known => {
                let names: Vec<String> = known.iter().map(|file| file_name(&file.path).to_owned()).collect();
                lines.push(format!("already here: {}", human::list_names(&names, NAMED_MAX)));
            }
        }
        let shown =
            |photo: &String| format!("the album shows it in place of {}", shorten(photo, IMAGE_NAME_COLUMNS));
        lines.extend(self.shown_for.iter().map(shown));
        lines.iter().map(|line| format!("  {line}\n")).collect()
    }

    fn came_along_text(&self) -> Option<String> {
        (!self.words.is_empty()).then(|| format!("came along: {}", self.words.text()))
    }

    /// One remark for all files with the same reason.
    fn lost_words_text(&self) -> String {
        let mut names_by_reason = BTreeMap::<&str, Vec<String>>::new();
        let mut warnings = String::new();
        for lost in &self.words_left_out {
            if lost.reason == album_import::LIBRARY_WARNING {
                warnings += &format!("  warning: {}: {}\n", clean(&lost.path), lost.reason);
            } else {
                names_by_reason.entry(&lost.reason).or_default().push(file_name(&lost.path).to_owned());
            }
        }
        let line = |(reason, names): (&&str, &Vec<String>)| {
            format!("  words left out of {}: {}\n", human::list_names(names, NAMED_MAX), clean_advice(reason))
        };
        names_by_reason.iter().map(line).chain([warnings]).collect()
    }

    /// A line for each ending.
    fn side_files_text(&self) -> String {
        let mut names_by_ending = BTreeMap::<String, Vec<String>>::new();
        for name in self.side_files_unread.iter().map(|path| file_name(path)) {
            let ending = name.rsplit('.').next().unwrap_or_default().to_lowercase();
            names_by_ending.entry(ending).or_default().push(name.to_owned());
        }
        let line = |(ending, names): (&String, &Vec<String>)| {
            let why = if matches!(&ending[..], "xmp" | "json" | "moi") {
                "that belong to no added photo"
            } else {
                "not understood"
            };
            format!("  side files {why}: {}\n", human::list_names(names, NAMED_MAX))
        };
        names_by_ending.iter().map(line).collect()
    }

    /// `added 3 photos to trip, 1 already here, 2 failed`
    fn summary(&self) -> String {
        let count = self.photos.with_files(self.new_count() as u64);
        let verb = if self.would_add.is_some() { "would add" } else { "added" };
        let mut parts = vec![format!("{verb} {count} to {}", clean(&self.album))];
        if !self.already.is_empty() {
            parts.push(format!("{} already here", self.already.len()));
        }
        if !self.removed.is_empty() {
            parts.push(format!("{} left out as removed", self.removed.len()));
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
        let line = |(why, paths): (&String, &Vec<String>)| {
            let names: Vec<String> = paths.iter().map(|path| file_name(path).to_owned()).collect();
            let mut text = format!("  not added, {}: {}\n", shorten(why, 40), human::list_names(&names, 5));
            if why == album_import::APPLE_LIBRARY {
                text += &format!("    {}\n", album_import::APPLE_LIBRARY_HINT);
            }
            if why == album_import::OWN_FOLDER {
                text += &format!("    {}\n", album_import::OWN_FOLDER_HINT);
            }
            text
        };
        self.left_out
            .iter()
            .map(|files| (&files.kind, &files.paths))
            .chain(&self.passed_over)
            .map(line)
            .collect()
    }

    /// A line for each file, but one for all where many failed for the same reason, as in an archive with a password.
    fn failures_text(&self) -> String {
        let mut paths_by_reason = BTreeMap::<&str, Vec<String>>::new();
        for file in &self.failed {
            paths_by_reason.entry(&file.message).or_default().push(file.path.clone());
        }
        let line = |file: &FailedFile| match &paths_by_reason[&*file.message] {
            paths if paths.len() <= SINGLE_FAILURES_MAX => {
                Some(page::item_line(&file.path, &file.message, &file.hint))
            }
            paths => (paths[0] == file.path).then(|| {
                let files = format!("{} and {} more", file.path, paths.len() - 1);
                page::item_line(&files, &file.message, &file.hint)
            }),
        };
        self.failed.iter().filter_map(line).collect()
    }
}

impl Show for AddedImages {
    fn undo_id(&self) -> Option<&str> {
        self.command.as_deref()
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        self.page_of(paint, true)
    }

    fn brief_page(&self, paint: Paint) -> Option<Page> {
        Some(self.page_of(paint, self.added.len() <= NAMED_MAX))
    }
}

impl AddedImages {
    fn page_of(&self, paint: Paint, names_new_images: bool) -> Page {
        let all_failed = self.new_count() == 0
            && self.already.is_empty()
            && self.waiting.is_none()
            && !self.failed.is_empty();
        let mut out = if all_failed { String::new() } else { format!("{}\n", self.summary()) };
        if let Some(count) = self.waiting {
            out = format!(
                "{} will go into {} when a curator has let you in\n",
                human::files(count),
                clean(&self.album)
            );
        }
        match &self.added_again {
            // The summary and the line about the file would say that nothing was added, or give the entry's long name.
            Some(name) => {
                out = format!(
                    "added {} again; it stays even if somebody has removed it meanwhile\n",
                    clean(name)
                );
                out.extend(self.came_along_text().map(|text| format!("  {text}\n")));
            }
            None => out.push_str(&self.details(paint, names_new_images)),
        }
        if !self.stripped.is_empty() {
            out.push_str(&format!(
                "  place removed from {}: the file in the album differs from yours\n",
                human::list_names(&self.stripped, 3)
            ));
        }
        let mut notes = self.unsupported_files_text() + &self.no_preview_text();
        notes.push_str(&self.shown_poorly_text());
        notes.push_str(&removed::notes(&self.removed));
        notes.push_str(&self.lost_words_text());
        notes.push_str(&self.side_files_text());
        notes.push_str(&audience_line(&self.seen_by));
        // If a single file failed, the command's own failure says why.
        if !(all_failed && self.failed.len() == 1) {
            notes.push_str(&self.failures_text());
        }

        if let Some(name) = &self.added_again {
            return Page { out, notes, next: Some(format!("\0/why {}", as_argument(name))) };
        }
        let next = (!self.added.is_empty()).then(|| "\0/getImages".to_owned());
        Page { out, notes, next }
    }
}

/// The last part of a path.
pub(super) fn file_name(path: &str) -> &str {
    path.rsplit(std::path::is_separator).next().unwrap_or(path)
}
