//! Makes the JPEGs that the gallery's page shows, on request.
//!
//! The browser never gets the bytes of a member's file, which may be hostile. The node (the running peer) says where the file is, a
//! separate decoder process decodes it within limits, and this process encodes the pixels as a new JPEG.
//!
//! An image may have two files here: the original, and a small preview that its author has made. Either may be missing or unusable,
//! and then the other one stands in for it.

use std::ops::ControlFlow;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use axum::body::Bytes;
use filters::{Draft, Recipe, RecipeError};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use super::limits::{DECODES_MAX, PICTURE_SIDE_MAX, PICTURES_BYTES_MAX};
use super::node_connection::NodeConnection;
use super::picture_cache::Cache;
use commands::api::{Code, Failure, PictureOf, Result, ShownImage};
use commands::host::run_blocking;
use commands::turned;
use decoder::Decoder;
use decoder::explain::{self, ExplainedError as _};

/// How large a picture is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Size {
    /// For a tile: as large as a preview, and made from the image's preview if that is here.
    Small,
    /// Fills the window.
    Large,
}

pub struct Pictures {
    cache: Mutex<Cache>,
    decoder: Decoder,
    /// One permit for each picture that may be decoded at the same time.
    decode_permits: Semaphore,
}

impl Pictures {
    pub fn new() -> Self {
        let decode_permits = Semaphore::new(DECODES_MAX);
        Pictures { cache: Mutex::default(), decoder: Decoder::own(), decode_permits }
    }

    /// A JPEG of an image of the album, from the cache or newly made.
    ///
    /// Fails with `not_found` if the image's bytes are not here, or with the decoder's failure.
    pub async fn get(&self, node: &NodeConnection, album: &str, hash: &str, size: Size) -> Result<Bytes> {
        // The node is asked even for a cached picture: the image may have been turned or purged since.
        let preview = find_file(node, album, hash, Wanted::Preview).await;
        if matches!(&preview, Err(failure) if failure.code == Code::NotFound) {
            self.cache().forget(hash);
        }
        let key_of = |file: &ImageFile| (hash.to_owned(), size, file.turn);
        let cached = preview.as_ref().ok().and_then(|file| self.cache().get(&key_of(file)));
        if let Some(picture) = cached {
            return Ok(picture);
        }
        let file = match size {
            Size::Small => preview?,
            // This may wait for a download, so it holds no permit.
            Size::Large => find_file(node, album, hash, Wanted::Original).await?,
        };
        let key = key_of(&file);
        let _permit = self.decode_permits.acquire().await;
        // While this request waited, another one may have made the same picture.
        if let Some(picture) = self.cache().get(&key) {
            return Ok(picture);
        }
        let result = match self.make_jpeg(file.path, size, file.turn).await {
            // Previews come from the image's author and may be damaged while the image itself is good.
            Err(_) if size == Size::Small && file.is_preview => {
                let original = find_file(node, album, hash, Wanted::Original).await?;
                self.make_jpeg(original.path, size, file.turn).await
            }
            // The image may have more pixels than the decoder accepts here. Then its preview is shown.
            Err(failure) if !file.is_preview => match find_file(node, album, hash, Wanted::Preview).await {
                Ok(preview) if preview.is_preview => self.make_jpeg(preview.path, size, file.turn).await,
                _ => Err(failure),
            },
            result => result,
        };
        let picture = Bytes::from(result?);
        // If a preview stands in for a large picture, it is not cached: the image itself may arrive soon.
        if size == Size::Small || !file.is_preview {
            self.cache().put(key, picture.clone(), PICTURES_BYTES_MAX);
        }
        Ok(picture)
    }

