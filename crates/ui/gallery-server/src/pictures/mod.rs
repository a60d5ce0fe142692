//! Makes the JPEGs that the gallery's page shows, on request.
//!
//! These are never the bytes of a member's file, which may be hostile. The node (the running peer) says where the file is, a
//! separate decoder process decodes it within limits, and this process encodes the pixels as a new JPEG. AVIF and JPEG XL go
//! through ffmpeg first.
//!
//! An image may have two files here: the original, and a small preview that its author has made. Either may be missing or unusable,
//! and then the other one stands in for it.
//!
//! Tiles, large pictures and filters each have their own turns, so that none waits behind the others. A request that the browser
//! gives up loses its turn, and its decoder is ended.

mod recent;
mod shrunk;

use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

use axum::body::Bytes;
use cli::api::Command as _;
use crdt::id::BlobHash;
use filters::{Raster, Recipe};
use node::ids::Hex;
use parking_lot::Mutex;
use tokio::sync::{OnceCell, Semaphore};
use tokio_util::sync::CancellationToken;

use super::limits::{
    DECODES_MAX, FILTERINGS_MAX, PICTURE_SIDE_MAX, PICTURES_BYTES_MAX, TILES_MAX, ZOOMED_SIDE_MAX,
};
use super::node_connection::NodeConnection;
use super::picture_cache::Cache;
use super::stored_files::{self, film_kind, still_kind};
use cli::api::{Code, Failure, PictureFile, PictureOf, Result, ShownImage, StoredFile, TriedSteps};
use cli::host::run_blocking;
use cli::turned;
use decoder::explain::{self, ExplainedError as _};
use decoder::{Decoder, Series};
use recent::Recent;
use shrunk::ShrunkPhoto;

/// An original of at most so many bytes is decoded as quickly as a preview.
const QUICK_BYTES_MAX: u64 = 256 << 10;
/// If one side of a picture is more than so many times the other, its preview is too narrow to fill a tile.
const PREVIEW_RATIO_MAX: u32 = 3;

/// How large a picture is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Size {
    /// For a tile. It is made from the image's preview if that is here, unless the picture is very long.
    Small,
    /// Fills the window.
    Large,
    /// For somebody who zooms in.
    Zoomed,
    /// As `Large`, but a long picture gets no longer side either. A television cannot zoom, and may refuse such a picture.
    Television,
}

impl Size {
    /// The long side of an ordinary photo, in pixels.
    fn usual_side(self) -> u32 {
        match self {
            Size::Small => codec::PREVIEW_SIDE_MAX,
            Size::Large | Size::Television => PICTURE_SIDE_MAX,
            Size::Zoomed => ZOOMED_SIDE_MAX,
        }
    }

    /// The most pixels for the long side of this picture.
    fn long_side(self, raster: &Raster) -> u32 {
        match self {
            Size::Television => self.usual_side(),
            _ => codec::long_side_for((raster.width, raster.height), self.usual_side()),
        }
    }
}

pub(crate) struct Jpeg {
    pub bytes: Bytes,
    /// Whether a preview stands in for an original that may arrive soon.
    pub is_stand_in: bool,
}

pub(crate) struct Pictures {
    cache: Mutex<Cache>,
    decoder: Decoder,
    /// Has its own limits, and so never waits for the memory of large pictures.
    tile_decoder: Decoder,
    /// Decoders that stay for the next tile of one album. To start one takes longer than to decode a preview.
    tile_series: Recent<Series>,
    /// The photo on which somebody tries filters.
    shrunk: Recent<OnceCell<Arc<ShrunkPhoto>>>,
    tile_permits: Arc<Semaphore>,
    decode_permits: Arc<Semaphore>,
    filter_permits: Arc<Semaphore>,
}

impl Pictures {
    pub(crate) fn new() -> Self {
        Pictures {
            cache: Mutex::default(),
            decoder: Decoder::own(),
            tile_decoder: Decoder::own(),
            tile_series: Recent::default(),
            shrunk: Recent::default(),
            tile_permits: Arc::new(Semaphore::new(TILES_MAX)),
            decode_permits: Arc::new(Semaphore::new(DECODES_MAX)),
            filter_permits: Arc::new(Semaphore::new(FILTERINGS_MAX)),
        }
    }

    /// Finds an image, which may be in the trash. The node is asked even if a picture is cached: the image may have been turned
    /// or purged since.
    pub(crate) async fn find(
        &self,
        node: &NodeConnection,
        album: &str,
        hash: Hex<BlobHash>,
    ) -> Result<StoredFile> {
        self.note_found(hash, stored_files::find(node, album, hash).await)
    }

    /// As [`Pictures::find`], but a photo with a box is found as the picture that has it.
    pub(crate) async fn find_with_boxes(
        &self,
        node: &NodeConnection,
        album: &str,
        hash: Hex<BlobHash>,
    ) -> Result<StoredFile> {
        self.note_found(hash, stored_files::find_with_boxes(node, album, hash).await)
    }

