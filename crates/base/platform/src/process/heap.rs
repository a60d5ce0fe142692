//! Limits the memory of this process by counting what it allocates. This works where the system sets no limit: on macOS, and in
//! emulators. It does not see stacks, nor what C code takes.

#![allow(unsafe_code)]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::atomic::AtomicIsize;
use std::sync::atomic::Ordering::Relaxed;

/// The value of [`LIMIT`] in a process that does not count.
const NOT_COUNTING: isize = -1;

static LIMIT: AtomicIsize = AtomicIsize::new(NOT_COUNTING);
/// Bytes allocated less bytes freed, since the first [`limit_heap`]. Freeing what is older can make it negative.
static USED: AtomicIsize = AtomicIsize::new(0);

/// From now on an allocation is refused if all since the first call would take more than `bytes`. The program's
/// `#[global_allocator]` must be [`CountingAllocator`].
pub fn limit_heap(bytes: u64) {
    LIMIT.store(isize::try_from(bytes).unwrap_or(isize::MAX), Relaxed);
}

/// Gives freed memory back to the system. Only glibc needs to be asked: it keeps all that lies below a block still in use.
pub fn release_free_memory() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    glibc::malloc_trim(0);
}

/// For a process that runs for long: blocks of some megabytes go back to the system as soon as they are freed. By itself glibc
/// comes to keep up to 64 MiB for each thread.
pub fn return_large_blocks() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    for (option, mebibytes) in [(glibc::M_MMAP_THRESHOLD, 2), (glibc::M_TRIM_THRESHOLD, 4)] {
        glibc::mallopt(option, mebibytes << 20);
    }
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod glibc {
    use std::ffi::c_int;

    pub(super) const M_TRIM_THRESHOLD: c_int = -1;
    pub(super) const M_MMAP_THRESHOLD: c_int = -3;

    // SAFETY: as malloc.h declares them. Both take the allocator's locks.
    unsafe extern "C" {
        pub(super) safe fn malloc_trim(pad: usize) -> c_int;
        pub(super) safe fn mallopt(option: c_int, value: c_int) -> c_int;
    }
}

/// The system's allocator, which obeys [`limit_heap`]. Before that is called, it only reads one number more.
pub struct CountingAllocator;

/// Calls `allocate` if the heap may grow by these bytes, and counts them if that succeeds.
#[inline]
fn counted(growth: isize, allocate: impl FnOnce() -> *mut u8) -> *mut u8 {
    let limit = LIMIT.load(Relaxed);
    if limit == NOT_COUNTING {
        return allocate();
    }
    let grown = |used: isize| used.checked_add(growth).filter(|sum| growth <= 0 || *sum <= limit);
    if USED.try_update(Relaxed, Relaxed, grown).is_err() {
        return std::ptr::null_mut();
    }
    let block = allocate();
    if block.is_null() {
        USED.fetch_sub(growth, Relaxed);
    }
    block
}

// SAFETY: each call is either refused with a null pointer or passed on as it is. No size is above `isize::MAX`.
unsafe impl GlobalAlloc for CountingAllocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        counted(layout.size().cast_signed(), || unsafe { System.alloc(layout) })
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        counted(layout.size().cast_signed(), || unsafe { System.alloc_zeroed(layout) })
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        let growth = new_size.cast_signed() - layout.size().cast_signed();
        counted(growth, || unsafe { System.realloc(block, layout, new_size) })
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if LIMIT.load(Relaxed) != NOT_COUNTING {
            USED.fetch_sub(layout.size().cast_signed(), Relaxed);
        }
        unsafe { System.dealloc(block, layout) }
    }
}

#[cfg(test)]
mod tests {
    use std::hint::black_box;

    use super::*;
    use crate::process::{Killed, confine, why_killed};

    #[global_allocator]
    static ALLOCATOR: CountingAllocator = CountingAllocator;

    const WORKER: &str = "CALOTYPE_TEST_HEAP";
    const MIB: usize = 1 << 20;

    fn use_up_the_heap() {
        let room_for = |bytes: usize| {
            let mut block = Vec::<u8>::new();
            block.try_reserve_exact(bytes).ok().map(|()| black_box(block))
        };
        limit_heap(64 * MIB as u64);
        assert!(room_for(65 * MIB).is_none());
        assert!((0..10).all(|_| room_for(63 * MIB).is_some()), "what is freed counts no more");
        let mut held = room_for(40 * MIB).unwrap();
        assert!(room_for(40 * MIB).is_none());
        assert!(held.try_reserve_exact(65 * MIB).is_err() && held.try_reserve_exact(63 * MIB).is_ok());
        held.shrink_to(MIB);
        assert!(room_for(62 * MIB).is_some());
        println!("all as counted");
        confine(c"worker", 60).unwrap();
        black_box(vec![0_u8; 64 * MIB]);
    }

    /// The test runs itself as a worker, whose memory the system does not limit.
    #[test]
    fn a_worker_gets_memory_up_to_its_limit_and_no_more() {
        if std::env::var_os(WORKER).is_some() {
            return use_up_the_heap();
        }
        let mut command = std::process::Command::new(std::env::current_exe().unwrap());
        let worker = command.env(WORKER, "1").args(["a_worker_gets_memory", "--nocapture"]).output().unwrap();
        assert!(String::from_utf8_lossy(&worker.stdout).contains("all as counted"), "{worker:?}");
        assert!(matches!(why_killed(worker.status), Some(Killed::Memory)), "{worker:?}");
    }
}
