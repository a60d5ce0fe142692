//! This process and its children: starting, ending, priority, open files.

#[cfg(unix)]
mod confine;
mod heap;
mod memory;
mod memory_watch;
mod programs;
#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;
mod tied;

use std::io;
use std::path::PathBuf;

#[cfg(unix)]
pub use confine::{confine, limit_memory};
pub use heap::{CountingAllocator, limit_heap, release_free_memory, return_large_blocks};
pub use memory::Memory;
pub use memory_watch::MemoryWatch;
pub use programs::{installed_program, is_installed};
pub use system::*;
#[cfg(unix)]
pub(crate) use tied::between_starts;
pub use tied::{Tied, start_tied, start_tied_async};

/// A path that starts the running program once more. On Linux it does so even if an update has replaced the program's file.
pub fn own_program() -> io::Result<PathBuf> {
    if cfg!(target_os = "linux") { Ok(PathBuf::from("/proc/self/exe")) } else { std::env::current_exe() }
}

/// Why the system ended a process.
pub enum Killed {
    /// It used up the processor time of [`confine`].
    Time,
    /// It used up the memory of [`limit_memory`].
    Memory,
    /// For another reason, here in words.
    Otherwise(String),
}

/// Tells systemd that the service has started. Without a service manager this does nothing.
pub fn report_service_ready() -> io::Result<()> {
    #[cfg(target_os = "linux")]
    sd_notify::notify(&[sd_notify::NotifyState::Ready])?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const WORKER: &str = "CALOTYPE_TEST_WORKER";

    /// The test runs itself as a worker, which is confined and then aborts, as it would for a refused allocation.
    #[test]
    fn a_worker_that_aborts_has_used_up_its_memory() {
        if std::env::var_os(WORKER).is_some() {
            if confine(c"worker", 60).and_then(|()| limit_memory(1 << 40, u64::MAX)).is_ok() {
                std::process::abort();
            }
            return;
        }
        let mut command = own_child(&std::env::current_exe().unwrap());
        command.env(WORKER, "1").arg("a_worker_that_aborts").stdout(std::process::Stdio::null());
        let mut worker = command.spawn().unwrap();
        end_with_this_process(Some(worker.id()));
        let status = worker.wait().unwrap();
        assert!(matches!(why_killed(status), Some(Killed::Memory)), "{status}");
    }
}
