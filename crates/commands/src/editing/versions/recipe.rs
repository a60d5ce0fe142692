//! Reads a recipe, a chain of filters such as `grayscale+blur:2`, as a person typed it for an album.
//!
//! The filters `transfer` and `style` may name another image of the album, whose colours or style they copy. The typed text
//! is then only a draft. This file decodes each named image, and puts the numbers that describe it in place of its name.

use decoder::explain::ExplainedError as _;
use filters::{Draft, FilterError, PictureFeature, Recipe, RecipeError, Step};

use super::read_image_bytes;
use crate::apply::explain_missing_style;
use crate::prelude::*;

/// Reads a recipe that a person wrote for an album. The result has numbers instead of images' names, and is what is
/// stored and sent: so nobody needs the named image to make the version again.
pub async fn read_recipe(node: &Handle, album_label: Option<&str>, text: &str) -> Result<Recipe> {
    let draft: Draft = text.parse().map_err(|error: RecipeError| error.failure())?;
    // One step for each named image, in order.
    let mut steps_from_images = Vec::new();
    for (feature, image_name) in draft.pictures() {
        steps_from_images.push(step_from_image(node, album_label, feature, image_name).await?);
    }
    let mut steps_from_images = steps_from_images.into_iter();
    // `complete` asks for them in the same order, so there is always a next one.
    let next_step = |_, _: &str| steps_from_images.next().ok_or(RecipeError::Empty);
    draft.complete(next_step).map_err(|error| error.failure())
}

/// Computes the step of a recipe that takes this feature, its colours or its style, from a named image.
async fn step_from_image(
    node: &Handle,
    album_label: Option<&str>,
    feature: PictureFeature,
    name: &str,
) -> Result<Step> {
    let (album_label, name) = (album_label.map(str::to_owned), name.to_owned());
    let find_image = move |node: &mut Node| {
        let view = image_named(node.album(album_label.as_deref())?, &name)
            .map_err(|error| explain_missing_style(error, feature, &name))?;
        if node.engine.is_here(&view.image.hash) {
            return Ok((view.image.hash, view.name));
        }
        let message = format!("{} is needed for the recipe and not downloaded yet", view.name);
        Err(Failure::new(Code::NotFound, message, "/sync fetches what online members have"))
    };
    let (hash, name) = node.with(find_image).await??;
    let bytes = read_image_bytes(node, hash).await?;
    let picture = node.decoder.decode(&bytes).await.map_err(|error| error.failure_of(&name))?;
    let step = blocking(move || feature.step_from(&picture.decoded.raster)).await;
    step.map_err(|error: FilterError| error.failure_of(&name))
}
