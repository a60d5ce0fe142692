//! The command `calotype fsck` checks a *home*, a user's data folder, while no node runs in it: every image file, every setting,
//! and every *op* (signed change to an album). What is damaged is moved away, so that the node misses it at its next start and
//! fetches it from other members.

use serde::{Deserialize, Serialize};
use std::path::Path;
use std::time::Duration;

use store::{Blobs, Db, FsckProgress, Home, Write};

use crate::explain_home_error;
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};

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
    pub hash: String,
    pub why: String,
}

/// Checks the home in this folder. `progress` is called with how far the check is, and returns `false` to stop it.
/// Fails: `busy` while a node runs here, with its pid; `not_found` if there is no home; `disk_full`; other errors of
/// the disk.
pub fn check(
    path: &Path,
    lock_wait: Duration,
    progress: &mut dyn FnMut(FsckProgress) -> bool,
) -> Result<HomeReport, Failure> {
    // Every home has this file, since the first start.
    if !path.join("lock").exists() {
        let message = format!("{} is not a home folder of calotype", path.display());
        return Err(Failure::new(Code::NotFound, message, "name the right one with --home"));
    }
    let home = Home::open(path, lock_wait).map_err(|error| explain_home_error(&error))?;
    let mut report = check_database(&home)?;
    let images = Blobs::open(&home).fsck(progress).map_err(|error| {
        Failure::new(Code::Internal, format!("cannot check the images: {error}"), "check the disk")
    })?;
    report.images = images.checked;
    report.image_bytes = images.bytes;
    report.bad_images = images.bad.iter().map(store::hex).collect();
    let unreadable_file = |(hash, why)| UnreadableFile { hash: store::hex(&hash), why };
    report.unreadable = images.unreadable.into_iter().map(unreadable_file).collect();
    report.strays = images.strays.iter().map(|path| path.display().to_string()).collect();
    report.stopped = images.stopped;
    Ok(report)
}

/// Checks the database, and makes a new one from what is undamaged if something is wrong.
fn check_database(home: &Home) -> Result<HomeReport, Failure> {
    let mut report = HomeReport::default();
    let verified = match Db::open(home) {
        Ok((db, _)) => db.verify().map_err(|error| error.to_string()),
        Err(store::OpenError::DiskFull { path }) => return Err(no_room_failure(&path)),
        Err(error @ (store::OpenError::Newer { .. } | store::OpenError::Busy { .. })) => {
            return Err(error.failure());
        }
        Err(error) => Err(error.to_string()),
    };
    match verified {
        Ok(database) if database.is_clean() => {
            (report.ops, report.settings) = (database.ops, database.values);
            return Ok(report);
        }
        Ok(database) => report.problems = database.problems,
        Err(problem) => report.problems.push(problem),
    }
    let rebuild_failure = |error: &dyn std::fmt::Display| {
        let message = format!("cannot rebuild the database: {error}");
        Failure::new(Code::Damaged, message, "the old one is where it was; check the disk")
    };
    let rebuilt = Db::rebuild(home).map_err(|error| match error {
        store::OpenError::DiskFull { path } => no_room_failure(&path),
        error => rebuild_failure(&error),
    })?;
    let (db, _) = Db::open(home).map_err(|error| rebuild_failure(&error))?;
    // Ops of this device may be lost, and it must not use their numbers again. Without a stored incarnation (a random id in
    // each op), the next start draws a new one.
    let forget_incarnation = Write::Delete { space: "node", key: b"incarnation".to_vec() };
    db.commit_wait(vec![forget_incarnation]).map_err(|error| rebuild_failure(&error))?;
    report.rebuilt = true;
    (report.ops, report.bad_ops) = (rebuilt.ops, rebuilt.lost_ops);
    report.settings = rebuilt.values;
    let name = |value: &store::BadValue| format!("{}/{}", value.space, String::from_utf8_lossy(&value.key));
    report.bad_settings = rebuilt.lost_values.iter().map(name).collect();
    Ok(report)
}

fn no_room_failure(path: &Path) -> Failure {
    let message = format!("disk full: {} needs as much space again to be made anew", path.display());
    Failure::new(Code::DiskFull, message, "free some space and try again")
}
