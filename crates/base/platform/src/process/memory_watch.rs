//! Bounds the memory of a child that cannot limit itself, such as ffmpeg, by looking at it often.
//!
//! The systems' own limits do not serve: macOS has none, and those of Linux also count the unused stack of each thread, so what a
//! film needs would depend on the number of processors.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use super::system::{kill, memory_of};

/// The child can exceed its limit by what it fills in this time.
const INTERVAL: Duration = Duration::from_millis(20);

/// Kills a child that takes too much memory. Drop it when the child has ended, since another process may get its number.
pub struct MemoryWatch {
    has_killed: Arc<AtomicBool>,
    /// The watching thread ends when this is dropped.
    _watching: mpsc::Sender<()>,
}

impl MemoryWatch {
    /// Fails if no thread can be started.
    pub fn start(child_id: u32, bytes_max: u64) -> io::Result<MemoryWatch> {
        let (watching, dropped) = mpsc::channel();
        let has_killed = Arc::new(AtomicBool::new(false));
        let watch = MemoryWatch { has_killed: has_killed.clone(), _watching: watching };
        std::thread::Builder::new().name("memory watch".to_owned()).spawn(move || {
            while dropped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if memory_of(child_id).is_some_and(|bytes| bytes > bytes_max) {
                    has_killed.store(true, SeqCst);
                    return kill(child_id);
                }
            }
        })?;
        Ok(watch)
    }

    /// Whether the child went past its limit.
    pub fn has_killed(&self) -> bool {
        self.has_killed.load(SeqCst)
    }
}

#[cfg(test)]
mod tests {
    use std::process::{Command, Stdio};

    use super::*;

    const WORKER: &str = "CALOTYPE_TEST_WATCHED";
    const MIB: usize = 1 << 20;

    /// The test runs itself as a child, which fills 200 blocks of 1 MiB and keeps them for some seconds.
    #[test]
    fn a_child_is_killed_above_its_limit_and_only_there() {
        if let Ok(seconds) = std::env::var(WORKER) {
            let _kept = std::hint::black_box(vec![vec![1_u8; MIB]; 200]);
            return std::thread::sleep(Duration::from_secs(seconds.parse().unwrap()));
        }
        for (mib_max, seconds, is_killed) in [(100, "60", true), (400, "1", false)] {
            let mut command = Command::new(std::env::current_exe().unwrap());
            command.env(WORKER, seconds).arg("a_child_is_killed_above").stdout(Stdio::null());
            let mut child = command.spawn().unwrap();
            let watch = MemoryWatch::start(child.id(), (mib_max * MIB) as u64).unwrap();
            let status = child.wait().unwrap();
            assert_eq!((watch.has_killed(), status.success()), (is_killed, !is_killed), "{status}");
        }
    }
}
