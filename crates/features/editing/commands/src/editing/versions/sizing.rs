//! Fits a recipe to the size of a photo, and says when an effect will hardly show on it.
//! `filters::vocabulary` has the rules.

use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::Recipe;
use filters::vocabulary::{self, EXAMPLE_SIDE, OpenRecipe, PhotoSize};

use super::upright::Wording;
use commands_core::arguments::offered_line::offered_line;
use commands_core::prelude::*;

/// The size by which open steps are completed. A typed recipe counts the picture as it is shown, until `upright` converts it.
/// An entry without a size cannot be filtered, and fails later with the reason.
pub(crate) fn size_of_photo(album: &Album, image: &Image, wording: Wording) -> PhotoSize {
    let (width, height) =
        image.shape.as_ref().map_or((EXAMPLE_SIDE, EXAMPLE_SIDE), |shape| (shape.width, shape.height));

    match (wording, album.turn(&image.hash)) {
        (Wording::Typed, 90 | 270) => PhotoSize::new(height, width),
        (_, turn) => PhotoSize::new(width, height).turned(turn),
    }
}

/// As [`size_of_photo`], by the image's name.
pub(crate) async fn read_size(node: &Handle, id: AlbumId, name: &str, wording: Wording) -> Result<PhotoSize> {
    let name = name.to_owned();
    let find_size = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        Ok::<_, Failure>(size_of_photo(album, &image_named(album, &name)?.image, wording))
    };
    node.read_snapshot(find_size).await?
}

/// The recipe with the numbers that suit this image.
pub fn recipe_for(album: &Album, image: &Image, recipe: &OpenRecipe, wording: Wording) -> Result<Recipe> {
    match recipe.for_any_photo() {
        Some(recipe) => Ok(recipe),
        None => recipe.for_photo(size_of_photo(album, image, wording)).map_err(|error| error.failure()),
    }
}

/// The recipe with its numbers if all images get the same, and else in the open form.
pub(crate) fn text_for_report<'a>(
    album: &Album,
    images: impl Iterator<Item = &'a Image>,
    recipe: &OpenRecipe,
    wording: Wording,
) -> String {
    let open_text = recipe.to_string();
    if !vocabulary::is_open(&open_text) {
        return open_text;
    }

    let mut texts =
        images.filter_map(|image| Some(recipe_for(album, image, recipe, wording).ok()?.to_string()));
    let first = texts.next();
    first.filter(|first| texts.all(|other| other == *first)).unwrap_or(open_text)
}

/// Offers a line with a stronger recipe, if this one will hardly show. `arguments` stand before the recipe.
pub(crate) fn offer_stronger(
    recipe: &str,
    size: PhotoSize,
    command: &str,
    arguments: &[&str],
    flags: &[String],
) -> Option<String> {
    let stronger = vocabulary::stronger(recipe, size)?;
    let recipe = vocabulary::complete(&stronger.recipe, size);

    let line = offered_line(command, &[arguments, &[recipe.as_str()]].concat(), flags);
    Some(format!("{} hardly shows on a photo this large; for a visible effect: {line}", stronger.filter))
}

/// As [`offer_stronger`], for several photos. The recipe that it offers fits itself to each of them.
pub(crate) fn advise_stronger(recipe: &str, mut sizes: impl Iterator<Item = PhotoSize>) -> Option<String> {
    let stronger = sizes.find_map(|size| vocabulary::stronger(recipe, size))?;
    Some(format!(
        "{} hardly shows on the large photos; for a visible effect, use the recipe {}",
        stronger.filter,
        quote_if_needed(&stronger.recipe)
    ))
}
