//! One sync for many new files. For small ones it takes a fraction of the time of a sync each.

use std::fs::File;
use std::path::Path;

/// A file system that can be synced as a whole. Make it before the files are written: it hears only of failures since then.
#[cfg_attr(not(target_os = "linux"), allow(dead_code))]
pub struct SharedSync(File);

#[cfg(target_os = "linux")]
impl SharedSync {
    /// ext4, XFS and Btrfs, by `linux/magic.h`. Through FUSE and networks the call may not reach the disk.
    const SYSTEMS: [u64; 3] = [0xef53, 0x5846_5342, 0x9123_683e];
    /// It also waits for what other programs have written, so it is not used while more KiB than this wait for any disk.
    const UNWRITTEN_KIB_MAX: u64 = 256 << 10;

    /// `None` where it would be less sure than a sync of each file, or may take long.
    pub fn of(folder: &Path) -> Option<SharedSync> {
        let folder = File::open(folder).ok()?;
        let system = rustix::fs::fstatfs(&folder).ok()?.f_type as u64 & 0xffff_ffff;
        let memory = std::fs::read_to_string("/proc/meminfo").ok()?;
        Self::suits(system, rustix::system::uname().release().to_str().ok()?, &memory)?
            .then_some(SharedSync(folder))
    }

    fn suits(system: u64, kernel: &str, memory: &str) -> Option<bool> {
        let mut version = kernel.split(['.', '-']).map(|number| number.parse::<u32>().ok());
        let kib = |name: &str| {
            memory.split_whitespace().skip_while(|word| *word != name).nth(1)?.parse::<u64>().ok()
        };
        // Before Linux 5.17, syncfs(2) does not report all failures.
        let reports_failures = (version.next()??, version.next()??) >= (5, 17);
        let is_quick = kib("Dirty:")? + kib("Writeback:")? <= Self::UNWRITTEN_KIB_MAX;
        Some(Self::SYSTEMS.contains(&system) && reports_failures && is_quick)
    }

    /// Returns whether all these files are on the disk now. If not, a sync of each tells which has failed.
    pub fn sync<'a>(self, mut files: impl Iterator<Item = &'a File>) -> bool {
        let device = |file: &File| super::open_file_id(file).ok().map(|(device, _)| device);
        device(&self.0).is_some_and(|own| files.all(|file| device(file) == Some(own)))
            && rustix::fs::syncfs(&self.0).is_ok()
            // This empties the drive's own cache once more, after the last blocks that syncfs(2) writes.
            && self.0.sync_all().is_ok()
    }
}

#[cfg(not(target_os = "linux"))]
impl SharedSync {
    /// Only Linux has it.
    pub fn of(_folder: &Path) -> Option<SharedSync> {
        None
    }

    /// Returns whether all these files are on the disk now.
    pub fn sync<'a>(self, _files: impl Iterator<Item = &'a File>) -> bool {
        false
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn it_is_used_only_where_it_is_sure_and_quick() {
        let suits = |system, kernel, dirty: u64| {
            SharedSync::suits(system, kernel, &format!("Dirty: {dirty} kB\nWriteback: 1 kB\n")) == Some(true)
        };
        let (ext4, fuse, most) = (0xef53, 0x6573_5546, SharedSync::UNWRITTEN_KIB_MAX);
        assert!(suits(ext4, "5.17.0-63-generic", most - 1) && suits(ext4, "6.1-rc2", 0));
        assert!(!suits(ext4, "5.17.0", most) && !suits(ext4, "5.16.9", 0) && !suits(fuse, "6.1.0", 0));
    }

    #[test]
    fn it_does_not_answer_for_a_file_on_another_disk() {
        let dir = tempfile::tempdir().unwrap();
        let syncs = |file: File| SharedSync(File::open(dir.path()).unwrap()).sync([&file].into_iter());
        assert!(syncs(File::create(dir.path().join("own")).unwrap()));
        assert!(!syncs(File::open("/proc/meminfo").unwrap()));
    }
}
