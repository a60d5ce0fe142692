//! The step `like:NAME`, which stands for the *look* of another photo: the steps of its edit that fit any picture.
//!
//! It is replaced before a recipe is read, so albums never store it, and a later change of that photo changes no other.

use filters::vocabulary::liked_name;

use commands_core::outsiders::cuts::{Edits, is_of_look};
use commands_core::prelude::*;

/// The recipe with the steps for which each `like:NAME` stands.
pub(super) async fn spell_out_looks(
    node: &Handle,
    album_label: Option<&str>,
    recipe: &str,
) -> Result<String> {
    let recipe = recipe.to_owned();
    if recipe.split('+').all(|step| liked_name(step).is_none()) {
        return Ok(recipe);
    }

    let album_label = album_label.map(str::to_owned);
    let spell_out = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref())?;
        let spelled_step = |step: &str| match liked_name(step) {
            Some(name) => look_of(node, album, name),
            None => Ok(step.to_owned()),
        };
        let steps: Result<Vec<String>> = recipe.split('+').map(spelled_step).collect();
        Ok(steps?.join("+"))
    };
    node.read_snapshot(spell_out).await?
}

fn look_of(node: &Snapshot, album: &Album, name: &str) -> Result<String> {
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
    let mut steps = Edits::of(album).lineage(shown).map(|lineage| lineage.steps).unwrap_or_default();
    if steps.is_empty() {
        return Err(refusal(format!("{name} shows no edit, so it has no look to take")));
    }

    steps.retain(|step| is_of_look(step));
    if steps.is_empty() {
        return Err(refusal(format!(
            "the edit of {name} only crops, turns, resizes or hides, so it has no look to take"
        )));
    }
    if steps.iter().any(|step| step.parse::<filters::Recipe>().is_err()) {
        return Err(refusal(format!("the look of {name} was made by a job service or by a newer calotype")));
    }
    Ok(steps.join("+"))
}
