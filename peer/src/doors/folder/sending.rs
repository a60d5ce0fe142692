//! Sends the complete pictures of a watched folder to the node, prints what came of them, and notes those to try again.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Instant;

use commands::api::{AddedImages, Appeared, Code, Failure, Reply, WatchedFolder, is_fault_of_file};
use commands::control::Control;
use commands::ui::Ui;
use tokio_util::sync::CancellationToken;

use super::retries::Retries;
use crate::doors::perform::{CommandError, ask_with_progress};

/// How many files are added with one request.
const GROUP_FILES: usize = 64;

/// What a watcher does if nothing can be added at all, for example because its user may no longer add to the album.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum IfRefused {
    /// A typed command ends with that failure.
    End,
    /// The service goes on, and tries again later.
    Retry,
}

pub(super) struct Sender<'a> {
    pub folder: &'a WatchedFolder,
    pub if_refused: IfRefused,
    pub control: &'a Control,
    pub ui: &'a Ui,
    pub stop: &'a CancellationToken,
}

impl Sender<'_> {
    /// Afterwards each of these files is either done or in `retries`, unless the watcher was stopped.
    pub(super) async fn send(&self, paths: &[PathBuf], retries: &mut Retries) -> Result<(), CommandError> {
        let mut groups = paths.chunks(GROUP_FILES);
        while !self.stop.is_cancelled()
            && let Some(group) = groups.next()
        {
            let Some(failure) = self.send_group(group, retries).await? else { continue };

            // The other files would fail in the same way, and only after they have been read and decoded.
            let now = Instant::now();
            for path in groups.by_ref().flatten() {
                retries.note_failure(path, failure.clone(), now);
            }
        }
        Ok(())
    }

    /// Returns the failure if it is of no use to send further files now.
    async fn send_group(
        &self,
        paths: &[PathBuf],
        retries: &mut Retries,
    ) -> Result<Option<Failure>, CommandError> {
        let WatchedFolder { album, strip_gps, .. } = self.folder.clone();
        let appeared = Appeared { album, paths: paths.to_vec(), strip_gps };

        let failure = match ask_with_progress(appeared.into(), self.control, self.ui, self.stop).await {
            Ok(reply) => {
                paths.iter().for_each(|path| retries.remove(path));
                if !matches!(&reply, Reply::Added(report) if has_nothing_to_tell(report)) {
                    self.ui.print_reply(&reply)?;
                }
                return Ok(None);
            }
            Err(failure) => failure,
        };

        // A failure with a report names the files that failed, and the others are done.
        if let Some(Reply::Added(report)) = Reply::from_failure(&failure) {
            if note_report(paths, &report, retries) {
                self.ui.print_failure(&failure)?;
            }
            let is_disk_full = failure.code == Code::DiskFull;
            return Ok(is_disk_full.then_some(Failure { reply: None, ..failure }));
        }

        let may_pass = matches!(failure.code, Code::DiskFull | Code::Busy);
        if self.if_refused == IfRefused::End && !may_pass {
            return Err(failure.into());
        }

        let now = Instant::now();
        let mut is_news = false;
        for path in paths {
            is_news |= retries.note_failure(path, failure.clone(), now);
        }
        if is_news {
            self.ui.print_failure(&failure)?;
        }
        Ok(Some(failure))
    }
}

/// Whether the node had already dealt with all files.
fn has_nothing_to_tell(report: &AddedImages) -> bool {
    report.added.is_empty()
        && report.already.is_empty()
        && report.removed.is_empty()
        && report.passed_over.is_empty()
}

/// Notes which of these files have to be tried again. Returns whether the report has anything that the user has not been told.
fn note_report(paths: &[PathBuf], report: &AddedImages, retries: &mut Retries) -> bool {
    let unlucky = report.failed.iter().filter(|file| !is_fault_of_file(file));
    let unlucky: BTreeMap<&str, _> = unlucky.map(|file| (file.path.as_str(), file)).collect();

    let now = Instant::now();
    let mut has_news = false;
    for path in paths {
        match unlucky.get(path.display().to_string().as_str()) {
            Some(file) => {
                let failure = Failure::new(file.code, format!("{}: {}", file.path, file.message), &file.hint);
                has_news |= retries.note_failure(path, failure, now);
            }
            None => {
                retries.remove(path);
                has_news = true;
            }
        }
    }
    has_news
}
