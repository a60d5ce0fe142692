//! Has the model look at the photos that it has not seen: for a command, or in spare time. Each batch is stored, so the work can be
//! stopped at any time and goes on later.

use std::collections::BTreeMap;
use std::time::Instant;

use crate::Finding;
use crdt::id::{AlbumId, BlobHash};
use decoder::explain::ExplainedError as _;
use decoder::{DecodeError, Series};
use faces::{Found, Question};
use messages::{Code, Failure, Progress};
use store::BlobError;

use super::plan::{self, Job, Stamp};
use super::table::{FaceCounts, FaceTable, Scan};
use super::{albums, in_index, in_table, model};
use crate::index::{PERIODS_AFTER_FAILURE, until_stopped};
use node::common::blocking;
use node::health::jobs;
use node::health::jobs::{JobHealth, JobKind};
use node::purge::forget_if_purged;
use node::run::Handle;
use node::{ProgressSender, news};

/// Photos that are grouped and stored together.
const BATCH_PHOTOS: usize = 8;

/// The faces of an album among the background jobs.
pub(super) fn background_job(album: AlbumId) -> jobs::Job {
    jobs::Job { album: Some(album), ..jobs::Job::new(JobKind::Index, "faces") }
}

/// Looks at all photos that are here, and tries those again that have failed. Stops when `progress` is closed.
pub async fn scan(handle: &Handle, album: AlbumId, progress: &ProgressSender) -> Result<FaceCounts, Failure> {
    in_table(handle, album, FaceTable::retry_failed).await?;
    handle.feature::<Finding>().index.faces.put_off.lock().clear();
    let finished =
        until_stopped(progress, Scanner::new(handle, album).scan(Some(progress))).await.transpose()?;
    if finished.is_some() {
        handle.jobs().succeeded(background_job(album));
    }
    let plan = plan::current(handle, album).await?;
    in_table(handle, album, move |table| Ok(table.counts(&plan))).await
}

/// Works in spare time until the node ends.
pub(crate) async fn run(handle: Handle) {
    // Apart, since a ban or a removal must not wait for the scan of a large album.
    tokio::join!(keep_deleting(&handle), keep_scanning(&handle));
}

async fn keep_deleting(handle: &Handle) {
    let mut settled = BTreeMap::new();
    loop {
        // Before the pause, which a single command's node does not outlive.
        for album in albums(handle).await {
            let _ = super::consent(handle, album).await;
        }
        node::run::rest::sleep_or_rest(handle.periods.spare_work).await;
        for (album, stamp) in changed(handle, &settled).await {
            settled.extend(plan::current(handle, album).await.map(|_| (album, stamp)));
        }
    }
}

async fn keep_scanning(handle: &Handle) {
    let (mut settled, mut has_warned) = (BTreeMap::new(), false);
    loop {
        node::run::rest::sleep_or_rest(handle.periods.spare_work).await;
        for (album, stamp) in changed(handle, &settled).await {
            if !model(handle).files().is_installed() {
                break;
            }
            let Err(failure) = Scanner::new(handle, album).scan(None).await else {
                handle.jobs().succeeded(background_job(album));
                settled.insert(album, stamp);
                continue;
            };
            if super::consent(handle, album).await != Ok(super::FaceConsent::On) {
                continue;
            }
            handle.jobs().report(background_job(album), JobHealth::failed(failure.clone()));
            // A full disk is told by those who miss more by it.
            if failure.code != Code::DiskFull && !std::mem::replace(&mut has_warned, true) {
                let text = format!("faces are not looked for: {}; {}", failure.message, failure.hint);
                handle.enqueue(|node| news::warn(node, text));
            }
            tokio::time::sleep(handle.periods.spare_work * PERIODS_AFTER_FAILURE).await;
        }
        if !handle.running_commands.has_any() {
            let _ = in_index(handle, |index| Ok(std::mem::take(&mut *index.tables.lock()))).await;
        }
    }
}

/// The state of an album, and when its faces were last made anew.
type State = (Stamp, Option<std::time::SystemTime>);

/// The albums whose state is not the settled one.
async fn changed(handle: &Handle, settled: &BTreeMap<AlbumId, State>) -> Vec<(AlbumId, State)> {
    let mut changed = Vec::new();
    for album in albums(handle).await {
        let made = in_index(handle, move |index| index.folder_of(album).metadata()?.modified()).await.ok();
        let state = plan::stamp(handle, album).await.ok().map(|stamp| (stamp, made));
        changed.extend(state.filter(|state| settled.get(&album) != Some(state)).map(|state| (album, state)));
    }
    changed
}

/// Why there is no picture to look at.
enum Lack {
    /// The file's bytes are at fault.
    Lasting,
    /// The file could not be read, or its decoder was killed or took too long.
    Passing,
}

