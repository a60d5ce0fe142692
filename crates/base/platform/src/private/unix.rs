//! Private files on Unix, by their owner and mode.

use std::fs::{self, DirBuilder, Metadata, OpenOptions, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::Path;

use tempfile::{NamedTempFile, TempDir};

const FILE_MODE: u32 = 0o600;
const FOLDER_MODE: u32 = 0o700;

/// A user of this machine.
pub type UserId = u32;

/// The user with whose rights this process runs.
pub fn own_user() -> UserId {
    rustix::process::geteuid().as_raw()
}

/// Whether the system lets this user do whatever any other user can.
pub fn is_administrator(user: UserId) -> bool {
    user == 0
}

/// The owner of a file or folder.
pub fn owner(metadata: &Metadata) -> UserId {
    metadata.uid()
}

/// The owner of the file or folder at a path.
pub fn owner_of(path: &Path) -> io::Result<UserId> {
    Ok(owner(&fs::metadata(path)?))
}

/// The number of the user who owns a file or folder, if that is another user.
pub fn foreign_owner(path: &Path) -> io::Result<Option<u32>> {
    Ok(Some(owner_of(path)?).filter(|owner| *owner != own_user()))
}

/// Whether anybody but the owner has a right to the file or folder at a path.
pub fn is_open(path: &Path) -> io::Result<bool> {
    Ok(is_open_to_others(&fs::metadata(path)?))
}

/// Options to open a file for writing. If they create it, only this user can use it.
pub fn file() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true).mode(FILE_MODE);
    options
}

/// Creates a file that only this user can read, and that can be written only through the returned handle.
pub fn create_read_only(path: &Path) -> io::Result<fs::File> {
    file().create_new(true).mode(0o400).open(path)
}

/// Creates folders that only this user can enter.
pub fn folder() -> DirBuilder {
    let mut builder = DirBuilder::new();
    builder.mode(FOLDER_MODE);
    builder
}

/// A temporary folder in `parent` that only this user can enter.
pub fn temp_folder(parent: &Path) -> io::Result<TempDir> {
    tempfile::Builder::new().permissions(Permissions::from_mode(FOLDER_MODE)).tempdir_in(parent)
}

/// A hidden temporary file that is to become one of the person's own files. It is *not* private: others may use it as far as the
/// umask allows.
pub fn ordinary_temp_file(folder: &Path) -> io::Result<NamedTempFile> {
    let permissions = Permissions::from_mode(0o666);
    tempfile::Builder::new().prefix(".calotype-").permissions(permissions).tempfile_in(folder)
}

/// Whether anybody but the owner has a right to a file or folder.
pub(crate) fn is_open_to_others(metadata: &Metadata) -> bool {
    metadata.mode() & 0o077 != 0
}

/// The rights to a file or folder, as the system's tools show them.
pub fn rights_text(metadata: &Metadata) -> String {
    format!("{:o}", metadata.mode() & 0o777)
}

/// Leaves a file or folder to its owner alone. One that is so already is not touched.
pub fn close_to_others(path: &Path) -> io::Result<()> {
    let metadata = fs::metadata(path)?;
    let mode = if metadata.is_dir() { FOLDER_MODE } else { FILE_MODE };
    if metadata.mode() & 0o777 == mode {
        return Ok(());
    }
    fs::set_permissions(path, Permissions::from_mode(mode))
}

/// Opens a file for reading that another user may have replaced: it follows no link, and does not wait for the writer of a pipe.
pub fn open_untrusted(path: &Path) -> io::Result<fs::File> {
    let flags = rustix::fs::OFlags::NONBLOCK | rustix::fs::OFlags::NOFOLLOW;
    OpenOptions::new().read(true).custom_flags(flags.bits().cast_signed()).open(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_created_or_closed_is_private() {
        let dir = tempfile::tempdir().unwrap();
        let (secret, inner) = (dir.path().join("secret"), dir.path().join("inner"));
        file().create(true).open(&secret).unwrap();
        folder().create(&inner).unwrap();
        for (path, rights) in [(&secret, "600"), (&inner, "700")] {
            let metadata = || fs::metadata(path).unwrap();
            assert_eq!((rights_text(&metadata()).as_str(), owner(&metadata())), (rights, own_user()));
            fs::set_permissions(path, Permissions::from_mode(0o704)).unwrap();
            assert!(is_open_to_others(&metadata()));
            close_to_others(path).unwrap();
            assert_eq!(rights_text(&metadata()), rights);
            assert!(!is_open_to_others(&metadata()));
        }
    }

    #[test]
    fn an_untrusted_link_is_not_followed() {
        let dir = tempfile::tempdir().unwrap();
        let (target, link) = (dir.path().join("target"), dir.path().join("link"));
        fs::write(&target, "x").unwrap();
        std::os::unix::fs::symlink(&target, &link).unwrap();
        assert!(open_untrusted(&target).is_ok());
        assert!(open_untrusted(&link).is_err());
    }
}
