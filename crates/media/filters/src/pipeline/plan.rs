//! [`Plan`]: a step of a recipe, prepared for one picture. [`chain`](crate::chain) runs plans.
//!
//! A plan is used in this order:
//! 1. [`Plan::new`] works out the shape of the result, and makes the filter's *tables*: what it computes once for a picture.
//! 2. Some filters must see all pixels first, for a histogram for example. For them [`Plan::new_survey`] gives an empty
//!    [`Survey`]; the caller adds all rows to it and passes it to [`Plan::complete_tables`].
//! 3. The result is made in *bands* of a few rows. For each, [`Plan::source_rows`] says which rows it depends on, and
//!    [`Plan::make_band`] makes it from those.
//!
//! Most methods only pass the call on to the filter, with what the plan knows of the picture.

use std::ops::Range;
use std::sync::Arc;

use crate::error::FilterError;
use crate::filter::Picture;
use crate::memory::Memory;
use crate::raster::{Raster, Shape};
use crate::resize::Fit;
use crate::sample::Depth;
use crate::step::{PreparedStep, Step};
use crate::survey::Survey;
use crate::view::View;

/// A step, prepared for pictures of one shape and one number of bits.
pub(crate) struct Plan {
    step: Step,
    picture: Picture,
    prepared_step: PreparedStep,
}

impl Plan {
    /// Prepares `step` for a picture of shape `source` with samples of `bits` (8 or 16). Fails as [`Step::shape`] does.
    pub(crate) fn new(step: Step, source: Shape, bits: u8) -> Result<Plan, FilterError> {
        let result = step.shape(source)?;
        let picture = Picture { source, result, bits };
        Ok(Plan { step, picture, prepared_step: PreparedStep::new(&step, &picture) })
    }

    /// Scales to exactly this width and height, which a step of a recipe does only if the proportions allow it.
    pub(crate) fn resize_to(source: Shape, [width, height]: [u32; 2], bits: u8) -> Plan {
        let step = Step::Resize(Fit { width, height });
        let picture = Picture { source, result: Shape { width, height, ..source }, bits };
        Plan { step, picture, prepared_step: PreparedStep::new(&step, &picture) }
    }

    /// Gives the recipe's background to a step that names a picture as one. Other steps ignore it.
    pub(crate) fn set_background(&mut self, picture: &Arc<Raster>) {
        if let PreparedStep::Background(background, tables) = &mut self.prepared_step
            && background.picture_id().is_some()
        {
            tables.picture = Some(picture.clone());
        }
    }

    /// Takes over the work of the next step, if both are `hide`. Returns whether it did.
    pub(crate) fn join(&mut self, next: &Plan) -> bool {
        match (&mut self.prepared_step, &next.prepared_step) {
            (PreparedStep::Hide(_, patches), PreparedStep::Hide(_, more)) => {
                patches.append(more);
                true
            }
            _ => false,
        }
    }

    /// An empty survey, if the step needs one of the whole picture before its first band.
    pub(crate) fn new_survey(&self) -> Option<Survey> {
        match &self.prepared_step {
            PreparedStep::Hide(_, patches) => Some(Survey::Patches(patches.emptied(), self.picture)),
            step => step.new_survey(&self.picture),
        }
    }

    /// Completes the tables from a survey that has seen every row once.
    pub(crate) fn complete_tables(&mut self, survey: &Survey) {
        self.prepared_step.complete_tables(survey);
    }

    /// Like `complete_tables`, for each frame of a clip in their order. Returns whether the tables may have changed.
    pub(crate) fn update_tables(&mut self, survey: &Survey) -> bool {
        self.prepared_step.update_tables(survey)
    }

    /// The look that it paints with, if it paints.
    pub(crate) fn look(&mut self) -> Option<&mut crate::style::CurrentLook> {
        self.prepared_step.look()
    }

    /// The shape of the picture that it takes.
    pub(crate) fn source_shape(&self) -> Shape {
        self.picture.source
    }

