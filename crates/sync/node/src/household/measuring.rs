//! Lists the files of a home so that those which homes share can be counted once.

use std::path::Path;

/// A file by its device and number, which all hard links to it have in common, and its size.
pub type StoredFile = ((u64, u64), u64);

/// Each file once. The node is running, so one that is gone meanwhile is passed over.
pub fn files_in(home: &Path, left_out: &Path) -> Vec<StoredFile> {
    let mut files = Vec::new();
    let mut folders = vec![home.to_owned()];

    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
            let path = entry.path();
            match entry.metadata() {
                Ok(about) if about.is_dir() && path != left_out => folders.push(path),
                Ok(about) if about.is_file() => {
                    files.extend(platform::disk::file_id(&path).ok().map(|id| (id, about.len())));
                }
                _ => {}
            }
        }
    }

    files.sort_unstable();
    files.dedup_by_key(|(id, _)| *id);
    files
}
