//! Applies a recipe to the frames of a clip (an animation or a video), one after the other.
//!
//! The last frame and its result are kept, and only the rows that a change can affect are computed again. For each frame:
//! 1. [`update_frame`] finds the rows that differ from the last frame.
//! 2. [`dependent_rows`] finds the result rows that depend on these, and they are made again.
//!
//! The steps run in *chains*: steps that pass rows on to each other. A step that needs its whole source first, such as
//! `equalize`, begins a new chain. Each chain keeps its result, and the rows that it made again are the changed rows of the next.
//!
//! Each frame gets the result that it would get as a single picture. The exception is `style`, which paints similar frames with
//! the same settings, so that the clip does not flicker ([`painting::ClipLook`]). To paint a clip on several machines, one
//! finds the looks of all frames ([`LookFollower`]), and the others begin at any frame ([`ClipFilter::resume`]).

use std::ops::{ControlFlow, Range};

use crate::error::FilterError;
use crate::plan::Plan;
use crate::raster::{Raster, Samples};
use crate::recipe::{Progress, Recipe};
use crate::{chain, survey_pass};

/// Filters a clip frame by frame.
pub struct ClipFilter {
    recipe: Recipe,
    /// How many rows go through the steps at a time (a *band*); `None` leaves the choice to the steps.
    band_rows: Option<u32>,
    /// The last frame, not filtered.
    last_frame: Option<Raster>,
    /// The steps of the recipe. Each chain reads the result of the one before, the first one the frame.
    chains: Vec<CachedChain>,
    /// The looks for the first frame, if that is not the first of its clip.
    first_looks: std::vec::IntoIter<i64>,
    /// Nothing is computed that no look depends on.
    wants_looks_only: bool,
}

/// Finds the looks of a clip's frames, at a small part of the cost of painting them. Only the steps before the last one that
/// paints are computed.
pub struct LookFollower(ClipFilter);

impl LookFollower {
    /// Follows the frames of one clip.
    pub fn new(recipe: Recipe) -> LookFollower {
        LookFollower(ClipFilter { wants_looks_only: true, ..ClipFilter::new(recipe) })
    }

    /// Takes the next frame into account.
    ///
    /// # Errors
    /// As [`Recipe::apply`].
    pub fn follow_frame(
        &mut self,
        frame: &Raster,
        progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
    ) -> Result<(), FilterError> {
        self.0.take_frame(frame, progress)
    }

    /// The looks of the last frame, for [`ClipFilter::resume`]. Empty if the recipe does not paint.
    pub fn looks(&mut self) -> Vec<i64> {
        let mut numbers = Vec::new();
        for look in self.0.chains.iter_mut().filter_map(|chain| chain.plans[0].look()) {
            look.change_numbers(&mut |number| {
                numbers.push(number);
                number
            });
        }
        numbers
    }
}

/// Steps that run together band by band ([`chain`]), and their result for the last frame.
struct CachedChain {
    plans: Vec<Plan>,
    result: Option<Raster>,
}

impl ClipFilter {
    /// Filters the frames of one clip with `recipe`.
    pub fn new(recipe: Recipe) -> ClipFilter {
        ClipFilter::resume(recipe, Vec::new())
    }

    /// Filters a clip from the frame on that has these [`LookFollower::looks`], with the results that it would have after all
    /// frames before.
    pub fn resume(recipe: Recipe, looks: Vec<i64>) -> ClipFilter {
        ClipFilter {
            recipe,
            band_rows: None,
            last_frame: None,
            chains: Vec::new(),
            first_looks: looks.into_iter(),
            wants_looks_only: false,
        }
    }

    /// Like [`ClipFilter::new`], but computes bands of `rows` rows of the result (at least 1), as [`Recipe::apply_in_bands`] does.
    pub fn in_bands(recipe: Recipe, rows: u32) -> ClipFilter {
        ClipFilter { band_rows: Some(rows), ..ClipFilter::new(recipe) }
    }

