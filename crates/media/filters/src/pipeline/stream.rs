//! Filters a picture while its rows are still arriving, so that neither the picture nor the result is ever whole in memory.
//!
//! `calotype apply` uses this while it decodes a file. It gets a [`RowFilter`] from [`Recipe::for_rows`], passes decoded samples to
//! [`RowFilter::add`], and then takes finished rows from [`RowFilter::next_piece`]. A *piece* consists of one *stripe* of rows
//! for each thread.
//!
//! The filter holds only a window of the picture. Positions count samples from the start of the picture:
//!
//! ```text
//! | dropped: no row to come needs them | held in `source` | not here yet |
//! 0                                    `first_held()`     `arrived`
//! ```
//!
//! A first step such as `enhance` has to measure the whole picture. It does so as the rows arrive, and all of them are held; only
//! the result is then made in pieces.

use std::ops::{ControlFlow, Range};

use crate::chain;
use crate::error::FilterError;
use crate::plan::Plan;
use crate::raster::Shape;
use crate::recipe::Recipe;
use crate::stripes::{self, Cut};
use crate::survey::{Survey, add_fast};
use crate::view::View;

/// Fewest source rows that one thread works on at a time. Those of all threads should fit the processor's last cache.
const STRIPE_ROWS_MIN: u32 = if cfg!(test) { 4 } else { 128 };
/// A thread's rows are at least this many times as high as the *halo*, the rows that a result row looks up and down. Two
/// neighbouring threads both compute the intermediate rows in the halo.
const STRIPE_HALOS_MIN: u32 = if cfg!(test) { 0 } else { 8 };

/// Takes the samples of a picture with 8 bits from the top, and gives the rows of the result a *piece* at a time.
pub struct RowFilter {
    /// The steps of the recipe, prepared for the picture.
    plans: Vec<Plan>,
    /// What the first step has measured so far, while it waits for the last row.
    survey: Option<Survey>,
    /// How a piece is divided among the threads.
    cut: Cut,
    /// Height of a piece in rows.
    piece_rows: u32,
    /// The samples that have arrived and are still needed. They may end within a row.
    source: Vec<u8>,
    /// How many samples have arrived in all.
    arrived: usize,
    /// Rows of the result that were given.
    rows_done: u32,
    /// The samples of the last piece.
    piece: Vec<u8>,
}

impl Recipe {
    /// Prepares the recipe for a picture of this shape whose rows arrive from the top. `None` if a step needs its whole source
    /// first, as `equalize` or `rotate:90` do. `band_rows` is as in [`Recipe::apply_in_bands`].
    ///
    /// The work is cut for the threads of the rayon pool that this is called in.
    ///
    /// # Errors
    /// Those of [`Recipe::apply`] that do not depend on the pixels.
    pub fn for_rows(&self, source: Shape, band_rows: Option<u32>) -> Result<Option<RowFilter>, FilterError> {
        source.check()?;
        let plans = self.plans(source, 8)?;

        // These surveys look at each row by itself.
        let survey = plans[0]
            .new_survey()
            .filter(|survey| matches!(survey, Survey::Thumbnail(..) | Survey::Patches(..)));
        let other_plans = if survey.is_some() { &plans[1..] } else { &plans[..] };
        if !other_plans.iter().all(Plan::can_stream) {
            return Ok(None);
        }
        let threads = rayon::current_num_threads() as u32;
        let source_rows = STRIPE_ROWS_MIN.max(chain::halo(&plans).saturating_mul(STRIPE_HALOS_MIN));
        // If the recipe shrinks the picture, so many source rows give fewer result rows.
        let height = chain::result_shape(&plans).height;
        let result_rows =
            u64::from(source_rows) * u64::from(height.min(source.height)) / u64::from(source.height);
        let stripe_rows = (result_rows as u32).clamp(1, height).next_multiple_of(RowFilter::ROWS_MULTIPLE);
        Ok(Some(RowFilter {
            cut: Cut { band_rows: stripes::band_rows(&plans, band_rows), stripe_rows },
            piece_rows: stripe_rows.saturating_mul(threads),
            plans,
            survey,
            source: Vec::new(),
            arrived: 0,
            rows_done: 0,
            piece: Vec::new(),
        }))
    }
}

