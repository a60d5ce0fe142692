//! Asks the node which files of a watched folder are new pictures, sends it those, prints what came of them, and notes those to try
//! again.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Instant;

use cli::api::Command as _;
use cli::api::{
    AddedImages, Appeared, Code, Failure, FileVerdict, JudgeWatchedFiles, PartlyDone as _, WatchedFolder,
    is_fault_of_file,
};
use cli::control::Control;
use cli::ui::Ui;
use tokio_util::sync::CancellationToken;

use super::not_added::NotAddedFiles;
use super::retries::Retries;
use crate::doors::folder_job::FolderJob;
use crate::doors::perform::{CommandError, ask_with_progress};

/// How many files are added with one request.
const GROUP_FILES: usize = 64;
/// How many files are judged with one request. Even with the longest paths, that fits into a line of the control socket.
const JUDGED_FILES: usize = 200;
/// Why a new picture is not in the album.
const WAITING: &str = "waiting to be added";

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
    pub job: &'a FolderJob<'a>,
    pub if_refused: IfRefused,
    pub control: &'a Control,
    pub ui: &'a Ui,
    pub stop: &'a CancellationToken,
}

impl Sender<'_> {
    /// Afterwards each of these files is either done or in `retries`, unless the watcher was stopped.
    pub(super) async fn send(
        &self,
        paths: &[PathBuf],
        retries: &mut Retries,
        not_added: &mut NotAddedFiles,
    ) -> Result<(), CommandError> {
        let pictures = self.find_new_pictures(paths, retries, not_added).await?;

        let mut groups = pictures.chunks(GROUP_FILES);
        while !self.stop.is_cancelled()
            && let Some(group) = groups.next()
        {
            not_added.report(&self.folder.dir, self.job).await;
            let Some(failure) = self.send_group(group, retries, not_added).await? else { continue };

            // The other files would fail in the same way, and only after they have been read and decoded.
            let now = Instant::now();
            for path in groups.by_ref().flatten() {
                retries.note_failure(path, failure.clone(), now);
            }
        }
        Ok(())
    }

    /// Returns the files that have to be imported. The others are done, or in `retries` if the node refuses to judge them.
    async fn find_new_pictures(
        &self,
        paths: &[PathBuf],
        retries: &mut Retries,
        not_added: &mut NotAddedFiles,
    ) -> Result<Vec<PathBuf>, CommandError> {
        let mut pictures = Vec::new();

        for group in paths.chunks(JUDGED_FILES) {
            let Some(answer) = self.stop.run_until_cancelled(self.ask_for_verdicts(group)).await else {
                break;
            };
            let verdicts = match answer {
                Ok(verdicts) => verdicts,
                Err(failure) => {
                    self.note_refusal(group, &failure, retries)?;
                    continue;
                }
            };

            for (path, verdict) in group.iter().zip(verdicts) {
                match &verdict {
                    FileVerdict::Settled => not_added.remove(path),
                    FileVerdict::New => not_added.insert(path.clone(), 1, WAITING),
                    FileVerdict::LeftOut(reason) | FileVerdict::Refused(reason) => {
                        not_added.insert(path.clone(), 1, reason)
                    }
                }
                if let FileVerdict::LeftOut(reason) = &verdict {
                    let line = format!("not added, {reason}: {}", path.display());
                    self.ui.print_message(&format!("{}\n", terminal::clean(&line)));
                }

                if verdict == FileVerdict::New {
                    pictures.push(path.clone());
                } else {
                    retries.remove(path);
                }
            }
        }
        Ok(pictures)
    }

    async fn ask_for_verdicts(&self, paths: &[PathBuf]) -> Result<Vec<FileVerdict>, Failure> {
        let request = JudgeWatchedFiles { paths: paths.to_vec() }.in_album(self.folder.album.clone());
        Ok(self.control.get(request).await?.verdicts)
    }

    /// Returns the failure if it is of no use to send further files now.
    async fn send_group(
        &self,
        paths: &[PathBuf],
        retries: &mut Retries,
        not_added: &mut NotAddedFiles,
    ) -> Result<Option<Failure>, CommandError> {
        let WatchedFolder { album, dir, strip_gps, .. } = self.folder.clone();
        let appeared =
            Appeared { folder: dir.display().to_string(), paths: paths.to_vec(), strip_gps }.in_album(album);

        let failure = match ask_with_progress(appeared.into(), self.control, self.ui, self.stop).await {
            Ok(reply) => {
                paths.iter().for_each(|path| retries.remove(path));
                if let Some(report) = reply.get() {
                    count_imported(paths, report, not_added);
                }
                if !reply.get().is_some_and(has_nothing_to_tell) {
                    self.ui.print_reply(&reply)?;
                }
                return Ok(None);
            }
            Err(failure) => failure,
        };

        // A failure with a report names the files that failed, and the others are done.
        if let Some(report) = failure.reply::<AddedImages>() {
            count_imported(paths, &report, not_added);
            if note_report(paths, &report, retries) {
                self.ui.print_failure(&failure)?;
            }
            let is_disk_full = failure.code == Code::DiskFull;
            return Ok(is_disk_full.then_some(Failure { reply: None, ..failure }));
        }

        self.note_refusal(paths, &failure, retries)?;
        Ok(Some(failure))
    }

    /// Deals with a failure that is not about any one of these files.
    fn note_refusal(
        &self,
        paths: &[PathBuf],
        failure: &Failure,
        retries: &mut Retries,
    ) -> Result<(), CommandError> {
        let may_pass = matches!(failure.code, Code::DiskFull | Code::Busy);
        if self.if_refused == IfRefused::End && !may_pass {
            return Err(failure.clone().into());
        }

        let now = Instant::now();
        let mut is_news = false;
        for path in paths {
            is_news |= retries.note_failure(path, failure.clone(), now);
        }
        if is_news {
            self.ui.print_failure(failure)?;
        }
        Ok(())
    }
}

/// Counts those of these files that the import has not added.
fn count_imported(paths: &[PathBuf], report: &AddedImages, not_added: &mut NotAddedFiles) {
    for path in paths {
        match report.reason_against(&path.display().to_string()) {
            Some(reason) => not_added.insert(path.clone(), 1, reason),
            None => not_added.remove(path),
        }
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
