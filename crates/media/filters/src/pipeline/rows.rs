//! Makes only some rows of a recipe's result, so that several machines can each make a part of one result.
//!
//! [`Recipe::outline`] tells beforehand how large the result is, and whether sharing the work pays. Each machine then calls
//! [`Recipe::prepare`] once, and [`PreparedRecipe::make_rows`] for each part.
//!
//! Most steps need only the rows near those that they make. Some need their whole source, such as `equalize` with its
//! histogram, and so all steps before them must run on the whole picture:
//!
//! ```text
//! blur:2 + sepia   +   equalize + sharpen
//! `prepare` runs       `make_rows` runs these for the wanted rows;
//! these in full        `prepare` only counts the histogram
//! ```

use std::ops::{ControlFlow, Range};

use crate::error::FilterError;
use crate::plan::Plan;
use crate::raster::{Raster, Shape};
use crate::recipe::Recipe;
use crate::{chain, survey_pass};

/// What is known about the result of a recipe before a pixel is made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outline {
    /// Size and channels of the result.
    pub shape: Shape,
    /// Whether half of the rows takes about half of the time. It does not if a step after the first needs the whole result of the
    /// step before it: then a single row takes nearly as long as all of them.
    pub is_cheap_in_parts: bool,
}

/// A recipe that was prepared for one picture, and can make any rows of the result.
pub struct PreparedRecipe {
    /// The last steps of the recipe, which `make_rows` runs. They begin with the last step that needs its whole source, or with
    /// the first step if there is none.
    last_plans: Vec<Plan>,
    /// What the steps before these made of the picture. `None` if there are none: then the last steps read the picture itself.
    intermediate: Option<Raster>,
}

impl Recipe {
    /// Describes the result for a picture of this shape, with samples of `bits` (8 or 16).
    ///
    /// # Errors
    /// Those of [`Recipe::apply`] that do not depend on the pixels.
    pub fn outline(&self, source: Shape, bits: u8) -> Result<Outline, FilterError> {
        source.check()?;
        let plans = self.plans(source, bits)?;
        let shape = plans.last().map_or(source, Plan::result_shape);
        Ok(Outline { shape, is_cheap_in_parts: steps_for_whole_picture(&plans) == 0 })
    }

    /// Makes all that the steps need before the first row of the result. `go_on` is called now and then; if it returns `Break`,
    /// the work is cancelled.
    ///
    /// # Errors
    /// As [`Recipe::apply`].
    pub fn prepare(
        &self,
        source: &Raster,
        go_on: &mut dyn FnMut() -> ControlFlow<()>,
    ) -> Result<PreparedRecipe, FilterError> {
        source.check()?;
        let mut first_plans = self.plans(source.shape(), source.samples.bits())?;
        let mut last_plans = first_plans.split_off(steps_for_whole_picture(&first_plans));
        let mut progress = |_| go_on();
        let mut intermediate: Option<Raster> = None;
        // A chain is a run of steps that pass rows on to each other. Each step that needs its whole source begins a new one.
        for chain in first_plans.chunk_by_mut(|_, next| next.can_stream()) {
            let input = intermediate.as_ref().unwrap_or(source);
            survey_pass::complete_tables(&mut chain[0], input, &mut progress)?;
            intermediate = Some(chain::run(chain, input, None, &mut progress)?);
        }
        let input = intermediate.as_ref().unwrap_or(source);
        survey_pass::complete_tables(&mut last_plans[0], input, &mut progress)?;
        Ok(PreparedRecipe { last_plans, intermediate })
    }
}

impl PreparedRecipe {
    /// Makes the rows `rows` of the result, as a raster of their own. `source` is the picture for which the recipe was prepared.
    /// `progress` is called with the number of rows that are done; if it returns `Break`, the work is cancelled.
    ///
    /// # Errors
    /// [`FilterError::Empty`] if `rows` is empty or reaches beyond the result, [`FilterError::SampleCount`] if `source` has another
    /// shape, and [`FilterError::Cancelled`].
    pub fn make_rows(
        &self,
        source: &Raster,
        rows: Range<u32>,
        progress: &mut dyn FnMut(u32) -> ControlFlow<()>,
    ) -> Result<Raster, FilterError> {
        let input = self.intermediate.as_ref().unwrap_or(source);
        input.check()?;
        let expected_shape = self.last_plans[0].source_shape();
        if input.shape() != expected_shape {
            let expected = expected_shape.row_len() as u64 * u64::from(expected_shape.height);
            return Err(FilterError::SampleCount { expected, found: input.samples.len() as u64 });
        }
        let result = chain::result_shape(&self.last_plans);
        if rows.is_empty() || rows.end > result.height {
            return Err(FilterError::Empty { width: result.width, height: 0 });
        }
        chain::run_rows(&self.last_plans, input, rows, None, progress)
    }
}