    /// How far from its own position a result pixel looks, in pixels.
    pub(crate) fn radius(&self) -> u32 {
        self.step.radius()
    }

    /// Whether its source can be made band by band, from the top down. A rotation by a quarter, for example, and any
    /// step with a survey need the whole source first.
    pub(crate) fn can_stream(&self) -> bool {
        if self.new_survey().is_some() {
            return false;
        }
        // It streams if the last result row needs rows further down than the first one does.
        let last = self.result_shape().height - 1;
        let (top, bottom) = (self.source_rows(0..1), self.source_rows(last..last + 1));
        top.start < bottom.start || top.end < bottom.end
    }

    /// The shape of the result.
    pub(crate) fn result_shape(&self) -> Shape {
        self.picture.result
    }

    /// The source rows that the result rows `rows` need.
    pub(crate) fn source_rows(&self, rows: Range<u32>) -> Range<u32> {
        self.prepared_step.source_rows(self.picture.source, rows)
    }

    /// The result rows `rows`, from a view that holds at least [`Plan::source_rows`]. `memory` is empty or what
    /// another band of this plan and picture left.
    pub(crate) fn make_band<T: Depth>(
        &self,
        source: &View<T>,
        rows: Range<u32>,
        memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        self.prepared_step.make_band(source, rows, memory, out);
    }

    /// [`Plan::make_band`], by the code that runs on any processor.
    #[cfg(test)]
    pub(crate) fn make_band_on_any_processor<T: Depth>(
        &self,
        source: &View<T>,
        rows: Range<u32>,
        memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        self.prepared_step.make_band_on_any_processor(source, rows, memory, out);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::raster::Channels;

    const CHANNELS: [Channels; 4] = [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba];
    const STEPS: &[&str] = &[
        "grayscale", "sepia", "invert", "brightness:9", "contrast:40", "blur:0.7", "blur:3", "blur:8.5",
        "sharpen:2,1.5", "gamma:2.2", "levels:30,200,0.7", "posterize:5", "threshold:128", "autolevels",
        "autolevels:9", "equalize", "clahe:3,1", "clahe:2,3", "vignette:70", "transfer:60,2,-5,20,3,5",
        "edges", "box:1", "box:9", "median:1", "median:6", "oil:1,3", "oil:5", "kuwahara:1", "kuwahara:7",
        "style:starry", "backdrop:blur:0.7", "background:none", "pixelate:4", "flip:h", "flip:v",
        "cartoon:1", "cartoon", "pencil:0.9", "pencil:9", "rotate:90", "rotate:180", "rotate:270",
        "rotate:0", "rotate:-7.5", "rotate:123.456", "crop:0,1,1,2", "resize:7x9", "straighten:40",
        "unskew:0,0,1,1,1,2,0,3", "unskew:5,3,0,9,1,1,4,0",
    ];

    /// The steps of `STEPS`, and the recipes in each filter's `GOLDEN`.
    fn steps() -> Vec<&'static str> {
        let own = crate::golden::GOLDEN.iter().map(|(recipe, _)| *recipe);
        let own = own.filter(|recipe| !recipe.contains('+'));
        own.chain(STEPS.iter().copied()).collect()
    }

    /// Makes a band from exactly the source rows that it asks for, and not one more.
    fn from_its_rows<T: Depth>(plan: &Plan, samples: &[T], rows: Range<u32>) -> Vec<T> {
        let needed_rows = plan.source_rows(rows.clone());
        let len = plan.source_shape().row_len();
        let cut = &samples[needed_rows.start as usize * len..needed_rows.end as usize * len];
        let mut out = vec![T::default(); rows.len() * plan.result_shape().row_len()];
        plan.make_band(
            &View::new(plan.source_shape(), needed_rows.start, cut),
            rows,
            &mut Memory::default(),
            &mut out,
        );
        out
    }

