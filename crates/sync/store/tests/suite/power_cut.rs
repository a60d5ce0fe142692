//! Power cuts on a real file system: what is below the kernel's cache must hold all that was acknowledged.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::common::{noise, reopen};
use crate::torn::{batch_of, batches_in};
use store::{Blobs, Db};

/// Bytes of the disk that is copied at each acknowledgement.
const DISK_BYTES: u64 = 24 * 1024 * 1024;
/// Number of times that this disk is copied.
const POWER_CUTS: u64 = 6;

/// A file system whose disk is a file. What is in that file is on the disk, and nothing else is.
struct Disk {
    dir: tempfile::TempDir,
}

impl Disk {
    fn file(&self) -> PathBuf {
        self.dir.path().join("disk")
    }

    /// Mounts the disk. If this process may not mount, prints the reason and returns `None`.
    fn mount(&self) -> Option<Mounted> {
        let at = tempfile::tempdir_in(self.dir.path()).unwrap();
        let disk = self.file();
        run("mount", &["-o", "loop", disk.to_str()?, at.path().to_str()?]).then_some(Mounted { at: Some(at) })
    }
}

struct Mounted {
    at: Option<tempfile::TempDir>,
}

impl Mounted {
    fn home(&self) -> PathBuf {
        self.at.as_ref().unwrap().path().join("home")
    }
}

impl Drop for Mounted {
    fn drop(&mut self) {
        let at = self.at.take().unwrap();
        run("umount", &["-l", at.path().to_str().unwrap()]);
    }
}

fn run(program: &str, args: &[&str]) -> bool {
    let _alone = crate::common::run_alone();
    let output = match Command::new(program).args(args).output() {
        Ok(output) => output,
        Err(e) => {
            crate::skip::skip(&format!("{program}: {e}"));
            return false;
        }
    };
    if !output.status.success() {
        crate::skip::skip(&format!("{program}: {}", String::from_utf8_lossy(&output.stderr).trim()));
    }
    output.status.success()
}

/// The power fails right after an acknowledgement. To test this the disk is copied at that moment, below the kernel's
/// cache. If a batch or an image was acknowledged before it was synced, it is missing in the copy.
#[test]
fn what_is_acknowledged_is_on_the_disk_itself() {
    let disk = Disk { dir: tempfile::tempdir().unwrap() };
    fs::File::create(disk.file()).unwrap().set_len(DISK_BYTES).unwrap();
    if !run("mke2fs", &["-q", "-F", "-t", "ext4", disk.file().to_str().unwrap()]) {
        return;
    }
    let Some(mounted) = disk.mount() else { return };
    let image = |batch: u64| noise(batch + 1_000_000, 5000);
    let mut copies = Vec::new();
    {
        let home = reopen(&mounted.home());
        let (db, blobs) = (Db::open(&home).unwrap().0, Blobs::open(&home));
        for batch in 0..POWER_CUTS {
            blobs.import(&image(batch)).unwrap();
            db.commit_wait(batch_of(batch)).unwrap();
            let copy = Disk { dir: tempfile::tempdir().unwrap() };
            fs::copy(disk.file(), copy.file()).unwrap();
            copies.push(copy);
        }
    }
    for (batch, copy) in (0..).zip(copies) {
        let mounted = copy.mount().expect("the first one could be mounted");
        let found = batches_in(&mounted.home());
        assert!(found > batch, "batch {batch} was acknowledged, {found} are on the disk");
        let blobs = Blobs::open(&reopen(&mounted.home()));
        for batch in 0..=batch {
            let hash = *blake3::hash(&image(batch)).as_bytes();
            assert_eq!(blobs.read(&hash).unwrap(), image(batch), "image {batch}");
        }
    }
}
