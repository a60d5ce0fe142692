//! Files and disks on Windows.
//!
//! Virus scanners and the search index open each new file for a moment, and meanwhile it cannot be renamed or removed. So these
//! steps are tried several times.

#![allow(unsafe_code)]

use std::fs::{self, File};
use std::io;
use std::os::windows::fs::{FileExt as _, OpenOptionsExt as _};
use std::os::windows::io::AsRawHandle as _;
use std::path::Path;
use std::ptr::null_mut;
use std::time::{Duration, SystemTime};

use tempfile::NamedTempFile;
use windows_sys::Win32::Foundation::{
    ERROR_ACCESS_DENIED, ERROR_DIR_NOT_EMPTY, ERROR_INVALID_FUNCTION, ERROR_INVALID_PARAMETER,
    ERROR_LOCK_VIOLATION, ERROR_NOT_SUPPORTED, ERROR_SHARING_VIOLATION,
};
use windows_sys::Win32::Storage::FileSystem::{
    BY_HANDLE_FILE_INFORMATION, FILE_APPEND_DATA, FILE_FLAG_BACKUP_SEMANTICS, FILE_FLAG_OPEN_REPARSE_POINT,
    FILE_READ_ATTRIBUTES, FILE_STANDARD_INFO, FILE_WRITE_ATTRIBUTES, FileStandardInfo, GetDiskFreeSpaceExW,
    GetFileInformationByHandle, GetFileInformationByHandleEx,
};
use windows_sys::Win32::System::IO::DeviceIoControl;
use windows_sys::Win32::System::Ioctl::{
    FILE_ALLOCATED_RANGE_BUFFER, FSCTL_QUERY_ALLOCATED_RANGES, FSCTL_SET_SPARSE,
};

use super::Space;
use crate::windows::{check, wide_path};

/// Milliseconds between the tries to rename or remove a file that is in use.
const PAUSES_MS: [u64; 7] = [10, 20, 40, 80, 160, 320, 640];

/// The space on the disk of `path`. `None` if its file system does not tell.
pub fn space(path: &Path) -> Option<Space> {
    let folder = if path.is_file() { path.parent()? } else { path };
    // The name of a network share must end with a backslash.
    let name = wide_path(&folder.join("")).ok()?;
    let (mut free_bytes, mut total_bytes) = (0, 0);
    // SAFETY: the name ends with a zero, and the last number may be left out.
    check(unsafe { GetDiskFreeSpaceExW(name.as_ptr(), &mut free_bytes, &mut total_bytes, null_mut()) })
        .ok()?;
    (total_bytes > 0).then_some(Space { total_bytes, free_bytes })
}

/// Whether the file system of a folder copies a page when it is written. NTFS and FAT do not.
pub fn copies_on_write(_folder: &Path) -> bool {
    false
}

/// Takes room on the disk for the first `bytes` of a file without writing them. `false` if the file system cannot do that.
pub fn reserve(file: &File, bytes: u64) -> io::Result<bool> {
    file.set_len(bytes.max(file.metadata()?.len())).map(|()| true)
}

/// Lets the parts of a file that were never written take no room, if its file system can. Otherwise a write far into the file
/// waits until all before it is filled with zeros.
pub fn allow_holes(file: &File) {
    let _ = control::<u8>(file, FSCTL_SET_SPARSE, &[], &mut []);
}

/// Whether anything was ever written to this part of a file. If the system cannot tell, the answer is yes.
pub fn has_data(file: &File, begin: u64, len: usize) -> bool {
    let part = FILE_ALLOCATED_RANGE_BUFFER { FileOffset: begin.cast_signed(), Length: len as i64 };
    !matches!(control(file, FSCTL_QUERY_ALLOCATED_RANGES, &[part], &mut [part]), Ok(0))
}

/// Sends a request to the file system, and returns how many bytes of `answer` it has filled. `T` must consist of numbers.
fn control<T: Copy>(file: &File, code: u32, request: &[T], answer: &mut [T]) -> io::Result<u32> {
    let (request_bytes, answer_bytes) = (size_of_val(request) as u32, size_of_val(answer) as u32);
    let request = if request.is_empty() { std::ptr::null() } else { request.as_ptr().cast() };
    let answer = if answer.is_empty() { null_mut() } else { answer.as_mut_ptr().cast() };
    let (handle, mut filled) = (file.as_raw_handle(), 0);
    // SAFETY: the file is open, and both buffers have the sizes that are given.
    check(unsafe {
        DeviceIoControl(handle, code, request, request_bytes, answer, answer_bytes, &mut filled, null_mut())
    })?;
    Ok(filled)
}

