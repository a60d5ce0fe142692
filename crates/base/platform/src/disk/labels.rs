//! Labels a folder without putting a file into it: by an extended attribute, or on Windows by a named stream. Some disks, such as
//! those with FAT, keep no labels, and most copies of a folder lose them.

use std::io;
use std::path::Path;

/// Gives a folder a label.
pub fn set_label(folder: &Path, label: &str) -> io::Result<()> {
    system::set(folder, label)
}

/// Whether a folder has this label.
pub fn has_label(folder: &Path, label: &str) -> bool {
    system::has(folder, label)
}

#[cfg(any(target_os = "linux", target_os = "macos"))]
mod system {
    use std::io;
    use std::path::Path;

    use rustix::fs::{XattrFlags, getxattr, setxattr};

    pub(super) fn set(folder: &Path, label: &str) -> io::Result<()> {
        setxattr(folder, attribute(label), b"1", XattrFlags::empty()).map_err(io::Error::from)
    }

    pub(super) fn has(folder: &Path, label: &str) -> bool {
        let mut value = [0_u8; 1];
        getxattr(folder, attribute(label), &mut value[..]).is_ok()
    }

    /// Linux lets ordinary programs write only attributes whose names begin so.
    fn attribute(label: &str) -> String {
        format!("user.{label}")
    }
}

#[cfg(windows)]
mod system {
    use std::io;
    use std::path::{Path, PathBuf};

    pub(super) fn set(folder: &Path, label: &str) -> io::Result<()> {
        std::fs::write(stream(folder, label), "1")
    }

    pub(super) fn has(folder: &Path, label: &str) -> bool {
        std::fs::File::open(stream(folder, label)).is_ok()
    }

    fn stream(folder: &Path, label: &str) -> PathBuf {
        // This drops a backslash at the end.
        let mut path = folder.components().collect::<PathBuf>().into_os_string();
        path.push(format!(":{label}"));
        path.into()
    }
}

#[cfg(not(any(target_os = "linux", target_os = "macos", windows)))]
mod system {
    use std::io;
    use std::path::Path;

    pub(super) fn set(_folder: &Path, _label: &str) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub(super) fn has(_folder: &Path, _label: &str) -> bool {
        false
    }
}
