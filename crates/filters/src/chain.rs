//! Runs a chain: steps of a recipe that work together band by band, without a whole picture between them.
//!
//! For a band of result rows, the last step says which of its source rows it needs. The step before makes them, and in
//! turn asks the one before it, and so on up to the picture. Each step keeps the rows that the next band needs again,
//! so that none is made twice.
//!
//! The result is cut into stripes of many bands. The threads of the current rayon pool take one stripe after the other,
//! and each thread keeps intermediate rows of its own; only those near the border of two stripes are made twice. The
//! result does not depend on where the cuts lie: coordinates are global, and each row depends on its step's source rows
//! alone.

use std::ops::{ControlFlow, Range};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError, mpsc};

use rayon::prelude::*;

use crate::blur::Memory;
use crate::error::FilterError;
use crate::plan::{Depth, Plan, add_fast};
use crate::raster::{Raster, Samples, Shape};
use crate::survey::Survey;
use crate::view::View;

/// Fewest rows of a band. The bands of all steps together should fit a second-level cache.
const BAND_ROWS_MIN: u32 = 32;

/// Called with the number of rows that are done. Returning `Break` cancels the work.
type ProgressCallback<'a> = dyn FnMut(u32) -> ControlFlow<()> + 'a;

/// How the result is cut: the height of its stripes, and of the bands in them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cut {
    pub band_rows: u32,
    pub stripe_rows: u32,
}

