//! Reads a recipe, a chain of filters such as `grayscale+blur:2`, as a person typed it for an album.
//!
//! The filters `transfer` and `style` may name another image of the album, whose colours or style they copy. The typed text
//! is then only a draft. This file decodes each named image, and puts the numbers that describe it in place of its name.
//! For `background` it puts the image's hashes there.

use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::vocabulary::{self, OpenRecipe};
use filters::{Draft, FilterError, Recipe, RecipeError};

use super::read_image_bytes;
use super::upright::{Wording, upright};
use crate::editing::apply::{explain_missing_background, explain_missing_style};
use commands_core::arguments::recipe_words::open_form;
use commands_core::outsiders::cuts::Edits;
use commands_core::outsiders::hidden_parts::HiddenParts;
use commands_core::prelude::*;

/// Reads a recipe that a person wrote for an album. The result has numbers instead of images' names, and is what is
/// stored and sent: so nobody needs the named image to make the version again, unless it is the background.
pub async fn read_recipe(node: &Handle, album_label: Option<&str>, text: &str) -> Result<Recipe> {
    read_open_recipe(node, album_label, text).await?.for_any_photo().ok_or_else(|| {
        let message = "this recipe depends on the size of a photo, which is not known here";
        Failure::new(Code::Usage, message, "give its lengths in pixels, as in resize:1500")
    })
}

/// As [`read_recipe`], for a recipe that may still need the size of its photo (`sizing.rs`).
pub async fn read_open_recipe(node: &Handle, album_label: Option<&str>, text: &str) -> Result<OpenRecipe> {
    let text = super::like::spell_out_looks(node, album_label, &open_form(text)?).await?;
    let recipe = Box::pin(look_up_pictures(node, album_label, &vocabulary::with_stand_ins(&text))).await?;
    Ok(OpenRecipe::new(&text, recipe))
}

/// The recipe that makes a separate version of this image by these steps. It sets a turned photo upright, and has the photo's boxes.
pub(crate) fn version_recipe(
    node: &Snapshot,
    album: &Album,
    source: &Image,
    steps: &Recipe,
    wording: Wording,
) -> Result<Recipe> {
    let steps = upright(album, &source.hash, steps, wording)?;
    Edits::of(album).with_boxes_first(&node::stacks::current(node, album), source, steps)
}

async fn look_up_pictures(node: &Handle, album_label: Option<&str>, text: &str) -> Result<Recipe> {
    let mut draft: Draft = text.parse().map_err(|error: RecipeError| error.failure())?;
    if let Some(name) = draft.background_name() {
        let explain = |failure| explain_missing_background(failure, name);
        let covered = covered_background(node, album_label, name).await?;
        let (hash, picture) = decode_image(node, album_label, &covered, explain).await?;
        let background = Some(picture.decoded.raster);
        let set_background = move || {
            draft.set_background(hash.0, background);
            draft
        };
        draft = blocking(set_background).await;
    }
    // One step for each named image, in order.
    let mut steps_from_images = Vec::new();
    for (feature, image_name) in draft.pictures() {
        let explain = |failure| explain_missing_style(failure, feature, image_name);
        let (_, picture) = decode_image(node, album_label, image_name, explain).await?;
        let step = blocking(move || feature.step_from(&picture.decoded.raster)).await;
        steps_from_images.push(step.map_err(|error: FilterError| error.failure_of(image_name))?);
    }
    let mut steps_from_images = steps_from_images.into_iter();
    // `complete` asks for them in the same order, so there is always a next one.
    let next_step = |_, _: &str| steps_from_images.next().ok_or(RecipeError::Empty);
    draft.complete(next_step).map_err(|error| error.failure())
}

/// The name of the picture that comes behind the person. It becomes part of another photo, so it must not show what was cropped or
/// hidden in its own, nor what another album hides.
async fn covered_background(node: &Handle, album_label: Option<&str>, name: &str) -> Result<String> {
    let (album_label, name) = (album_label.map(str::to_owned), name.to_owned());
    let find_picture = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref())?;
        let Ok(named) = image_named(album, &name) else { return Ok(name) };

        let stacks = node::stacks::current(node, album);
        let picture = Edits::of(album).covered_picture(&stacks, named)?;

        match HiddenParts::in_other_albums(node, album).shown_by_file(picture.image.hash) {
            Some(uncovered) => Err(uncovered.refusal()),
            None => Ok(picture.name),
        }
    };
    node.read_snapshot(find_picture).await?
}

/// Decodes the image of this name, and returns it with the hash of its file. `explain_missing` words the failure if there is none.
async fn decode_image(
    node: &Handle,
    album_label: Option<&str>,
    name: &str,
    explain_missing: impl FnOnce(Failure) -> Failure,
) -> Result<(BlobHash, decoder::Picture)> {
    let (album_label, name) = (album_label.map(str::to_owned), name.to_owned());
    let find_image = move |node: &Snapshot| {
        let view = image_named(node.album(album_label.as_deref())?, &name);
        Ok::<_, Failure>(view.map(|view| (view.image.hash, view.name)))
    };
    let (hash, name) = node.read_snapshot(find_image).await??.map_err(explain_missing)?;
    let (progress_sender, _progress) = tokio::sync::mpsc::channel(1);
    if let Err(failure) = commands_core::common::transfers::require(node, hash, &name, &progress_sender).await
    {
        let message = format!("{name} is needed for the recipe and not downloaded yet");
        return Err(Failure::new(Code::NotFound, message, failure.hint));
    }
    let bytes = read_image_bytes(node, hash).await?;
    Ok((hash, node.decoder.decode(&bytes).await.map_err(|error| error.failure_of(&name))?))
}
