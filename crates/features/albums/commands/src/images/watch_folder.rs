//! `watch-folder`: adds pictures as they appear in a folder. The process where the command was typed watches the folder, and
//! sends the node an [`Appeared`] for pictures that no longer change. The node leaves out those that it has added before, passes the
//! others to `add-image`, and notes what came of them (`watched_notes`). A file that has only grown replaces its half (`grown_file`).
//!
//! Effects of `watch-folder`: adds a file, moves a file.

use std::ffi::OsString;

use album_import::FailedFile;

use crate::images::add_image::{AddImage, AddedImages, FoundBy, read_exclusions};
use crate::images::adding::entries_of;
use crate::images::file_stamp::FileStamp;
use crate::images::grown_file::{AddedBytes, GrownFile, remove_halves};
use crate::images::watched_notes::{DONE, Notes, Outcome, path_hash};
use commands_core::command::WatchedFolder;
use commands_core::entrances::FolderFeed;
use commands_core::prelude::*;

/// Automatically add new photos from a folder, until stopped
///
/// The pictures that are already in the folder are added first. A file is added once it has not changed for a few seconds,
/// to make sure that it is complete. No picture is added twice. A picture that was removed from the album stays removed,
/// even if its file is moved.
///
/// The folders in which a NAS keeps thumbnails and deleted files (@eaDir, #recycle) are skipped, and so are calotype's own
/// exports and backups. To watch a folder while calotype up runs, use the setting watch_folder.
///
/// The album is chosen once, at the start. Without --album, it is the album that already has the folder's files, or
/// otherwise the current album. If others see it, you are asked first. If somebody gets to see it later without your yes, new
/// files wait until you agree with /connections.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype watch-folder ~/Pictures/phone --album trip
  /watchFolder ~/Pictures/phone")]
pub struct Arguments {
    /// Folder to watch, including its subfolders
    pub dir: OsString,
    /// Remove the GPS location from the photos
    #[arg(long)]
    pub strip_gps: bool,
    /// Leave out files and folders with such a name, as add-image does; can be repeated
    #[arg(long, value_name = "PATTERN")]
    pub exclude: Vec<String>,
}

impl Typed for Arguments {
    arguments_are!([One(Path)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let dir = paths::resolve_path(&self.dir, context)?;
        if !dir.is_dir() {
            let message = format!("there is no folder {}", dir.display());
            return Err(Failure::new(Code::NotFound, message, "check the path")
                .because(Reason::MissingFolder { folder: dir.display().to_string() }));
        }
        let strip_gps = self.strip_gps || context.settings.strip_gps.value;
        read_exclusions(&self.exclude, std::slice::from_ref(&dir))?;
        Ok(DoorTask::WatchFolder(WatchedFolder {
            album: context.album(),
            dir,
            strip_gps,
            exclude: paths::resolve_patterns(&self.exclude, context),
        }))
    }
}

/// Asks to add files that appeared in the folder and are complete. Some of them may have been added before.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Appeared {
    /// The watched folder, as text.
    pub folder: String,
    #[serde(with = "paths::any_encoding")]
    pub paths: Vec<PathBuf>,
    pub strip_gps: bool,
}

impl Command for Appeared {
    const NAME: &str = "appeared";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_UNATTENDED: bool = true;
    changes_album!();

    type Scope = OfAlbum;
    type Reply = AddedImages;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let mut notes = Notes::open(call.node, call.album).await?;
        let album = notes.album();

        let paths = self.paths;
        let find_new_files = move || {
            let mut files: Vec<NewFile> =
                paths.into_iter().map(|path| NewFile { stamp: FileStamp::read(&path), path }).collect();

            // A file without a stamp cannot be read now. It goes to the import too, which reports why.
            files.retain(|file| {
                file.stamp.as_ref().is_none_or(|stamp| notes.album_done_with(&file.path, stamp).is_none())
            });
            (notes, files)
        };
        let (mut notes, new_files) = blocking(find_new_files).await;
        notes.store(call.node).await?;
        if new_files.is_empty() {
            return Ok(AddedImages::default());
        }