/// How many steps come before the last one that needs its whole source; 0 if only the first one does, or none.
fn steps_for_whole_picture(plans: &[Plan]) -> usize {
    plans.iter().skip(1).rposition(|plan| !plan.can_stream()).map_or(0, |index| index + 1)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::raster::{Channels, Samples};

    const RECIPES: [&str; 9] = [
        "sepia",
        "blur:2+oil:2",
        "style:starry",
        "equalize+blur:1",
        "blur:1+equalize+sharpen",
        "rotate:90+sepia",
        "sepia+rotate:90",
        "blur:1+flip:v+autolevels+resize:9x31",
        "clahe+vignette:40",
    ];

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(60))]
        /// However the rows are shared out, the parts together are the whole result.
        #[test]
        fn rows_made_in_parts_are_those_of_the_whole(
            recipe in prop::sample::select(&RECIPES[..]),
            (width, height) in (2..40_u32, 3..60_u32),
            cuts in prop::collection::vec(1..40_u32, 1..5),
            seed in any::<u64>(),
        ) {
            let noise = (0..u64::from(width * height * 3)).map(|i| (i ^ seed).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 56);
            let samples = Samples::U8(noise.map(|n| n as u8).collect());
            let source = Raster::new(width, height, Channels::Rgb, samples).unwrap();
            let recipe: Recipe = recipe.parse().unwrap();
            let whole = recipe.apply(&source, &mut |_| ControlFlow::Continue(())).unwrap();
            let outline = recipe.outline(source.shape(), 8).unwrap();
            prop_assert_eq!(outline.shape, whole.shape());
            let ready = recipe.prepare(&source, &mut || ControlFlow::Continue(())).unwrap();
            let (mut joined, mut from) = (Vec::new(), 0);
            for cut in cuts.into_iter().chain([whole.height]) {
                let rows = from..whole.height.min(from + cut);
                if rows.is_empty() {
                    break;
                }
                from = rows.end;
                let part = ready.make_rows(&source, rows, &mut |_| ControlFlow::Continue(())).unwrap();
                let Samples::U8(part) = part.samples else { panic!("the depth stays") };
                joined.extend(part);
            }
            prop_assert_eq!(Samples::U8(joined), whole.samples);
        }
    }

    #[test]
    fn parts_are_not_cheap_if_a_later_step_needs_its_whole_source() {
        let shape = Shape { width: 30, height: 20, channels: Channels::Rgb };
        let cheap =
            |recipe: &str| recipe.parse::<Recipe>().unwrap().outline(shape, 8).unwrap().is_cheap_in_parts;
        assert!(cheap("style:starry") && cheap("sepia+blur:2") && cheap("equalize+sepia"));
        assert!(!cheap("style:starry+equalize") && !cheap("blur:2+rotate:90"));
    }

    #[test]
    fn rows_that_are_not_there_are_refused() {
        let source = Raster::new(3, 4, Channels::Gray, Samples::U8(vec![7; 12])).unwrap();
        let recipe: Recipe = "invert".parse().unwrap();
        let ready = recipe.prepare(&source, &mut || ControlFlow::Continue(())).unwrap();
        let rows = |source: &Raster, rows| ready.make_rows(source, rows, &mut |_| ControlFlow::Continue(()));
        assert_eq!(rows(&source, 3..4).unwrap().samples, Samples::U8(vec![248; 3]));
        for wrong in [3..5, 2..2, 4..5] {
            assert_eq!(rows(&source, wrong), Err(FilterError::Empty { width: 3, height: 0 }));
        }
        let other = Raster::new(4, 3, Channels::Gray, Samples::U8(vec![7; 12])).unwrap();
        assert!(rows(&other, 0..1).is_err());
        assert_eq!(recipe.prepare(&source, &mut || ControlFlow::Break(())).err(), None, "nothing to look at");
    }
}
