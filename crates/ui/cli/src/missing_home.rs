//! Decides which commands may make a *home*, the folder with the user's account and albums.
//!
//! A home may be missing only because its disk is not mounted. If `list` made it anew, an empty home would lie beneath the mount
//! point, and the photos would seem lost. So most commands get a *stand-in* then: an empty home in a temporary folder. They answer
//! as in a new home, which scripts may rely on, and leave nothing behind.

use std::io::ErrorKind;
use std::path::Path;

use tempfile::TempDir;

use crate::api::{Code, Failure, Result};
use commands_core::command::DoorTask;
use commands_core::settings::Settings;

/// Whether nothing is at this path, or only an empty folder, as a mount point is.
pub(crate) fn is_missing(home: &Path) -> bool {
    store::is_empty_folder(home).unwrap_or_else(|error| error.kind() == ErrorKind::NotFound)
}

/// Whether the folder in which a missing home would be made refuses new files, as a read-only disk does.
pub(crate) fn cannot_be_made(home: &Path) -> bool {
    let Some(folder) = home.ancestors().find(|folder| folder.exists()) else { return false };

    // This file has no name, or loses it at once.
    let refusal = tempfile::tempfile_in(folder).err().map(|error| error.kind());
    matches!(refusal, Some(ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem))
}

/// Whether a task needs the real home even if that has to be made.
pub(crate) fn may_make_home(task: &DoorTask) -> bool {
    match task {
        // It brings an account.
        DoorTask::Join { .. } => true,
        // These keep running like `up`, and an account may be brought meanwhile.
        DoorTask::Watch(_) | DoorTask::Repeat { .. } | DoorTask::Gallery(_) => true,
        DoorTask::Ask(request) => request.may_make_home() && !request.only_looks(),
        _ => false,
    }
}

/// Makes a temporary folder, and returns it with settings whose home is in it.
pub(crate) fn stand_in(settings: &Settings) -> Result<(TempDir, Settings)> {
    let folder = tempfile::tempdir().map_err(|_| {
        Failure::new(Code::NotFound, no_home_text(&settings.home.value), "\0/register NAME makes one")
    })?;

    let mut stand_in = settings.clone();
    stand_in.home.value = folder.path().join("home");
    // The folder of the built-in central server may be on the same disk. One that cannot be made stays, so that the cause is reported.
    if is_missing(&settings.central_dir.value) && !cannot_be_made(&settings.central_dir.value) {
        stand_in.central_dir.value = folder.path().join("central");
    }
    Ok((folder, stand_in))
}

pub(crate) fn no_home_text(home: &Path) -> String {
    let home = home.to_string_lossy();
    let home = terminal::clean(&home);
    format!(
        "there is no home at {home}: either calotype is new here, or the disk with your home is not mounted"
    )
}