        let feed = FolderFeed::of(call.node, self.folder, album).await?;
        feed.require_agreed(call.node).await?;

        // If the whole command fails, nothing is noted, and the files are tried again. So they are if the user stops it.
        let paths = new_files.iter().map(|file| file.path.clone()).collect();
        let add = AddImage { paths, strip_gps: self.strip_gps, ..AddImage::default() };
        let mut hashes = BTreeMap::new();
        let adding = add.add_noting_hashes(
            Some(album.into()),
            FoundBy::Watcher(feed.agreement),
            None,
            call.node,
            call.progress,
            &mut hashes,
        );
        let (report, _) = Box::pin(adding).await?;
        if call.progress.is_closed() {
            return report.into_result();
        }

        let note_all = move || {
            let mut grown_files = Vec::new();
            for file in keep_done(new_files, &report.failed) {
                let hash = file.hash_among(&hashes);
                grown_files.extend(hash.and_then(|hash| file.as_grown(hash, &notes)));
                file.note(hash, &report, &mut notes);
            }
            (notes, report, grown_files)
        };
        let (mut notes, mut report, grown_files) = blocking(note_all).await;

        // The notes are stored last. After a crash before that, the next start still knows the halves.
        if !grown_files.is_empty() {
            Box::pin(remove_halves(call.node, album, grown_files)).await?;
            report.added = with_present_names(call.node, album, &report.added).await?;
        }
        notes.store(call.node).await?;
        report.into_result()
    }
}

/// A file that was not added yet, or has changed since.
struct NewFile {
    path: PathBuf,
    /// Its stamp before the import.
    stamp: Option<FileStamp>,
}

impl NewFile {
    /// Its hash in the album. `hashes` has those of an import by their paths as text.
    fn hash_among(&self, hashes: &BTreeMap<String, Hex<BlobHash>>) -> Option<Hex<BlobHash>> {
        // Two names that are not Unicode can have the same text.
        let text = self.path.to_str().filter(|text| !text.contains(char::REPLACEMENT_CHARACTER))?;
        hashes.get(text).copied()
    }

    /// `None` unless the file begins with all that was added from it before. It blocks.
    fn as_grown(&self, hash: Hex<BlobHash>, notes: &Notes) -> Option<GrownFile> {
        let stamp = self.stamp.as_ref()?;
        let half = notes.added_from(&self.path)?.half_of(&self.path, stamp.length())?;

        // Otherwise the import may have seen other bytes than those that were just compared.
        if !FileStamp::read(&self.path)?.is_like(stamp) {
            return None;
        }
        Some(GrownFile { half, whole: hash.0 })
    }

    /// Notes what the import with this report has made of the file. It blocks.
    fn note(&self, hash: Option<Hex<BlobHash>>, report: &AddedImages, notes: &mut Notes) {
        let Some(stamp) = &self.stamp else { return };
        let path = self.path.display().to_string();

        let added_hash = hash.filter(|hash| report.added.iter().any(|entry| entry.hash == *hash));

        let outcome = match (report.reason_against(&path), added_hash) {
            (Some(reason), _) => Outcome::Refused(reason.to_owned()),
            (None, Some(hash)) if report.stripped.contains(&path) => {
                AddedBytes::stripped(&self.path, stamp.length(), hash).map_or(Outcome::Known, Outcome::Added)
            }
            (None, Some(hash)) => Outcome::Added(AddedBytes::unchanged(stamp.length(), hash)),
            // A half that was only touched may still grow.
            (None, None) => notes.added_from(&self.path).map_or(Outcome::Known, Outcome::Added),
        };
        notes.note_done(&self.path, stamp, &outcome);
    }
}

