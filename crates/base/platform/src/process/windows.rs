//! Processes on Windows. Limits are those of a *job*: a group of processes that the system watches.

#![allow(unsafe_code)]

use std::ffi::CStr;
use std::fs::File;
use std::io;
use std::os::windows::io::{AsHandle, AsRawHandle as _, OwnedHandle};
use std::os::windows::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::ptr::{null, null_mut};
use std::sync::LazyLock;

use parking_lot::Mutex;
use windows_sys::Win32::Foundation::{
    ERROR_NOT_ENOUGH_QUOTA, HANDLE, STATUS_ACCESS_VIOLATION, STATUS_NO_MEMORY, STATUS_QUOTA_EXCEEDED,
    STATUS_STACK_BUFFER_OVERRUN, STATUS_STACK_OVERFLOW,
};
use windows_sys::Win32::System::Com::{COINIT_APARTMENTTHREADED, CoInitializeEx};
use windows_sys::Win32::System::JobObjects::{
    AssignProcessToJobObject, CreateJobObjectW, JOB_OBJECT_LIMIT_ACTIVE_PROCESS,
    JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION, JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE,
    JOB_OBJECT_LIMIT_PROCESS_MEMORY, JOB_OBJECT_LIMIT_PROCESS_TIME,
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION as Limits, JobObjectExtendedLimitInformation,
    SetInformationJobObject,
};
use windows_sys::Win32::System::ProcessStatus::{K32GetProcessMemoryInfo, PROCESS_MEMORY_COUNTERS};
use windows_sys::Win32::System::Threading::{
    CREATE_NO_WINDOW, DETACHED_PROCESS, GetCurrentProcess, GetCurrentThread, IDLE_PRIORITY_CLASS,
    OpenProcess, PROCESS_QUERY_LIMITED_INFORMATION, PROCESS_SET_QUOTA, PROCESS_TERMINATE, SetPriorityClass,
    SetThreadPriority, THREAD_PRIORITY_LOWEST, TerminateProcess,
};
use windows_sys::Win32::UI::Shell::ShellExecuteW;
use windows_sys::Win32::UI::WindowsAndMessaging::SW_SHOWNORMAL;

use super::Killed;
use crate::windows::{check, owned, wide};

/// The stack of the main thread on Linux. Windows gives it 1 or 2 MiB.
const MAIN_STACK_BYTES: usize = 8 << 20;
/// Windows counts time in steps of 100 ns.
const TICKS_PER_SECOND: u64 = 10_000_000;

/// Runs the work of `main`, with a stack and a terminal like those on other systems.
pub fn run_main<T: Send + 'static>(main: fn() -> T) -> T {
    crate::tty::prepare();
    let thread = std::thread::Builder::new().name("main".to_owned()).stack_size(MAIN_STACK_BYTES).spawn(main);
    thread
        .expect("a first thread can be started")
        .join()
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Starts calotype as a worker: without an environment, and out of reach of the terminal.
pub fn own_child(program: &Path) -> Command {
    let mut command = Command::new(program);
    // Some libraries of the system do not load without this variable.
    let system_root = std::env::var_os("SystemRoot").map(|folder| ("SystemRoot", folder));
    command.env_clear().envs(system_root).creation_flags(DETACHED_PROCESS);
    command
}

/// Keeps Ctrl-C at the terminal from reaching a child, so that this process decides when it ends. It opens no window.
pub fn shield_from_terminal(command: &mut Command) {
    command.creation_flags(CREATE_NO_WINDOW);
}

/// Has the system end a child when this process ends, however it does. The system may refuse that, which is no error.
pub fn end_with_this_process(child_id: Option<u32>) {
    static CHILDREN: LazyLock<io::Result<Job>> = LazyLock::new(|| {
        let mut job = Job::new()?;
        job.limit(JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE, |_| {})?;
        Ok(job)
    });
    let (Ok(job), Some(id)) = (&*CHILDREN, child_id) else { return };
    // SAFETY: the handle is new.
    if let Ok(child) = unsafe { owned(OpenProcess(PROCESS_SET_QUOTA | PROCESS_TERMINATE, 0, id)) } {
        let _ = job.add(child.as_raw_handle());
    }
}

/// The size of a pipe is fixed when it is made.
pub fn enlarge_pipe(_pipe: &impl AsHandle, _bytes: usize) {}

/// Standard output as a plain file. Rust's own would buffer line by line.
pub fn unbuffered_stdout() -> io::Result<File> {
    Ok(File::from(io::stdout().as_handle().try_clone_to_owned()?))
}

/// Asks a process of calotype to end in an orderly way.
pub fn ask_to_end(process_id: u32) -> io::Result<()> {
    crate::signals::ask_to_end(process_id)
}

pub(super) fn kill(process_id: u32) {
    // SAFETY: the handle is new, and open during the call.
    let _ = unsafe {
        owned(OpenProcess(PROCESS_TERMINATE, 0, process_id))
            .map(|process| TerminateProcess(process.as_raw_handle(), 1))
    };
}

/// Bytes that a process has committed.
pub(super) fn memory_of(process_id: u32) -> Option<u64> {
    // SAFETY: the handle is new.
    let process = unsafe { owned(OpenProcess(PROCESS_QUERY_LIMITED_INFORMATION, 0, process_id)) }.ok()?;
    let mut counters = PROCESS_MEMORY_COUNTERS::default();
    let len = size_of_val(&counters) as u32;
    // SAFETY: the handle is open, and the counters are as long as is said.
    check(unsafe { K32GetProcessMemoryInfo(process.as_raw_handle(), &raw mut counters, len) }).ok()?;
    Some(counters.PagefileUsage as u64)
}