/// The room that a file takes. It is less than its length if the file has holes.
pub fn bytes_taken(path: &Path) -> io::Result<u64> {
    let (file, mut about) = (open_for(path, FILE_READ_ATTRIBUTES, 0)?, FILE_STANDARD_INFO::default());
    let (buffer, bytes) = ((&raw mut about).cast(), size_of::<FILE_STANDARD_INFO>() as u32);
    // SAFETY: the file is open, and the buffer is of the kind that is asked for.
    check(unsafe { GetFileInformationByHandleEx(file.as_raw_handle(), FileStandardInfo, buffer, bytes) })?;
    Ok(about.AllocationSize.cast_unsigned())
}

/// Fills `bytes` from an offset. Several threads may do so with one file. It moves the file's cursor.
pub fn read_exact_at(file: &File, bytes: &mut [u8], offset: u64) -> io::Result<()> {
    let mut done = 0;
    while done < bytes.len() {
        match file.seek_read(&mut bytes[done..], offset + done as u64)? {
            0 => return Err(io::ErrorKind::UnexpectedEof.into()),
            read => done += read,
        }
    }
    Ok(())
}

/// Writes all `bytes` at an offset. Several threads may do so with one file. It moves the file's cursor.
pub fn write_all_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    let mut done = 0;
    while done < bytes.len() {
        match file.seek_write(&bytes[done..], offset + done as u64)? {
            0 => return Err(io::ErrorKind::WriteZero.into()),
            written => done += written,
        }
    }
    Ok(())
}

/// Returns when all that was written to a file is on the disk. The file must be open for writing.
pub fn sync(file: &File) -> io::Result<()> {
    file.sync_all()
}

/// As [`sync`].
pub fn sync_data(file: &File) -> io::Result<()> {
    file.sync_data()
}

/// Makes the names in a folder durable: without it a rename may vanish in a power cut.
pub fn sync_folder(path: &Path) -> io::Result<()> {
    const NOT_OFFERED: [u32; 3] = [ERROR_INVALID_FUNCTION, ERROR_NOT_SUPPORTED, ERROR_INVALID_PARAMETER];
    // Syncing needs some right to write. For a folder this one is the right to make folders in it.
    match open_for(path, FILE_APPEND_DATA, 0)?.sync_all() {
        // Network disks sync no folders.
        Err(error) if is_one_of(&error, &NOT_OFFERED) => Ok(()),
        result => result,
    }
}

/// Two numbers that stay with a file when it is renamed, and that a copy of it does not have. A link has its own.
pub fn file_id(path: &Path) -> io::Result<(u64, u64)> {
    open_file_id(&open_for(path, FILE_READ_ATTRIBUTES, FILE_FLAG_OPEN_REPARSE_POINT)?)
}

/// As [`file_id`], for an open file.
pub fn open_file_id(file: &File) -> io::Result<(u64, u64)> {
    let mut about = BY_HANDLE_FILE_INFORMATION::default();
    // SAFETY: the file is open.
    check(unsafe { GetFileInformationByHandle(file.as_raw_handle(), &mut about) })?;
    let index = u64::from(about.nFileIndexHigh) << 32 | u64::from(about.nFileIndexLow);
    Ok((about.dwVolumeSerialNumber.into(), index))
}

/// How many names a file has. It is more than one with hard links.
pub fn name_count(path: &Path) -> io::Result<u64> {
    let file = open_for(path, FILE_READ_ATTRIBUTES, FILE_FLAG_OPEN_REPARSE_POINT)?;
    let mut about = BY_HANDLE_FILE_INFORMATION::default();
    // SAFETY: the file is open.
    check(unsafe { GetFileInformationByHandle(file.as_raw_handle(), &mut about) })?;
    Ok(about.nNumberOfLinks.into())
}

/// Sets when a file or folder was last changed.
pub fn set_modified(path: &Path, time: SystemTime) -> io::Result<()> {
    open_for(path, FILE_WRITE_ATTRIBUTES, 0)?.set_modified(time)
}

