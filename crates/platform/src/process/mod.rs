//! This process and its children: starting, ending, priority, open files.

mod confine;
mod memory;

use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::path::PathBuf;
use std::process::{Command, ExitStatus};

use rustix::process::{Pid, Resource, Rlimit, Signal, getrlimit, setrlimit};

pub use confine::{confine, limit_memory};
pub use memory::Memory;

/// The program that shows a file in the application that the user has chosen for its kind.
pub const VIEWER: &str = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };

/// A path that starts the running program once more. On Linux it does so even if an update has replaced the program's file.
pub fn own_program() -> io::Result<PathBuf> {
    if cfg!(target_os = "linux") { Ok(PathBuf::from("/proc/self/exe")) } else { std::env::current_exe() }
}

/// Keeps Ctrl-C and Ctrl-Z at the terminal from reaching a child, so that this process decides when it ends.
pub fn shield_from_terminal(command: &mut Command) {
    command.process_group(0);
}

/// Lets a pipe hold this many bytes. The system may refuse that, which is no error.
pub fn enlarge_pipe(pipe: &impl AsFd, bytes: usize) {
    #[cfg(target_os = "linux")]
    let _ = rustix::pipe::fcntl_setpipe_size(pipe, bytes);
    #[cfg(not(target_os = "linux"))]
    let _ = (pipe, bytes);
}

/// Standard output as a plain file. Rust's own would buffer line by line.
pub fn unbuffered_stdout() -> io::Result<File> {
    Ok(File::from(io::stdout().as_fd().try_clone_to_owned()?))
}

/// Asks a process to end in an orderly way.
pub fn ask_to_end(process_id: u32) -> io::Result<()> {
    let pid = Pid::from_raw(process_id.cast_signed()).ok_or(io::ErrorKind::InvalidInput)?;
    Ok(rustix::process::kill_process(pid, Signal::TERM)?)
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

/// `None` if the process ended by itself.
pub fn why_killed(status: ExitStatus) -> Option<Killed> {
    let signal = status.signal()?;
    Some(match Signal::from_named_raw(signal) {
        Some(Signal::XCPU) => Killed::Time,
        // A refused allocation aborts the process. A stack that cannot grow ends in a segmentation fault.
        Some(Signal::ABORT | Signal::SEGV) => Killed::Memory,
        _ => Killed::Otherwise(format!("signal {signal}")),
    })
}

/// Gives the calling thread the lowest priority, if the system grants it.
pub fn lower_this_thread() {
    let _ = rustix::process::nice(19);
}

/// How many files this process may have open; `None` if there is no limit.
pub fn open_files_max() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// Raises the limit on open files to `wanted`, or as far as the system allows. It never lowers it.
pub fn allow_open_files(wanted: u64) -> io::Result<()> {
    let limit = getrlimit(Resource::Nofile);
    let wanted = wanted.min(limit.maximum.unwrap_or(u64::MAX));
    if limit.current.is_some_and(|current| current < wanted) {
        setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), ..limit })?;
    }
    Ok(())
}

/// Tells systemd that the service has started. Without a service manager this does nothing.
pub fn report_service_ready() -> io::Result<()> {
    sd_notify::notify(&[sd_notify::NotifyState::Ready])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_of_an_end_is_told() {
        let end = |script| why_killed(Command::new("sh").args(["-c", script]).status().unwrap());
        assert!(end("exit 3").is_none());
        assert!(matches!(end("ulimit -c 0; kill -XCPU $$"), Some(Killed::Time)));
        assert!(matches!(end("ulimit -c 0; kill -ABRT $$"), Some(Killed::Memory)));
        assert!(matches!(end("kill -KILL $$"), Some(Killed::Otherwise(how)) if how == "signal 9"));
    }
}
