//! Tells `status` which pictures of a watched folder were not added, and that the folder of the setting is not being watched. People
//! empty such a folder when they read that all their photos are safe.
//!
//! Effects of `ReportNotAdded`: none.

use node::health::jobs::{Job, JobKind, NotAdded};

use commands_core::prelude::*;
use commands_core::settings::{FolderBinding, Settings};

/// A watcher's report of the pictures that it has not added. It replaces the last one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReportNotAdded {
    pub job: Job,
    pub not_added: NotAdded,
}

impl Command for ReportNotAdded {
    const NAME: &str = "report-not-added";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        call.node.jobs().note_not_added(&self.job, self.not_added);
        reply_done("noted")
    }
}

/// Notes that this node does not watch the folder of the setting `watch_folder`, if that is meant for its home. Only `up` does.
pub fn note_unwatched_folder(node: &Handle, settings: &Settings) {
    let Some(dir) = &settings.watch_folder.value else { return };
    let Ok(Some(binding)) = FolderBinding::read(&settings.file, "watch_folder") else { return };

    if platform::dirs::canonical(&settings.home.value).is_ok_and(|home| home == binding.home) {
        node.jobs().note_unwatched_folder(dir.display().to_string());
    }
}

/// The part of the reply of `status` that is about watched folders.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchingState {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    not_added: Vec<FolderReport>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unwatched_folder: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct FolderReport {
    folder: String,
    #[serde(flatten)]
    not_added: NotAdded,
}

impl WatchingState {
    pub fn of(node: &Handle) -> Self {
        let mut state =
            WatchingState { not_added: Vec::new(), unwatched_folder: node.jobs().unwatched_folder() };

        for (job, _) in node.jobs().list().into_iter().filter(|(job, _)| job.kind == JobKind::Watch) {
            // A typed command may be watching the folder of the setting.
            state.unwatched_folder.take_if(|folder| *folder == job.id);

            let not_added = node.jobs().not_added(&job);
            if not_added.count > 0 {
                state.not_added.push(FolderReport { folder: job.name, not_added });
            }
        }
        state
    }

    pub fn rows(&self) -> Vec<(&'static str, String)> {
        let mut rows = Vec::new();

        for FolderReport { folder, not_added } in &self.not_added {
            let pictures = human::count(not_added.count, "picture", "pictures");
            let folder = shorten(folder, REASON_COLUMNS);
            let examples: Vec<String> =
                not_added.examples.iter().map(|example| shorten(example, REASON_COLUMNS)).collect();
            rows.push(("not added", format!("{pictures} in {folder}, such as {}", examples.join("; "))));
        }

        if let Some(folder) = &self.unwatched_folder {
            let folder = shorten(folder, REASON_COLUMNS);
            rows.push((
                "watching",
                format!("stopped: nothing is added from {folder} until `calotype up` runs"),
            ));
        }
        rows
    }
}
