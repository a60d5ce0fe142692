//! Files and the disks that they are on: room, holes, access at an offset, durable names.

use std::ffi::OsStr;
use std::fs::{File, Metadata};
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::Path;

use rustix::io::Errno;

/// The size of a disk, and how much of it this user may still write.
pub struct Space {
    /// Bytes in all.
    pub total_bytes: u64,
    /// Bytes that this user may still write.
    pub free_bytes: u64,
}

/// The space on the disk of `path`. `None` if its file system does not tell.
pub fn space(path: &Path) -> Option<Space> {
    // FUSE file systems without `statfs` report no blocks at all.
    let disk = rustix::fs::statvfs(path).ok().filter(|disk| disk.f_blocks > 0)?;
    let bytes = |blocks: u64| blocks.saturating_mul(disk.f_frsize);
    Some(Space { total_bytes: bytes(disk.f_blocks), free_bytes: bytes(disk.f_bavail) })
}

/// Whether the file system of a folder copies a page when it is written, so that even overwriting needs room.
pub fn copies_on_write(folder: &Path) -> bool {
    /// `BTRFS_SUPER_MAGIC` and `BCACHEFS_STATFS_MAGIC` of the Linux kernel.
    const COPYING_SYSTEMS: [u64; 2] = [0x9123_683e, 0xca45_1a4e];
    // The number has 32 bits. On some machines its type is signed or longer.
    cfg!(target_os = "linux")
        && rustix::fs::statfs(folder)
            .is_ok_and(|system| COPYING_SYSTEMS.contains(&(system.f_type as u64 & 0xffff_ffff)))
}

/// Takes room on the disk for the first `bytes` of a file without writing them. `false` if the file system cannot do that.
pub fn reserve(file: &File, bytes: u64) -> io::Result<bool> {
    match rustix::fs::fallocate(file, rustix::fs::FallocateFlags::empty(), 0, bytes) {
        Ok(()) => Ok(true),
        Err(Errno::OPNOTSUPP) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Whether anything was ever written to this part of a file. If the system cannot tell, the answer is yes.
pub fn has_data(file: &File, begin: u64, len: usize) -> bool {
    match rustix::fs::seek(file, rustix::fs::SeekFrom::Data(begin)) {
        Ok(data) => data < begin + len as u64,
        Err(Errno::NXIO) => false,
        Err(_) => true,
    }
}

/// The room that a file takes. It is less than its length if the file has holes.
pub fn bytes_taken(metadata: &Metadata) -> u64 {
    // stat(2) counts in units of 512 bytes, whatever the file system's blocks are.
    metadata.blocks() * 512
}

/// Fills `bytes` from an offset. Several threads may do so with one file.
pub fn read_exact_at(file: &File, bytes: &mut [u8], offset: u64) -> io::Result<()> {
    file.read_exact_at(bytes, offset)
}

/// Writes all `bytes` at an offset. Several threads may do so with one file.
pub fn write_all_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    file.write_all_at(bytes, offset)
}

/// Makes the names in a folder durable: without it a rename may vanish in a power cut.
pub fn sync_folder(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Two numbers that stay with a file when it is renamed, and that a copy of it does not have.
pub fn file_id(metadata: &Metadata) -> (u64, u64) {
    (metadata.dev(), metadata.ino())
}

/// The path whose `as_encoded_bytes` are these.
pub fn path_of_bytes(bytes: &[u8]) -> &Path {
    Path::new(OsStr::from_bytes(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_keeps_its_id_and_its_copy_has_another() {
        let dir = tempfile::tempdir().unwrap();
        let [first, moved, copy] = ["first", "moved", "copy"].map(|name| dir.path().join(name));
        let id = |path: &Path| file_id(&path.metadata().unwrap());
        std::fs::write(&first, "x").unwrap();
        let first_id = id(&first);
        std::fs::rename(&first, &moved).unwrap();
        std::fs::copy(&moved, &copy).unwrap();
        assert_eq!(id(&moved), first_id);
        assert_ne!(id(&copy), first_id);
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
}
