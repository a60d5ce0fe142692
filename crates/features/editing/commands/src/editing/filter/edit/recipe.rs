//! The one recipe that makes an edit with further steps. Saving it and the gallery's previews both get it here, so they cannot differ.

use crdt::ImageView;
use crdt::fact::{Image, Version};
use filters::Recipe;
use filters::edit::{self, Edit, Replacing, steps_of};
use filters::vocabulary::has_like;

use super::winner::photo_of;
use commands_core::arguments::recipe_words::open_form;
use commands_core::outsiders::cuts::{Edits, GENERATIONS_MAX, has_cut};
use commands_core::prelude::*;

/// Which steps of a photo's edit make way for a typed recipe.
pub(super) fn replacing_for(typed: &str, replaces: bool) -> Result<Replacing> {
    let recipe = open_form(typed)?;
    let has_look = steps_of(&recipe).any(|step| edit::Role::of(step).kind == "look");

    Ok(if has_like(&recipe) {
        Replacing::LookAndSliders
    } else if replaces || has_look {
        Replacing::SameKinds
    } else {
        Replacing::Nothing
    })
}

/// The earliest file from which one recipe makes the edit of `base` with the new steps. That is the original, unless the recipe
/// would be too long, or has a step that cannot be run here. The recipe is `None` if no step is left.
///
/// It gets the boxes of all choices for the photo `with_boxes_of`. Only the editor passes none, since it may take boxes away.
pub(super) fn one_recipe(
    album: &Album,
    base: ImageView,
    steps: &Recipe,
    replacing: Replacing,
    with_boxes_of: Option<BlobHash>,
) -> (ImageView, Option<Recipe>) {
    let edits = Edits::of(album);
    let recipe_on = |source: &Image, earlier_steps: &str| {
        let shape = source.shape.as_ref()?;
        let mut edit = Edit::read((shape.width, shape.height), earlier_steps)?.changed(steps, replacing);
        if let Some(photo) = &with_boxes_of {
            edit = edits.with_chosen_boxes(photo, source.hash, edit);
        }
        edit.recipe().ok()
    };

    let mut recipe = recipe_on(&base.image, "").unwrap_or_else(|| Some(steps.clone()));
    let mut source = base;
    let mut earlier_steps = String::new();

    for _ in 0..GENERATIONS_MAX {
        let Some(version) = &source.image.version else { break };
        let Some(earlier) = album.images_of_blob(&version.source).into_iter().next() else { break };

        earlier_steps = format!("{}+{earlier_steps}", version.recipe);
        let Some(longer) = recipe_on(&earlier.image, &earlier_steps) else { break };

        let cannot_run = |recipe: &Recipe| {
            let lacks_background =
                recipe.background_file().is_some_and(|file| !album.has_file(&BlobHash(file)));
            lacks_background || may_move_cut(&earlier.image, version, &recipe.to_string())
        };
        if longer.as_ref().is_some_and(cannot_run) {
            break;
        }
        (source, recipe) = (earlier, longer);
    }
    (source, recipe)
}

/// The file and the recipe that show what saving these steps would make of a picture. `typed` is the text that they were read from.
/// Fails if that would show what a box covers, unless the steps have `own_boxes` in place of the photo's.
pub(crate) fn preview_of_edit(
    node: &Snapshot,
    album: &Album,
    base: ImageView,
    (typed, steps): (&str, Recipe),
    own_boxes: bool,
) -> Result<(ImageView, Recipe)> {
    let (source, recipe) = match photo_of(node, album, base.image.hash) {
        Some(photo) => {
            let with_boxes_of = (!own_boxes).then_some(photo.image.hash);
            one_recipe(album, base, &steps, replacing_for(typed, true)?, with_boxes_of)
        }
        // A video shows no edit. It gets a version, whose steps keep their order.
        None => (base, None),
    };

    let recipe = recipe.unwrap_or(steps);
    if !own_boxes {
        let stacks = node::stacks::current(node, album);
        Edits::of(album).require_boxes(&stacks, &source.image, &recipe.to_string())?;
    }
    Ok((source, recipe))
}

/// Whether a recipe's cuts may lie elsewhere in `source` than they did for the author of `version`. Another decoder may find a picture
/// of another size in a RAW.
pub(super) fn may_move_cut(source: &Image, version: &Version, recipe: &str) -> bool {
    let media = source.shape.as_ref().and_then(|shape| codec::Media::from_mime(&shape.media));
    let has_same_decoder = media.is_some_and(|media| codec::pixel_engine(media) == version.pixel_engine);

    node::stacks::is_raw(source) && !has_same_decoder && has_cut(recipe)
}