impl RowFilter {
    /// The height of all pieces but the last is a multiple of this. JPEG codes so many rows together.
    pub(crate) const ROWS_MULTIPLE: u32 = 8;

    /// Size and channels of the result.
    pub fn result_shape(&self) -> Shape {
        chain::result_shape(&self.plans)
    }

    /// Takes the next samples of the picture, in any number. Call [`RowFilter::next_piece`] afterwards until it has none.
    pub fn add(&mut self, samples: &[u8]) {
        if let Some(survey) = self.survey.take() {
            return self.add_and_measure(survey, samples);
        }

        // Nothing is kept of rows that the result does not show, such as those around a crop.
        let needed = self.needed_samples(self.rows_done..self.result_shape().height);
        let unneeded_held = needed.start.saturating_sub(self.first_held()).min(self.source.len());
        self.source.drain(..unneeded_held);
        if !needed.is_empty() {
            let unneeded_new = needed.start.saturating_sub(self.arrived).min(samples.len());
            self.source.extend_from_slice(&samples[unneeded_new..]);
        }
        self.arrived += samples.len();
    }

    /// Measures the rows that these samples complete, while they are in the processor's cache.
    fn add_and_measure(&mut self, mut survey: Survey, samples: &[u8]) {
        let shape = self.plans[0].source_shape();
        let all_samples = shape.row_len() * shape.height as usize;
        let measured_rows = self.arrived / shape.row_len();

        self.source.reserve_exact(all_samples - self.arrived);
        self.source.extend_from_slice(samples);
        self.arrived += samples.len();

        let complete_rows = self.arrived.min(all_samples) / shape.row_len();
        if complete_rows > measured_rows {
            let view = View::new(shape, 0, &self.source[..complete_rows * shape.row_len()]);
            add_fast(&mut survey, &view, measured_rows as u32..complete_rows as u32);
        }

        if self.arrived < all_samples {
            self.survey = Some(survey);
        } else {
            self.plans[0].complete_tables(&survey);
        }
    }

    /// Makes the next rows of the result. `None` if their source has not arrived yet, or if all rows are made. `progress` is called
    /// with the number of rows of the result that are done; if it returns `Break`, the work is cancelled.
    ///
    /// # Errors
    /// [`FilterError::Cancelled`].
    pub fn next_piece(
        &mut self,
        progress: &mut dyn FnMut(u32) -> ControlFlow<()>,
    ) -> Result<Option<&[u8]>, FilterError> {
        let result = self.result_shape();
        let rows = self.rows_done..result.height.min(self.rows_done.saturating_add(self.piece_rows));
        let needed = self.needed_samples(rows.clone());
        if self.survey.is_some() || rows.is_empty() || needed.end > self.arrived {
            return Ok(None);
        }
        let (source, first_held) = (self.plans[0].source_shape(), self.first_held());
        let samples = &self.source[needed.start - first_held..needed.end - first_held];
        let view = View::new(source, (needed.start / source.row_len()) as u32, samples);
        self.piece.resize(rows.len() * result.row_len(), 0);
        let mut report = |piece_rows_done| progress(rows.start + piece_rows_done);
        stripes::write_rows(&self.plans, view, self.cut, rows.clone(), &mut self.piece, &mut report)?;
        self.rows_done = rows.end;
        Ok(Some(&self.piece))
    }

    /// The position in the picture of the first sample that `source` holds.
    fn first_held(&self) -> usize {
        self.arrived - self.source.len()
    }

