//! The request for the file of an image that is named by its hash, as the gallery and recipes name it.
//!
//! Effects of `PictureOf`: none.

use crdt::ImageView;

use super::show::{FileChoice, ShownImage, picture_file};
use crate::editing::versions::read_open_recipe;
use crate::editing::versions::sizing::recipe_for;
use crate::editing::versions::upright::{Wording, upright};
use commands_core::prelude::*;
use commands_core::selection::image_choice::view_of_removed;

/// Asks for the file of an image's picture: the preview if there is one, else the image; with `whole` the other way
/// round.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PictureOf {
    pub album: Option<String>,
    pub hash: String,
    pub whole: bool,
    /// A recipe to apply. The answer has the recipe with numbers in place of images' names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recipe: Option<String>,
}

impl Command for PictureOf {
    const NAME: &str = "picture-of";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Reply = ShownImage;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Self::Reply> {
        let recipe = match &self.recipe {
            Some(text) => Some(read_open_recipe(node, self.album.as_deref(), text).await?),
            None => None,
        };
        let find_image = move |node: &Snapshot| {
            let album = node.album(self.album.as_deref())?;
            // The page also shows images that are in the trash.
            let view = image_with_hash(album, &self.hash).or_else(|failure| {
                let removed = album.gone().into_iter().find(|view| view.image.hash.hex() == self.hash);
                removed.as_ref().map(view_of_removed).ok_or(failure)
            })?;
            let recipe = recipe.map(|recipe| recipe_for(album, &view.image, &recipe)).transpose()?;
            let recipe = recipe.map(|recipe| upright(album, &view.image.hash, &recipe, Wording::Editor));
            let recipe = recipe.transpose()?.map(|recipe| recipe.to_string());
            Ok::<_, Failure>((album.name().to_owned(), album.turn(&view.image.hash), view, recipe))
        };
        let (album, turn, view, recipe) = node.read_snapshot(find_image).await??;
        let blob = view.image.hash;
        let is_wanted = self.whole && view.image.size <= store::BLOB_BYTES_MAX;
        if is_wanted && node.with(move |node| node.engine.is_left_out(&blob)).await? {
            commands_core::common::transfers::download(node, vec![blob], &view.name, progress_sender).await?;
        }
        let file_choice = FileChoice { whole: self.whole, copy: false };
        Ok(ShownImage {
            album,
            image: picture_file(node, &view, turn, file_choice).await?,
            source: None,
            recipe,
        })
    }
}

/// Finds an image by its hash alone, never by its name: the name of another image may read like this hash.
pub fn image_with_hash(album: &Album, hash: &str) -> Result<ImageView> {
    let entry = BlobHash::from_hex(hash).and_then(|hash| album.images_of_blob(&hash).into_iter().next());
    entry.ok_or_else(|| {
        let message = format!("{} does not have this image any more", album.name());
        Failure::new(Code::NotFound, message, "\0/getImages lists what is here")
    })
}
