//! Tells how much memory this process took at most. A decoder process reports that with each picture.

use std::fs::File;
use std::io::{Read as _, Seek as _};

/// Tells how much memory a process takes, from `/proc` (see proc(5)). Other systems than Linux do not tell.
pub struct Memory(Option<File>);

impl Memory {
    /// Opens the file for this process. A decoder must do so before it limits itself, because it cannot open files afterwards.
    pub fn of_this_process() -> Memory {
        Memory(cfg!(target_os = "linux").then(|| File::open("/proc/self/status").ok()).flatten())
    }

    /// The most memory that the process had at one time, in bytes (`VmHWM`).
    pub fn peak(&self) -> Option<u64> {
        let mut text = [0; 4096];
        let mut file = self.0.as_ref()?;
        let len = file.rewind().and_then(|()| file.read(&mut text)).ok()?;
        bytes_in_status(std::str::from_utf8(&text[..len]).ok()?, "VmHWM:")
    }
}

/// The size that follows `label` in the text of `/proc/PID/status`.
pub(super) fn bytes_in_status(text: &str, label: &str) -> Option<u64> {
    let line = text.lines().find_map(|line| line.strip_prefix(label))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kib * 1024)
}