    /// Applies the recipe to the next frame. After an error, the next frame is computed from scratch. `progress` never goes
    /// back. Within a chain it counts only rows that are computed, so for a frame that hardly changed it ends far below the total.
    ///
    /// # Errors
    /// As [`Recipe::apply`].
    pub fn filter_frame(
        &mut self,
        frame: &Raster,
        progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
    ) -> Result<&Raster, FilterError> {
        self.take_frame(frame, progress)?;
        let result = self.chains.last().and_then(|chain| chain.result.as_ref());
        Ok(result.expect("a recipe has at least one step"))
    }

    fn take_frame(
        &mut self,
        frame: &Raster,
        progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
    ) -> Result<(), FilterError> {
        let has_same_format =
            |last: &Raster| last.shape() == frame.shape() && last.samples.bits() == frame.samples.bits();
        let changed_rows = match self.last_frame.take().filter(has_same_format) {
            Some(mut last_frame) => {
                frame.check()?;
                let changed_rows = update_frame(&mut last_frame, frame);
                self.last_frame = Some(last_frame);
                changed_rows
            }
            None => {
                self.start_over(frame)?;
                all_rows(frame.height)
            }
        };
        let outcome = self.filter_changes(changed_rows, progress);
        if outcome.is_err() {
            self.last_frame = None;
        }
        outcome
    }

    /// Forgets all results, and prepares the chains for frames of this size and depth.
    fn start_over(&mut self, frame: &Raster) -> Result<(), FilterError> {
        self.chains.clear();
        frame.check()?;
        for plan in self.recipe.plans(frame.shape(), frame.samples.bits())? {
            match self.chains.last_mut() {
                Some(chain) if plan.can_stream() => chain.plans.push(plan),
                _ => self.chains.push(CachedChain { plans: vec![plan], result: None }),
            }
        }
        while self.wants_looks_only && self.chains.pop_if(|chain| chain.plans[0].look().is_none()).is_some() {
        }
        self.last_frame = Some(frame.clone());
        Ok(())
    }

    /// Brings the results of all chains up to date, where `changed_rows` of the frame differ from the one before.
    fn filter_changes(
        &mut self,
        mut changed_rows: Vec<Range<u32>>,
        progress: &mut dyn FnMut(Progress) -> ControlFlow<()>,
    ) -> Result<(), FilterError> {
        let total = self.chains.iter().map(CachedChain::height).map(u64::from).sum();
        let mut rows_of_chains_before = 0;
        let mut source = self.last_frame.as_ref();
        let chain_count = self.chains.len();
        for (number, chain) in (1..).zip(&mut self.chains) {
            if changed_rows.is_empty() {
                // This chain and all later ones keep their results.
                break;
            }
            let Some(changed_source) = source else { break };
            let mut report_rows =
                |rows| progress(Progress { done: rows_of_chains_before + u64::from(rows), total });
            let has_new_tables =
                chain.update_tables(changed_source, &mut self.first_looks, &mut report_rows)?;
            if self.wants_looks_only && number == chain_count {
                break;
            }
            // New tables change every row of the result. Only `style` often keeps those of the frame before.
            let only_changes = (!has_new_tables).then_some(&changed_rows[..]);
            changed_rows =
                chain.filter_changes(changed_source, only_changes, self.band_rows, &mut report_rows)?;
            rows_of_chains_before += u64::from(chain.height());
            source = chain.result.as_ref();
        }
        Ok(())
    }
}

impl CachedChain {
    fn height(&self) -> u32 {
        chain::result_shape(&self.plans).height
    }

