//! The command `calotype fsck` checks a *home*, a user's data folder: every image file, every setting, and every *op* (signed
//! change to an album). What is damaged is moved away, so that the node misses it and fetches it from other members.
//! [`check_and_rescue`] does that while no node runs, and [`check_running`] in a running node, which cannot replace its database.
//!
//! Ops that the database has lost are first taken from the albums' checkpoints. `rescue` deals with what is still lost then.

use crate::feature::{Features, LoadFeature};
use crate::ids::Hex;
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crdt::id::{AlbumId, BlobHash};
use futures_util::stream::{self, StreamExt as _};
use store::checkpoints::CheckpointFile;
use store::{BlobError, Blobs, CheckPlace, Db, FsckProgress, Home};

use super::albums_in_use;
use super::rescue::{self, Rescue};
use crate::common::blocking;
use crate::run::Handle;
use crate::storage::blobs::discard_if_damaged;
use crate::storage::checkpoint::rescue as checkpoints;
use crate::{
    ProgressSender, albums, explain_home_error, file_check, integrity::incarnation, storage::unlisted,
};
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure, Progress};

/// The problem of a database that is sound in itself, but lacks ops.
const BEHIND_CHECKPOINT: &str = "it has lost edits that a checkpoint still has";

/// While one check waits for the disk, the other hashes. More would make a spinning disk seek.
const CHECKS_AT_ONCE: usize = 2;

/// What was checked in a home, and what was wrong.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct HomeReport {
    pub images: u64,
    pub image_bytes: u64,
    /// Hashes of damaged image files. The files were moved to `bad/`.
    pub bad_images: Vec<String>,
    /// Image files that could not be read. They were left where they are.
    pub unreadable: Vec<UnreadableFile>,
    /// Files among the images that are no images of the store. They were left alone.
    pub strays: Vec<String>,
    pub ops: u64,
    /// How many ops are damaged, as far as they could be counted.
    pub bad_ops: u64,
    pub settings: u64,
    /// Damaged settings, `SPACE/KEY`.
    pub bad_settings: Vec<String>,
    /// Whether a new database was made from what was undamaged. The old one is in `bad/`.
    pub rebuilt: bool,
    /// What is wrong with the database's file.
    pub problems: Vec<String>,
    /// Whether the user stopped the check before its end.
    pub stopped: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct UnreadableFile {
    pub hash: Hex<BlobHash>,
    pub why: String,
}

/// Checks the home in this folder, and also returns what was done about lost edits. `progress` is called with how far the check is,
/// and returns `false` to stop it.
/// Fails: `busy` while a node runs here, with its pid; `not_found` if there is no home; `disk_full`; other errors of
/// the disk.
pub fn check_and_rescue(
    path: &Path,
    features: &[LoadFeature],
    lock_wait: Duration,
    progress: &mut dyn FnMut(FsckProgress) -> bool,
) -> Result<(HomeReport, Rescue), Failure> {
    // Every home has this file, since the first start.
    if !path.join("lock").exists() {
        let message = format!("{} is not a home folder of calotype", path.display());
        return Err(Failure::new(Code::NotFound, message, "name the right one with --home"));
    }
    let home = Home::open_for_repair(path, lock_wait).map_err(|error| explain_home_error(&error))?;
    let (mut report, mut rescue) = check_database(&home, &usable_checkpoints(&home))?;
    if report.rebuilt {
        let (db, _) = Db::open(&home).map_err(|error| error.failure())?;
        albums_in_use::restore(&home, &db)?;
        for place in Features::load(features, &home, &db).copy_places() {
            rescue.recovered_vaults.extend(place.recover_settings(&home, &db)?);
        }
        crate::custody::further::spare_records::put_back(&home, &db);
    }

    let blobs = Blobs::open(&home).with_siblings(crate::household::siblings_of(home.path()));
    let images = blobs.fsck(progress).map_err(images_failure)?;
    report.images = images.checked;
    report.image_bytes = images.bytes;
    report.bad_images = images.bad.iter().map(store::hex).collect();
    let unreadable_file = |(hash, why)| UnreadableFile { hash: Hex(BlobHash(hash)), why };
    report.unreadable = images.unreadable.into_iter().map(unreadable_file).collect();
    report.strays = images.strays.iter().map(|path| path.display().to_string()).collect();
    report.stopped = images.stopped;

    let (db, _) = Db::open(&home).map_err(|error| error.failure())?;
    checkpoints::remove_spent(&home, &db);
    if !report.stopped {
        rescue::in_resting_home(&home, &db, &blobs, &mut rescue)?;
    }
    Ok((report, rescue))
}

