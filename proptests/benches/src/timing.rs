//! The two clocks of the benchmark, and what they give.

use std::fmt;
use std::hint::black_box;
use std::time::{Duration, Instant};

/// One measured value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Figure {
    /// The time of one operation.
    Time(Duration),
    /// A size.
    Bytes(usize),
}

impl fmt::Display for Figure {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Figure::Time(time) => write!(out, "{time:.1?}"),
            Figure::Bytes(bytes @ ..10_000) => write!(out, "{bytes} B"),
            Figure::Bytes(bytes @ ..1_000_000) => write!(out, "{:.0} kB", bytes as f64 / 1e3),
            Figure::Bytes(bytes) => write!(out, "{:.1} MB", bytes as f64 / 1e6),
        }
    }
}

/// Measures the processor time of long work. Its result is returned, so that the time to drop it does not count. All libraries work
/// on the calling thread, and other programs disturb this clock far less than one on the wall.
pub(crate) fn time_once<T>(work: impl FnOnce() -> T) -> (T, Figure) {
    let start = processor_time();
    let result = black_box(work());
    (result, Figure::Time(processor_time().saturating_sub(start)))
}

/// The median time of short work on each item. It takes the wall clock, because reading the other one is a system call, which lasts
/// nearly as long as the work. The median leaves out the turns in which the thread had to wait.
pub(crate) fn time_each<I, T>(items: impl IntoIterator<Item = I>, mut work: impl FnMut(I) -> T) -> Figure {
    let mut times = Vec::new();
    for item in items {
        let start = Instant::now();
        let result = black_box(work(item));
        times.push(start.elapsed());
        drop(result);
    }
    times.sort_unstable();
    Figure::Time(times[times.len() / 2])
}

fn processor_time() -> Duration {
    let now = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    Duration::new(now.tv_sec as u64, now.tv_nsec as u32)
}