    /// Surveys the whole frame if the first step computes its tables from that, as from a histogram. Its look takes its numbers from
    /// `looks`, as long as there are any. Returns whether the tables may have changed.
    fn update_tables(
        &mut self,
        source: &Raster,
        looks: &mut dyn Iterator<Item = i64>,
        report_rows: &mut dyn FnMut(u32) -> ControlFlow<()>,
    ) -> Result<bool, FilterError> {
        let plan = &mut self.plans[0];
        let Some(survey) = survey_pass::survey_source(plan, source, report_rows)? else { return Ok(false) };
        let has_new_tables = plan.update_tables(&survey);
        if let Some(look) = plan.look() {
            look.change_numbers(&mut |own| looks.next().unwrap_or(own));
        }
        Ok(has_new_tables)
    }

    /// Computes the rows of the result that depend on the changed rows of the source, or all rows, and returns which rows these are.
    fn filter_changes(
        &mut self,
        source: &Raster,
        changed_rows: Option<&[Range<u32>]>,
        band_rows: Option<u32>,
        report_rows: &mut dyn FnMut(u32) -> ControlFlow<()>,
    ) -> Result<Vec<Range<u32>>, FilterError> {
        let Some(result) = &mut self.result else {
            let result = chain::run(&self.plans, source, band_rows, report_rows)?;
            let rows = all_rows(result.height);
            self.result = Some(result);
            return Ok(rows);
        };
        let outdated_rows =
            changed_rows.map_or_else(|| all_rows(result.height), |rows| dependent_rows(&self.plans, rows));
        let mut rows_before = 0;
        for rows in &outdated_rows {
            let mut report = |rows_done: u32| report_rows(rows_before + rows_done);
            chain::renew_rows(&self.plans, source, rows.clone(), band_rows, result, &mut report)?;
            rows_before += rows.len() as u32;
        }
        Ok(outdated_rows)
    }
}

/// All rows of a picture, as a list of one range.
fn all_rows(height: u32) -> Vec<Range<u32>> {
    std::iter::once(0..height).collect()
}

/// The rows of a chain's result that depend on a changed row of its source. `changed_rows` are in order and do not overlap, and
/// neither do the returned ranges.
///
/// Two ranges become one if the gap between them is at most the chain's *halo*, the rows that a result row looks up and down:
/// a range of its own would have to read that many rows around it again.
fn dependent_rows(plans: &[Plan], changed_rows: &[Range<u32>]) -> Vec<Range<u32>> {
    let gap_max = chain::halo(plans);
    let mut dependent_rows = Vec::new();
    for y in 0..chain::result_shape(plans).height {
        let needed_rows = plans.iter().rev().fold(y..y + 1, |rows, plan| plan.source_rows(rows));
        // A binary search: a clip can have tens of thousands of rows, and changes in every other one.
        let next_change = changed_rows.partition_point(|changed| changed.end <= needed_rows.start);
        if changed_rows.get(next_change).is_some_and(|changed| changed.start < needed_rows.end) {
            add_row(&mut dependent_rows, y, gap_max);
        }
    }
    dependent_rows
}

/// Adds row `y`, which lies below all rows in `ranges`. It extends the last range if at most `gap_max` rows lie between.
fn add_row(ranges: &mut Vec<Range<u32>>, y: u32, gap_max: u32) {
    match ranges.last_mut() {
        Some(range) if y - range.end <= gap_max => range.end = y + 1,
        _ => ranges.push(y..y + 1),
    }
}

/// Copies `frame` into `last_frame`, which has the same shape, and returns the rows that differed.
fn update_frame(last_frame: &mut Raster, frame: &Raster) -> Vec<Range<u32>> {
    let row_len = frame.shape().row_len();
    match (&mut last_frame.samples, &frame.samples) {
        (Samples::U8(last), Samples::U8(new)) => update_rows(last, new, row_len),
        (Samples::U16(last), Samples::U16(new)) => update_rows(last, new, row_len),
        _ => unreachable!("both have as many bits"),
    }
}