struct Scanner<'a> {
    handle: &'a Handle,
    album: AlbumId,
    decoders: Series,
}

impl Scanner<'_> {
    fn new(handle: &Handle, album: AlbumId) -> Scanner<'_> {
        Scanner { handle, album, decoders: handle.decoder.series() }
    }

    /// Without `progress` nobody waits: it gives way to commands, and rests as long as it works.
    async fn scan(&self, progress: Option<&ProgressSender>) -> Result<(), Failure> {
        let plan = plan::current(self.handle, self.album).await?;
        let jobs = self.lacking(plan.iter().map(|(file, job)| (*file, *job)).collect()).await?;
        for (done, batch) in (0..).step_by(BATCH_PHOTOS).zip(jobs.chunks(BATCH_PHOTOS)) {
            let commands = &self.handle.running_commands;
            match progress {
                Some(progress) => {
                    _ = progress.try_send(Progress::new(
                        "looking for faces",
                        done,
                        jobs.len() as u64,
                        "images",
                    ))
                }
                None if commands.has_any() => commands.wait_for_pause().await,
                None => {}
            }
            let began = Instant::now();
            self.scan_batch(batch).await?;
            if progress.is_none() {
                tokio::time::sleep(began.elapsed()).await;
            }
        }
        Ok(())
    }

    async fn lacking(&self, jobs: Vec<(BlobHash, Job)>) -> Result<Vec<(BlobHash, Job)>, Failure> {
        in_table(self.handle, self.album, |table| {
            Ok(jobs.into_iter().filter(|(file, job)| table.lacks(file, job)).collect())
        })
        .await
    }

    async fn scan_batch(&self, batch: &[(BlobHash, Job)]) -> Result<(), Failure> {
        let (_turn, mut scans) = (self.handle.feature::<Finding>().index.faces.turn.lock().await, Vec::new());
        for (file, job) in self.lacking(batch.to_vec()).await? {
            let put_off = &self.handle.feature::<Finding>().index.faces.put_off;
            if put_off.lock().contains(&file) {
                continue;
            }
            match self.find(file, job).await? {
                Ok(found) => scans.push((file, Scan::new(job, Some(found)))),
                Err(Lack::Lasting) => scans.push((file, Scan::new(job, None))),
                Err(Lack::Passing) => _ = put_off.lock().insert(file),
            }
        }
        // A photo may have been removed since the plan was made.
        let drop_removed = move |_: &_, album: &crdt::Album| {
            scans.retain(|(file, _)| album.glances_of(file).next().is_some());
            scans
        };
        let scans = crate::read_album(self.handle, self.album, drop_removed).await?;
        let (handle, files) = (self.handle.clone(), batch.iter().map(|(file, _)| *file).collect());
        let keep = move |table: &mut FaceTable| {
            let result = table.add(scans, &handle.blobs);
            forget_if_purged(&handle, files);
            result
        };
        in_table(self.handle, self.album, keep).await
    }

    /// Has the model look at the original, or else at the preview.
    async fn find(&self, file: BlobHash, job: Job) -> Result<Result<Found, Lack>, Failure> {
        let mut lack = Lack::Lasting;
        for blob in job.has_original.then_some(file).into_iter().chain(job.preview) {
            match self.question(blob, job.quarter_turns).await? {
                Ok(question) => return model(self.handle).find(question).await.map(Ok),
                Err(Lack::Passing) => lack = Lack::Passing,
                Err(Lack::Lasting) => {}
            }
        }
        Ok(Err(lack))
    }

    async fn question(&self, blob: BlobHash, quarter_turns: u8) -> Result<Result<Question, Lack>, Failure> {
        let (blobs, bytes_max) =
            (self.handle.blobs.clone(), self.handle.decoder.limits().codec.file_bytes_max);
        let read = move || (blobs.size(&blob.0)? <= bytes_max).then(|| blobs.read(&blob.0));
        let bytes = match blocking(read).await {
            Some(Ok(bytes)) => bytes,
            Some(Err(BlobError::Io { .. })) => return Ok(Err(Lack::Passing)),
            Some(Err(_)) | None => return Ok(Err(Lack::Lasting)),
        };

        match self.decoders.decode(&bytes).await {
            Ok(picture) => {
                let question = blocking(move || Question::new(&picture.decoded.raster, quarter_turns)).await;
                Ok(question.ok_or(Lack::Lasting))
            }
            Err(error @ DecodeError::NotStarted(_)) => Err(error.failure()),
            Err(DecodeError::Time | DecodeError::Killed(_)) => Ok(Err(Lack::Passing)),
            Err(_) => Ok(Err(Lack::Lasting)),
        }
    }
}
