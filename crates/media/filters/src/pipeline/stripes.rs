//! Shares the work on one result among the threads of the current rayon pool, and reports the progress.
//!
//! The work is a *chain*: `plans`, consecutive steps of a recipe that pass rows on to each other ([`chain`](crate::chain) calls
//! this module). Its result is cut twice ([`Cut`]):
//!
//! ```text
//! stripe 0   band, band, band …     a thread takes a whole stripe, and then the next free one
//! stripe 1   band, band, band …     a band is a few rows, which go through all steps together
//! …
//! ```
//!
//! A result row depends on some rows above and below it, the *halo*. Within a stripe, each band uses again what the one before
//! left ([`bands`](crate::bands)). Between two stripes that is not possible, so the intermediate rows there are made twice.
//!
//! The caller's thread makes stripes too, and it alone calls `progress`. The other threads send it their counts of rows.

use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;

use parking_lot::Mutex;

use crate::bands::{BufferedStep, make_rows};
use crate::chain::{ProgressCallback, halo, result_shape};
use crate::error::FilterError;
use crate::plan::Plan;
use crate::sample::Depth;
use crate::view::View;

/// Fewest rows of a band. The bands of all steps together should fit a second-level cache.
pub(crate) const BAND_ROWS_MIN: u32 = 32;

/// How the result is cut: the height of its stripes, and of the bands in them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cut {
    pub band_rows: u32,
    pub stripe_rows: u32,
}

impl Cut {
    /// A cut of `height` rows for `threads` threads. If `band_rows` is `None`, bands are as high as suits the caches.
    pub(crate) fn new(plans: &[Plan], height: u32, threads: usize, band_rows: Option<u32>) -> Cut {
        let (halo, band_rows) = (halo(plans), self::band_rows(plans, band_rows));
        // Several stripes per thread let quick threads take over work from slow ones. But the rows in the halo of each
        // stripe are computed twice, so a stripe is at least four halos high.
        let stripes = if threads > 1 { (threads as u32).saturating_mul(4) } else { 1 };
        let stripe_rows = height.div_ceil(stripes).max(band_rows).max(halo.saturating_mul(4));
        Cut { band_rows, stripe_rows }
    }
}

/// The height of bands: the chosen one, or else what suits the caches.
pub(crate) fn band_rows(plans: &[Plan], chosen: Option<u32>) -> u32 {
    let largest_radius = plans.iter().map(Plan::radius).max().unwrap_or(0);
    // A filter that keeps running sums down the columns starts them anew with each band, so one with a large radius gets high
    // bands.
    chosen.unwrap_or(BAND_ROWS_MIN.max(largest_radius.saturating_mul(2))).max(1)
}

/// Makes the rows `rows` of the result: several stripes at the same time, or a single one if that is all.
pub(crate) fn run_stripes<T: Depth>(
    plans: &[Plan],
    source: &[T],
    rows: Range<u32>,
    cut: Cut,
    progress: &mut ProgressCallback<'_>,
) -> Result<Vec<T>, FilterError> {
    let (height, len) = (rows.len() as u32, result_shape(plans).row_len());
    if cut.stripe_rows >= height {
        return run_single_stripe(plans, source, rows, cut.band_rows, progress);
    }
    let mut out = vec![T::default(); len * height as usize];
    write_rows(plans, View::new(plans[0].source_shape(), 0, source), cut, rows, &mut out, progress)?;
    Ok(out)
}

