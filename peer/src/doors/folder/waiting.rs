//! Holds back the files of a watched folder until their size and time have not changed for a while, since a file that is still being
//! copied must not be added. No file is opened here: the import notices if its end is missing. Everything here blocks.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use album_import::library::{is_in_export, lacks_apple_list};

use super::tree::FileState;

/// How long a file must stay unchanged until it counts as complete.
const UNCHANGED_TIME: Duration = Duration::from_secs(3);

/// The files that are new or have changed, and have not been sent to the node yet.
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
}

impl WaitingFile {
    fn read(path: &Path, now: Instant) -> Self {
        WaitingFile { state: FileState::read(path), since: now }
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
            now.duration_since(file.since) >= UNCHANGED_TIME && !(is_unpacking && is_in_export(path))
        };
        self.files.extract_if(.., is_complete).map(|(path, _)| path).collect()
    }

    /// The files that wait for the list of an export.
    pub(super) fn held_back(&self) -> impl Iterator<Item = &PathBuf> {
        self.files
            .keys()
            .filter(|path| self.folders_without_list.iter().any(|folder| path.starts_with(folder)))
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

#[cfg(test)]
mod tests {
    use std::slice::from_ref;

    use super::*;

    #[test]
    fn a_file_is_added_once_it_no_longer_changes() {
        let dir = tempfile::tempdir().unwrap();
        let jpeg = dir.path().join("a.jpg");
        std::fs::write(&jpeg, b"\xff\xd8 pix").unwrap();

        let begin = Instant::now();
        let mut waiting = WaitingFiles::default();
        waiting.add(jpeg.clone(), begin);
        let mut complete_after = |time: Duration| waiting.take_complete(begin + time, &mut Vec::new());
        let second = Duration::from_secs(1);
        assert!(complete_after(second * 2).is_empty());

        // The file has grown, so the time begins anew.
        std::fs::write(&jpeg, b"\xff\xd8 pixels \xff\xd9").unwrap();
        assert!(complete_after(second * 6).is_empty());
        assert!(complete_after(second * 8).is_empty());
        assert_eq!(complete_after(second * 9), from_ref(&jpeg));
        assert!(complete_after(second * 11).is_empty(), "once");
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
