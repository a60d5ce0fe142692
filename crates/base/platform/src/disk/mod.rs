//! Files and the disks that they are on: room, holes, access at an offset, durable names.

mod cloning;
mod identity;
mod labels;
mod mounts;
mod moving;
mod network;
mod output;
mod shared_sync;
mod status_time;
#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;
mod whole_file;

pub use cloning::clone_into;
pub use identity::{disk_number, may_share_disk};
pub use labels::{has_label, set_label};
pub use mounts::{is_unmounted, mount_point};
pub use moving::{move_without_replacing, persist_without_replacing};
pub use network::network_file_system;
pub use output::{Destination, IfExists, OutputFile};
pub use shared_sync::SharedSync;
pub use status_time::status_time;
pub use system::*;
pub use whole_file::{Readers, Synced, write_whole, write_whole_through};

/// The size of a disk, and how much of it this user may still write.
pub struct Space {
    /// Bytes in all.
    pub total_bytes: u64,
    /// Bytes that this user may still write.
    pub free_bytes: u64,
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::Write as _;
    use std::path::Path;
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    #[test]
    fn a_file_keeps_its_id_and_its_copy_has_another() {
        let dir = tempfile::tempdir().unwrap();
        let [first, moved, copy] = ["first", "moved", "copy"].map(|name| dir.path().join(name));
        let id = |path: &Path| file_id(path).unwrap();
        fs::write(&first, "x").unwrap();
        let first_id = id(&first);
        rename(&first, &moved).unwrap();
        fs::copy(&moved, &copy).unwrap();
        assert_eq!(id(&moved), first_id);
        assert_eq!(open_file_id(&fs::File::open(&moved).unwrap()).unwrap(), first_id);
        assert_ne!(id(&copy), first_id);
    }

    #[test]
    fn a_move_replaces_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let [first, taken, free] = ["first", "taken", "free"].map(|name| dir.path().join(name));
        fs::write(&first, "first").unwrap();
        fs::write(&taken, "taken").unwrap();

        let refusal = move_without_replacing(&first, &taken).unwrap_err();
        assert_eq!(refusal.kind(), std::io::ErrorKind::AlreadyExists);
        assert_eq!(fs::read(&taken).unwrap(), b"taken");

        move_without_replacing(&first, &free).unwrap();
        assert_eq!(fs::read(&free).unwrap(), b"first");
    }

    #[test]
    fn bytes_are_read_where_they_were_written() {
        let file = tempfile::tempfile().unwrap();
        write_all_at(&file, b"far", 1 << 20).unwrap();
        let mut bytes = [1; 4];
        read_exact_at(&file, &mut bytes, (1 << 20) - 1).unwrap();
        assert_eq!(&bytes, b"\0far");
        assert!(has_data(&file, 1 << 20, 3));
        assert!(read_exact_at(&file, &mut bytes, 1 << 20).is_err());
    }

    #[test]
    fn a_hole_takes_no_room() {
        let dir = tempfile::tempdir().unwrap();
        let temp = temp_file(dir.path()).unwrap();
        allow_holes(temp.as_file());
        temp.as_file().set_len(64 << 20).unwrap();
        write_all_at(temp.as_file(), &[7; 1 << 16], 1 << 20).unwrap();
        sync(temp.as_file()).unwrap();
        assert!((1..32 << 20).contains(&bytes_taken(temp.path()).unwrap()));
        let space = space(dir.path()).unwrap();
        assert!(0 < space.free_bytes && space.free_bytes <= space.total_bytes);
    }

    #[test]
    fn a_file_is_replaced_dated_and_removed_even_if_it_is_read_only() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("a".repeat(150)).join("b".repeat(150));
        fs::create_dir_all(&folder).unwrap();
        let time = UNIX_EPOCH + Duration::from_secs(1_000_000_000);
        for path in ["one", "two"].map(|name| folder.join(name)) {
            fs::write(&path, "old").unwrap();
            let mut temp = temp_file(&folder).unwrap();
            temp.write_all(b"new").unwrap();
            persist(temp, &path).unwrap();
            assert_eq!(fs::read(&path).unwrap(), b"new");
            let mut rights = path.metadata().unwrap().permissions();
            rights.set_readonly(true);
            fs::set_permissions(&path, rights).unwrap();
        }
        sync_folder(&folder).unwrap();
        set_modified(&folder, time).unwrap();
        assert_eq!(folder.metadata().unwrap().modified().unwrap(), time);
        crate::scratch::remove_file(folder.join("one")).unwrap();
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
        crate::scratch::remove_folder(&folder).unwrap();
        assert_eq!(sync_folder(&folder).unwrap_err().kind(), std::io::ErrorKind::NotFound);
    }
}