/// [`run_stripes`] with a single stripe. The result grows by one band at a time, so that the zeros written there are
/// still in the cache when the step overwrites them.
fn run_single_stripe<T: Depth>(
    plans: &[Plan],
    source: &[T],
    all_rows: Range<u32>,
    band_rows: u32,
    progress: &mut ProgressCallback<'_>,
) -> Result<Vec<T>, FilterError> {
    let len = result_shape(plans).row_len();
    let mut steps: Vec<BufferedStep<T>> = plans.iter().map(BufferedStep::new).collect();
    let source = View::new(plans[0].source_shape(), 0, source);
    let mut out = Vec::with_capacity(len * all_rows.len());
    for start in all_rows.clone().step_by(band_rows as usize) {
        let rows = start..start.saturating_add(band_rows).min(all_rows.end);
        let (rows_before, rows_done) = (start - all_rows.start, rows.end - all_rows.start);
        out.resize(rows_done as usize * len, T::default());
        make_rows(&mut steps, &source, rows, &mut out[rows_before as usize * len..]);
        if progress(rows_done).is_break() {
            return Err(FilterError::Cancelled);
        }
    }
    Ok(out)
}

/// Writes the rows `rows` of the result to `out`, stripe by stripe, with all threads. This thread starts the others, makes
/// stripes itself until none is left, and then goes on reporting until the others are done.
pub(crate) fn write_rows<T: Depth>(
    plans: &[Plan],
    source: View<T>,
    cut: Cut,
    rows: Range<u32>,
    out: &mut [T],
    progress: &mut ProgressCallback<'_>,
) -> Result<(), FilterError> {
    let (height, len) = (rows.len() as u32, result_shape(plans).row_len());
    let starts = rows.step_by(cut.stripe_rows as usize);
    let stripes = out.chunks_mut(cut.stripe_rows as usize * len).zip(starts);
    let threads = rayon::current_num_threads().min(stripes.len());
    let work = SharedWork {
        plans,
        source,
        band_rows: cut.band_rows as usize,
        stripes: Mutex::new(stripes),
        cancelled: AtomicBool::new(false),
    };
    let (sender, receiver) = mpsc::channel();
    rayon::in_place_scope(|scope| {
        for _ in 1..threads {
            let work = &work;
            let sender = ProgressSender { cancelled: &work.cancelled, rows_made: sender.clone() };
            scope.spawn(move |_| work.run(|rows| sender.send(rows)));
        }
        let mut rows_done = 0;
        // Counts `rows` and those that other threads have made, and reports them all. Returns whether there are rows
        // left to wait for.
        let mut report_rows = |rows: u32| {
            rows_done += rows + receiver.try_iter().sum::<u32>();
            if progress(rows_done).is_break() {
                work.cancelled.store(true, Ordering::Relaxed);
            }
            rows_done < height && !work.cancelled.load(Ordering::Relaxed)
        };
        let mut has_rows_left = true;
        work.run(|rows| has_rows_left = report_rows(rows));
        // Other threads may still work on the last stripes. If one of them panics, the work is cancelled.
        while has_rows_left {
            has_rows_left = receiver.recv().is_ok_and(&mut report_rows);
        }
    });
    if work.cancelled.into_inner() {
        return Err(FilterError::Cancelled);
    }
    Ok(())
}

/// The stripes of one result, shared by the threads that make them.
struct SharedWork<'a, T, I> {
    plans: &'a [Plan],
    source: View<'a, T>,
    band_rows: usize,
    /// Stripes that no thread has taken yet: where to write each, and its first row.
    stripes: Mutex<I>,
    cancelled: AtomicBool,
}

impl<'a, T: Depth, I: Iterator<Item = (&'a mut [T], u32)>> SharedWork<'a, T, I> {
    /// Takes a stripe, finishes it, and goes on until none is left. `on_rows_made` is called with the number of rows in
    /// each band.
    fn run(&self, mut on_rows_made: impl FnMut(u32)) {
        let len = result_shape(self.plans).row_len();
        let mut steps: Vec<BufferedStep<T>> = self.plans.iter().map(BufferedStep::new).collect();
        loop {
            let next = self.stripes.lock().next();
            let Some((out, mut start)) = next else { return };
            for band in out.chunks_mut(self.band_rows * len) {
                if self.cancelled.load(Ordering::Relaxed) {
                    return;
                }
                let rows = start..start + (band.len() / len) as u32;
                start = rows.end;
                make_rows(&mut steps, &self.source, rows.clone(), band);
                on_rows_made(rows.len() as u32);
            }
        }
    }
}

