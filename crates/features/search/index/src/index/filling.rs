//! Brings one kind of the index up to date for an album: finds the files that lack a row, takes what members have, and makes the
//! rest. All that is done is stored batch by batch, so the work can be stopped at any time and goes on later.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::Finding;
use crdt::id::{AlbumId, BlobHash};
use crdt::{Album, FileNumbers};
use messages::{Failure, Progress};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::task::JoinSet;

use super::making::{Job, Maker};
use super::{Kind, Row, Source, keep_bytes};
use crate::{pass_over, read_album, sharing};
use node::ProgressSender;
use node::common::blocking;
use node::run::{Handle, Snapshot};

/// Files that one turn of the node's loop looks up.
const FILES_PER_TURN: usize = 1024;
/// Files that are worked on and stored together.
const BATCH_FILES: usize = 32;
/// The same for vectors, which take half a second each. Before each batch the members are asked for it.
const BATCH_VECTORS: usize = 4;
/// In spare time, decoders rest this many times as long as they have worked. The model's process has the lowest priority instead.
const REST_PER_WORK: u32 = 4;
/// How long a command waits for the camera facts of members. The rest comes in spare time.
const CAMERAS_WAIT_MAX: Duration = Duration::from_secs(5);
/// How long a search waits for new vectors. On a busy machine the model's process hardly gets a turn.
const VECTORS_WAIT_MAX: Duration = Duration::from_secs(10);

/// How much of an album has one kind of row.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Coverage {
    /// Files with a value.
    pub indexed: u64,
    /// Files that were tried, and gave none.
    pub failed: u64,
    /// All files of the album.
    pub of: u64,
    /// Whether the user has stopped the work.
    pub stopped: bool,
}

impl Coverage {
    /// Files that were not tried yet. After an update that was not stopped, these are not here.
    pub fn waiting(&self) -> u64 {
        self.of - self.indexed - self.failed
    }
}

/// What all filling shares.
#[derive(Default)]
pub(crate) struct FillState {
    /// For each kind, held during a batch, so that no two make the same row.
    turns: [tokio::sync::Mutex<()>; Kind::ALL.len()],
    /// Where nothing was left to do, and in which state.
    settled: Mutex<BTreeMap<(AlbumId, Kind), (Stamp, Coverage)>>,
    /// Files whose decoder was killed or took too long. They get no row, and are tried again at the next start.
    pub(super) put_off: Mutex<BTreeSet<(Kind, BlobHash)>>,
    /// Ends the wait of `spare_time`.
    pub(super) wake: Notify,
}

/// Numbers that change when there may be something to do.
type Stamp = [u64; 5];

/// Brings a kind up to date, as far as the files are here or members have their rows. Without the model it makes no vectors. It is
/// quick if nothing has changed, and stops when `progress` is closed. Fails: `disk_full`.
pub async fn update(
    handle: &Handle,
    album: AlbumId,
    kind: Kind,
    progress: &ProgressSender,
) -> Result<Coverage, Failure> {
    let filling = Filling { handle, album, kind, pace: Pace::Command(progress) };
    // A vector is dearer to make than to ask for. With camera facts it is the other way round.
    if kind == Kind::Vector {
        pull_vectors(handle, album, progress).await;
    }
    let coverage = filling.update().await?;
    let asks_members = kind == Kind::Camera && coverage.waiting() > 0 && !coverage.stopped;
    if asks_members {
        until_stopped(progress, pull_cameras(handle, album)).await;
        return filling.update().await;
    }
    Ok(coverage)
}

/// The same for a few files.
pub async fn update_files(
    handle: &Handle,
    album: AlbumId,
    kind: Kind,
    files: Vec<BlobHash>,
) -> Result<(), Failure> {
    let filling = Filling { handle, album, kind, pace: Pace::Unseen };
    let jobs = filling.jobs(&lacking(handle, kind, files.clone()).await).await?;
    filling.make(jobs, 0, 0).await?;
    if kind == Kind::Camera && !lacking(handle, kind, files).await.is_empty() {
        pull_cameras(handle, album).await;
    }
    Ok(())
}

/// Makes the vectors of these files, unless more than `count_max` could be made. Returns the files that it has set out to do.
pub(crate) async fn update_if_few(
    handle: &Handle,
    album: AlbumId,
    files: &[BlobHash],
    count_max: usize,
    progress: &ProgressSender,
) -> Result<Vec<BlobHash>, Failure> {
    let filling = Filling { handle, album, kind: Kind::Vector, pace: Pace::Command(progress) };
    let jobs = if files.len() <= FILES_PER_TURN { filling.jobs(files).await? } else { Vec::new() };
    if jobs.len() > count_max {
        return Ok(Vec::new());
    }
    let files: Vec<BlobHash> = jobs.iter().map(|job| job.file).collect();
    tokio::time::timeout(VECTORS_WAIT_MAX, filling.make(jobs, 0, files.len())).await.unwrap_or(Ok(0))?;
    Ok(files)
}

