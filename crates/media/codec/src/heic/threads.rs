//! How many threads decode a HEIC. Each takes address space, which is limited in a decoder process.

use crate::HEIC_THREADS_MAX;
use crate::error::CodecError;

/// Up to so many pixels one thread does all. A process that decodes many small pictures would keep the address space of further
/// threads, and lack it for the next picture.
const ONE_THREAD_PIXELS_MAX: u64 = 4 << 20;

/// Runs `decode` in a pool of threads that suits a picture of this size.
pub(super) fn on_threads<T: Send>(
    pixel_count: u64,
    decode: impl FnOnce() -> Result<T, CodecError> + Send,
) -> Result<T, CodecError> {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    let start = |threads| rayon::ThreadPoolBuilder::new().num_threads(threads).build();
    let pool = start(thread_count(pixel_count, processors)).or_else(|_| start(1));
    pool.map_err(|_| CodecError::damaged("HEIC", "no thread could be started for it"))?.install(decode)
}

fn thread_count(pixel_count: u64, processors: usize) -> usize {
    if pixel_count <= ONE_THREAD_PIXELS_MAX { 1 } else { processors.min(HEIC_THREADS_MAX) }
}

/// Makes glibc use the memory of one tile for a later one. Otherwise it gives each back to the system, which must clear it again.
/// After a large block is freed, glibc keeps up to twice its size (`M_MMAP_THRESHOLD` in mallopt(3)). The block is never written, so
/// this costs nothing elsewhere.
pub(super) fn keep_freed_tiles() {
    let mut block = Vec::<u8>::new();
    let _ = block.try_reserve_exact(24 << 20);
    drop(std::hint::black_box(block));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_large_pictures_get_further_threads() {
        assert_eq!(thread_count(ONE_THREAD_PIXELS_MAX, 8), 1);
        assert_eq!(thread_count(ONE_THREAD_PIXELS_MAX + 1, 2), 2);
        assert_eq!(thread_count(u64::MAX, HEIC_THREADS_MAX + 1), HEIC_THREADS_MAX);
    }
}
