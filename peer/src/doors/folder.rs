//! Watches a folder, and adds the pictures that appear in it to an album. It looks into the folder again and again, as network
//! drives do not report new files.
//!
//! A file that is still being copied must not be added. So [`KnownFiles`] remembers the size and time of each file, and a file
//! counts as complete once these have not changed for a while. The complete ones go to the node (the running peer), which imports
//! them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::folder_job::FolderJob;
use super::perform::{CommandError, ask_with_progress};
use commands::api::{Appeared, Code, Failure, Reply, Result, WatchedFolder};
use commands::control::Control;
use commands::ui::Ui;
use node::import::{self, FoundPath};
use node::jobs::{JobHealth, JobKind};
use node::library::{is_in_export, lacks_apple_list};

/// How often it looks into the folder.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How long a file must stay unchanged until it counts as complete.
const UNCHANGED_TIME: Duration = Duration::from_secs(3);
/// How long a file whose end is missing must stay unchanged. Its copying may have paused.
const UNCHANGED_TIME_CUT: Duration = Duration::from_secs(120);
/// How many bytes at the end of a file are searched for the mark that ends its format.
const TAIL_BYTES: u64 = 64 * 1024;
/// How many files are added with one request.
const GROUP_FILES: usize = 64;

/// Adds pictures until it is stopped. Fails if nothing can be added at all: without an album, for example.
pub async fn run(
    folder: &WatchedFolder,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let job = FolderJob::new(JobKind::Watch, &folder.dir, control);
    job.run(run_as_job(folder, &job, control, ui, stop)).await
}

/// As [`run`], for a caller that tries again after a failure, and so keeps the job in the list.
pub async fn run_as_job(
    folder: &WatchedFolder,
    job: &FolderJob<'_>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let mut known_files = KnownFiles::default();
    let mut not_added = NotAdded::default();
    let mut reported = None;
    let mut told = BTreeSet::new();
    while !stop.is_cancelled() {
        let dir = folder.dir.clone();
        let look = move || (list_pictures(&dir), reading_error(&dir));
        let ((files, left_out), folder_error) = tokio::task::spawn_blocking(look).await.unwrap_or_default();
        for line in left_out.difference(&told) {
            ui.print_message(&format!("{}\n", terminal::clean(line)));
        }
        told = left_out;

        let complete = known_files.take_complete(files, Instant::now());
        not_added.0.retain(|path, _| known_files.0.contains_key(path) && !complete.contains(path));
        for paths in complete.chunks(GROUP_FILES) {
            let (album, paths) = (folder.album.clone(), paths.to_vec());
            let appeared = Appeared { album, paths, strip_gps: folder.strip_gps };
            match ask_with_progress(appeared.into(), control, ui, stop).await {
                Ok(Reply::Added(added))
                    if added.added.is_empty()
                        && added.already.is_empty()
                        && added.removed.is_empty()
                        && added.passed_over.is_empty() => {}
                Ok(reply) => ui.print_reply(&reply)?,
                // Some files failed. The failure names each, and the others were added.
                Err(failure) if failure.reply.is_some() => {
                    not_added.note(&failure);
                    ui.print_failure(&failure)?;
                }
                Err(failure) => {
                    let lacking = complete.len() as u64;
                    job.report(JobHealth { lacking, ..JobHealth::failed(failure.clone()) }, false).await;
                    return Err(failure.into());
                }
            }
        }

        // Until the files have been tried, an earlier failure of this folder is not known to be over.
        let has_worked = !complete.is_empty();
        let is_known = has_worked || known_files.0.values().all(|file| file.was_returned);
        let health = folder_error.map_or_else(|| not_added.health(), JobHealth::failed);
        if is_known && (has_worked || reported.as_ref() != Some(&health)) {
            reported = Some(health.clone());
            job.report(health, has_worked).await;
        }

        tokio::select! {
            () = sleep(POLL_INTERVAL) => {}
            () = stop.cancelled() => {}
        }
    }
    Ok(())
}

