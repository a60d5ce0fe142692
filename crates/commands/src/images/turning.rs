//! Turns pixels as the album says that their image is turned.

use std::borrow::Cow;
use std::ops::ControlFlow;

use decoder::explain::ExplainedError as _;
use filters::{Raster, Recipe, RecipeError};

use crate::prelude::*;

/// A picture turned clockwise by 0, 90, 180 or 270 degrees.
pub fn turned(raster: &Raster, degrees: u16) -> Result<Cow<'_, Raster>> {
    if degrees == 0 {
        return Ok(Cow::Borrowed(raster));
    }
    let recipe: Recipe = format!("rotate:{degrees}").parse().map_err(|error: RecipeError| error.failure())?;
    recipe.apply(raster, &mut |_| ControlFlow::Continue(())).map(Cow::Owned).map_err(|error| error.failure())
}