    /// Decodes a file in a separate process and encodes the pixels here. Even if the file takes over its decoder, the browser
    /// gets a JPEG that this process wrote.
    async fn make_jpeg(&self, path: String, size: Size, turn: u16) -> Result<Vec<u8>> {
        let picture = self.decode(path).await?;
        let side_max = if size == Size::Small { codec::PREVIEW_SIDE_MAX } else { PICTURE_SIDE_MAX };
        let jpeg = run_blocking(move || {
            let decoded = &picture.decoded;
            let raster = turned(&decoded.raster, turn)?;
            codec::preview_with_profile(&raster, side_max, decoded.metadata.icc.as_deref())
                .map_err(|error| error.failure())
        });
        jpeg.await?
    }

    async fn decode(&self, path: String) -> Result<decoder::Picture> {
        let bytes_max = self.decoder.limits().codec.file_bytes_max;
        let bytes = run_blocking(move || explain::read_picture_file(Path::new(&path), bytes_max)).await??;
        self.decoder.decode(&bytes).await.map_err(|error| error.failure())
    }

    /// A small picture of an image with a recipe applied. The recipe is applied to the preview if all its steps change single
    /// pixels, because the result then looks the same. Otherwise it is applied to the image itself.
    ///
    /// Fails with `usage` for an invalid recipe, and like [`Pictures::get`].
    pub async fn filtered(
        &self,
        node: &NodeConnection,
        album: &str,
        hash: &str,
        recipe: String,
    ) -> Result<Bytes> {
        let usage_failure = |error: RecipeError| Failure::new(Code::Usage, error.to_string(), error.hint());
        let draft: Draft = recipe.parse().map_err(usage_failure)?;
        let _permit = self.decode_permits.acquire().await;
        let needs_original = !draft.shows_small();
        let (album, hash) = (Some(album.to_owned()), hash.to_owned());
        let request = PictureOf { album, hash, whole: needs_original, recipe: Some(recipe) };
        let shown: ShownImage = node.ask(request.into()).await?.try_into()?;
        // A typed recipe may name other images of the album. The node returns the final recipe.
        let recipe = final_recipe(node, &shown, &self.decoder).await?;
        let turn = shown.image.turn;
        let picture = self.decode(shown.image.path).await?;
        // If the browser drops this request, because the user chose another filter, the work stops too.
        let stop = CancellationToken::new();
        let _stop_guard = stop.clone().drop_guard();
        let jpeg = run_blocking(move || {
            let on_progress =
                &mut |_| if stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
            let filtered = recipe.apply(&picture.decoded.raster, on_progress).map_err(|e| e.failure())?;
            let filtered = turned(&filtered, turn)?;
            let icc = picture.decoded.metadata.icc.as_deref();
            codec::preview_with_profile(&filtered, codec::PREVIEW_SIDE_MAX, icc)
                .map_err(|error| error.failure())
        });
        Ok(Bytes::from(jpeg.await??))
    }

    fn cache(&self) -> std::sync::MutexGuard<'_, Cache> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Which file of an image is preferred, if both are here.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wanted {
    Preview,
    Original,
}

pub struct ImageFile {
    pub path: String,
    pub is_preview: bool,
    /// Degrees by which the album shows it turned.
    pub turn: u16,
}

/// The recipe in an answer of the node, ready to be applied.
pub async fn final_recipe(node: &NodeConnection, shown: &ShownImage, decoder: &Decoder) -> Result<Recipe> {
    let ask_node = |request: PictureOf| async move { ShownImage::try_from(node.ask(request.into()).await?) };
    commands::load_recipe(shown.recipe.as_deref().unwrap_or_default(), &shown.album, decoder, ask_node).await
}

/// Asks the node for a file of an image.
pub async fn find_file(node: &NodeConnection, album: &str, hash: &str, wanted: Wanted) -> Result<ImageFile> {
    let whole = wanted == Wanted::Original;
    let request = PictureOf { album: Some(album.to_owned()), hash: hash.to_owned(), whole, recipe: None };
    let shown: ShownImage = node.ask(request.into()).await?.try_into()?;
    Ok(ImageFile { path: shown.image.path, is_preview: shown.image.preview, turn: shown.image.turn })
}
