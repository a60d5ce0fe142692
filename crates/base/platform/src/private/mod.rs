//! Who owns a file, and how it is kept from the machine's other users.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

pub use system::*;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_folders_are_ours_alone() {
        let dir = tempfile::tempdir().unwrap();
        let deep = dir.path().join("a".repeat(150)).join("b".repeat(150));
        assert_eq!(folder().create(&deep).unwrap_err().kind(), std::io::ErrorKind::NotFound);
        folder().recursive(true).create(&deep).unwrap();
        folder().recursive(true).create(&deep).unwrap();
        assert_eq!(folder().create(&deep).unwrap_err().kind(), std::io::ErrorKind::AlreadyExists);
        let temp = temp_folder(dir.path()).unwrap();
        for path in [&deep, deep.parent().unwrap(), temp.path()] {
            assert_eq!((is_open(path).unwrap(), foreign_owner(path).unwrap()), (false, None));
        }
        assert_eq!(owner_of(&deep).unwrap(), own_user());
    }
}
