//! Turns pixels as the album says that their image is turned, and makes them fewer for a file that goes out.

use std::borrow::Cow;
use std::ops::ControlFlow;

use decoder::explain::ExplainedError as _;
use filters::{Raster, Recipe, RecipeError};

use commands_core::prelude::*;

/// A picture turned clockwise by 0, 90, 180 or 270 degrees.
pub fn turned(raster: &Raster, degrees: u16) -> Result<Cow<'_, Raster>> {
    if degrees == 0 {
        return Ok(Cow::Borrowed(raster));
    }
    filtered(raster, &format!("rotate:{degrees}"))
}

/// A picture whose long side has at most this many pixels.
pub(super) fn shrunk(raster: &Raster, long_side: Option<u32>) -> Result<Cow<'_, Raster>> {
    match long_side {
        Some(side) if raster.width.max(raster.height) > side => filtered(raster, &format!("resize:{side}")),
        _ => Ok(Cow::Borrowed(raster)),
    }
}

fn filtered(raster: &Raster, recipe: &str) -> Result<Cow<'static, Raster>> {
    let recipe: Recipe = recipe.parse().map_err(|error: RecipeError| error.failure())?;
    recipe.apply(raster, &mut |_| ControlFlow::Continue(())).map(Cow::Owned).map_err(|error| error.failure())
}
