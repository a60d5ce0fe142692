//! `central backup`: copies what a central needs into a new folder, which is itself a data folder.

use std::io;
use std::path::Path;

use super::{AdminError, DataFolder, ErrorCode, Report};
use crate::allow::{PATH_FILE, read_bytes, remembered_path};
use crate::folder::{FolderError, write_whole};
use crate::identity::{CERTIFICATE, KEY};
use crate::reach::LAN;
use crate::server::DATABASE;
use crate::store::copy_database;

/// Name of the copy of the allow list in a backup. A restored central does not use this copy unless it is told to, because the
/// copy may name people who have been removed since.
const ALLOW_LIST_COPY: &str = "allow-list.txt";

pub(super) fn make(folder: &DataFolder, destination: &Path) -> Result<Report, AdminError> {
    let failure = |error| AdminError::of_copy(&error, &folder.path, destination);
    let destination = std::path::absolute(destination).map_err(failure)?;
    if destination.symlink_metadata().is_ok() {
        return Err(AdminError::new(
            ErrorCode::Exists,
            format!("{} exists already", destination.display()),
            "name a new folder, for example one with today's date; a backup never replaces anything",
        ));
    }

    let parent = destination.parent().unwrap_or(&destination);
    if !parent.is_dir() {
        let message = format!("there is no folder {}", parent.display());
        return Err(AdminError::new(
            ErrorCode::NotFound,
            message,
            "create it, or mount the disk that has it",
        ));
    }

    // A lost allow list is no reason to leave the accounts without a backup.
    let allow_list =
        remembered_path(&folder.path).and_then(|path| path.map(|path| read_bytes(&path)).transpose());
    let list_bytes = allow_list.as_ref().ok().and_then(Option::as_deref);

    // The backup gets its name only when it is complete, so a crash cannot leave one that merely looks good.
    let unfinished = platform::private::temp_folder(parent).map_err(failure)?;
    let accounts = copy_content(&folder.path, list_bytes, unfinished.path()).map_err(failure)?;
    platform::disk::sync_folder(unfinished.path()).map_err(failure)?;
    platform::disk::rename(unfinished.path(), &destination).map_err(failure)?;
    platform::disk::sync_folder(parent).map_err(failure)?;

    let noun = if accounts == 1 { "account" } else { "accounts" };
    let mut text =
        format!("backed up the central's key and {accounts} {noun} into {}\n", destination.display());
    if let Err(error) = &allow_list {
        text += &format!("not in the backup: {error}\n");
    }

    let json = serde_json::json!({
        "folder": destination.to_string_lossy(),
        "accounts": accounts,
        "has_allow_list": list_bytes.is_some(),
    });
    Ok(Report { text, json })
}

/// Returns the number of accounts in the copy.
fn copy_content(from: &Path, allow_list: Option<&[u8]>, to: &Path) -> io::Result<u32> {
    for name in [KEY, CERTIFICATE] {
        let bytes = zeroize::Zeroizing::new(std::fs::read(from.join(name))?);
        write_file(&to.join(name), &bytes)?;
    }

    // Not every central has these two.
    for name in [LAN, PATH_FILE] {
        match std::fs::read(from.join(name)) {
            Ok(bytes) => write_file(&to.join(name), &bytes)?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }

    if let Some(bytes) = allow_list {
        write_file(&to.join(ALLOW_LIST_COPY), bytes)?;
    }
    copy_database(&from.join(DATABASE), &to.join(DATABASE))
}

fn write_file(path: &Path, bytes: &[u8]) -> io::Result<()> {
    write_whole(path, bytes).map_err(|error| match error {
        FolderError::Io { source, .. } => source,
        other => io::Error::other(other),
    })
}
