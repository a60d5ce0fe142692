//! Makes a backup of the *home* (the folder with the account, the database and the images) while its node runs, fills an
//! empty home from one, or merges one into a home of the same account.
//!
//! `store::backup` has the format; this module says what belongs in it.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod central_files;
mod contents;
mod disk;
mod giving_back;
mod history;
mod lost_edits;
mod make;
mod merging;
mod other_files;
mod people;
mod recipients;
mod rehearsal;
pub mod restore;

use std::io::ErrorKind;

use messages::{Code, Failure};
use store::backup::BackupError;

pub use make::{BackupReport, LackingImage, Purpose, Recovered, make_and_recover, make_for};
pub use merging::Merge;
pub use recipients::recipients_of;
pub use rehearsal::{RehearsedBackup, rehearse};
pub use restore::{RestoreReport, SETTINGS_IN_HOME, find_backup, is_merge_due, restore};

/// The file with the account's keys, in a home and in a backup.
const ACCOUNT: &str = "account.json";
/// The file with the lines that were typed at the prompt, in both.
const HISTORY: &str = "history";
/// The file with the settings, in a backup.
const SETTINGS: &str = "config.toml";

fn explain(error: BackupError) -> Failure {
    let (code, hint) = match &error {
        BackupError::NotABackup { .. } => (Code::Exists, "name a new folder, for example one inside it"),
        BackupError::OtherHome { .. } => (
            Code::Exists,
            "name a new folder; to take albums and photos from this one, use `calotype restore-backup`",
        ),
        BackupError::Unfinished { .. } => (Code::NotFound, "its first backup was cut short; run that again"),
        BackupError::Busy { .. } => (Code::Busy, "wait until it has ended"),
        BackupError::Database { .. } => {
            (Code::Damaged, "an earlier backup is unchanged; end calotype and run `calotype fsck`")
        }
        BackupError::DiskFull { path, needed } => {
            let message =
                format!("disk full: {} needs about {} more", path.display(), terminal::human::bytes(*needed));
            return Failure::new(
                Code::DiskFull,
                message,
                "free some space and run it again; what was copied stays",
            );
        }
        BackupError::Io { source, .. } => match source.kind() {
            ErrorKind::NotFound => (Code::NotFound, "check the path, and that the disk is plugged in"),
            ErrorKind::NotADirectory => (Code::Usage, "name a folder"),
            ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => {
                (Code::Denied, "check the folder's owner and permissions")
            }
            _ => (Code::Internal, "check the disk and run it again; what was copied stays"),
        },
    };
    Failure::new(code, error.to_string(), hint)
}
