//! The picture that a workload puts behind the people in its uploads. It comes as a file in the form that creates the workload:
//! `-F filter=background:beach.jpg -F background=@beach.jpg`. The stored recipe names it by its hash, by which workers fetch it.

use filters::vocabulary::{self, Lengths};
use filters::{Draft, Recipe, RecipeError};
use messages::Code;

use super::upload::{Form, read_picture_header};
use crate::error::{self, Result};
use crate::records::Background;
use crate::state::Lab;

/// If the form's recipe has a picture as its background, stores the form's file, and returns it with the recipe
/// that names it. `None` for all other recipes.
pub(crate) async fn store_background(lab: &Lab, form: &mut Form) -> Result<Option<(String, Background)>> {
    let Some(Ok(wording)) = form.get("filter").map(|text| vocabulary::read(&[text])) else {
        return Ok(None);
    };
    let Ok(mut draft) = wording.text(Lengths::Fixed).parse::<Draft>() else { return Ok(None) };
    let Some(file) = form.file.take() else { return Ok(None) };
    let hash: [u8; 32] = blake3::hash(&file.bytes).into();
    let no_pixels = None;
    draft.set_background(hash, no_pixels);
    // If this fails, so does reading the recipe without the file, which says why.
    let recipe = draft.finish(|_| Err(RecipeError::Empty));
    // A hash alone gives no right to the bytes: they may be another account's.
    let Some(recipe) = recipe.ok().filter(|recipe| recipe.background_file() == Some(hash)) else {
        return Ok(None);
    };
    if video::video_format(&file.bytes).is_some() {
        let why = format!(
            "{:?} is a video, and the background must be a picture",
            terminal::shorten(&file.name, 200)
        );
        return Err(error::new(Code::NotAnImage, why, "save one of its frames as a picture"));
    }
    let (bytes, header) = read_picture_header(file.bytes).await?;
    // The file, the decoder's planes, the pixels, and the part of them that is scaled.
    let memory = bytes.len() as u64 + 3 * header.decoded_bytes;
    Ok(Some((recipe.to_string(), Background { hash: lab.store(bytes).await?, memory })))
}

/// Fails if a recipe that came without a file has a picture as its background.
pub(crate) fn refuse_picture(text: &str) -> Result<()> {
    let has_picture = match text.parse::<Recipe>() {
        Ok(recipe) => recipe.background_file().is_some(),
        // A name with an ending is a file's, and no mistyped colour.
        Err(RecipeError::UnknownChoice { filter: "background", found, .. }) => found.contains('.'),
        Err(_) => false,
    };
    if has_picture {
        let hint =
            "send it with POST /workloads: curl -F filter=background:beach.jpg -F background=@beach.jpg";
        return Err(error::new(Code::Usage, "the picture for the background is missing", hint));
    }
    Ok(())
}
