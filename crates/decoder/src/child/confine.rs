//! Runs in the decoder process: limits what the process can do, before it reads a byte of a stranger's file.
//!
//! The limits are those of the operating system (see setrlimit(2)). Each has a *soft* value, which is enforced, and a *hard*
//! value, up to which the process itself may raise the soft one again.

use std::io;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::limits::Limits;

/// Limit for file descriptors. Standard input, output and error take all numbers below it, so a decoder cannot open anything.
const FILES_MAX: u64 = 3;
/// Seconds between the signal that the processor time is over, which a process can ignore, and the one that kills it.
const GRACE_SECONDS: u64 = 1;
/// The name in process lists. Linux shows no more than these 15 characters.
#[cfg(target_os = "linux")]
const PROCESS_NAME: &std::ffi::CStr = c"calotype-decode";

/// Sets all limits of this process that do not depend on the file, and keeps its work to few threads.
pub(super) fn confine(limits: &Limits) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        rustix::thread::set_name(PROCESS_NAME)?;
        rustix::thread::set_no_new_privs(true)?;
    }
    // No core dump, and no byte written to any file.
    limit(Resource::Core, 0, 0)?;
    limit(Resource::Fsize, 0, 0)?;
    limit(Resource::Nofile, FILES_MAX, FILES_MAX)?;
    limit(Resource::Cpu, limits.cpu_seconds, limits.cpu_seconds + GRACE_SECONDS)?;
    limit_memory(limits.before_header(limits.codec.file_bytes_max), u64::MAX)?;
    // Previews are resampled on this thread alone, because further threads would take address space. The decoder of ordinary JPEGs
    // starts a second thread, for which the limits need no extra room: it takes less than 1 MiB, and if that is refused, the first
    // thread does all the work.
    let single_thread = rayon::ThreadPoolBuilder::new().num_threads(1).use_current_thread();
    single_thread.build_global().map_err(io::Error::other)
}

/// Limits the address space of this process. Other systems than Linux may not support that, which is no error.
pub(super) fn limit_memory(soft: u64, hard: u64) -> io::Result<()> {
    match limit(Resource::As, soft, hard) {
        Err(_) if !cfg!(target_os = "linux") => Ok(()),
        result => result,
    }
}

/// Sets a limit of this process, but never above the one that it was started with. `u64::MAX` stands for no limit.
fn limit(resource: Resource, soft: u64, hard: u64) -> io::Result<()> {
    let inherited = getrlimit(resource).maximum.unwrap_or(u64::MAX);
    let within_inherited = |limit: u64| Some(limit.min(inherited)).filter(|limit| *limit < u64::MAX);
    let limits = Rlimit { current: within_inherited(soft), maximum: within_inherited(hard) };
    Ok(setrlimit(resource, limits)?)
}