    fn bands_are_the_whole<T>(step: Step, source: Shape, cut: u32, samples: &[T])
    where
        T: Depth + PartialEq + std::fmt::Debug,
    {
        // A crop may reach outside of a small picture.
        let Ok(mut plan) = Plan::new(step, source, (size_of::<T>() * 8) as u8) else {
            return;
        };
        if let Some(mut survey) = plan.new_survey() {
            survey.add(&View::new(source, 0, samples), 0..source.height);
            plan.complete_tables(&survey);
        }
        let height = plan.result_shape().height;
        let mut whole = vec![T::default(); height as usize * plan.result_shape().row_len()];
        plan.make_band(&View::new(source, 0, samples), 0..height, &mut Memory::default(), &mut whole);
        let cut = 1 + cut % height;
        let bands = (0..height).step_by(cut as usize);
        // The tables are made again, from the sum of surveys of single bands. The last band is surveyed first.
        if let Some(mut sum) = plan.new_survey() {
            for start in (0..source.height).step_by(cut as usize).rev() {
                let rows = start..(start + cut).min(source.height);
                let (mut part, len) = (plan.new_survey().unwrap(), source.row_len());
                let cut = &samples[rows.start as usize * len..rows.end as usize * len];
                part.add(&View::new(source, rows.start, cut), rows);
                sum.merge(&part);
            }
            plan.complete_tables(&sum);
        }
        let joined: Vec<T> =
            bands.flat_map(|start| from_its_rows(&plan, samples, start..(start + cut).min(height))).collect();
        assert_eq!(joined, whole, "{step} in bands of {cut}");
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(300))]
        #[test]
        fn any_cut_into_bands_gives_the_same_bytes(
            step in prop::sample::select(steps()),
            (width, height) in (1..20_u32, 3..40_u32),
            channels in prop::sample::select(&CHANNELS[..]),
            cut in 0..40_u32,
            seed in any::<u64>(),
        ) {
            let step = Step::parse(step).unwrap();
            let shape = Shape { width, height, channels };
            let len = shape.row_len() * height as usize;
            let noise = (0..len as u64).map(|i| (i ^ seed).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 40);
            bands_are_the_whole(step, shape, cut, &noise.clone().map(|n| n as u8).collect::<Vec<_>>());
            bands_are_the_whole(step, shape, cut, &noise.map(|n| n as u16).collect::<Vec<_>>());
        }
    }

    #[test]
    fn a_halo_one_row_short_would_show() {
        // The test above would also pass for a kernel that ignores its halo. Here the last row of the halo must change
        // the result for at least one of three pictures: a plain one, a step where that row breaks a tie, a ramp.
        let plain = |_| 30_000;
        let step = |y| if y < 40 { 20_000 } else { 50_000 };
        let ramp = |y: u32| (y.saturating_sub(33) * 4_000).min(60_000) as u16;
        let pictures: [fn(u32) -> u16; 3] = [plain, step, ramp];
        let pairs = [[30_000, 40_000], [20_000, 50_000], [42_000, 44_000]];
        // `backdrop` has the halo of its inner filter, and gives no pixels before its survey.
        let far = |step: &Step| (1..50).contains(&step.radius()) && !matches!(step, Step::Backdrop(_));
        let all = steps().into_iter().chain(["median:9"]);
        for step in all.map(|text| Step::parse(text).unwrap()).filter(far) {
            let source = Shape { width: 1, height: 99, channels: Channels::Gray };
            let plan = Plan::new(step, source, 16).unwrap();
            let last = plan.source_rows(40..41).end - 1;
            let shows = pictures.iter().zip(pairs).any(|(picture, pair)| {
                let mut samples: Vec<u16> = (0..99).map(picture).collect();
                let made = pair.map(|sample| {
                    samples[last as usize] = sample;
                    let mut out = [0_u16; 1];
                    plan.make_band(
                        &View::new(plan.source_shape(), 0, &samples),
                        40..41,
                        &mut Memory::default(),
                        &mut out,
                    );
                    out
                });
                made[0] != made[1]
            });
            assert!(shows, "{step}");
        }
    }
}