/// Why the folder itself cannot be read. One that is not there may be on a card or a share that comes back.
fn reading_error(dir: &Path) -> Option<Failure> {
    let error = std::fs::read_dir(dir).err()?;
    let (code, hint) = match error.kind() {
        std::io::ErrorKind::PermissionDenied => (Code::Denied, "check the folder's permissions"),
        _ => (Code::Unreachable, "plug it in, or mount it"),
    };
    Some(Failure::new(code, format!("the folder cannot be read: {error}"), hint))
}

/// The files that were not added for a reason outside of them, such as a full disk.
#[derive(Default)]
struct NotAdded(BTreeMap<PathBuf, Failure>);

impl NotAdded {
    fn note(&mut self, failure: &Failure) {
        let Some(Reply::Added(report)) = Reply::from_failure(failure) else { return };
        for file in report.failed {
            if matches!(file.code, Code::DiskFull | Code::Busy | Code::Denied) {
                self.0.insert(file.path.into(), Failure::new(file.code, file.message, file.hint));
            }
        }
    }

    fn health(&self) -> JobHealth {
        let error = self.0.values().next().cloned();
        JobHealth { lacking: self.0.len() as u64, error, ..JobHealth::default() }
    }
}

/// Size and time of a file. If one of them differs from the last look, the file has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct FileState {
    len: u64,
    modified: SystemTime,
}

/// The files that were seen in the folder.
#[derive(Default)]
struct KnownFiles(BTreeMap<PathBuf, WatchedFile>);

struct WatchedFile {
    state: FileState,
    /// When the file was first seen in this state.
    since: Instant,
    /// Whether the end of the picture is missing.
    is_cut: bool,
    /// Whether `take_complete` has returned it since it last changed.
    was_returned: bool,
}

impl KnownFiles {
    /// Remembers the present state of the files. Returns those that are complete now; each file is returned once for each state.
    fn take_complete(&mut self, files: Vec<(PathBuf, FileState)>, now: Instant) -> Vec<PathBuf> {
        let mut files_before = std::mem::take(&mut self.0);
        for (path, state) in files {
            let known = files_before.remove(&path).filter(|known| known.state == state);
            let file = known.unwrap_or_else(|| WatchedFile {
                state,
                since: now,
                is_cut: is_cut(&path),
                was_returned: false,
            });
            self.0.insert(path, file);
        }
        // While an export is being unpacked, what says that a photo is hidden may be still to come.
        let is_unpacking = self
            .0
            .iter()
            .any(|(path, file)| now.duration_since(file.since) < UNCHANGED_TIME && is_in_export(path));
        let mut complete = Vec::new();
        for (path, file) in self.0.iter_mut().filter(|(_, file)| !file.was_returned) {
            let unchanged_time = if file.is_cut { UNCHANGED_TIME_CUT } else { UNCHANGED_TIME };
            if now.duration_since(file.since) >= unchanged_time && !(is_unpacking && is_in_export(path)) {
                file.was_returned = true;
                complete.push(path.clone());
            }
        }
        complete
    }
}

/// The pictures in a folder, as an import finds them, and a line for each that it leaves out.
fn list_pictures(dir: &Path) -> (Vec<(PathBuf, FileState)>, BTreeSet<String>) {
    let (mut pictures, mut left_out) = (Vec::new(), BTreeSet::new());
    import::find_files(&[dir.to_owned()], &mut |listed| match listed {
        FoundPath::File(path) => {
            if let Ok(metadata) = path.metadata()
                && let Ok(modified) = metadata.modified()
            {
                pictures.push((path, FileState { len: metadata.len(), modified }));
            }
        }
        FoundPath::Unsupported(path, why) | FoundPath::PassedOver(path, why) => {
            left_out.insert(format!("not added, {why}: {}", path.display()));
        }
        // That the watched folder has no picture yet is no news.
        FoundPath::Failed(failed) if Path::new(&failed.path) != dir => {
            left_out.insert(format!("not added, {}: {}", failed.message, failed.path));
        }
        _ => {}
    });
    let folders: BTreeSet<&Path> = pictures.iter().filter_map(|(path, _)| path.parent()).collect();
    let waiting: Vec<PathBuf> =
        folders.into_iter().filter(|it| lacks_apple_list(it)).map(Path::to_owned).collect();
    for folder in waiting {
        pictures.retain(|(path, _)| !path.starts_with(&folder));
        left_out
            .insert(format!("not added, until Photo Details.csv tells what is hidden: {}", folder.display()));
    }
    (pictures, left_out)
}

