//! `watch-folder`: adds pictures as they appear in a folder. The process where the command was typed watches the folder, and
//! sends the node an [`Appeared`] for files that are complete. The node leaves out those that it has added before, passes the
//! others to `add-image`, and notes them as added.

use std::ffi::OsString;
use std::path::Path;

use decoder::DecodeError;
use node::import::{self, FailedFile, FoundPath};

use crate::images::add_image::{AddImage, AddedImages, FoundBy};
use crate::images::adding::require_right_to_add;
use crate::images::file_stamp::{Comparison, FileStamp};
use crate::prelude::*;

/// The part of the database that notes which files were added, by album and path, so that a restart need not read them all
/// again.
const ADDED_FILES_SPACE: &str = "taken";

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
/// otherwise the current album.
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
}

impl Arguments {
    arguments_are!([One(Path)]);

    pub(crate) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let dir = paths::resolve_path(&self.dir, context)?;
        if !dir.is_dir() {
            let message = format!("there is no folder {}", dir.display());
            return Err(Failure::new(Code::NotFound, message, "check the path"));
        }
        let strip_gps = self.strip_gps || context.settings.strip_gps.value;
        Ok(DoorTask::WatchFolder(WatchedFolder { album: context.album(), dir, strip_gps }))
    }
}

/// A folder whose pictures go into an album.
#[derive(Debug, Clone, PartialEq)]
pub struct WatchedFolder {
    pub album: Option<String>,
    pub dir: PathBuf,
    pub strip_gps: bool,
}

/// Asks to add files that appeared in the folder and are complete. Some of them may have been added before.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Appeared {
    pub album: Option<String>,
    #[serde(with = "paths::any_encoding")]
    pub paths: Vec<PathBuf>,
    pub strip_gps: bool,
}

impl Command for Appeared {
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_UNATTENDED: bool = true;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        // A service or a setting may name an album that has been continued since.
        let label = self.album;
        let follow = move |node: &mut Node| match node.album_id(label.as_deref()) {
            Ok(id) if node.followed(id) != id => Some(node.followed(id).hex()),
            _ => label,
        };
        let album_id = require_right_to_add(node, node.with(follow).await?).await?;

        let (db, archives) = node.with(move |node| (node.db().clone(), node.archives_of(album_id))).await?;
        let paths = self.paths;
        let find_new_files = move || {
            let (mut new_files, mut renewed_notes) = (Vec::new(), Vec::new());
            for path in paths {
                let (key, stamp) = (file_key(&album_id, &path), FileStamp::read(&path));
                let albums = [&album_id].into_iter().chain(&archives);
                let notes = albums
                    .filter_map(|album| db.get(ADDED_FILES_SPACE, &file_key(album, &path)).ok().flatten());

                // A file without a stamp cannot be read now. It goes to the import too, which reports why.
                let mut comparisons = notes.filter_map(|note| Some(stamp.as_ref()?.compare(&path, &note)));
                let first_match = comparisons.find(|comparison| *comparison != Comparison::Different);
                match first_match {
                    Some(Comparison::Same) => {}
                    Some(Comparison::SameBytes { new_note }) => renewed_notes.push((key, new_note)),
                    Some(Comparison::Different) | None => new_files.push(NewFile { path, key, stamp }),
                }
            }
            (new_files, renewed_notes)
        };
        let (new_files, renewed_notes) = blocking(find_new_files).await;
        store_notes(node, renewed_notes).await?;
        if new_files.is_empty() {
            return Ok(Reply::Added(AddedImages::default()));
        }
        let paths = new_files.iter().map(|file| file.path.clone()).collect();
        let add =
            AddImage { album: Some(album_id.hex()), paths, strip_gps: self.strip_gps, ..AddImage::default() };
        let result = add.add_files(FoundBy::Watcher, node, progress_sender).await;
        let result = result.and_then(|(report, _)| report.into_result());
        // A failure without a reply is about the whole command, not about these files: they are tried again. So are files
        // that were left out because the user stopped the command.
        let failed_files = match &result {
            Ok(_) => Some(Vec::new()),
            Err(failure) => match Reply::from_failure(failure) {
                Some(Reply::Added(report)) => Some(report.failed),
                _ => None,
            },
        };
        if let Some(failed_files) = failed_files
            && !progress_sender.is_closed()
        {
            let done_files = keep_done(new_files, &failed_files);
            let notes =
                blocking(move || done_files.into_iter().filter_map(NewFile::into_note).collect()).await;
            store_notes(node, notes).await?;
        }
        result
    }
}