/// `None` if the process ended by itself.
pub fn why_killed(status: ExitStatus) -> Option<Killed> {
    match status.code()? {
        code if code == STATUS_QUOTA_EXCEEDED || code == ERROR_NOT_ENOUGH_QUOTA.cast_signed() => {
            Some(Killed::Time)
        }
        // The first is the code of `abort`, in which a refused allocation ends.
        STATUS_STACK_BUFFER_OVERRUN | STATUS_STACK_OVERFLOW | STATUS_NO_MEMORY | STATUS_ACCESS_VIOLATION => {
            Some(Killed::Memory)
        }
        // The codes of the system's exceptions have the highest bit set.
        code if code < 0 => Some(Killed::Otherwise(format!("exception {code:#x}"))),
        _ => None,
    }
}

/// Gives the calling thread a low priority, if the system grants it.
pub fn lower_this_thread() {
    // SAFETY: the calls have no conditions.
    unsafe { SetThreadPriority(GetCurrentThread(), THREAD_PRIORITY_LOWEST) };
}

/// Gives the lowest priority to this process, which has one thread yet, and to the threads that it will start.
pub fn lower_this_process() {
    // SAFETY: the calls have no conditions.
    unsafe { SetPriorityClass(GetCurrentProcess(), IDLE_PRIORITY_CLASS) };
}

/// Windows has no limit on open files that could be reached.
pub fn open_files_max() -> Option<u64> {
    None
}

/// Does nothing; see [`open_files_max`].
pub fn allow_open_files(_wanted: u64) -> io::Result<()> {
    Ok(())
}

/// Always `false`: a console of Windows suspends no process.
pub fn is_suspended(_process_id: u32) -> bool {
    false
}

/// Whether a window that is opened can be seen.
pub fn has_screen() -> bool {
    std::env::var_os("SSH_CONNECTION").is_none()
}

/// Shows a file in the application that the user has chosen for its kind.
pub async fn show_file(path: &Path) -> io::Result<()> {
    let name = wide(path);
    // SAFETY: the name ends with a zero. The shell's extensions need COM on the thread.
    let open = move || unsafe {
        CoInitializeEx(null(), COINIT_APARTMENTTHREADED.cast_unsigned());
        // Numbers up to 32 mean a failure.
        check(
            (ShellExecuteW(null_mut(), null(), name.as_ptr(), null(), null(), SW_SHOWNORMAL).addr() > 32)
                .into(),
        )
    };
    let shown = tokio::task::spawn_blocking(open).await?;
    shown.map_err(|error| io::Error::other(format!("Windows could not show {}: {error}", path.display())))
}

/// Like [`show_file`], but nobody waits for it, and it outlives Ctrl-C. Needs a tokio runtime.
pub fn start_showing_file(path: &Path) {
    let path = path.to_owned();
    tokio::spawn(async move { show_file(&path).await });
}

/// From now on this process starts no other, and ends after `cpu_seconds` of processor time. It can still open files.
pub fn confine(_name: &CStr, cpu_seconds: u64) -> io::Result<()> {
    // Without the last flag, a crash would wait for somebody to close a window.
    let flags = JOB_OBJECT_LIMIT_PROCESS_TIME
        | JOB_OBJECT_LIMIT_ACTIVE_PROCESS
        | JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION;
    limit_this_process(flags, |limits| {
        let ticks = i64::try_from(cpu_seconds.saturating_mul(TICKS_PER_SECOND)).unwrap_or(i64::MAX);
        limits.BasicLimitInformation.PerProcessUserTimeLimit = ticks;
        limits.BasicLimitInformation.ActiveProcessLimit = 1;
    })
}

/// Limits the memory that this process has committed to `soft` bytes. Windows has no limit that the process could not raise.
pub fn limit_memory(soft: u64, _hard: u64) -> io::Result<()> {
    let bytes = usize::try_from(soft).unwrap_or(usize::MAX).min(isize::MAX.cast_unsigned());
    limit_this_process(JOB_OBJECT_LIMIT_PROCESS_MEMORY, |limits| limits.ProcessMemoryLimit = bytes)
}

fn limit_this_process(flags: u32, change: impl FnOnce(&mut Limits)) -> io::Result<()> {
    static OWN_JOB: Mutex<Option<Job>> = Mutex::new(None);
    let mut own_job = OWN_JOB.lock();
    let job = match &mut *own_job {
        Some(job) => job,
        None => {
            let job = Job::new()?;
            // SAFETY: the call has no conditions.
            job.add(unsafe { GetCurrentProcess() })?;
            own_job.insert(job)
        }
    };
    job.limit(flags, change)
}

struct Job {
    handle: OwnedHandle,
    /// They can only be set all at once.
    limits: Limits,
}

impl Job {
    fn new() -> io::Result<Job> {
        // SAFETY: the handle is new.
        Ok(Job { handle: unsafe { owned(CreateJobObjectW(null(), null())) }?, limits: Limits::default() })
    }

    fn add(&self, process: HANDLE) -> io::Result<()> {
        // SAFETY: the job is open, and the system checks the other handle.
        check(unsafe { AssignProcessToJobObject(self.handle.as_raw_handle(), process) })
    }

    /// Adds limits: `flags` say which, and `change` sets their values.
    fn limit(&mut self, flags: u32, change: impl FnOnce(&mut Limits)) -> io::Result<()> {
        self.limits.BasicLimitInformation.LimitFlags |= flags;
        change(&mut self.limits);
        let (limits, len) = ((&raw const self.limits).cast(), size_of::<Limits>() as u32);
        // SAFETY: the limits are of the kind and length that is said.
        check(unsafe {
            SetInformationJobObject(
                self.handle.as_raw_handle(),
                JobObjectExtendedLimitInformation,
                limits,
                len,
            )
        })
    }
}