/// All checkpoints of a home, except for those that would bring back an album that the user has quit.
fn usable_checkpoints(home: &Home) -> Vec<CheckpointFile> {
    let mut files = home.checkpoint_files();
    files.extend(home.rescued_checkpoints());

    if let Ok((db, _)) = Db::open(home) {
        let stored = db.albums().unwrap_or_default();
        files.retain(|file| {
            stored.contains(&file.album) || !albums::has_stored_quit(&db, AlbumId(file.album))
        });
    }
    files
}

/// Checks the home of a running node. Damage to the database is only reported.
pub async fn check_running(handle: &Handle, progress_sender: &ProgressSender) -> Result<HomeReport, Failure> {
    let _ = progress_sender.try_send(Progress::new("checking the database", 0, 0, "nothing"));
    let (db, blobs) = (handle.with(|node| node.db().clone()).await?, handle.blobs.clone());
    let mut report = HomeReport::default();
    match blocking(move || db.verify()).await {
        Ok(database) => {
            report.bad_ops = database.bad_ops.len() as u64;
            report.ops = database.ops - report.bad_ops;
            report.bad_settings = database.bad_values.iter().map(setting_name).collect();
            report.settings = database.values - database.bad_values.len() as u64;
            report.problems = database.problems;
        }
        Err(error) => report.problems.push(error.to_string()),
    }

    let (home, db) = handle.with(|node| (node.home.clone(), node.db().clone())).await?;
    if blocking(move || checkpoints::is_any_ahead(&home.rescued_checkpoints(), &db)).await {
        report.problems.push(BEHIND_CHECKPOINT.to_owned());
    }

    let (listed, strays) =
        blocking(move || Ok((blobs.list()?, blobs.strays()?))).await.map_err(images_failure)?;
    report.strays = strays.iter().map(|path| path.display().to_string()).collect();
    let total_bytes = listed.iter().map(|(_, size)| size).sum();
    let done_bytes = Arc::new(AtomicU64::new(0));
    let start_check = |(hash, size)| {
        let (blobs, progress_sender) = (handle.blobs.clone(), progress_sender.clone());
        let done_bytes = done_bytes.clone();
        blocking(move || (hash, size, check_blob(&blobs, &hash, &progress_sender, &done_bytes, total_bytes)))
    };

    let mut checks = stream::iter(listed).map(start_check).buffered(CHECKS_AT_ONCE);
    while let Some((hash, size, verdict)) = checks.next().await {
        match verdict {
            Ok(Some(true)) => {}
            Ok(Some(false)) => {
                // In a task of its own, since the command may be dropped between setting it aside and telling the engine.
                let handle = handle.clone();
                let discard =
                    platform::tasks::spawn(async move { discard_if_damaged(&handle, BlobHash(hash)).await });
                if discard.await.unwrap_or(false) {
                    report.bad_images.push(store::hex(&hash));
                } else {
                    let why = "it seemed damaged, but could not be set aside".to_owned();
                    report.unreadable.push(UnreadableFile { hash: Hex(BlobHash(hash)), why });
                }
            }
            Ok(None) => return Ok(HomeReport { stopped: true, ..report }),
            // It was deleted since it was listed.
            Err(BlobError::Missing { .. }) => continue,
            Err(error) => {
                report.unreadable.push(UnreadableFile { hash: Hex(BlobHash(hash)), why: error.to_string() })
            }
        }
        (report.images, report.image_bytes) = (report.images + 1, report.image_bytes + size);
    }
    file_check::discard_vanished(handle).await?;
    Ok(report)
}