/// A file that was not added yet, or has changed since.
struct NewFile {
    path: PathBuf,
    /// The key under which the database notes that the file was added.
    key: Vec<u8>,
    stamp: Option<FileStamp>,
}

impl NewFile {
    /// The key and the note for the database. It blocks.
    fn into_note(self) -> Option<(Vec<u8>, Vec<u8>)> {
        Some((self.key, self.stamp?.note(&self.path)?))
    }
}

async fn store_notes(node: &Handle, notes: Vec<(Vec<u8>, Vec<u8>)>) -> Result<()> {
    if notes.is_empty() {
        return Ok(());
    }

    let store = move |node: &mut Node| {
        for (key, note) in notes {
            node.put(ADDED_FILES_SPACE, &key, note);
        }
    };
    node.with(store).await?;
    Ok(())
}

/// Whether a file has failed because of its own bytes or name, so that another try would fail too. Only then does a watched folder,
/// a connection or a published link give the file up. Any other cause may pass, such as a read error or a full disk.
#[doc(hidden)]
pub fn is_fault_of_file(failed: &FailedFile) -> bool {
    match failed.code {
        Code::NotAnImage | Code::Damaged | Code::Usage => true,
        Code::TooLarge => !has_run_out_of_time(&failed.message),
        _ => false,
    }
}

/// Whether a failure's message says that the decoder took too long. That also happens on a computer that is very busy.
pub(crate) fn has_run_out_of_time(message: &str) -> bool {
    message == DecodeError::Time.to_string()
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
        let notes = db.scan(ADDED_FILES_SPACE, b"").map_err(unread)?;
        if notes.is_empty() {
            return Ok(BTreeSet::new());
        }

        let mut path_hashes = BTreeSet::new();
        import::find_files(&[dir], &mut |found| {
            if let FoundPath::File(path) = found {
                path_hashes.insert(path_hash(&path));
            }
        });

        let keys = notes.iter().filter_map(|(key, _)| key.split_first_chunk::<32>());
        let of_folder = keys.filter(|(_, hash)| path_hashes.contains(*hash));
        Ok(of_folder.map(|(album, _)| AlbumId(*album)).collect())
    })
    .await
}

/// The key for the note that a file was added to an album.
fn file_key(album: &AlbumId, path: &Path) -> Vec<u8> {
    [album.0, path_hash(path)].concat()
}

fn path_hash(path: &Path) -> [u8; 32] {
    *blake3::hash(path.as_os_str().as_encoded_bytes()).as_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_done_only_if_it_was_added_or_is_at_fault() {
        let file = |path: &str| NewFile { path: path.into(), key: Vec::new(), stamp: None };
        let failed = |path: &str, code, message: &str| FailedFile {
            path: path.into(),
            code,
            message: message.to_owned(),
            hint: String::new(),
        };
        let failed_files = [
            failed("/cut.jpg", Code::Damaged, ""),
            failed("/huge.jpg", Code::TooLarge, ""),
            failed("/full.jpg", Code::DiskFull, ""),
            failed("/unread.jpg", Code::Internal, ""),
            failed("/away.jpg", Code::NotFound, ""),
            failed("/slow.jpg", Code::TooLarge, &DecodeError::Time.to_string()),
        ];
        let files =
            failed_files.iter().map(|failed| file(&failed.path)).chain([file("/added.jpg")]).collect();

        let done_paths: Vec<PathBuf> =
            keep_done(files, &failed_files).into_iter().map(|file| file.path).collect();
        assert_eq!(done_paths, ["/cut.jpg", "/huge.jpg", "/added.jpg"].map(PathBuf::from));
    }
}
