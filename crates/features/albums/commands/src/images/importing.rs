//! Imports files for an album: reads them, checks that they are images, and stores their bytes. The calling command adds them
//! to the album afterwards.
//!
//! The three steps run at the same time, on different files:
//!
//! ```text
//! read (a group at a time) ──► check (a task for each file; another process decodes it) ──► store (a group at a time)
//! `reading`                    `checks`, a queue in the order of the files                 `GroupStore`
//! ```
//!
//! Each turn of the loop in [`import_all`] refills the queue if it is short, and then passes its oldest file on to be stored.

use std::collections::VecDeque;
use std::sync::Arc;

use album_import::{FailedFile, GROUP_BYTES, GROUP_FILES, Import, ImportedFile, ReadFile};
use decoder::AT_ONCE_MAX;
use tokio_util::task::AbortOnDropHandle;

use commands_core::prelude::*;
use commands_core::progress::report_progress;

/// What became of each file, in their order.
pub type Outcomes = Vec<Result<ImportedFile, FailedFile>>;

/// How many files are finished between two reports of the progress.
const FILES_PER_REPORT: usize = 16;
/// From so many files on, an import reads their places and cameras at once. A library often comes in many such parts: folder by
/// folder, or in a phone's batches.
const INDEXED_FILES_MIN: usize = 32;

/// A file that is being checked.
struct FileCheck {
    /// Its index among all files.
    index: usize,
    task: AbortOnDropHandle<Result<ImportedFile, FailedFile>>,
}

impl FileCheck {
    fn start(import: Arc<Import>, file: Result<ReadFile, FailedFile>, index: usize) -> Self {
        let check_file = async move {
            match file? {
                // The album has these bytes already, so they need no check.
                ReadFile::Known(known) => Ok(ImportedFile::Known(known)),
                ReadFile::Unwanted(path, hash) => Ok(ImportedFile::Unwanted(path, hash)),
                ReadFile::New(file) => import.check_file(*file).await,
            }
        };
        // If the command is dropped, the task ends, and its decoder with it.
        Self { index, task: AbortOnDropHandle::new(platform::tasks::spawn(check_file)) }
    }
}

/// Imports files, and returns what became of each, in their order. By then their bytes are stored. If the user stops
/// the command (`progress_sender` is closed), files that are not finished are left out.
pub async fn import_all(
    import: Import,
    files: Vec<PathBuf>,
    progress_sender: &ProgressSender,
    node: &Handle,
) -> Outcomes {
    let bar = (0, files.len());
    import_part(&Arc::new(import.reporting_to(progress_sender)), files, bar, progress_sender, node).await
}

/// As [`import_all`], for some of the files of an import. `bar` is how many came before them, and how many there are in all.
pub(crate) async fn import_part(
    import: &Arc<Import>,
    files: Vec<PathBuf>,
    bar: (usize, usize),
    progress_sender: &ProgressSender,
    node: &Handle,
) -> Outcomes {
    let files: Arc<[PathBuf]> = files.into();
    let total = files.len();
    // Starts to read the group that begins with the file `first`; `None` after the last file.
    let start_reading = |first: usize| {
        let read_group = Arc::clone(import).read_group(Arc::clone(&files), first);
        (first < total).then(|| AbortOnDropHandle::new(platform::tasks::spawn(read_group)))
    };
    let mut group_store = GroupStore::new(node, total, bar.1 >= INDEXED_FILES_MIN && !import.is_dry_run());
    let (mut read_count, mut done_count) = (0, 0);
    let mut reading = start_reading(0);
    let mut checks: VecDeque<FileCheck> = VecDeque::new();
    while reading.is_some() || !checks.is_empty() {
        // `AT_ONCE_MAX` files can be decoded at once. The queue is refilled before it gets shorter, so that no decoder waits.
        if checks.len() <= AT_ONCE_MAX
            && let Some(read_group) = reading.take()
        {
            let group = tokio::select! {
                // If reading ends by a panic, the group's first file has failed, and the next group begins after it.
                group = read_group => group.unwrap_or_else(|_| vec![Err(crash_failure(&files[read_count]))]),
                () = progress_sender.closed() => break,
            };
            for file in group {
                checks.push_back(FileCheck::start(Arc::clone(import), file, read_count));
                read_count += 1;
            }
            reading = start_reading(read_count);
        }
        let Some(FileCheck { index, task }) = checks.pop_front() else { continue };
        if done_count % FILES_PER_REPORT == 0 {
            let (done, total) = ((bar.0 + done_count) as u64, bar.1 as u64);
            if report_progress(progress_sender, "importing", done, total, "files").is_break() {
                break;
            }
        }
        let outcome = tokio::select! {
            outcome = task => outcome.unwrap_or_else(|_| Err(crash_failure(&files[index]))),
            () = progress_sender.closed() => break,
        };
        done_count += 1;
        group_store.add(outcome).await;
    }
    group_store.finish().await
}

/// The failure for a file whose task ended by a panic.
fn crash_failure(path: &std::path::Path) -> FailedFile {
    album_import::failed_file(path, Code::Internal, "looking at it failed".to_owned(), "please report this")
}

/// Stores checked files in groups, while others are still being read and checked.
struct GroupStore<'a> {
    node: &'a Handle,
    stored: Outcomes,
    /// The group that is being stored.
    storing: Option<tokio::task::JoinHandle<Outcomes>>,
    next_group: Outcomes,
    next_group_bytes: u64,
    /// A small import leaves the index to spare time: a search hardly waits for its files.
    fills_index: bool,
}

impl<'a> GroupStore<'a> {
    fn new(node: &'a Handle, file_count: usize, fills_index: bool) -> Self {
        let stored = Vec::with_capacity(file_count);
        Self { node, stored, storing: None, next_group: Vec::new(), next_group_bytes: 0, fills_index }
    }

    async fn add(&mut self, outcome: Result<ImportedFile, FailedFile>) {
        if let Ok(ImportedFile::New(file)) = &outcome {
            self.next_group_bytes += file.unstored_bytes();
        }
        self.next_group.push(outcome);
        if self.next_group.len() >= GROUP_FILES || self.next_group_bytes > GROUP_BYTES as u64 {
            self.start_next_group().await;
        }
    }

    /// Waits for the group that is being stored, and begins to store the next one.
    async fn start_next_group(&mut self) {
        if let Some(storing) = self.storing.take() {
            self.stored.extend(storing.await.unwrap_or_default());
        }
        let (node, mut group) = (self.node.clone(), std::mem::take(&mut self.next_group));
        self.next_group_bytes = 0;
        let fills_index = self.fills_index;
        self.storing = Some(platform::tasks::spawn(async move {
            album_import::store_files(&node, &mut group).await;
            if fills_index {
                album_import::index_files(&node, &group).await;
            }
            group
        }));
    }

    /// Stores the last group: the first call begins with it, and the second one waits for it.
    async fn finish(mut self) -> Outcomes {
        self.start_next_group().await;
        self.start_next_group().await;
        self.stored
    }
}