/// Reads the entries again. A whole file had digits in its name as long as its half was in the album.
async fn with_present_names(node: &Handle, album: AlbumId, added: &[ImageEntry]) -> Result<Vec<ImageEntry>> {
    let hashes: Vec<BlobHash> = added.iter().map(|entry| entry.hash.0).collect();
    node.read_snapshot(move |node| Ok(entries_of(node, album_here(node, album)?, &hashes))).await?
}

/// Whether a file has failed because of its own bytes or name, so that another try would fail too. Only then does a watched folder,
/// a connection or a published link give the file up. Any other cause may pass, such as a read error or a full disk.
pub fn is_fault_of_file(failed: &FailedFile) -> bool {
    match failed.code {
        Code::NotAnImage | Code::Damaged | Code::Partial | Code::Usage => true,
        Code::TooLarge => failed.cause.as_deref() != Some(&Cause::OutOfTime),
        _ => false,
    }
}

/// Keeps the files that were added, or whose own fault it is that they were not.
fn keep_done(mut files: Vec<NewFile>, failed_files: &[FailedFile]) -> Vec<NewFile> {
    let is_unlucky = |failed: &&FailedFile| !is_fault_of_file(failed);
    let unlucky_paths: BTreeSet<&str> =
        failed_files.iter().filter(is_unlucky).map(|failed| failed.path.as_str()).collect();
    files.retain(|file| !unlucky_paths.contains(file.path.display().to_string().as_str()));
    files
}

/// The albums to which a watcher has added any of the files that are in this folder now.
pub(super) async fn albums_with_files_of(node: &Handle, dir: PathBuf) -> Result<BTreeSet<AlbumId>> {
    let db = node.with(|node| node.db().clone()).await?;

    blocking(move || {
        let unread =
            |error: store::ReadError| Failure::new(Code::Damaged, error.to_string(), "run `calotype fsck`");
        let notes = DONE.try_scan(&db, &()).map_err(unread)?;
        if notes.is_empty() {
            return Ok(BTreeSet::new());
        }

        let mut path_hashes = BTreeSet::new();
        album_import::list_unopened_files(&dir, &mut |path| {
            path_hashes.insert(path_hash(&path));
        });

        let keys = notes.iter().map(|(key, _)| key);
        let of_folder = keys.filter(|(_, hash)| path_hashes.contains(hash));
        Ok(of_folder.map(|(album, _)| *album).collect())
    })
    .await
}

/// Whether a watcher has ever added files to the album with this id in this home.
pub(super) async fn has_watched_for(node: &Handle, album_id: Option<AlbumLabel>) -> Result<bool> {
    let Some(album) = album_id.and_then(|id| AlbumId::from_hex(&id)) else { return Ok(false) };
    let db = node.with(|node| node.db().clone()).await?;

    Ok(blocking(move || !DONE.scan(&db, &album).is_empty()).await)
}

#[cfg(test)]
mod tests {
    use decoder::explain::ExplainedError as _;

    use super::*;

    #[test]
    fn a_file_is_done_only_if_it_was_added_or_is_at_fault() {
        let file = |path: &str| NewFile { path: path.into(), stamp: None };
        let failed = |path: &str, code| album_import::failed_file(path.as_ref(), code, String::new(), "");
        let out_of_time = decoder::DecodeError::Time.failure_of("slow.jpg");
        let failed_files = [
            failed("/cut.jpg", Code::Damaged),
            failed("/huge.jpg", Code::TooLarge),
            failed("/full.jpg", Code::DiskFull),
            failed("/unread.jpg", Code::Internal),
            failed("/away.jpg", Code::NotFound),
            FailedFile {
                cause: out_of_time.cause().cloned().map(Box::new),
                ..failed("/slow.jpg", out_of_time.code)
            },
        ];
        let files =
            failed_files.iter().map(|failed| file(&failed.path)).chain([file("/added.jpg")]).collect();

        let done_paths: Vec<PathBuf> =
            keep_done(files, &failed_files).into_iter().map(|file| file.path).collect();
        assert_eq!(done_paths, ["/cut.jpg", "/huge.jpg", "/added.jpg"].map(PathBuf::from));
    }
}
