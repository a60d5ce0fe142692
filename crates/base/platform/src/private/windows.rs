//! Private files on Windows. A private folder has an ACL that names only this user and inherits nothing; what is in the folder
//! inherits that.

#![allow(unsafe_code)]

use std::fs::{File, OpenOptions};
use std::io;
use std::os::windows::fs::OpenOptionsExt as _;
use std::os::windows::io::AsHandle as _;
use std::path::Path;

use tempfile::{NamedTempFile, TempDir};
use windows_sys::Win32::Storage::FileSystem::{
    CreateDirectoryW, FILE_FLAG_BACKUP_SEMANTICS, FILE_FLAG_OPEN_REPARSE_POINT, FILE_LIST_DIRECTORY,
    READ_CONTROL, WRITE_DAC,
};

use crate::windows::{OnlyThisUser, Rights, Sid, check, wide_path};

/// A user of this machine.
pub type UserId = Sid;

/// The user with whose rights this process runs.
pub fn own_user() -> UserId {
    Sid::own()
}

/// Whether the system lets this user do whatever any other user can.
pub fn is_administrator(user: UserId) -> bool {
    user == Sid::SYSTEM || user == Sid::ADMINISTRATORS
}

/// The owner of a file or folder.
pub fn owner_of(path: &Path) -> io::Result<UserId> {
    Ok(rights(path)?.owner)
}

/// The number of the user who owns a file or folder, if that is another user.
pub fn foreign_owner(path: &Path) -> io::Result<Option<u32>> {
    // What this user makes "as administrator" belongs to that group, and on FAT all belongs to everyone.
    let owner = owner_of(path)?;
    Ok((![own_user(), Sid::ADMINISTRATORS, Sid::EVERYONE].contains(&owner)).then(|| owner.number()))
}

/// Whether anybody but this user and the administrators has a right to a file or folder.
pub fn is_open(path: &Path) -> io::Result<bool> {
    let is_trusted =
        |user: &Sid| *user == own_user() || is_administrator(*user) || Sid::FOR_THE_OWNER.contains(user);
    Ok(!rights(path)?.allowed.iter().all(is_trusted))
}

fn rights(path: &Path) -> io::Result<Rights> {
    Rights::of(open_for(path, READ_CONTROL)?.as_handle())
}

/// Opens a file or a folder.
fn open_for(path: &Path, access: u32) -> io::Result<File> {
    OpenOptions::new().access_mode(access).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(path)
}

/// Options to open a file for writing. If they create it, it is as private as its folder.
pub fn file() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true);
    options
}

/// Creates a file that is as private as its folder. It does not get the attribute "read-only", with which some file systems
/// would refuse to remove it.
pub fn create_read_only(path: &Path) -> io::Result<File> {
    file().create_new(true).open(path)
}

/// Creates folders that only this user can enter.
pub fn folder() -> FolderBuilder {
    FolderBuilder { recursive: false }
}

/// Like [`std::fs::DirBuilder`], which cannot set rights here.
#[derive(Clone, Copy)]
pub struct FolderBuilder {
    recursive: bool,
}

impl FolderBuilder {
    /// Whether missing parents are created too, and a folder that exists is no error.
    pub fn recursive(self, recursive: bool) -> Self {
        FolderBuilder { recursive }
    }

    /// Creates the folder, which is private from its first moment.
    pub fn create(self, path: impl AsRef<Path>) -> io::Result<()> {
        let path = path.as_ref();
        if self.recursive && (path.as_os_str().is_empty() || path.is_dir()) {
            return Ok(());
        }
        if let Some(parent) = path.parent().filter(|_| self.recursive) {
            self.create(parent)?;
        }
        let (name, rights) = (wide_path(path)?, OnlyThisUser::inherited()?);
        // SAFETY: the name ends with a zero, and the rights outlive the call.
        match check(unsafe { CreateDirectoryW(name.as_ptr(), &rights.attributes()) }) {
            Err(_) if self.recursive && path.is_dir() => Ok(()),
            result => result,
        }
    }
}

/// A temporary folder in `parent` that only this user can enter.
pub fn temp_folder(parent: &Path) -> io::Result<TempDir> {
    let folder = tempfile::tempdir_in(parent)?;
    close_to_others(folder.path())?;
    Ok(folder)
}

/// A temporary file that is to become one of the person's own files. It is *not* private: it inherits the rights of its folder.
pub fn ordinary_temp_file(folder: &Path) -> io::Result<NamedTempFile> {
    // `tempfile_in` would mark the file as temporary, and Windows would put off writing it.
    let create = |path: &Path| file().read(true).create_new(true).open(path);
    tempfile::Builder::new().prefix(".calotype-").make_in(folder, create)
}

/// Leaves a file or folder to this user alone. One that is so already is not touched.
pub fn close_to_others(path: &Path) -> io::Result<()> {
    if !is_open(path)? {
        return Ok(());
    }
    let rights = if path.is_dir() { OnlyThisUser::inherited() } else { OnlyThisUser::new() }?;
    rights.apply_to(open_for(path, READ_CONTROL | WRITE_DAC | FILE_LIST_DIRECTORY)?.as_handle())
}

/// Opens a file for reading that another user may have replaced: it follows no link.
pub fn open_untrusted(path: &Path) -> io::Result<File> {
    let file = OpenOptions::new().read(true).custom_flags(FILE_FLAG_OPEN_REPARSE_POINT).open(path)?;
    if file.metadata()?.is_symlink() {
        return Err(io::Error::new(io::ErrorKind::InvalidInput, "it is a link"));
    }
    Ok(file)
}

#[cfg(test)]
mod tests {
    use windows_sys::Win32::Security::Authorization::ConvertStringSecurityDescriptorToSecurityDescriptorW;
    use windows_sys::Win32::Security::{DACL_SECURITY_INFORMATION, SetFileSecurityW};

    use super::*;
    use crate::windows::wide;

    fn open_to_everyone(path: &Path) {
        let (text, name) = (wide("D:P(A;;FA;;;WD)"), wide(path));
        let mut descriptor = std::ptr::null_mut();
        // SAFETY: both texts end with a zero.
        unsafe {
            check(ConvertStringSecurityDescriptorToSecurityDescriptorW(
                text.as_ptr(),
                1,
                &mut descriptor,
                &mut 0,
            ))
            .unwrap();
            check(SetFileSecurityW(name.as_ptr(), DACL_SECURITY_INFORMATION, descriptor)).unwrap();
        }
    }

    #[test]
    fn what_is_open_to_everyone_is_noticed_and_closed() {
        let dir = tempfile::tempdir().unwrap();
        let (secret, inner) = (dir.path().join("secret"), dir.path().join("inner"));
        file().create(true).open(&secret).unwrap();
        folder().create(&inner).unwrap();
        for path in [&secret, &inner] {
            open_to_everyone(path);
            assert!(is_open(path).unwrap());
            close_to_others(path).unwrap();
            assert!(!is_open(path).unwrap());
        }
        std::fs::write(inner.join("still usable"), "x").unwrap();
    }

    #[test]
    fn users_are_named_as_windows_names_them() {
        assert_eq!(Sid::ADMINISTRATORS.to_string(), "S-1-5-32-544");
        assert_eq!(Sid::of_process(std::process::id()).unwrap(), own_user());
    }
}