/// As [`update`], slowly, and only while no command runs. `sharing` has a task of its own for the members' rows.
pub(super) async fn update_in_spare_time(handle: &Handle, album: AlbumId, kind: Kind) -> Result<(), Failure> {
    Filling { handle, album, kind, pace: Pace::SpareTime }.update().await.map(drop)
}

/// Forgets which files gave no value, so that the next update tries them again.
pub async fn retry_failed(handle: &Handle) -> Result<(), Failure> {
    let (index, state) = (super::of(handle), &handle.feature::<Finding>().caches.filling);
    state.put_off.lock().clear();
    state.settled.lock().clear();
    let retry = move |kind| index.rows(kind).remove_where(|row| row.value.is_none());
    blocking(move || Kind::ALL.into_iter().try_for_each(retry)).await?;

    // A node that runs for one command has no spare time in which a success would end an earlier failure.
    handle.jobs().end(&super::spare_time::job());
    Ok(())
}

/// Those of the files whose row is still to be made here, sorted.
pub(super) async fn lacking(handle: &Handle, kind: Kind, files: Vec<BlobHash>) -> Vec<BlobHash> {
    let index = super::of(handle);
    blocking(move || {
        let files = sorted(files);
        let mut is_done = vec![false; files.len()];
        index.rows(kind).for_each_of(&files, |place, row| is_done[place] = is_final(kind, row.source));
        files.into_iter().zip(is_done).filter(|(_, is_done)| !is_done).map(|(file, _)| file).collect()
    })
    .await
}

/// Reading camera facts is cheap, so a member's word counts only until the original is here.
fn is_final(kind: Kind, source: Source) -> bool {
    kind != Kind::Camera || source == Source::Own
}

/// Counts an album's rows, and finds the files whose row can be made now. It looks at the files without a final row or at the blobs
/// that are here, whichever are fewer. This blocks.
fn survey(node: &Snapshot, album: &Album, kind: Kind) -> (Coverage, Vec<BlobHash>) {
    let numbers = FileNumbers::of(&[album]);
    let (mut has_value, mut is_open) = (vec![None; numbers.count()], vec![true; numbers.count()]);
    node.handle.feature::<Finding>().index.rows(kind).for_each_in(&[album], &numbers, |number, row| {
        (has_value[number], is_open[number]) = (Some(row.value.is_some()), !is_final(kind, row.source));
    });
    let count = |wanted| has_value.iter().filter(|it| **it == Some(wanted)).count() as u64;
    let coverage =
        Coverage { indexed: count(true), failed: count(false), of: numbers.count() as u64, stopped: false };
    let open = || (0..).zip(&is_open).filter(|(_, is_open)| **is_open).map(|(number, _)| number);
    let can_be_made = |file: &BlobHash| Job::new(&node.engine, album, kind, *file).is_some();
    let files = if open().count() <= node.engine.blob_count() {
        open().filter_map(|number| numbers.file(&[album], number)).filter(can_be_made).collect()
    } else {
        let at_hand = node.engine.blobs_here().flat_map(|blob| album.files_shown_by(blob));
        let open = at_hand.filter(|file| numbers.number_of(file).is_some_and(|it| is_open[it as usize]));
        sorted(open.filter(can_be_made).collect())
    };
    (coverage, files)
}

fn sorted(mut files: Vec<BlobHash>) -> Vec<BlobHash> {
    files.sort_unstable();
    files.dedup();
    files
}

#[derive(Clone, Copy)]
enum Pace<'a> {
    /// Somebody waits, sees the progress, and may stop it.
    Command(&'a ProgressSender),
    /// Somebody waits, but not for long.
    Unseen,
    SpareTime,
}

struct Filling<'a> {
    handle: &'a Handle,
    album: AlbumId,
    kind: Kind,
    pace: Pace<'a>,
}

