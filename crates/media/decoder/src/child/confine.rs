//! Runs in the decoder process: limits what the process can do, before it reads a byte of a stranger's file.

use std::io;

use crate::limits::Limits;

/// The name in process lists. Linux shows no more than these 15 characters.
const PROCESS_NAME: &std::ffi::CStr = c"calotype-decode";

/// Limits the memory to `bytes`; later calls may raise that up to `bytes_later`. Not every system obeys, so the process also counts
/// what it allocates.
pub(super) fn limit_memory(bytes: u64, bytes_later: u64) -> io::Result<()> {
    platform::process::limit_heap(bytes);
    platform::process::limit_memory(bytes, bytes_later)
}

/// Sets all limits of this process that do not depend on the file, and keeps its work to few threads.
pub(super) fn confine(limits: &Limits) -> io::Result<()> {
    platform::process::confine(PROCESS_NAME, limits.cpu_seconds)?;
    limit_memory(limits.before_header(limits.codec.file_bytes_max), u64::MAX)?;
    // Previews are resampled on this thread alone, because further threads would take address space. The decoder of ordinary JPEGs
    // starts a second thread, for which the limits need no extra room: it takes less than 1 MiB, and if that is refused, the first
    // thread does all the work. A HEIC has threads of its own, for which `Limits::after_header` has room.
    let single_thread = rayon::ThreadPoolBuilder::new().num_threads(1).use_current_thread();
    single_thread.build_global().map_err(io::Error::other)
}
