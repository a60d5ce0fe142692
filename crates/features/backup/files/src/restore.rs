//! Fills an empty home from a backup, while no node runs in it.
//!
//! The file `restoring` marks the home from the first write to the last. No node starts in such a home, and the same restore may
//! be run again. The account comes after the database, so a home that has it never writes under the old incarnation.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use crdt::id::AlbumId;
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};
use node::loading::restored::UNFINISHED;
use serde::{Deserialize, Serialize};
use store::backup::{Backup, BackupError, DATABASE, FileState, OnProgress, SPARE_DATABASE, is_backup};
use store::{Blobs, Db, Home, PrivateError, Write};

use crate::central_files;
use crate::central_files::Outcome;
use crate::{ACCOUNT, HISTORY, LackingImage, SETTINGS, explain, other_files, people};
use node::access::shut_out::note_restore;
use node::account::Account;
use node::custody::further::remember_restored_backup;
use node::household::{CoveredPerson, FIRST_PASSWORD, siblings_of};
use node::integrity::albums_in_use;
use node::integrity::{fsck, incarnation};
use node::run::rfc3339;
use node::{explain_home_error, explain_read_error};

/// Where a restore leaves the backup's settings. The caller decides whether they are used.
pub const SETTINGS_IN_HOME: &str = "config-from-backup.toml";
/// How long to wait for another process that is just leaving the home.
const LOCK_WAIT: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct RestoreReport {
    pub home: String,
    /// The account's name; `null` if its file was damaged.
    pub user: Option<String>,
    /// When the backup was made.
    pub made: String,
    pub albums: u64,
    /// How many files of images and previews the home has now.
    pub files: u64,
    /// Names of the backup's files that are damaged or gone; for images and previews, their hashes.
    pub damaged: Vec<String>,
    /// The images whose originals the home does not have now.
    #[serde(default)]
    pub lacking: Vec<LackingImage>,
    /// The folder of the built-in central, if that was restored.
    pub central: Option<String>,
    /// That folder, if it was left alone because another central is in use there.
    pub other_central: Option<String>,
    /// The file with the settings, if they were restored.
    pub settings: Option<String>,
    /// The file that has them instead, if they were not put in place.
    pub unused_settings: Option<String>,
    /// Whether the user stopped it. Then it has to be run again.
    pub stopped: bool,
    /// The other people of the household. `damaged` and `lacking` have theirs too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub household: Vec<CoveredPerson>,
}

/// Fills the home from the backup in `dir`. `central_dir` is the folder of this machine's built-in central.
pub fn restore(
    dir: &Path,
    home: &Path,
    central_dir: &Path,
    progress: OnProgress<'_>,
) -> Result<RestoreReport, Failure> {
    let dir = &find_backup(dir)?;
    let backup = open_backup(dir)?;
    let (home, mut report) = begin(&backup, home)?;

    let central_name = Some(central_dir.display().to_string());
    match central_files::restore(&backup, central_dir, &mut report.damaged).map_err(explain)? {
        Outcome::NotNeeded => {}
        Outcome::Restored => report.central = central_name,
        Outcome::OtherInUse => report.other_central = central_name,
    }

    restore_images(&backup, dir, &home, &mut report, progress)?;
    if !report.stopped {
        people::restore_all(&backup, dir, &home, &mut report, progress)?;
    }
    if !report.stopped {
        finish(&home)?;
    }
    Ok(report)
}

/// The folder of the backup that is meant. The gallery makes each backup in a folder of its own on the drive that the user chooses,
/// so `dir` may be that drive. Blocks.
pub fn find_backup(dir: &Path) -> Result<PathBuf, Failure> {
    if is_backup(dir) {
        return Ok(dir.to_owned());
    }

    // Opening a folder that cannot be listed tells why.
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    let mut backups: Vec<PathBuf> =
        entries.map(|entry| entry.path()).filter(|path| is_backup(path)).collect();
    if backups.len() <= 1 {
        return Ok(backups.pop().unwrap_or_else(|| dir.to_owned()));
    }

    backups.sort();
    let name_of = |path: &PathBuf| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let names: Vec<String> = backups.iter().map(name_of).collect();
    let message =
        format!("{} has several backups: {}", dir.display(), terminal::human::list_names(&names, 10));
    Err(Failure::new(Code::Ambiguous, message, "choose one of these folders"))
}