/// Opens a file or a folder.
fn open_for(path: &Path, access: u32, flags: u32) -> io::Result<File> {
    File::options().access_mode(access).custom_flags(FILE_FLAG_BACKUP_SEMANTICS | flags).open(path)
}

/// A file in `folder`, as private as that, which is removed when it is dropped, unless it was renamed.
pub fn temp_file(folder: &Path) -> io::Result<NamedTempFile> {
    crate::private::ordinary_temp_file(folder)
}

/// Gives a temporary file its name, in place of a file that has it. The file must not have the attribute "temporary", which
/// `NamedTempFile::new_in` sets and [`temp_file`] does not.
pub fn persist(temp: NamedTempFile, to: &Path) -> io::Result<()> {
    // Its own `persist` takes no long path, and replaces no file that is open.
    let mut from = temp.into_temp_path();
    rename(&from, to)?;
    from.disable_cleanup(true);
    Ok(())
}

/// As [`fs::rename`]. No file in a folder that is renamed may be open.
pub fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    patiently(|| fs::rename(&from, &to))
}

/// As [`fs::remove_file`], also for a read-only file on FAT.
#[allow(clippy::disallowed_methods, reason = "the lint forbids this function too")]
pub fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    let path = path.as_ref();
    // A folder is refused with the same error as a file that is in use.
    if path.symlink_metadata()?.is_dir() {
        return Err(io::ErrorKind::IsADirectory.into());
    }
    patiently(|| fs::remove_file(path).inspect_err(|_| make_writable(path)))
}

/// As [`fs::remove_dir_all`], also for read-only files on FAT.
#[allow(clippy::disallowed_methods, reason = "the lint forbids this function too")]
pub fn remove_folder(path: impl AsRef<Path>) -> io::Result<()> {
    patiently(|| fs::remove_dir_all(&path).inspect_err(|_| make_writable(path.as_ref())))
}

/// Takes the attribute "read-only" from a file, or from all in a folder. Follows no link.
fn make_writable(path: &Path) {
    let Ok(about) = path.symlink_metadata() else { return };
    if about.is_dir() {
        fs::read_dir(path).into_iter().flatten().flatten().for_each(|entry| make_writable(&entry.path()));
    }
    let mut rights = about.permissions();
    if rights.readonly() && !about.is_symlink() {
        #[allow(clippy::permissions_set_readonly_false, reason = "here it opens the file to nobody else")]
        rights.set_readonly(false);
        let _ = fs::set_permissions(path, rights);
    }
}

fn patiently(mut step: impl FnMut() -> io::Result<()>) -> io::Result<()> {
    const IN_USE: [u32; 4] =
        [ERROR_ACCESS_DENIED, ERROR_SHARING_VIOLATION, ERROR_LOCK_VIOLATION, ERROR_DIR_NOT_EMPTY];
    for pause in PAUSES_MS {
        match step() {
            Err(error) if is_one_of(&error, &IN_USE) => std::thread::sleep(Duration::from_millis(pause)),
            result => return result,
        }
    }
    step()
}

fn is_one_of(error: &io::Error, codes: &[u32]) -> bool {
    error.raw_os_error().is_some_and(|code| codes.contains(&code.cast_unsigned()))
}

/// The path whose `as_encoded_bytes` are these; an empty one if they are no text.
pub fn path_of_bytes(bytes: &[u8]) -> &Path {
    Path::new(std::str::from_utf8(bytes).unwrap_or_default())
}

/// Makes a symbolic link to a folder. That needs the developer mode, or an administrator.
pub fn link_folder(folder: &Path, link: &Path) -> io::Result<()> {
    std::os::windows::fs::symlink_dir(folder, link)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_renamed_once_the_scanner_has_let_go() {
        let dir = tempfile::tempdir().unwrap();
        let (from, to) = (dir.path().join("from"), dir.path().join("to"));
        fs::write(&from, "x").unwrap();
        let mut scanner = Some(File::options().read(true).share_mode(0).open(&from).unwrap());
        let mut tries = 0;
        let renamed = patiently(|| {
            tries += 1;
            scanner.take_if(|_| tries == 3);
            fs::rename(&from, &to)
        });
        assert_eq!((renamed.ok(), tries, to.exists()), (Some(()), 3, true));
    }
}
