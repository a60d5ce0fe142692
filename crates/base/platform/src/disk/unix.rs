//! Files and disks on Linux and macOS.

use std::ffi::OsStr;
use std::fs::File;
pub use std::fs::{remove_dir_all as remove_folder, remove_file, rename};
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::Path;
use std::time::SystemTime;

use rustix::io::Errno;
use tempfile::NamedTempFile;

use super::Space;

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
        // The two are the same on Linux, but not on macOS.
        Err(error) if [Errno::OPNOTSUPP, Errno::NOTSUP].contains(&error) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Lets the parts of a file that were never written take no room. Here all files are so.
pub fn allow_holes(_file: &File) {}

/// Whether anything was ever written to this part of a file. If the system cannot tell, the answer is yes.
pub fn has_data(file: &File, begin: u64, len: usize) -> bool {
    match rustix::fs::seek(file, rustix::fs::SeekFrom::Data(begin)) {
        Ok(data) => data < begin + len as u64,
        Err(Errno::NXIO) => false,
        Err(_) => true,
    }
}

/// The room that a file takes. It is less than its length if the file has holes.
pub fn bytes_taken(path: &Path) -> io::Result<u64> {
    // stat(2) counts in units of 512 bytes, whatever the file system's blocks are.
    Ok(path.metadata()?.blocks() * 512)
}

/// Fills `bytes` from an offset. Several threads may do so with one file.
pub fn read_exact_at(file: &File, bytes: &mut [u8], offset: u64) -> io::Result<()> {
    file.read_exact_at(bytes, offset)
}

/// Writes all `bytes` at an offset. Several threads may do so with one file.
pub fn write_all_at(file: &File, bytes: &[u8], offset: u64) -> io::Result<()> {
    file.write_all_at(bytes, offset)
}

/// Returns when all that was written to a file is on the disk.
pub fn sync(file: &File) -> io::Result<()> {
    or_plain_sync(file, file.sync_all())
}

/// As [`sync`], but the file's times may stay behind.
pub fn sync_data(file: &File) -> io::Result<()> {
    or_plain_sync(file, file.sync_data())
}

fn or_plain_sync(file: &File, result: io::Result<()>) -> io::Result<()> {
    match result {
        // On macOS the syncs of `std` also empty the drive's own cache (`F_FULLFSYNC`), which network disks do not offer.
        Err(error) if cfg!(target_os = "macos") && is_not_offered(&error) => Ok(rustix::fs::fsync(file)?),
        result => result,
    }
}

fn is_not_offered(error: &io::Error) -> bool {
    let refusals = [Errno::NOTSUP, Errno::OPNOTSUPP, Errno::NOTTY, Errno::INVAL];
    Errno::from_io_error(error).is_some_and(|errno| refusals.contains(&errno))
}

/// Makes the names in a folder durable: without it a rename may vanish in a power cut.
pub fn sync_folder(path: &Path) -> io::Result<()> {
    sync(&File::open(path)?)
}

/// Two numbers that stay with a file when it is renamed, and that a copy of it does not have. A link has its own.
pub fn file_id(path: &Path) -> io::Result<(u64, u64)> {
    path.symlink_metadata().map(|about| (about.dev(), about.ino()))
}

/// As [`file_id`], for an open file.
pub fn open_file_id(file: &File) -> io::Result<(u64, u64)> {
    file.metadata().map(|about| (about.dev(), about.ino()))
}

/// How many names a file has. It is more than one with hard links.
pub fn name_count(path: &Path) -> io::Result<u64> {
    path.symlink_metadata().map(|about| about.nlink())
}

/// Sets when a file or folder was last changed.
pub fn set_modified(path: &Path, time: SystemTime) -> io::Result<()> {
    File::open(path)?.set_modified(time)
}

/// A private file in `folder` that is removed when it is dropped, unless it was renamed.
pub fn temp_file(folder: &Path) -> io::Result<NamedTempFile> {
    NamedTempFile::new_in(folder)
}

/// Gives a temporary file its name, in place of a file that has it.
pub fn persist(temp: NamedTempFile, to: &Path) -> io::Result<()> {
    // Some network disks rename no open file.
    temp.into_temp_path().persist(to).map_err(|refused| refused.error)
}

/// The path whose `as_encoded_bytes` are these.
pub fn path_of_bytes(bytes: &[u8]) -> &Path {
    Path::new(OsStr::from_bytes(bytes))
}

/// Makes a symbolic link to a folder.
pub fn link_folder(folder: &Path, link: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(folder, link)
}
