//! The first pass over a picture, for a step that must know something of all pixels before it makes its first row.
//!
//! `equalize`, for example, needs a histogram. What is gathered is a [`Survey`]. From it the step completes its *tables*, the
//! data that it computes once for a picture; for `equalize` that is the new brightness for each old one. Whoever runs a recipe
//! calls this pass for such a step before [`chain::run`](crate::chain::run).

use rayon::prelude::*;

use crate::chain::ProgressCallback;
use crate::error::FilterError;
use crate::plan::Plan;
use crate::raster::{Raster, Samples};
use crate::sample::Depth;
use crate::stripes::BAND_ROWS_MIN;
use crate::survey::{Survey, add_fast};
use crate::view::View;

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

/// Surveys the whole source of a step. `None` if the step needs no survey. `progress` is called with 0 rows, only so
/// that the caller can cancel.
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

/// Surveys the source with all threads. In each round every thread adds one band of [`BAND_ROWS_MIN`] rows to a survey of
/// its own; between the rounds the caller may cancel. At the end the surveys are added up.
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
    for round_start in (0..shape.height).step_by(BAND_ROWS_MIN as usize * threads) {
        let starts = (round_start..shape.height).step_by(BAND_ROWS_MIN as usize);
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