/// Whether the end of a JPEG or PNG is missing, as while the file is being copied.
fn is_cut(path: &Path) -> bool {
    let read = || -> std::io::Result<bool> {
        let mut file = File::open(path)?;
        let mut head = [0; 4];
        file.read_exact(&mut head)?;
        let end_mark: &[u8] = match &head {
            [0xff, 0xd8, ..] => &[0xff, 0xd9],
            b"\x89PNG" => b"IEND",
            _ => return Ok(false),
        };
        let len = file.metadata()?.len();
        file.seek(SeekFrom::Start(len.saturating_sub(TAIL_BYTES)))?;
        let mut tail = Vec::new();
        file.read_to_end(&mut tail)?;
        Ok(!tail.windows(end_mark.len()).any(|window| window == end_mark))
    };
    // If the file cannot be read, the import will report it.
    read().unwrap_or(false)
}

#[cfg(test)]
mod tests {
    use std::slice::from_ref;

    use super::*;

    #[test]
    fn a_file_is_added_once_it_no_longer_changes() {
        let dir = tempfile::tempdir().unwrap();
        let (jpeg, cut) = (dir.path().join("a.jpg"), dir.path().join("b.jpg"));
        std::fs::write(&jpeg, b"\xff\xd8 pixels \xff\xd9").unwrap();
        std::fs::write(&cut, b"\xff\xd8 pixels").unwrap();
        let (begin, time) = (Instant::now(), SystemTime::UNIX_EPOCH);
        let mut known_files = KnownFiles::default();
        let mut complete_files = |after: Duration, len: u64| {
            let state = |len| FileState { len, modified: time };
            known_files
                .take_complete(vec![(jpeg.clone(), state(len)), (cut.clone(), state(5))], begin + after)
        };
        let second = Duration::from_secs(1);
        assert!(complete_files(Duration::ZERO, 9).is_empty());
        assert!(complete_files(second * 2, 9).is_empty());
        // The file has grown, so the time begins anew.
        assert!(complete_files(second * 4, 10).is_empty());
        assert_eq!(complete_files(second * 7, 10), from_ref(&jpeg));
        assert!(complete_files(second * 9, 10).is_empty(), "once");
        assert_eq!(complete_files(UNCHANGED_TIME_CUT, 10), from_ref(&cut));
        assert!(complete_files(UNCHANGED_TIME_CUT + second, 11).is_empty());
        assert_eq!(
            complete_files(UNCHANGED_TIME_CUT + second * 4, 11),
            from_ref(&jpeg),
            "another file under its name"
        );
    }

    #[test]
    fn an_export_waits_until_it_is_unpacked() {
        let (begin, mut known_files) = (Instant::now(), KnownFiles::default());
        let paths = ["own.jpg", "Takeout/a.jpg", "Takeout 2/b.jpg"].map(PathBuf::from);
        let files = paths.clone().map(|path| (path, FileState { len: 1, modified: SystemTime::UNIX_EPOCH }));
        known_files.take_complete(files[..2].to_vec(), begin);
        assert_eq!(known_files.take_complete(files.to_vec(), begin + UNCHANGED_TIME), paths[..1]);
        assert_eq!(known_files.take_complete(files.to_vec(), begin + UNCHANGED_TIME * 2), paths[1..]);
    }

    #[test]
    fn system_folders_of_network_storage_are_left_out() {
        let dir = tempfile::tempdir().unwrap();
        for path in [
            "a.jpg",
            "in/#1.jpg",
            "in/b.jpg",
            "@eaDir/a.jpg/SYNOPHOTO_THUMB_XL.jpg",
            "#recycle/c.jpg",
            ".d.jpg",
            "notes.txt",
        ] {
            std::fs::create_dir_all(dir.path().join(path).parent().unwrap()).unwrap();
            std::fs::write(dir.path().join(path), b"x").unwrap();
        }
        let found: Vec<PathBuf> = list_pictures(dir.path()).0.into_iter().map(|(path, _)| path).collect();
        assert_eq!(found, ["a.jpg", "in/#1.jpg", "in/b.jpg"].map(|path| dir.path().join(path)));
    }
}
