//! The step `like:NAME`, which stands for the *look* of another photo: the steps of its edit that fit any picture.
//!
//! It is replaced before a recipe is read, so albums never store it, and a later change of that photo changes no other.

use filters::edit::{Edit, steps_of};
use filters::vocabulary::{EXAMPLE_SIDE, has_like, liked_name};

use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;

/// The recipe with the steps for which each `like:NAME` stands.
pub(super) async fn spell_out_looks(
    node: &Handle,
    album_label: Option<&str>,
    recipe: &str,
) -> Result<String> {
    let recipe = recipe.to_owned();
    if !has_like(&recipe) {
        return Ok(recipe);
    }

    let album_label = album_label.map(str::to_owned);
    let spell_out = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref())?;
        let spelled_step = |step: &str| match liked_name(step) {
            Some(name) => look_of(node, album, name, step == recipe),
            None => Ok(step.to_owned()),
        };
        let steps: Result<Vec<String>> = steps_of(&recipe).map(spelled_step).collect();
        Ok(steps?.join("+"))
    };
    node.read_snapshot(spell_out).await?
}

/// Only a step that `is_alone` may make the photo small for a style, since the others count the pixels that the user sees.
fn look_of(node: &Snapshot, album: &Album, name: &str, is_alone: bool) -> Result<String> {
    let refusal = |why: String| {
        Failure::new(
            Code::Usage,
            why,
            "name an edited photo or a version; \0/getImages --filter any lists the versions",
        )
    };
    if name.is_empty() {
        return Err(refusal("like takes the name of a photo, as in like:sunset.jpg".to_owned()));
    }

    let named = image_named(album, name)?.image.hash;
    let shown = node::stacks::current(node, album).shown(album, &named).map_or(named, |edit| edit.image.hash);
    let edits = Edits::of(album);
    let Some(lineage) = edits.lineage(shown).filter(|lineage| !lineage.steps.is_empty()) else {
        return Err(refusal(format!("{name} shows no edit, so it has no look to take")));
    };

    // A version may be here without its original, whose size does not matter for a look.
    let edit = edits
        .value_of(&lineage)
        .or_else(|| Edit::read((EXAMPLE_SIDE, EXAMPLE_SIDE), &lineage.steps.join("+")));
    match edit.and_then(|edit| edit.look(is_alone)) {
        None => Err(refusal(format!("the look of {name} was made by a job service or by a newer calotype"))),
        Some(look) if look.is_empty() => Err(refusal(format!(
            "the edit of {name} only crops, turns, hides, or corrects exposure and warmth, so it has no look to take"
        ))),
        Some(look) => Ok(look),
    }
}
