//! Finds the image that a recipe of filters puts behind a person. A recipe names it by the hash of its file.

use crdt::id::{AlbumId, BlobHash};
use decoder::explain::ExplainedError as _;
use filters::Recipe;
use messages::{Code, Failure};

use crate::common::blocking;
use crate::run::{Handle, Node};

/// Gives a recipe its background, unless it has it or needs none.
///
/// Only an image of this album is taken. The recipe may be another member's, and the result would show them whatever it names.
pub async fn load_background(node: &Handle, album: AlbumId, recipe: Recipe) -> Result<Recipe, Failure> {
    let Some(hash) = recipe.missing_background().map(BlobHash) else { return Ok(recipe) };
    let find_name = move |node: &mut Node| {
        Some(node.engine.album(&album)?.images_of_blob(&hash).into_iter().next()?.name)
    };
    let name = node.with(find_name).await?.ok_or_else(|| {
        let message = "the image for the background is not in the album";
        Failure::new(Code::NotFound, message, "\0/restore brings it back if it was removed")
    })?;
    // A recipe that names its background has fetched it already. With a hash, the next try finds it here.
    Box::pin(crate::keep::borrow(node, vec![hash])).await?;
    let blobs = node.blobs.clone();
    let file = blocking(move || blobs.read(&hash.0)).await.map_err(|_| {
        let message = format!("{name} is needed for the recipe and not downloaded yet");
        Failure::new(Code::NotFound, message, "\0/sync fetches what online members have")
    })?;
    let background =
        node.decoder.decode(&file).await.map_err(|error| error.failure_of(&name))?.decoded.raster;
    blocking(move || recipe.with_background(background)).await.map_err(|error| error.failure_of(&name))
}
