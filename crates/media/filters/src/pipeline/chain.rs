//! Runs a *chain*: consecutive steps of a recipe that pass rows on to each other, without a whole picture between them.
//!
//! A chain is a slice of [`Plan`]s, the steps as prepared for one picture. [`Recipe::apply`](crate::Recipe::apply) begins a new
//! chain at each step that needs its whole source first: `blur:2+sepia+rotate:90+invert` runs as `blur:2+sepia`, and then
//! `rotate:90+invert`.
//!
//! The functions here take and return whole rasters, and choose the code for 8 or 16 bits. The work is done below them:
//! 1. [`stripes`](crate::stripes) cuts the result into high stripes, and shares them among the threads.
//! 2. Each thread makes its stripe in *bands* of a few rows, which [`bands`](crate::bands) takes through all steps.
//!
//! The result does not depend on where the cuts lie: coordinates are those of the whole picture, and each row depends on its
//! step's source rows alone.

use std::ops::{ControlFlow, Range};

use crate::error::FilterError;
use crate::plan::Plan;
use crate::raster::{Raster, Samples, Shape};
use crate::stripes::{Cut, run_stripes, write_rows};
use crate::view::View;

/// Called with the number of rows that are done. Returning `Break` cancels the work.
pub(crate) type ProgressCallback<'a> = dyn FnMut(u32) -> ControlFlow<()> + 'a;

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

/// Makes the rows `rows` of the result `out` again, for the next frame of a clip. Its other rows stay as they are.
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

/// The shape of the chain's result. There must be at least one step.
pub(crate) fn result_shape(plans: &[Plan]) -> Shape {
    plans[plans.len() - 1].result_shape()
}

/// How far from its own position a pixel of the chain's result looks, in pixels. Good enough to choose where to cut, but not
/// exact: a step that scales or moves pixels counts as 0.
pub(crate) fn halo(plans: &[Plan]) -> u32 {
    plans.iter().map(Plan::radius).fold(0, u32::saturating_add)
}
