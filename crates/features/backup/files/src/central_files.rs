//! The built-in *central* (the server with the accounts) in a backup. Members whose accounts are there know it by its key and its
//! port. All homes of a system user share it, so a restore never replaces one that has accounts.

use std::path::Path;

use central::folder::Folder;
use central::identity::KEY;
use central::reach::LAN;
use central::server::DATABASE;
use store::backup::{Backup, BackupError, FileState, NewBackup};

/// The names in a backup.
const KEY_COPY: &str = "central.key";
const LAN_COPY: &str = "central-lan.json";

/// What a restore did with the central.
pub(super) enum Outcome {
    /// The backup has none, or this machine has the same one.
    NotNeeded,
    Restored,
    /// This machine has another one in use.
    OtherInUse,
}

/// Adds the central that has its data in `dir`. Returns whether its accounts could be copied.
pub(super) fn add(backup: &mut NewBackup, dir: &Path) -> Result<bool, BackupError> {
    backup.add_file(KEY_COPY, &dir.join(KEY))?;
    backup.add_file(LAN_COPY, &dir.join(LAN))?;
    match backup.add_database(DATABASE, &dir.join(DATABASE)) {
        // On some file systems only the process that serves it can open it.
        Err(error @ BackupError::Database { .. }) => {
            tracing::warn!("{error}");
            Ok(false)
        }
        added => added.map(|()| true),
    }
}

/// Puts the backup's central into `dir`. Adds the names of damaged files to `damaged`.
pub(super) fn restore(
    backup: &Backup,
    dir: &Path,
    damaged: &mut Vec<String>,
) -> Result<Outcome, BackupError> {
    let Ok(key) = std::fs::read(backup.state_folder().join(KEY_COPY)) else {
        return Ok(Outcome::NotNeeded);
    };
    let database = dir.join(DATABASE);
    // A calotype that was started here before the restore has made a central without accounts.
    let has_no_accounts = || {
        !database.exists()
            || central::store::Store::open(&database).is_ok_and(|(_, _, rows)| rows.accounts.is_empty())
    };
    let Some(_folder) = Folder::take(dir).ok().filter(|_| has_no_accounts()) else {
        let is_same = std::fs::read(dir.join(KEY)).is_ok_and(|own_key| own_key == key);
        return Ok(if is_same { Outcome::NotNeeded } else { Outcome::OtherInUse });
    };
    // The database comes last, so that a restore that is cut short finds no accounts the next time.
    let states = [
        (KEY_COPY, backup.restore_file(KEY_COPY, &dir.join(KEY))?),
        (LAN_COPY, backup.restore_file(LAN_COPY, &dir.join(LAN))?),
        (DATABASE, backup.restore_database(DATABASE, &database)?),
    ];
    damaged.extend(
        states.iter().filter(|(_, state)| *state == FileState::Damaged).map(|(name, _)| (*name).into()),
    );
    Ok(Outcome::Restored)
}