pub(super) fn open_backup(dir: &Path) -> Result<Backup, Failure> {
    Backup::open(dir).map_err(|error| match error {
        BackupError::NotABackup { path } => {
            let message = format!("{} is no backup of calotype", path.display());
            Failure::new(Code::NotFound, message, "name the folder that was given to `calotype backup`")
        }
        error => explain(error),
    })
}

/// Whether a home has an account, so that a backup can only be merged into it. A restore that was cut short has one too. Blocks.
pub fn is_merge_due(home: &Path) -> bool {
    Account::read_confirmed(home).is_some() && !home.join(UNFINISHED).exists()
}

/// Fills a person's home from their part of a household's backup, which is in `dir`. It stays marked as unfinished.
pub(super) fn restore_part(
    part: &Backup,
    dir: &Path,
    home: &Path,
    progress: OnProgress<'_>,
) -> Result<(Home, RestoreReport), Failure> {
    let (home, mut report) = begin(part, home)?;

    // What the homes before this one have got takes no room again. Whatever cannot be linked is copied next.
    let blobs = Blobs::open(&home).with_siblings(siblings_of(home.path()));
    if let Err(error) = blobs.link_from_siblings(&part.blobs().map_err(explain)?) {
        tracing::warn!("cannot share files with the other homes: {error}");
    }

    restore_images(part, dir, &home, &mut report, progress)?;
    Ok((home, report))
}

/// Whether a restore into this home has come to its end.
pub(super) fn is_restored(home: &Path) -> bool {
    home.join(DATABASE).exists() && !home.join(UNFINISHED).exists()
}

/// Marks the home as unfinished, and restores the database and the small files.
fn begin(backup: &Backup, home: &Path) -> Result<(Home, RestoreReport), Failure> {
    let home = Home::open(home, LOCK_WAIT).map_err(|error| match error {
        store::HomeError::NotAHome { path } => not_empty(&path),
        error => explain_home_error(&error),
    })?;
    if home.read_private(UNFINISHED).ok().flatten().as_deref() != Some(backup.mark().as_bytes()) {
        require_empty(&home)?;
        home.write_private(UNFINISHED, backup.mark().as_bytes()).map_err(explain_private)?;
    }
    let mut report = RestoreReport {
        home: home.path().display().to_string(),
        made: rfc3339(backup.seconds().saturating_mul(1000)),
        damaged: backup.damaged_checksums().into_iter().map(str::to_owned).collect(),
        ..RestoreReport::default()
    };
    restore_state(backup, &home, &mut report)?;
    Ok((home, report))
}

fn restore_images(
    backup: &Backup,
    dir: &Path,
    home: &Home,
    report: &mut RestoreReport,
    progress: OnProgress<'_>,
) -> Result<(), Failure> {
    // These come first, as no other member has them.
    if !other_files::restore(backup, home, &mut report.damaged, progress).map_err(explain)? {
        report.stopped = true;
        return Ok(());
    }

    let copied = backup.restore_blobs(home, progress).map_err(explain)?;
    report.files = copied.files + copied.already;
    report.stopped = copied.stopped;
    report.damaged.extend(copied.flawed.iter().map(|(hash, _)| store::hex(hash)));

    if !report.stopped {
        report.lacking = lacking_images(home, &report.damaged)?;

        let (db, _) = Db::open(home).map_err(|error| error.failure())?;
        remember_restored_backup(home, &db, dir, backup.seconds().saturating_mul(1000));
    }
    Ok(())
}

/// Lets a node start in the home.
pub(super) fn finish(home: &Home) -> Result<(), Failure> {
    home.remove_private(UNFINISHED).map_err(explain_private)?;
    Ok(())
}

