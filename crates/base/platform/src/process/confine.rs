//! Limits what this process can do, before it reads a stranger's file.
//!
//! The limits are those of setrlimit(2). Each has a *soft* value, which is enforced, and a *hard* value, up to which the process
//! itself may raise the soft one again.

use std::ffi::CStr;
use std::io;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Limit for file descriptors. Standard input, output and error take all numbers below it, so nothing can be opened.
const FILES_MAX: u64 = 3;
/// Seconds between the signal that the processor time is over, which a process can ignore, and the one that kills it.
const GRACE_SECONDS: u64 = 1;

/// From now on this process opens and writes no file, gains no rights, and ends after `cpu_seconds` of processor time. `name` is
/// its name in process lists, of which Linux shows 15 characters.
pub fn confine(name: &CStr, cpu_seconds: u64) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    {
        rustix::thread::set_name(name)?;
        rustix::thread::set_no_new_privs(true)?;
    }
    #[cfg(not(target_os = "linux"))]
    let _ = name;
    // No core dump, and no byte written to any file.
    limit(Resource::Core, 0, 0)?;
    limit(Resource::Fsize, 0, 0)?;
    limit(Resource::Nofile, FILES_MAX, FILES_MAX)?;
    limit(Resource::Cpu, cpu_seconds, cpu_seconds + GRACE_SECONDS)
}

/// Limits the address space of this process. Other systems than Linux may not support that, which is no error.
pub fn limit_memory(soft: u64, hard: u64) -> io::Result<()> {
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
