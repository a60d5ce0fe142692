//! What `status` says of watched folders besides the health of their jobs. It is kept only in memory, since each watcher finds it out
//! again when it starts.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Job, Jobs, Key};

/// The pictures in a watched folder that it has not added to its album.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NotAdded {
    pub count: u64,
    /// The first few files or subfolders, each with the reason.
    pub examples: Vec<String>,
}

#[derive(Default)]
pub(crate) struct WatchedFolders {
    not_added: BTreeMap<Key, NotAdded>,
    /// The folder of the setting `watch_folder`, if this process does not watch it.
    unwatched: Option<String>,
}

impl Jobs<'_> {
    pub fn note_not_added(self, job: &Job, not_added: NotAdded) {
        self.0.watched_folders.lock().not_added.insert(job.key(), not_added);
    }

    /// What the folder of this job has reported last.
    pub fn not_added(self, job: &Job) -> NotAdded {
        self.0.watched_folders.lock().not_added.get(&job.key()).cloned().unwrap_or_default()
    }

    pub fn note_unwatched_folder(self, folder: String) {
        self.0.watched_folders.lock().unwatched = Some(folder);
    }

    pub fn unwatched_folder(self) -> Option<String> {
        self.0.watched_folders.lock().unwatched.clone()
    }
}