fn update_rows<T: Copy + PartialEq>(last: &mut [T], new: &[T], row_len: usize) -> Vec<Range<u32>> {
    let mut changed_rows = Vec::new();
    let rows = last.chunks_exact_mut(row_len).zip(new.chunks_exact(row_len));
    for (y, (last_row, new_row)) in (0..).zip(rows) {
        if last_row != new_row {
            last_row.copy_from_slice(new_row);
            let gap_max = 0;
            add_row(&mut changed_rows, y, gap_max);
        }
    }
    changed_rows
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::raster::{Channels, Shape};

    const STEPS: &[&str] = &[
        "sepia", "grayscale", "blur:2", "sharpen:2,1.5", "edges", "rotate:180", "rotate:90", "flip:v",
        "resize:13x17", "median:2", "equalize", "autolevels", "backdrop:invert", "pixelate:4", "oil:2",
        "vignette:70",
    ];

    fn go_on(_: Progress) -> ControlFlow<()> {
        ControlFlow::Continue(())
    }

    fn clip(size: (u32, u32), changes: &[(u32, u32, u8)]) -> Vec<Raster> {
        let len = size.0 * size.1 * 3;
        let mut samples: Vec<u8> = (0..len).map(|n| (n * n % 251) as u8).collect();
        let mut frames = Vec::new();
        for (row, rows, color) in changes {
            let row_len = size.0 as usize * 3;
            let start = (row % size.1) as usize * row_len;
            let end = (start + *rows as usize * row_len).min(samples.len());
            samples[start..end].fill(*color);
            frames.push(Raster::new(size.0, size.1, Channels::Rgb, Samples::U8(samples.clone())).unwrap());
        }
        frames
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(150))]
        // Rows that are reused must not show: each frame equals the result of filtering it alone.
        #[test]
        fn each_frame_is_as_if_it_were_alone(
            steps in prop::collection::vec(prop::sample::select(STEPS), 1..5),
            size in (2..30_u32, 3..90_u32),
            changes in prop::collection::vec((0..90_u32, 0..9_u32, any::<u8>()), 1..6),
        ) {
            let recipe: Recipe = steps.join("+").parse().unwrap();
            let mut clip_filter = ClipFilter::new(recipe.clone());
            for frame in clip(size, &changes) {
                prop_assert_eq!(clip_filter.filter_frame(&frame, &mut go_on).unwrap(), &recipe.apply(&frame, &mut go_on).unwrap());
            }
        }
    }

    /// A picture of one column whose every other row changes has as many separate changes as any.
    #[test]
    fn each_of_many_separate_changes_is_found() {
        let height = 65_535;
        let shape = Shape { width: 1, height, channels: Channels::Gray };
        let changed_rows: Vec<Range<u32>> = (0..height).step_by(2).map(|y| y..y + 1).collect();
        let dependent = |recipe: &str, changed_rows: &[Range<u32>]| {
            let plans = recipe.parse::<Recipe>().unwrap().plans(shape, 8).unwrap();
            dependent_rows(&plans, changed_rows)
        };
        assert_eq!(dependent("invert", &changed_rows), changed_rows);
        assert_eq!(dependent("box:1", &changed_rows), all_rows(height));
        assert_eq!(dependent("box:1", &[10..11, 20..22, 24..25]), [9..12, 19..26]);
        assert_eq!(dependent("flip:v", &[0..1, 5..7]), [height - 7..height - 5, height - 1..height]);
    }

    /// Painted frames keep the look of the first one. So rows far from a change stay as they are, and the others equal a
    /// painting of the whole frame with that look, for any number of threads.
    #[test]
    fn a_painted_clip_keeps_its_look() {
        let recipe: Recipe = "style:starry".parse().unwrap();
        let frames = clip((40, 400), &[(0, 0, 0), (200, 4, 90), (200, 4, 90), (0, 400, 7)]);
        let painted = |threads| {
            let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build().unwrap();
            let mut clip_filter = ClipFilter::new(recipe.clone());
            let made = |frame: &Raster| clip_filter.filter_frame(frame, &mut go_on).unwrap().clone();
            pool.install(|| frames.iter().map(made).collect::<Vec<_>>())
        };
        let made = painted(1);
        assert_eq!(made, painted(3));
        assert_eq!(made[0], recipe.apply(&frames[0], &mut go_on).unwrap());
        assert_eq!(made[1], made[2]);
        let differing = |a: &Raster, b: &Raster| {
            let (Samples::U8(a), Samples::U8(b)) = (&a.samples, &b.samples) else { panic!() };
            let rows = a.chunks(120).zip(b.chunks(120));
            (0..).zip(rows).filter(|(_, (a, b))| a != b).map(|(y, _)| y).collect::<Vec<u32>>()
        };
        let rows = differing(&made[0], &made[1]);
        // Rows 200 to 203 have changed. The painting spreads that over more than 20 rows, but less than 64 to each side.
        assert!(rows[0] > 200 - 64 && rows[rows.len() - 1] < 204 + 64 && rows.len() > 20, "{rows:?}");
        // A new scene gets a new look.
        assert_eq!(made[3], recipe.apply(&frames[3], &mut go_on).unwrap());

        // The whole second frame, painted with the look of the first.
        let mut clip_filter = ClipFilter::new(recipe.clone());
        clip_filter.filter_frame(&frames[0], &mut go_on).unwrap();
        let painting_steps = &clip_filter.chains[0].plans;
        assert_eq!(
            chain::run(painting_steps, &frames[1], None, &mut |_| ControlFlow::Continue(())).unwrap(),
            made[1]
        );
    }

    /// The light changes slowly, so that the look moves; some frames stand still.
    #[test]
    fn a_clip_can_be_resumed_at_any_frame() {
        let frame = |number: u32| {
            let samples = (0..24 * 16 * 3_u32).map(|n| (n * n % 151 + number / 2 * 5) as u8).collect();
            Raster::new(24, 16, Channels::Rgb, Samples::U8(samples)).unwrap()
        };
        let frames: Vec<Raster> = (0..32).map(frame).collect();
        let filter_all = |mut filter: ClipFilter, frames: &[Raster]| -> Vec<Raster> {
            frames.iter().map(|frame| filter.filter_frame(frame, &mut go_on).unwrap().clone()).collect()
        };
        for recipe in ["style:starry", "sepia+style:ink+style:wave+equalize", "backdrop:style:starry"] {
            let recipe: Recipe = recipe.parse().unwrap();
            let expected = filter_all(ClipFilter::new(recipe.clone()), &frames);
            let mut follower = LookFollower::new(recipe.clone());
            for (number, frame) in frames.iter().enumerate() {
                follower.follow_frame(frame, &mut go_on).unwrap();
                if [19, 28].contains(&number) {
                    let resumed = ClipFilter::resume(recipe.clone(), follower.looks());
                    assert!(
                        filter_all(resumed, &frames[number..]) == expected[number..],
                        "{recipe} from {number}"
                    );
                }
            }
            assert!(filter_all(ClipFilter::new(recipe), &frames[28..29])[0] != expected[28]);
        }
    }

    #[test]
    fn a_frame_of_another_size_or_after_an_error_is_computed_from_scratch() {
        let recipe: Recipe = "blur:2".parse().unwrap();
        let mut clip_filter = ClipFilter::new(recipe.clone());
        let (small, large) = (clip((9, 9), &[(0, 0, 0)]), clip((12, 30), &[(0, 0, 0), (3, 2, 9)]));
        clip_filter.filter_frame(&small[0], &mut go_on).unwrap();
        assert_eq!(
            clip_filter.filter_frame(&large[0], &mut go_on).unwrap(),
            &recipe.apply(&large[0], &mut go_on).unwrap()
        );
        assert_eq!(
            clip_filter.filter_frame(&large[1], &mut |_| ControlFlow::Break(())).unwrap_err(),
            FilterError::Cancelled
        );
        assert_eq!(
            clip_filter.filter_frame(&large[1], &mut go_on).unwrap(),
            &recipe.apply(&large[1], &mut go_on).unwrap()
        );
    }
}