    fn note_found(&self, hash: Hex<BlobHash>, image: Result<StoredFile>) -> Result<StoredFile> {
        if matches!(&image, Err(failure) if failure.code == Code::NotFound) {
            self.cache.lock().forget(hash);
        }
        if let Some(image) = image.as_ref().ok().filter(|image| image.is_preview_renewed) {
            self.cache.lock().note_renewed(image.hash);
        }
        image
    }

    /// A JPEG of an image of the album, from the cache or newly made.
    ///
    /// Fails with `not_found` if the image's bytes are not here, or with the decoder's failure.
    pub(crate) async fn get(
        &self,
        node: &NodeConnection,
        album: &str,
        image: &StoredFile,
        size: Size,
    ) -> Result<Jpeg> {
        let key = (image.hash, size, image.turn);
        if let Some(bytes) = self.cache.lock().get(&key) {
            return Ok(Jpeg { bytes, is_stand_in: false });
        }
        let is_film = require_picture(image)?;
        // No original is downloaded just for a tile.
        let needs_sharper_tile = is_too_long_for_preview(image) && image.path.is_some();
        let wants_original = (size != Size::Small || needs_sharper_tile) && !is_film;
        let file = find_file(node, album, image, wants_original).await?;
        let mut is_stand_in = wants_original && file.preview;
        let result = match self.make_jpeg(album, image, &file, size).await {
            // Previews come from the image's author and may be damaged while the image itself is good. And the image may have
            // more pixels than the decoder accepts here.
            Err(failure) if !is_film => match find_file(node, album, image, file.preview).await {
                Ok(other) if other.preview != file.preview => {
                    // ffmpeg may be installed later, so nobody should keep the preview in place of its picture.
                    is_stand_in |= other.preview && still_kind(image).is_some();
                    self.make_jpeg(album, image, &other, size).await
                }
                _ => Err(failure),
            },
            result => result,
        };
        let bytes = Bytes::from(result?);
        if !is_stand_in {
            self.cache.lock().put(key, bytes.clone(), PICTURES_BYTES_MAX);
        }
        Ok(Jpeg { bytes, is_stand_in })
    }

    /// Decodes a file in a separate process and encodes the pixels here. Even if the file takes over its decoder, the browser
    /// gets a JPEG that this process wrote.
    async fn make_jpeg(
        &self,
        album: &str,
        image: &StoredFile,
        file: &PictureFile,
        size: Size,
    ) -> Result<Vec<u8>> {
        let kind_for_ffmpeg = still_kind(image).filter(|_| !file.preview);
        let is_quick = image.size <= QUICK_BYTES_MAX && !is_too_long_for_preview(image);
        let is_tile = size == Size::Small && kind_for_ffmpeg.is_none() && (file.preview || is_quick);
        let permits = if is_tile { &self.tile_permits } else { &self.decode_permits };
        let permit = permits.clone().acquire_owned().await;
        let picture = if let Some(kind) = kind_for_ffmpeg {
            let path = Path::new(&file.path);
            Box::pin(album_import::poster::decode_still(&self.decoder, path, kind, size.usual_side())).await?
        } else if is_tile {
            let series = self.tile_series.get(album, || self.tile_decoder.series());
            series.decode(&self.read(file).await?).await.map_err(|error| error.failure())?
        } else {
            self.decode(file).await?
        };
        let side_max = size.long_side(&picture.decoded.raster);
        let turn = image.turn;
        run_blocking(move || {
            let (_permit, picture) = (permit, picture);
            encode(&picture.decoded.raster, turn, side_max, picture.decoded.metadata.icc.as_deref())
        })
        .await?
    }

    /// The decoder of large pictures, once it is the caller's turn. That lasts until the permit is dropped.
    pub(crate) async fn wait_for_decoder(&self) -> (&Decoder, Option<tokio::sync::SemaphorePermit<'_>>) {
        (&self.decoder, self.decode_permits.acquire().await.ok())
    }

    async fn read(&self, file: &PictureFile) -> Result<Vec<u8>> {
        let (path, bytes_max) = (file.path.clone(), self.decoder.limits().codec.file_bytes_max);
        run_blocking(move || explain::read_picture_file(Path::new(&path), bytes_max)).await?
    }

    async fn decode(&self, file: &PictureFile) -> Result<decoder::Picture> {
        self.decoder.decode(&self.read(file).await?).await.map_err(|error| error.failure())
    }

    /// The file and the recipe of the edit that an image becomes by these steps, so that a preview shows what will be saved.
    ///
    /// Fails with `usage` for an invalid recipe.
    pub(crate) async fn as_edit(
        &self,
        node: &NodeConnection,
        album: &str,
        image: &StoredFile,
        steps: TriedSteps,
    ) -> Result<(StoredFile, Recipe)> {
        cli::apply::check_recipe_form(&steps.recipe)?;
        let hash = image.hash;
        let request = PictureOf { hash, whole: false, steps: Some(steps) }.in_album(Some(album.into()));
        let shown: ShownImage = node.ask(request).await?;

        let source = self.find(node, album, shown.runs_on.unwrap_or(image.hash)).await?;
        Ok((StoredFile { turn: image.turn, ..source }, final_recipe(node, &shown, &self.decoder).await?))
    }

