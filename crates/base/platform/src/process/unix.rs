//! Processes on Unix.

use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};

use rustix::process::{Pid, Resource, Rlimit, Signal, getrlimit, setrlimit};

use super::Killed;

/// The program that shows a file in the application that the user has chosen for its kind.
const VIEWER: &str = if cfg!(target_os = "macos") { "open" } else { "xdg-open" };

/// Runs the work of `main`.
pub fn run_main<T: Send + 'static>(main: fn() -> T) -> T {
    main()
}

/// Starts calotype as a worker: without an environment, and out of reach of the terminal.
pub fn own_child(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.arg0("calotype").env_clear();
    shield_from_terminal(&mut command);
    command
}

/// Does nothing: here a child ends when it finds its pipes closed.
pub fn end_with_this_process(_child_id: Option<u32>) {}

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

pub(super) fn kill(process_id: u32) {
    let _ =
        Pid::from_raw(process_id.cast_signed()).map(|pid| rustix::process::kill_process(pid, Signal::KILL));
}

/// Bytes that a process has filled, also if they are swapped out.
#[cfg(not(target_os = "macos"))]
pub(super) fn memory_of(process_id: u32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{process_id}/status")).ok()?;
    let bytes = |label| super::memory::bytes_in_status(&status, label);
    Some(bytes("VmRSS:")? + bytes("VmSwap:").unwrap_or(0))
}

/// Bytes that a process has filled, also if they are compressed or swapped out.
#[cfg(target_os = "macos")]
#[allow(unsafe_code)]
pub(super) fn memory_of(process_id: u32) -> Option<u64> {
    // SAFETY: the structure has only numbers, and is of the version that is asked for. The call wants a pointer to it, whatever its
    // declaration says: see libproc.h.
    unsafe {
        let mut usage: libc::rusage_info_v0 = std::mem::zeroed();
        let failed =
            libc::proc_pid_rusage(process_id.cast_signed(), libc::RUSAGE_INFO_V0, (&raw mut usage).cast());
        (failed == 0).then_some(usage.ri_phys_footprint)
    }
}

/// Whether a process is stopped, by Ctrl-Z or by a signal. `false` if that cannot be found out.
#[cfg(not(target_os = "macos"))]
pub fn is_suspended(process_id: u32) -> bool {
    let status = std::fs::read_to_string(format!("/proc/{process_id}/status")).unwrap_or_default();
    let state = status.lines().find_map(|line| line.strip_prefix("State:"));
    state.is_some_and(|state| state.trim_start().starts_with('T'))
}

/// Whether a process is stopped, by Ctrl-Z or by a signal. `false` if that cannot be found out.
#[cfg(target_os = "macos")]
#[allow(unsafe_code)]
pub fn is_suspended(process_id: u32) -> bool {
    let size = size_of::<libc::proc_bsdinfo>() as libc::c_int;
    // SAFETY: the structure has only numbers, and the call is told its size.
    unsafe {
        let mut about: libc::proc_bsdinfo = std::mem::zeroed();
        let written = libc::proc_pidinfo(
            process_id.cast_signed(),
            libc::PROC_PIDTBSDINFO,
            0,
            (&raw mut about).cast(),
            size,
        );
        written == size && about.pbi_status == libc::SSTOP
    }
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

/// Gives the calling thread a low priority, if the system grants it.
pub fn lower_this_thread() {
    // Only on Linux does `nice` concern one thread. Elsewhere it would lower the whole process, for good.
    #[cfg(target_os = "linux")]
    lower_this_process();
    // The class below this one may get no time at all while the battery is spared.
    #[cfg(target_os = "macos")]
    #[allow(unsafe_code)]
    // SAFETY: the call has no conditions.
    unsafe {
        libc::pthread_set_qos_class_self_np(libc::qos_class_t::QOS_CLASS_UTILITY, 0);
    }
}

/// Gives the lowest priority to this process, which has one thread yet, and to the threads that it will start.
pub fn lower_this_process() {
    let _ = rustix::process::nice(19);
}

/// How many files this process may have open; `None` if there is no limit.
pub fn open_files_max() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// Raises the limit on open files to `wanted`, or as far as the system allows. It never lowers it.
pub fn allow_open_files(wanted: u64) -> io::Result<()> {
    /// macOS may name no highest limit, and still refuse one above its `OPEN_MAX`: see its setrlimit(2).
    const OPEN_MAX: u64 = 10_240;
    let limit = getrlimit(Resource::Nofile);
    let raise = |wanted: u64| match wanted.min(limit.maximum.unwrap_or(u64::MAX)) {
        wanted if limit.current.is_none_or(|current| current >= wanted) => Ok(()),
        wanted => setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), ..limit }),
    };
    Ok(raise(wanted).or_else(|_| raise(wanted.min(OPEN_MAX)))?)
}

/// Whether a window that is opened can be seen. Without a screen, xdg-open would start a browser within the terminal.
pub fn has_screen() -> bool {
    let is_set = |name| crate::surroundings::variable(name).is_some_and(|value| !value.is_empty());
    cfg!(target_os = "macos") || is_set("DISPLAY") || is_set("WAYLAND_DISPLAY")
}

fn viewer(path: &Path) -> tokio::process::Command {
    let mut viewer = tokio::process::Command::new(VIEWER);
    viewer.arg(path).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    viewer
}

/// Shows a file in the application that the user has chosen for its kind.
pub async fn show_file(path: &Path) -> io::Result<()> {
    match viewer(path).status().await {
        Ok(status) if status.success() => Ok(()),
        Ok(_) => Err(io::Error::other(format!("{VIEWER} could not show {}", path.display()))),
        Err(error) => Err(io::Error::other(format!("cannot start {VIEWER}: {error}"))),
    }
}

/// Like [`show_file`], but nobody waits for it, and it outlives Ctrl-C. Needs a tokio runtime.
pub fn start_showing_file(path: &Path) {
    let mut viewer = viewer(path);
    shield_from_terminal(viewer.as_std_mut());
    // It may run as long as the application does. tokio collects its exit status.
    let _ = viewer.spawn();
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