impl Filling<'_> {
    fn state(&self) -> &FillState {
        &self.handle.feature::<Finding>().caches.filling
    }

    async fn update(&self) -> Result<Coverage, Failure> {
        let (stamp, key) = (self.stamp().await?, (self.album, self.kind));
        if let Some((_, coverage)) = self.state().settled.lock().get(&key).filter(|it| it.0 == stamp) {
            return Ok(*coverage);
        }
        let (coverage, mut files) = self.survey().await?;
        sharing::in_own_order(&mut files, |file| *file);
        let mut made = 0;
        for (turn, some) in files.chunks(FILES_PER_TURN).enumerate().take_while(|_| !self.is_stopped()) {
            let jobs = self.jobs(some).await?;
            let done = turn * FILES_PER_TURN + some.len() - jobs.len();
            made += self.make(jobs, done, files.len()).await?;
        }
        drop(files);
        if made > 0 || self.is_stopped() {
            return Ok(Coverage { stopped: self.is_stopped(), ..self.survey().await?.0 });
        }
        self.state().settled.lock().insert(key, (stamp, coverage));
        Ok(coverage)
    }

    async fn survey(&self) -> Result<(Coverage, Vec<BlobHash>), Failure> {
        let kind = self.kind;
        pass_over(self.handle, self.album, move |node, album| survey(node, album, kind)).await
    }

    async fn stamp(&self) -> Result<Stamp, Failure> {
        let mark = self.handle.feature::<Finding>().index.rows(self.kind).stored().mark();
        let can_make = self.can_make().into();
        let read = move |Snapshot { engine, .. }: &Snapshot, album: &Album| {
            [album.entries_mark(), engine.blob_count() as u64, engine.intake().settled, mark, can_make]
        };
        read_album(self.handle, self.album, read).await
    }

    fn can_make(&self) -> bool {
        self.kind != Kind::Vector || self.handle.feature::<Finding>().model.files().is_installed()
    }

    /// The jobs for those of the files that can be worked on here.
    async fn jobs(&self, files: &[BlobHash]) -> Result<Vec<Job>, Failure> {
        if files.is_empty() || !self.can_make() {
            return Ok(Vec::new());
        }
        let (kind, files) = (self.kind, files.to_vec());
        let find_jobs = move |node: &Snapshot, album: &Album| {
            files.into_iter().filter_map(|file| Job::new(&node.engine, album, kind, file)).collect()
        };
        read_album(self.handle, self.album, find_jobs).await
    }

    /// Does the jobs, and returns for how many of them there is a row now. `done` and `total` are for the progress.
    async fn make(&self, jobs: Vec<Job>, mut done: usize, total: usize) -> Result<usize, Failure> {
        let (maker, mut made) = (Maker::new(self.handle), 0);
        let batch_len = if self.kind == Kind::Vector { BATCH_VECTORS } else { BATCH_FILES };
        for batch in jobs.chunks(batch_len).take_while(|_| !self.is_stopped()) {
            let (is_spare_time, commands) =
                (matches!(self.pace, Pace::SpareTime), &self.handle.running_commands);
            if is_spare_time && commands.has_any() {
                commands.wait_for_pause().await;
            }
            self.report(done, total);
            let began = Instant::now();
            made += self.make_batch(&maker, batch).await?;
            done += batch.len();
            if is_spare_time && self.kind != Kind::Vector {
                tokio::time::sleep(began.elapsed() * REST_PER_WORK).await;
            }
        }
        Ok(made)
    }

    async fn make_batch(&self, maker: &Arc<Maker>, batch: &[Job]) -> Result<usize, Failure> {
        let (kind, mut tasks) = (self.kind, JoinSet::new());
        let (mut rows, mut had): (Vec<Row<Vec<u8>>>, usize) = (Vec::new(), 0);
        let mut turn = None;
        let work = async {
            turn = Some(self.state().turns[kind as usize].lock().await);
            let files: Vec<BlobHash> = batch.iter().map(|job| job.file).collect();
            if kind == Kind::Vector {
                sharing::ask_before_computing(self.handle, self.album, &files).await;
            }
            let files = lacking(self.handle, kind, files).await;
            had = batch.len() - files.len();
            for job in batch.iter().copied().filter(|job| files.contains(&job.file)) {
                let maker = maker.clone();
                tasks.spawn(async move { maker.row(kind, job).await });
            }
            while let Some(row) = tasks.join_next().await {
                rows.extend(row.unwrap_or(Ok(None))?);
            }
            Ok(())
        };
        let result = self.until_stopped(work).await.unwrap_or(Ok(()));
        let made = had + rows.len();
        keep_bytes(self.handle, kind, rows).await?;
        maker.keep_lenses().await;
        drop(turn);
        result.map(|()| made)
    }

    fn report(&self, done: usize, total: usize) {
        let doing = match self.kind {
            Kind::Camera => "reading places and cameras",
            Kind::Lens => "reading lenses",
            Kind::Fingerprint => "taking fingerprints",
            Kind::Vector => "indexing",
        };
        if let Pace::Command(progress) = self.pace {
            let _ = progress.try_send(Progress::new(doing, done as u64, total as u64, "files"));
        }
    }

    fn is_stopped(&self) -> bool {
        matches!(self.pace, Pace::Command(progress) if progress.is_closed())
    }

    async fn until_stopped<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let Pace::Command(progress) = self.pace else { return Some(work.await) };
        until_stopped(progress, work).await
    }
}

/// Does the work, or drops it as soon as the user stops the command.
pub async fn until_stopped<T>(progress: &ProgressSender, work: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        result = work => Some(result),
        () = progress.closed() => None,
    }
}

/// Takes the camera facts that members give in time.
async fn pull_cameras(handle: &Handle, album: AlbumId) {
    if tokio::time::timeout(CAMERAS_WAIT_MAX, sharing::pull_cameras(handle, album)).await.is_err() {
        sharing::wake(handle);
    }
}

/// Takes the vectors that members have.
pub(crate) async fn pull_vectors(handle: &Handle, album: AlbumId, progress: &ProgressSender) {
    let report = |count: usize| {
        let doing = format!("taking the index of {count} files from members");
        let _ = progress.try_send(Progress::new(doing, 0, 0, "nothing"));
    };
    until_stopped(progress, sharing::pull_vectors(handle, album, report)).await;
}