/// Reads the restored albums, one at a time, for images without their originals. An album that the user has quit lacks nothing.
fn lacking_images(home: &Home, damaged: &[String]) -> Result<Vec<LackingImage>, Failure> {
    let (db, _) = Db::open(home).map_err(|error| error.failure())?;
    let user = Account::load(home).ok().flatten().map(|account| account.certificate.user());
    let (blobs, damaged, mut lacking) = (Blobs::open(home), BTreeSet::from_iter(damaged), Vec::new());
    for id in db.albums().map_err(explain_read_error)? {
        let album = node::integrity::missing::read_album(&db, AlbumId(id))?;
        if user.is_some_and(|user| node::common::quitters(&album).contains(&user)) {
            continue;
        }
        for view in album.images().filter(|view| !blobs.has(&view.image.hash.0)) {
            let hash = view.image.hash.hex();
            let why = if damaged.contains(&hash) { "damaged in the backup" } else { "not in the backup" };
            lacking.push(LackingImage::new(&album, view, why));
        }
    }
    Ok(lacking)
}

/// Restores the database and the small files.
fn restore_state(backup: &Backup, home: &Home, report: &mut RestoreReport) -> Result<(), Failure> {
    let in_home = |name: &str| -> PathBuf { home.path().join(name) };
    Account::remove(home)?;

    let history = backup.read_ops(&mut |_, _, _| {});
    let is_spare_needed = history.is_whole && history.damaged.contains(&DATABASE);
    let source = if is_spare_needed { SPARE_DATABASE } else { DATABASE };
    let database = backup.restore_database(source, &in_home(DATABASE)).map_err(explain)?;

    // This keeps what is good of a damaged one, and refuses one of a newer calotype.
    let (checked, _) = fsck::check_database(home, &[])?;
    let (db, _) = Db::open(home).map_err(|error| error.failure())?;

    let is_patched = checked.rebuilt || database != FileState::Good || !history.is_whole;
    let damaged = if is_patched { vec![DATABASE, SPARE_DATABASE] } else { history.damaged };
    report.damaged.extend(damaged.into_iter().map(str::to_owned));

    // Two damaged copies seldom lack the same ops.
    if is_patched {
        let mut ops = Vec::new();
        backup.read_ops(&mut |album, hash, bytes| ops.push(Write::Op { album, hash, bytes: bytes.to_vec() }));
        db.commit_wait(ops).map_err(|error| error.failure())?;
    }

    // The old home may have written on. The new file may even have its disk and inode, and so not look like a copy.
    incarnation::forget(&db).map_err(|error| error.failure())?;

    let albums = db.albums().map_err(explain_read_error)?;
    report.albums = albums.len() as u64;
    note_restore(&db, albums.into_iter().map(AlbumId).collect()).map_err(|error| error.failure())?;

    let files = [
        (SETTINGS, SETTINGS_IN_HOME),
        (HISTORY, HISTORY),
        (FIRST_PASSWORD, FIRST_PASSWORD),
        (ACCOUNT, ACCOUNT),
    ];
    for (name, new_name) in files {
        match backup.restore_file(name, &in_home(new_name)).map_err(explain)? {
            FileState::Good => {}
            FileState::Absent if name != ACCOUNT => {}
            FileState::Absent | FileState::Damaged => report.damaged.push(name.into()),
        }
    }
    match Account::load(home) {
        Ok(account) => report.user = account.map(|account| account.name),
        Err(_) => {
            Account::remove(home)?;
            report.damaged.push(ACCOUNT.into());
        }
    }

    if is_patched {
        albums_in_use::restore(home, &db)?;
    }
    Ok(())
}

/// A home in which calotype has run, but which has no account and no album, counts as empty.
fn require_empty(home: &Home) -> Result<(), Failure> {
    let has_no_albums = || Db::open(home).is_ok_and(|(db, _)| db.albums().is_ok_and(|ids| ids.is_empty()));
    let has = |name: &str| home.path().join(name).exists();
    match !has(ACCOUNT) && !has(UNFINISHED) && (!has(DATABASE) || has_no_albums()) {
        true => Ok(()),
        false => Err(not_empty(home.path())),
    }
}

pub(super) fn not_empty(home: &Path) -> Failure {
    let message = format!("the home {} is neither empty nor of the backup's account", home.display());
    Failure::new(Code::Exists, message, "move that folder away, or name a new one with --home")
}

fn explain_private(error: PrivateError) -> Failure {
    let code = if matches!(error, PrivateError::DiskFull { .. }) { Code::DiskFull } else { Code::Internal };
    Failure::new(code, error.to_string(), "check the disk and run it again")
}
