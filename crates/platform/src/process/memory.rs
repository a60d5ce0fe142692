//! Tells how much memory this process took at most. A decoder process reports that with each picture.

use std::fs::File;
use std::os::unix::fs::FileExt as _;

/// Tells how much memory a process takes, from `/proc` (see proc(5)). Other systems than Linux do not tell.
pub struct Memory(Option<File>);

impl Memory {
    /// Opens the file for this process. A decoder must do so before it limits itself, because it cannot open files afterwards.
    pub fn of_this_process() -> Memory {
        Memory(File::open("/proc/self/status").ok())
    }

    /// The most memory that the process had at one time, in bytes (`VmHWM`).
    pub fn peak(&self) -> Option<u64> {
        let mut text = [0; 4096];
        let len = self.0.as_ref()?.read_at(&mut text, 0).ok()?;
        let text = std::str::from_utf8(&text[..len]).ok()?;
        let line = text.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
        let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
        Some(kib * 1024)
    }
}