    /// A picture of an image with a recipe applied. With `side` it is made quickly, from a shrunk copy of the image. Without, it
    /// is as large as a preview and exact: the recipe is applied to the image itself, unless all its steps change single pixels.
    ///
    /// Fails like [`Pictures::get`].
    pub(crate) async fn filtered(
        &self,
        node: &NodeConnection,
        album: &str,
        image: &StoredFile,
        recipe: Recipe,
        side: Option<u32>,
    ) -> Result<Jpeg> {
        let (is_film, turn) = (require_picture(image)?, image.turn);
        let stop = CancellationToken::new();
        let _stop_guard = stop.clone().drop_guard();
        let mut on_progress =
            move |_| if stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
        let jpeg = if let Some(side) = side {
            let photo = self.shrunk_photo(node, album, image, !is_film).await?;
            let permit = self.filter_permits.clone().acquire_owned().await;
            run_blocking(move || {
                let _permit = permit;
                encode(&photo.filtered(&recipe, side, &mut on_progress)?, turn, side, photo.icc.as_deref())
            })
            .await
        } else {
            let file = find_file(node, album, image, !is_film && !recipe.shows_small()).await?;
            let permit = self.filter_permits.clone().acquire_owned().await;
            let picture = self.decode(&file).await?;
            run_blocking(move || {
                let (_permit, picture) = (permit, picture);
                let filtered =
                    recipe.apply(&picture.decoded.raster, &mut on_progress).map_err(|e| e.failure())?;
                encode(&filtered, turn, codec::PREVIEW_SIDE_MAX, picture.decoded.metadata.icc.as_deref())
            })
            .await
        };
        Ok(Jpeg { bytes: jpeg??.into(), is_stand_in: !is_film && image.path.is_none() })
    }

    /// The photo is decoded for the first request, and the others wait for that.
    async fn shrunk_photo(
        &self,
        node: &NodeConnection,
        album: &str,
        image: &StoredFile,
        wants_original: bool,
    ) -> Result<Arc<ShrunkPhoto>> {
        let decode = async {
            let mut file = find_file(node, album, image, wants_original).await?;
            let picture = match self.decode(&file).await {
                Err(_) if !file.preview && image.has_preview => {
                    file = find_file(node, album, image, false).await?;
                    self.decode(&file).await?
                }
                result => result?,
            };
            let size = file.width.zip(file.height).filter(|_| file.preview);
            let shrink = move || ShrunkPhoto::new(picture.decoded.raster, size, picture.decoded.metadata.icc);
            Ok::<_, Failure>(Arc::new(run_blocking(shrink).await??))
        };
        let cell =
            self.shrunk.get(&format!("{album} {} {}", image.hash, image.path.is_some()), OnceCell::new);
        cell.get_or_try_init(|| decode).await.cloned()
    }
}

/// Returns whether the image is a film, of which only the preview can be shown. Fails if such a one has no preview.
fn require_picture(image: &StoredFile) -> Result<bool> {
    match film_kind(image) {
        Some(_) if !image.has_preview => {
            let why = format!("{} has no preview", image.name);
            Err(Failure::new(Code::NotFound, why, "it gets one when a member who has ffmpeg is online"))
        }
        kind => Ok(kind.is_some()),
    }
}

fn is_too_long_for_preview(image: &StoredFile) -> bool {
    let (width, height) = image.sides.unwrap_or_default();
    width.max(height) > width.min(height).saturating_mul(PREVIEW_RATIO_MAX)
}

fn encode(raster: &Raster, turn: u16, side_max: u32, icc: Option<&[u8]>) -> Result<Vec<u8>> {
    codec::preview_with_profile(&*turned(raster, turn)?, side_max, icc).map_err(|error| error.failure())
}

/// The recipe in an answer of the node, ready to be applied.
pub(crate) async fn final_recipe(
    node: &NodeConnection,
    shown: &ShownImage,
    decoder: &Decoder,
) -> Result<Recipe> {
    let ask_node = |request| async move { node.ask(request).await };
    cli::load_recipe(shown.recipe.as_deref().unwrap_or_default(), &shown.album, decoder, ask_node).await
}

/// Asks the node for the original or the preview of an image. If the one is not here, the answer is the other. This may wait for
/// a download, so the caller holds no permit.
async fn find_file(
    node: &NodeConnection,
    album: &str,
    image: &StoredFile,
    whole: bool,
) -> Result<PictureFile> {
    let request = PictureOf { hash: image.hash, whole, steps: None }.in_album(Some(album.into()));
    Ok(node.ask(request).await?.image)
}