    /// Where in the picture the samples are that these rows of the result depend on. For no rows it is an empty range at its end.
    fn needed_samples(&self, rows: Range<u32>) -> Range<usize> {
        let source = self.plans[0].source_shape();
        let source_rows = match rows.is_empty() {
            true => source.height..source.height,
            false => self.plans.iter().rev().fold(rows, |rows, plan| plan.source_rows(rows)),
        };
        source_rows.start as usize * source.row_len()..source_rows.end as usize * source.row_len()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::raster::{Channels, Raster, Samples};

    /// The recipes in each filter's `GOLDEN`, and steps that skip rows, repeat them or move them.
    fn steps() -> Vec<&'static str> {
        let own = crate::golden::GOLDEN.iter().map(|(recipe, _)| *recipe);
        let own = own.filter(|recipe| {
            !recipe.contains('+') && !recipe.contains("style") && !recipe.contains("backdrop")
        });
        own.chain([
            "crop:1,20,3,9", "resize:9", "resize:150", "rotate:2", "rotate:-30", "rotate:170", "blur:9",
            "unskew:0,9,9,0,12,40,1,20", "unskew:0,9,9,0,12,40,0,10",
        ])
        .collect()
    }

    /// The result, if the samples arrive in pieces of this length; and the most samples that were held at once.
    fn filter_in_pieces(mut filter: RowFilter, samples: &[u8], piece_len: usize) -> (Vec<u8>, usize) {
        let (mut result, mut held_max) = (Vec::new(), 0);
        let multiple_len = filter.result_shape().row_len() * RowFilter::ROWS_MULTIPLE as usize;
        for piece in samples.chunks(piece_len) {
            filter.add(piece);
            held_max = held_max.max(filter.source.len());
            while let Some(rows) = filter.next_piece(&mut |_| ControlFlow::Continue(())).unwrap() {
                assert_eq!(result.len() % multiple_len, 0);
                result.extend(rows);
            }
        }
        (result, held_max)
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(400))]
        #[test]
        fn rows_that_arrive_in_pieces_give_the_result_of_the_whole(
            steps in prop::collection::vec(prop::sample::select(steps()), 1..4),
            (width, height) in (2..30_u32, 3..120_u32),
            channels in prop::sample::select(vec![Channels::Gray, Channels::Rgb, Channels::Rgba]),
            piece_len in 1..3000_usize,
            seed in any::<u64>(),
        ) {
            let shape = Shape { width, height, channels };
            let noise = |i: usize| ((i as u64 ^ seed).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 56) as u8;
            let samples: Vec<u8> = (0..shape.row_len() * height as usize).map(noise).collect();
            let source = Raster::new(width, height, channels, Samples::U8(samples.clone())).unwrap();
            let recipe: Recipe = steps.join("+").parse().unwrap();
            let whole = || recipe.apply(&source, &mut |_| ControlFlow::Continue(()));
            match recipe.for_rows(shape, None) {
                Ok(Some(filter)) => {
                    let whole = whole().unwrap();
                    prop_assert_eq!(filter.result_shape(), whole.shape());
                    prop_assert_eq!(Samples::U8(filter_in_pieces(filter, &samples, piece_len).0), whole.samples);
                }
                Ok(None) => {}
                Err(error) => prop_assert_eq!(Err(error), whole()),
            }
        }
    }

    #[test]
    fn only_a_few_rows_are_held() {
        let shape = Shape { width: 10, height: 5000, channels: Channels::Gray };
        let one_thread = rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap();
        for recipe in [
            "sepia", "blur:2+sharpen", "crop:0,3000,5,5", "resize:2500", "exposure:1+balance:9,8,7",
            "straighten:0.01",
        ] {
            let filter = one_thread.install(|| recipe.parse::<Recipe>().unwrap().for_rows(shape, None));
            let (_, held_max) = filter_in_pieces(filter.unwrap().unwrap(), &vec![7; 50_000], 25);
            assert!(held_max <= 50 * shape.row_len(), "{recipe}: {held_max} samples");
        }
    }

    #[test]
    fn a_step_that_needs_its_whole_source_cannot_take_rows() {
        let shape = Shape { width: 30, height: 200, channels: Channels::Rgb };
        for recipe in ["equalize", "sepia+rotate:90", "flip:v", "style:starry"] {
            assert!(recipe.parse::<Recipe>().unwrap().for_rows(shape, None).unwrap().is_none(), "{recipe}");
        }
    }
}
