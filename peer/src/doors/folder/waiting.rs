//! Holds back the pictures of a watched folder until they are complete. A file that is still being copied must not be added, so a
//! file counts as complete once its size and time have not changed for a while. Everything here blocks.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use node::library::{is_in_export, lacks_apple_list};

use super::tree::FileState;

/// How long a file must stay unchanged until it counts as complete.
const UNCHANGED_TIME: Duration = Duration::from_secs(3);
/// How long a file whose end is missing must stay unchanged. Its copying may have paused.
const UNCHANGED_TIME_CUT: Duration = Duration::from_secs(120);
/// How many bytes at the end of a file are searched for the mark that ends its format.
const TAIL_BYTES: u64 = 64 * 1024;

/// The pictures that are new or have changed, and have not been sent to the node yet.
#[derive(Default)]
pub(super) struct WaitingFiles {
    files: BTreeMap<PathBuf, WaitingFile>,
    /// The folders of Apple's export that lack the list of their hidden photos.
    folders_without_list: BTreeSet<PathBuf>,
}

struct WaitingFile {
    /// `None` if it cannot be read. The import then reports the reason.
    state: Option<FileState>,
    /// When the file was first seen in this state.
    since: Instant,
    /// Whether the end of the picture is missing.
    is_cut: bool,
}

impl WaitingFile {
    fn read(path: &Path, now: Instant) -> Self {
        WaitingFile { state: FileState::read(path), since: now, is_cut: is_cut(path) }
    }
}

impl WaitingFiles {
    pub(super) fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    pub(super) fn add(&mut self, path: PathBuf, now: Instant) {
        self.files.entry(path).or_insert_with_key(|path| WaitingFile::read(path, now));
    }

    pub(super) fn remove(&mut self, path: &Path) {
        self.files.remove(path);
    }

    /// Takes out the files that are complete now. `remarks` gets a line for each folder that is newly held back.
    pub(super) fn take_complete(&mut self, now: Instant, remarks: &mut Vec<String>) -> Vec<PathBuf> {
        self.find_folders_without_list(remarks);

        for (path, file) in &mut self.files {
            if self.folders_without_list.iter().any(|folder| path.starts_with(folder)) {
                // The time begins when the list is there, so that the list is complete too.
                file.since = now;
            } else if FileState::read(path) != file.state {
                *file = WaitingFile::read(path, now);
            }
        }

        // While an export is being unpacked, what says that a photo is hidden may be still to come.
        let is_unpacking = self.files.iter().any(|(path, file)| {
            let is_held_back = self.folders_without_list.iter().any(|folder| path.starts_with(folder));
            now.duration_since(file.since) < UNCHANGED_TIME && !is_held_back && is_in_export(path)
        });

        let is_complete = |path: &PathBuf, file: &mut WaitingFile| {
            let unchanged_time = if file.is_cut { UNCHANGED_TIME_CUT } else { UNCHANGED_TIME };
            now.duration_since(file.since) >= unchanged_time && !(is_unpacking && is_in_export(path))
        };
        self.files.extract_if(.., is_complete).map(|(path, _)| path).collect()
    }

    fn find_folders_without_list(&mut self, remarks: &mut Vec<String>) {
        let parents: BTreeSet<&Path> = self.files.keys().filter_map(|path| path.parent()).collect();
        let folders: BTreeSet<PathBuf> =
            parents.into_iter().filter(|folder| lacks_apple_list(folder)).map(Path::to_owned).collect();

        for folder in folders.difference(&self.folders_without_list) {
            remarks.push(format!(
                "not added, until Photo Details.csv tells what is hidden: {}",
                folder.display()
            ));
        }
        self.folders_without_list = folders;
    }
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
        Ok(!tail.windows(end_mark.len()).rev().any(|window| window == end_mark))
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
        std::fs::write(&jpeg, b"\xff\xd8 pix").unwrap();
        std::fs::write(&cut, b"\xff\xd8 pixels").unwrap();

        let begin = Instant::now();
        let mut waiting = WaitingFiles::default();
        waiting.add(jpeg.clone(), begin);
        waiting.add(cut.clone(), begin);
        let mut complete_after = |time: Duration| waiting.take_complete(begin + time, &mut Vec::new());
        let second = Duration::from_secs(1);
        assert!(complete_after(second * 4).is_empty());

        // The file has grown, so the time begins anew.
        std::fs::write(&jpeg, b"\xff\xd8 pixels \xff\xd9").unwrap();
        assert!(complete_after(second * 6).is_empty());
        assert!(complete_after(second * 8).is_empty());
        assert_eq!(complete_after(second * 9), from_ref(&jpeg));
        assert!(complete_after(second * 11).is_empty(), "once");
        assert_eq!(complete_after(UNCHANGED_TIME_CUT), from_ref(&cut));
    }

    #[test]
    fn an_export_waits_until_it_is_unpacked() {
        let begin = Instant::now();
        let paths = ["own.jpg", "Takeout/a.jpg", "Takeout 2/b.jpg"].map(PathBuf::from);
        let mut waiting = WaitingFiles::default();
        waiting.add(paths[0].clone(), begin);
        waiting.add(paths[1].clone(), begin);
        waiting.add(paths[2].clone(), begin + UNCHANGED_TIME);

        assert_eq!(waiting.take_complete(begin + UNCHANGED_TIME, &mut Vec::new()), paths[..1]);
        assert_eq!(waiting.take_complete(begin + UNCHANGED_TIME * 2, &mut Vec::new()), paths[1..]);
    }
}
