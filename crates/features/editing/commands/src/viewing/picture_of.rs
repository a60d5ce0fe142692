//! The request for the file of an image that is named by its hash, as the gallery and recipes name it.
//!
//! Effects of `PictureOf`: none.

use crdt::ImageView;

use super::show::{FileChoice, ShownImage, picture_file};
use crate::editing::filter::preview_of_edit;
use crate::editing::versions::read_open_recipe;
use crate::editing::versions::sizing::recipe_for;
use crate::editing::versions::upright::{Wording, upright};
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;
use commands_core::selection::image_choice::view_of_removed;

/// Asks for the file of an image's picture: the preview if there is one, else the image; with `whole` the other way
/// round.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PictureOf {
    pub hash: Hex<BlobHash>,
    pub whole: bool,
    /// With these, the answer has the file and the recipe that make the image's edit with them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<TriedSteps>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TriedSteps {
    /// As people type it.
    pub recipe: String,
    /// Whether its boxes replace those of the photo, as in the editor.
    pub own_boxes: bool,
}

impl Command for PictureOf {
    const NAME: &str = "picture-of";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = ShownImage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let tried = match self.steps {
            Some(tried) => {
                Some((read_open_recipe(call.node, call.album.as_deref(), &tried.recipe).await?, tried))
            }
            None => None,
        };
        let find_image = move |node: &Snapshot| {
            let album = node.album(call.album.as_deref())?;
            // The page also shows images that are in the trash.
            let view = image_with_hash(album, &self.hash).or_else(|failure| {
                let removed = node::photos::trash::entries(node, album)
                    .into_iter()
                    .find(|view| view.image.hash == self.hash.0);
                removed.as_ref().map(view_of_removed).ok_or(failure)
            })?;
            let (name, turn) = (album.name().to_owned(), album.turn(&view.image.hash));
            let Some((steps, tried)) = tried else {
                // Whoever looks at a version has not asked for the original.
                if view.image.version.is_some() {
                    Edits::of(album).require_boxes(&node::stacks::current(node, album), &view.image, "")?;
                }
                return Ok((name, turn, view, None));
            };

            let steps = recipe_for(album, &view.image, &steps, Wording::Editor)?;
            let steps = upright(album, &view.image.hash, &steps, Wording::Editor)?;
            let (source, recipe) =
                preview_of_edit(node, album, view, (&tried.recipe, steps), tried.own_boxes)?;
            Ok::<_, Failure>((name, turn, source, Some(recipe.to_string())))
        };
        let (album, turn, view, recipe) = call.node.read_snapshot(find_image).await??;
        let blob = view.image.hash;
        let is_wanted = self.whole && view.image.size <= store::BLOB_BYTES_MAX;
        if is_wanted && call.node.with(move |node| node.engine.is_left_out(&blob)).await? {
            commands_core::common::transfers::download(call.node, vec![blob], &view.name, call.progress)
                .await?;
        }
        let file_choice = FileChoice { whole: self.whole, copy: false };
        Ok(ShownImage {
            album,
            image: picture_file(call.node, &view, turn, file_choice).await?,
            source: None,
            runs_on: recipe.is_some().then(|| blob.into()),
            recipe,
        })
    }
}

/// Finds an image by its hash alone, never by its name: the name of another image may read like this hash.
pub fn image_with_hash(album: &Album, hash: &BlobHash) -> Result<ImageView> {
    let entry = album.images_of_blob(hash).into_iter().next();
    entry.ok_or_else(|| {
        let message = format!("{} does not have this image any more", album.name());
        Failure::new(Code::NotFound, message, "\0/getImages lists what is here")
    })
}