impl Cut {
    /// A cut of `height` rows for `threads` threads. If `band_rows` is `None`, bands are as high as suits the caches.
    fn new(plans: &[Plan], height: u32, threads: usize, band_rows: Option<u32>) -> Cut {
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
    // A kernel that keeps sums of columns starts anew with each band, so one with a large radius gets high bands.
    chosen.unwrap_or(BAND_ROWS_MIN.max(largest_radius.saturating_mul(2))).max(1)
}

/// The shape of the chain's result. There must be at least one step.
pub(crate) fn result_shape(plans: &[Plan]) -> Shape {
    plans[plans.len() - 1].result_shape()
}

/// How far from its own position a pixel of the chain's result looks, in pixels. Good enough to choose where to cut, but not
/// exact: a step that scales or moves pixels counts as 0.
pub(crate) fn halo(plans: &[Plan]) -> u32 {
    plans.iter().map(Plan::radius).fold(0, u32::saturating_add)
}

/// Applies `plans`, each made for the shape that the one before it gives. If `band_rows` is `None`, bands are as high as
/// suits the caches. `progress` is called with the number of rows of the final result that are done.
pub(crate) fn run(
    plans: &[Plan],
    source: &Raster,
    band_rows: Option<u32>,
    progress: &mut ProgressCallback<'_>,
) -> Result<Raster, FilterError> {
    run_rows(plans, source, 0..result_shape(plans).height, band_rows, progress)
}

/// Like [`run`], but makes only the rows `rows` of the result, at least one.
pub(crate) fn run_rows(
    plans: &[Plan],
    source: &Raster,
    rows: Range<u32>,
    band_rows: Option<u32>,
    progress: &mut ProgressCallback<'_>,
) -> Result<Raster, FilterError> {
    let height = rows.len() as u32;
    let cut = Cut::new(plans, height, rayon::current_num_threads(), band_rows);
    let samples = match &source.samples {
        Samples::U8(samples) => Samples::U8(run_stripes(plans, samples, rows, cut, progress)?),
        Samples::U16(samples) => Samples::U16(run_stripes(plans, samples, rows, cut, progress)?),
    };
    let Shape { width, channels, .. } = result_shape(plans);
    Ok(Raster { width, height, channels, samples })
}

/// Makes the rows `rows` of the result `out` again. Its other rows stay as they are.
pub(crate) fn renew_rows(
    plans: &[Plan],
    source: &Raster,
    rows: Range<u32>,
    band_rows: Option<u32>,
    out: &mut Raster,
    progress: &mut ProgressCallback<'_>,
) -> Result<(), FilterError> {
    let cut = Cut::new(plans, rows.len() as u32, rayon::current_num_threads(), band_rows);
    let (shape, len) = (source.shape(), result_shape(plans).row_len());
    let samples = rows.start as usize * len..rows.end as usize * len;
    match (&source.samples, &mut out.samples) {
        (Samples::U8(source), Samples::U8(out)) => {
            write_rows(plans, View::new(shape, 0, source), cut, rows, &mut out[samples], progress)
        }
        (Samples::U16(source), Samples::U16(out)) => {
            write_rows(plans, View::new(shape, 0, source), cut, rows, &mut out[samples], progress)
        }
        _ => unreachable!("a step keeps the depth of its samples"),
    }
}

/// Surveys the whole source of a step: gathers what the step must know of it before its first row, such as a histogram.
/// `None` if the step needs nothing. `progress` is called with 0 rows, so that the caller can cancel.
pub(crate) fn survey_source(
    plan: &Plan,
    source: &Raster,
    progress: &mut ProgressCallback<'_>,
) -> Result<Option<Survey>, FilterError> {
    match &source.samples {
        Samples::U8(samples) => survey_bands(plan, samples, progress),
        Samples::U16(samples) => survey_bands(plan, samples, progress),
    }
}

/// Surveys the whole source of a step and completes the step's tables, if it needs that before its first row.
pub(crate) fn complete_tables(
    plan: &mut Plan,
    source: &Raster,
    progress: &mut ProgressCallback<'_>,
) -> Result<(), FilterError> {
    if let Some(survey) = survey_source(plan, source, progress)? {
        plan.complete_tables(&survey);
    }
    Ok(())
}

/// Surveys the source with all threads. Of n threads each surveys every n-th band; the sum of their surveys is that of
/// the whole.
fn survey_bands<T: Depth>(
    plan: &Plan,
    samples: &[T],
    progress: &mut ProgressCallback<'_>,
) -> Result<Option<Survey>, FilterError> {
    let threads = rayon::current_num_threads();
    let shape = plan.source_shape();
    let source = View::new(shape, 0, samples);
    // One for each thread; none if the step needs no survey.
    let mut surveys: Vec<Survey> = (0..threads).map_while(|_| plan.new_survey()).collect();
    if surveys.is_empty() {
        return Ok(None);
    }
    for first_start in (0..shape.height).step_by(BAND_ROWS_MIN as usize * threads) {
        let starts = (first_start..shape.height).step_by(BAND_ROWS_MIN as usize);
        let mut bands: Vec<_> = surveys.iter_mut().zip(starts).collect();
        bands.par_iter_mut().for_each(|(survey, start)| {
            add_fast(survey, &source, *start..shape.height.min(*start + BAND_ROWS_MIN));
        });
        if progress(0).is_break() {
            return Err(FilterError::Cancelled);
        }
    }
    Ok(surveys.into_iter().reduce(|mut sum, survey| {
        sum.merge(&survey);
        sum
    }))
}

/// Makes the rows `rows` of the result: several stripes at the same time, or a single one if that is all.
fn run_stripes<T: Depth>(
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

/// Writes the rows `rows` of the result to `out`, stripe by stripe, with all threads.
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
            let next = self.stripes.lock().unwrap_or_else(PoisonError::into_inner).next();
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

/// A step with the rows of its source that were needed last. The next band often needs some of them again.
struct BufferedStep<'a, T: Depth> {
    plan: &'a Plan,
    held_rows: Range<u32>,
    /// The samples of the held rows.
    samples: Vec<T>,
    /// What the step keeps from band to band to save time. It does not change the result.
    memory: Memory<T>,
}

impl<'a, T: Depth> BufferedStep<'a, T> {
    fn new(plan: &'a Plan) -> BufferedStep<'a, T> {
        BufferedStep { plan, held_rows: 0..0, samples: Vec::new(), memory: Memory::default() }
    }

    /// Keeps those held rows that `needed_rows` begins with, and drops the others. Returns the needed rows that are
    /// missing, and the buffer to write them to.
    fn keep_rows(&mut self, needed_rows: Range<u32>) -> (Range<u32>, &mut [T]) {
        let len = self.plan.source_shape().row_len();
        let kept_rows = if self.held_rows.contains(&needed_rows.start) {
            needed_rows.start..self.held_rows.end.min(needed_rows.end)
        } else {
            needed_rows.start..needed_rows.start
        };
        let kept_len = kept_rows.len() * len;
        if kept_len > 0 {
            let dropped_len = (kept_rows.start - self.held_rows.start) as usize * len;
            self.samples.copy_within(dropped_len..dropped_len + kept_len, 0);
        }
        self.samples.resize(needed_rows.len() * len, T::default());
        self.held_rows = needed_rows.clone();
        (kept_rows.end..needed_rows.end, &mut self.samples[kept_len..])
    }
}

/// Makes the rows `rows` of the last step's result.
fn make_rows<T: Depth>(steps: &mut [BufferedStep<T>], source: &View<T>, rows: Range<u32>, out: &mut [T]) {
    let (step, previous_steps) = steps.split_last_mut().expect("a chain has a step");
    if previous_steps.is_empty() {
        return step.plan.make_band(source, rows, &mut step.memory, out);
    }
    let (missing_rows, buffer) = step.keep_rows(step.plan.source_rows(rows.clone()));
    if !missing_rows.is_empty() {
        make_rows(previous_steps, source, missing_rows, buffer);
    }
    let view = View::new(step.plan.source_shape(), step.held_rows.start, &step.samples);
    step.plan.make_band(&view, rows, &mut step.memory, out);
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::raster::Channels;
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
