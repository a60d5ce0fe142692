//! Tells a disk of this computer from one that other computers may use at the same time.

use std::path::Path;

/// The name of the file system of `path`, such as `nfs4` or `fuse.sshfs`, unless it is known to be on a disk of this computer.
/// A lock on such a file system may not keep other computers out.
#[cfg(target_os = "linux")]
pub fn network_file_system(path: &Path) -> Option<String> {
    /// The numbers of statfs(2) for ext2 to ext4, XFS, Btrfs, ZFS, F2FS, bcachefs, JFS, ReiserFS, NILFS, FAT, exFAT, NTFS (two
    /// drivers), HFS+, tmpfs, ramfs, overlayfs and eCryptfs.
    const LOCAL_SYSTEMS: [u64; 18] = [
        0xef53, 0x5846_5342, 0x9123_683e, 0x2fc1_2fc1, 0xf2f5_2010, 0xca45_1a4e, 0x3153_464a, 0x5265_4973,
        0x3434, 0x4d44, 0x2011_bab0, 0x5346_544e, 0x7366_746e, 0x482b, 0x0102_1994, 0x8584_58f6, 0x794c_7630,
        0xf15f,
    ];

    // The number has 32 bits. On some machines its type is signed or longer.
    let is_local = rustix::fs::statfs(path)
        .is_ok_and(|system| LOCAL_SYSTEMS.contains(&(system.f_type as u64 & 0xffff_ffff)));
    if is_local {
        return None;
    }

    // All FUSE file systems have one number. `fuseblk` is FUSE on a block device, as for NTFS on a USB disk.
    let name = name_in_mount_table(path).unwrap_or_else(|| "unknown".to_owned());
    (name != "fuseblk").then_some(name)
}

#[cfg(target_os = "linux")]
fn name_in_mount_table(path: &Path) -> Option<String> {
    use std::os::unix::fs::MetadataExt as _;

    let device = path.metadata().ok()?.dev();
    let device = format!("{}:{}", rustix::fs::major(device), rustix::fs::minor(device));
    let table = std::fs::read("/proc/self/mountinfo").ok()?;

    // In proc_pid_mountinfo(5), the third field is the device, and the type of the file system follows a lone hyphen.
    let table = String::from_utf8_lossy(&table);
    let line = table.lines().find(|line| line.split(' ').nth(2) == Some(device.as_str()))?;
    let (_, after_hyphen) = line.split_once(" - ")?;
    after_hyphen.split(' ').next().map(str::to_owned)
}

/// The name of the file system of `path`, such as `nfs` or `smbfs`, unless it is known to be on a disk of this computer.
/// A lock on such a file system may not keep other computers out.
#[cfg(target_os = "macos")]
pub fn network_file_system(path: &Path) -> Option<String> {
    let Ok(system) = rustix::fs::statfs(path) else { return Some("unknown".to_owned()) };
    if system.f_flags & libc::MNT_LOCAL.cast_unsigned() != 0 {
        return None;
    }

    let name = system.f_fstypename.iter().take_while(|byte| **byte != 0);
    Some(name.map(|byte| char::from(byte.cast_unsigned())).collect())
}

/// `Some` if `path` is on a network share. A lock there may not keep other computers out.
#[cfg(windows)]
pub fn network_file_system(path: &Path) -> Option<String> {
    use std::path::{Component, Prefix};

    // This replaces the letter of a network drive by the name of its share.
    let path = path.canonicalize().ok()?;
    let Component::Prefix(prefix) = path.components().next()? else { return None };
    let is_share = matches!(prefix.kind(), Prefix::UNC(..) | Prefix::VerbatimUNC(..));
    is_share.then(|| "a network share".to_owned())
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_file_system_that_is_not_known_to_be_local_is_named() {
        assert_eq!(network_file_system(Path::new("/proc")).as_deref(), Some("proc"));
        assert_eq!(network_file_system(Path::new("/dev/shm")), None);
    }
}