/// Whether a blob is good; `None` if the user has stopped the check. Blocks.
fn check_blob(
    blobs: &Blobs,
    hash: &store::Hash,
    progress_sender: &ProgressSender,
    done_bytes: &AtomicU64,
    total_bytes: u64,
) -> Result<Option<bool>, BlobError> {
    let mut place = CheckPlace::default();
    while !progress_sender.is_closed() {
        let slice = blobs.check_slice(hash, &mut place)?;
        let done = done_bytes.fetch_add(slice.bytes, Ordering::Relaxed) + slice.bytes;
        let _ = progress_sender.try_send(Progress::new("checking", done, total_bytes, "bytes"));

        if slice.is_good == Some(true) {
            blobs.share_with_siblings(hash);
        }
        if slice.is_good.is_some() {
            return Ok(slice.is_good);
        }
    }
    Ok(None)
}

pub(super) fn images_failure(error: BlobError) -> Failure {
    Failure::new(Code::Internal, format!("cannot check the images: {error}"), error.hint())
}

fn setting_name(value: &store::BadValue) -> String {
    format!("{}/{}", value.space, String::from_utf8_lossy(&value.key))
}

/// Checks the database. If something is wrong, makes a new one from the ops of `spares`, and from what is undamaged.
pub fn check_database(home: &Home, spares: &[CheckpointFile]) -> Result<(HomeReport, Rescue), Failure> {
    let mut report = HomeReport::default();
    let verify = |db: &Db| {
        let mut database = db.verify().map_err(|error| error.to_string())?;
        if database.is_clean() && checkpoints::is_any_ahead(spares, db) {
            database.problems.push(BEHIND_CHECKPOINT.to_owned());
        }
        Ok::<_, String>(database)
    };

    let verified = match Db::open(home) {
        Ok((db, _)) => verify(&db),
        Err(store::OpenError::DiskFull { path }) => return Err(no_room_failure(&path)),
        Err(error @ (store::OpenError::Newer { .. } | store::OpenError::Busy { .. })) => {
            return Err(error.failure());
        }
        Err(error) => Err(error.to_string()),
    };
    match verified {
        Ok(database) if database.is_clean() => {
            (report.ops, report.settings) = (database.ops, database.values);
            return Ok((report, Rescue::default()));
        }
        Ok(database) => report.problems = database.problems,
        Err(problem) => report.problems.push(problem),
    }
    let rebuild_failure = |error: &dyn std::fmt::Display| {
        let message = format!("cannot rebuild the database: {error}");
        Failure::new(Code::Damaged, message, "the old one is where it was; check the disk")
    };
    let (rebuilt, repaired_edits) =
        Db::rebuild(home, &checkpoints::ops_in(spares)).map_err(|error| match error {
            store::OpenError::DiskFull { path } => no_room_failure(&path),
            error => rebuild_failure(&error),
        })?;
    let (db, _) = Db::open(home).map_err(|error| rebuild_failure(&error))?;
    // Ops of this device may be lost, and it must not use their numbers again.
    incarnation::forget(&db).map_err(|error| rebuild_failure(&error))?;
    unlisted::note_loss(&db);

    report.rebuilt = true;
    report.bad_ops = rebuilt.lost_ops;
    // The repaired ops that were not even counted as damaged.
    report.ops = rebuilt.ops + repaired_edits.saturating_sub(rebuilt.lost_ops);
    report.settings = rebuilt.values;
    report.bad_settings = rebuilt.lost_values.iter().map(setting_name).collect();

    let lost_edits = rebuilt.lost_ops.saturating_sub(repaired_edits);
    Ok((report, Rescue { repaired_edits, lost_edits, ..Rescue::default() }))
}

fn no_room_failure(path: &Path) -> Failure {
    let message = format!("disk full: {} needs as much space again to be rebuilt", path.display());
    Failure::new(Code::DiskFull, message, "free some space and try again")
}