/// Tells the caller's thread how many rows another thread has made. If that other thread panics, all threads stop.
struct ProgressSender<'a> {
    cancelled: &'a AtomicBool,
    rows_made: mpsc::Sender<u32>,
}

impl ProgressSender<'_> {
    fn send(&self, rows: u32) {
        self.rows_made.send(rows).expect("the caller listens until all threads are done");
    }
}

impl Drop for ProgressSender<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.cancelled.store(true, Ordering::Relaxed);
            // Wakes the caller's thread, which may be waiting for rows.
            self.send(0);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow;

    use proptest::prelude::*;

    use super::*;
    use crate::memory::Memory;
    use crate::raster::{Channels, Shape};
    use crate::step::Step;

    /// The steps that the test's chains are made of.
    const STEPS: &[&str] = &[
        "sepia", "grayscale", "invert", "blur:0.7", "blur:3", "blur:9", "sharpen:2,1.5", "edges",
        "rotate:180", "rotate:90", "crop:1,1,1,2", "resize:13x17", "box:4", "pencil:0.9",
        "levels:30,200,0.7",
    ];

    fn plans(steps: &[&str], mut shape: Shape, bits: u8) -> Vec<Plan> {
        let mut plans = Vec::new();
        for step in steps {
            let plan = Plan::new(Step::parse(step).unwrap(), shape, bits);
            // A crop that no longer fits is left out.
            if let Ok(plan) = plan {
                shape = plan.result_shape();
                plans.push(plan);
            }
        }
        plans
    }

    fn cut_does_not_show<T>(plans: &[Plan], samples: &[T], cut: Cut)
    where
        T: Depth + PartialEq + std::fmt::Debug,
    {
        let mut goes_on = |_| ControlFlow::Continue(());
        let mut whole = samples.to_vec();
        for plan in plans {
            let shape = plan.result_shape();
            let mut result = vec![T::default(); shape.row_len() * shape.height as usize];
            let view = View::new(plan.source_shape(), 0, &whole);
            plan.make_band_on_any_processor(&view, 0..shape.height, &mut Memory::default(), &mut result);
            whole = result;
        }
        let height = result_shape(plans).height;
        assert_eq!(run_stripes(plans, samples, 0..height, cut, &mut goes_on).unwrap(), whole, "{cut:?}");
        let (some, len) = (height / 3..height - height / 4, result_shape(plans).row_len());
        let some_samples = &whole[some.start as usize * len..some.end as usize * len];
        assert_eq!(run_stripes(plans, samples, some, cut, &mut goes_on).unwrap(), some_samples, "{cut:?}");
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(300))]
        // Whatever the height of bands and stripes, on however many threads, and compiled for the newest or
        // the oldest processor, a chain gives what its steps give one after the other in one piece.
        #[test]
        fn a_chain_in_pieces_is_its_steps_in_one_piece(
            steps in prop::collection::vec(prop::sample::select(STEPS), 1..5),
            (width, height) in (2..80_u32, 3..60_u32),
            channels in prop::sample::select(vec![
                Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba,
            ]),
            (band_rows, stripe_rows) in (1..40_u32, 1..40_u32),
            seed in any::<u64>(),
        ) {
            let shape = Shape { width, height, channels };
            let [eight, sixteen] = [8, 16].map(|bits| plans(&steps, shape, bits));
            prop_assume!(!eight.is_empty());
            let len = shape.row_len() * height as usize;
            let noise = (0..len as u64).map(|i| (i ^ seed).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 40);
            let cut = Cut { band_rows, stripe_rows };
            cut_does_not_show(&eight, &noise.clone().map(|n| n as u8).collect::<Vec<_>>(), cut);
            cut_does_not_show(&sixteen, &noise.map(|n| n as u16).collect::<Vec<_>>(), cut);
        }
    }
}
