//! What all calls of Windows need: its form of text, its ways to report errors, and its users.

#![allow(unsafe_code)]

mod security;

use std::ffi::{OsStr, OsString};
use std::io;
use std::os::windows::ffi::OsStrExt as _;
use std::os::windows::io::{FromRawHandle as _, OwnedHandle};
use std::path::{Component, Path, Prefix};

use windows_sys::Win32::Foundation::{HANDLE, INVALID_HANDLE_VALUE};
use windows_sys::core::BOOL;

pub(crate) use security::Sid;
pub(crate) use security::{OnlyThisUser, Rights};

/// A text in UTF-16, with a zero at its end.
pub(crate) fn wide(text: impl AsRef<OsStr>) -> Vec<u16> {
    text.as_ref().encode_wide().chain([0]).collect()
}

/// A path in the form that may be longer than 260 characters.
pub(crate) fn wide_path(path: &Path) -> io::Result<Vec<u16>> {
    let path = std::path::absolute(path)?;
    let (start, replaced) = match path.components().next() {
        Some(Component::Prefix(prefix)) if matches!(prefix.kind(), Prefix::Disk(_)) => (r"\\?\", 0),
        Some(Component::Prefix(prefix)) if matches!(prefix.kind(), Prefix::UNC(..)) => (r"\\?\UNC", 1),
        _ => ("", 0),
    };
    Ok(OsString::from(start).encode_wide().chain(wide(path).into_iter().skip(replaced)).collect())
}

/// For a call that returns whether it succeeded.
pub(crate) fn check(succeeded: BOOL) -> io::Result<()> {
    if succeeded == 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// For a call that returns the code of its error.
pub(crate) fn check_code(code: u32) -> io::Result<()> {
    if code == 0 { Ok(()) } else { Err(io::Error::from_raw_os_error(code.cast_signed())) }
}

/// For a call that returns a new handle.
///
/// # Safety
///
/// Nothing else may close the handle.
pub(crate) unsafe fn owned(handle: HANDLE) -> io::Result<OwnedHandle> {
    if handle.is_null() || handle == INVALID_HANDLE_VALUE {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: the handle is open, and the caller gives it up.
    Ok(unsafe { OwnedHandle::from_raw_handle(handle) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_get_the_form_without_a_limit() {
        for (path, long) in [
            (r"C:\a/b\..\c", r"\\?\C:\a\c"),
            (r"\\nas\photos\a", r"\\?\UNC\nas\photos\a"),
            (r"\\?\C:\a", r"\\?\C:\a"),
        ] {
            assert_eq!(wide_path(Path::new(path)).unwrap(), wide(long), "{path}");
        }
    }
}
