//! Takes bands of rows through consecutive steps of a recipe, on one thread. [`stripes`](crate::stripes) asks for one band after
//! the other, from the top down.
//!
//! The last step says which of its source rows it needs for the band. The step before makes them, and in turn asks the one
//! before it, and so on up to the picture. Each step keeps the source rows that the next band needs again, so that none is made
//! twice. For `sepia+box:2`, where `box` looks 2 rows up and down:
//!
//! ```text
//! band of the result    `box` needs    it still has    `sepia` makes
//! 0..32                 0..34          nothing         0..34
//! 32..64                30..66         30..34          34..66
//! ```

use std::ops::Range;

use crate::memory::Memory;
use crate::plan::Plan;
use crate::sample::Depth;
use crate::view::View;

/// Makes the rows `rows` of the last step's result. `source` is the picture that the first step reads.
pub(crate) fn make_rows<T: Depth>(
    steps: &mut [BufferedStep<T>],
    source: &View<T>,
    rows: Range<u32>,
    out: &mut [T],
) {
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

/// A step with the rows of its source that were needed last. The next band often needs some of them again.
pub(crate) struct BufferedStep<'a, T: Depth> {
    /// The step, prepared for this picture.
    plan: &'a Plan,
    held_rows: Range<u32>,
    /// The samples of the held rows.
    samples: Vec<T>,
    /// What the step keeps from band to band to save time. It does not change the result.
    memory: Memory<T>,
}

impl<'a, T: Depth> BufferedStep<'a, T> {
    pub(crate) fn new(plan: &'a Plan) -> BufferedStep<'a, T> {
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
