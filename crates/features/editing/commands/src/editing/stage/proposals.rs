//! Fits typed recipes to the size of the picture on the stage, so that all members vote on the same numbers.

use filters::vocabulary::{self, EXAMPLE_SIDE, Lengths, PhotoSize};
use lab_client::AlgorithmCall;

use super::next_vote::image_of_vote;
use super::upright_proposals;
use crate::editing::lab::{names_algorithm, spell_for_lab};
use crate::editing::versions::sizing::{offer_stronger, size_of_photo};
use crate::editing::versions::upright::Wording;
use commands_core::arguments::recipe_words::open_form;
use commands_core::prelude::*;

/// A photo on which lengths do not grow.
const SMALL_PHOTO: PhotoSize = PhotoSize::new(EXAMPLE_SIDE, EXAMPLE_SIDE);

/// Returns the recipes, and a hint if one of them will hardly show. Texts that are no recipes stay as they are.
pub(super) async fn fit_proposals(
    node: &Handle,
    id: AlbumId,
    typed_recipes: &[String],
    lab_url: Option<&str>,
    wording: Wording,
) -> Result<(Vec<String>, Option<String>)> {
    let size = size_on_stage(node, id, wording).await?;
    let mut recipes = Vec::new();
    let mut hint = None;

    for typed in typed_recipes {
        let text = match lab_url {
            Some(url) => Box::pin(spell_for_lab(node, id, url, typed)).await,
            None => open_form(typed)?,
        };

        if names_algorithm(&text) {
            recipes.push(text);
        } else {
            hint = hint.or_else(|| offer_stronger(&text, size, "\0/stage propose", &[], &[]));
            recipes.push(vocabulary::complete(&text, size));
        }
    }
    Ok((recipes, hint))
}

/// The proposal that the text of a vote means. `blur` may have been proposed at a prompt, where its radius grows with the picture,
/// or by a script, where it does not.
pub(super) async fn fit_vote(node: &Handle, id: AlbumId, typed: &str) -> Result<String> {
    let read_proposed = move |node: &mut Node| {
        let show = node.stages.of(&id).and_then(|stage| stage.show());
        show.and_then(|show| show.round.as_ref()).map(|round| round.proposed.clone()).unwrap_or_default()
    };
    let proposed: Vec<String> = node.with(read_proposed).await?;

    let Ok(wording) = vocabulary::read(&[typed]) else { return Ok(typed.to_owned()) };
    let size = size_on_stage(node, id, Wording::Typed).await?;
    let (fixed, growing) = (wording.text(Lengths::Fixed), wording.text(Lengths::Growing));

    let as_typed = vocabulary::complete(&fixed, size);
    let readings =
        [as_typed.clone(), vocabulary::complete(&growing, size), vocabulary::complete(&fixed, SMALL_PHOTO)];
    for reading in readings {
        // Proposals count the pixels of the file.
        let Ok(in_file) = upright_proposals(node, id, vec![reading.clone()], Wording::Typed).await else {
            continue;
        };
        if in_file.iter().any(|recipe| proposed.contains(recipe)) {
            return Ok(reading);
        }
    }

    let is_algorithm = AlgorithmCall::parse(typed).is_ok_and(|call| proposed.contains(&call.to_string()));
    Ok(if is_algorithm { typed.to_owned() } else { as_typed })
}

/// If the stage is empty, the act fails later with that reason.
async fn size_on_stage(node: &Handle, id: AlbumId, wording: Wording) -> Result<PhotoSize> {
    let Ok(view) = image_of_vote(node, id).await else { return Ok(SMALL_PHOTO) };

    let find_size =
        move |node: &mut Node| Some(size_of_photo(album_here(node, id).ok()?, &view.image, wording));
    Ok(node.with(find_size).await?.unwrap_or(SMALL_PHOTO))
}
