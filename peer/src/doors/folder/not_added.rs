//! Counts the pictures of a watched folder that have not been added to its album, for `status`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use node::health::jobs::NotAdded;

use crate::doors::folder_job::FolderJob;

/// How many files or subfolders a report names.
const EXAMPLES_MAX: usize = 3;

#[derive(Default)]
pub(super) struct NotAddedFiles {
    /// For each file or subfolder: how many pictures it stands for, and why they are not added.
    paths: BTreeMap<PathBuf, (u64, String)>,
    reported: Option<NotAdded>,
}

impl NotAddedFiles {
    pub(super) fn insert(&mut self, path: PathBuf, picture_count: u64, reason: &str) {
        if picture_count == 0 {
            return self.remove(&path);
        }
        self.paths.insert(path, (picture_count, reason.to_owned()));
    }

    pub(super) fn remove(&mut self, path: &Path) {
        self.paths.remove(path);
    }

    /// Tells the node, if anything has changed. `top` is the watched folder.
    pub(super) async fn report(&mut self, top: &Path, job: &FolderJob<'_>) {
        let example = |(path, (_, reason)): (&PathBuf, &(u64, String))| {
            format!("{} ({reason})", path.strip_prefix(top).unwrap_or(path).display())
        };
        let not_added = NotAdded {
            count: self.paths.values().map(|(count, _)| count).sum(),
            examples: self.paths.iter().take(EXAMPLES_MAX).map(example).collect(),
        };

        if self.reported.as_ref() != Some(&not_added) {
            self.reported = Some(not_added.clone());
            job.report_not_added(not_added).await;
        }
    }
}
