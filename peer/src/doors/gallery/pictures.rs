//! Pictures for the browser. It never gets the bytes of a member's file: a separate decoder process decodes the file within
//! limits, and this process encodes the pixels as a new JPEG. Pictures are made on request and cached.

use std::collections::{BTreeMap, HashMap};
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use axum::body::Bytes;
use filters::{Draft, Recipe, RecipeError};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use super::limits::{DECODES_MAX, PICTURE_SIDE_MAX, PICTURES_BYTES_MAX};
use super::node_connection::NodeConnection;
use crate::doors::apply::run_blocking;
use commands::api::{Code, Failure, PictureOf, Result, ShownImage};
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

/// An image's hash, and the size of the picture.
type Key = (String, Size);

pub struct Pictures {
    cache: Mutex<Cache>,
    decoder: Decoder,
    /// One permit for each picture that may be decoded at the same time.
    decode_permits: Semaphore,
}

/// The cache. It drops the pictures that were not used for the longest time.
#[derive(Default)]
struct Cache {
    /// Size of all pictures together.
    bytes: usize,
    /// How often pictures were used so far. This number serves as the time of a use.
    use_count: u64,
    pictures: HashMap<Key, CachedPicture>,
    /// The same pictures by the time of their last use.
    by_last_use: BTreeMap<u64, Key>,
}

struct CachedPicture {
    last_use: u64,
    jpeg: Bytes,
}

impl Cache {
    fn get(&mut self, key: &Key) -> Option<Bytes> {
        let picture = self.pictures.get_mut(key)?;
        self.use_count += 1;
        self.by_last_use.remove(&picture.last_use);
        self.by_last_use.insert(self.use_count, key.clone());
        picture.last_use = self.use_count;
        Some(picture.jpeg.clone())
    }

    /// Adds a picture, and then drops old ones until at most `bytes_max` bytes are left.
    fn put(&mut self, key: Key, jpeg: Bytes, bytes_max: usize) {
        if jpeg.len() > bytes_max || self.get(&key).is_some() {
            return;
        }
        self.use_count += 1;
        self.bytes += jpeg.len();
        self.by_last_use.insert(self.use_count, key.clone());
        self.pictures.insert(key, CachedPicture { last_use: self.use_count, jpeg });
        while self.bytes > bytes_max
            && let Some((_, oldest)) = self.by_last_use.pop_first()
        {
            let dropped = self.pictures.remove(&oldest);
            self.bytes -= dropped.map_or(0, |picture| picture.jpeg.len());
        }
    }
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
        let key = (hash.to_owned(), size);
        if let Some(picture) = self.cache().get(&key) {
            return Ok(picture);
        }
        let _permit = self.decode_permits.acquire().await;
        // While this request waited, another one may have made the same picture.
        if let Some(picture) = self.cache().get(&key) {
            return Ok(picture);
        }
        let wanted = match size {
            Size::Small => Wanted::Preview,
            Size::Large => Wanted::Original,
        };
        let file = find_file(node, album, hash, wanted).await?;
        let result = match self.make_jpeg(file.path, size).await {
            // Previews come from the image's author and may be damaged while the image itself is good.
            Err(_) if size == Size::Small && file.is_preview => {
                let original = find_file(node, album, hash, Wanted::Original).await?;
                self.make_jpeg(original.path, size).await
            }
            // The image may have more pixels than the decoder accepts here. Then its preview is shown.
            Err(failure) if !file.is_preview => match find_file(node, album, hash, Wanted::Preview).await {
                Ok(preview) if preview.is_preview => self.make_jpeg(preview.path, size).await,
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
    async fn make_jpeg(&self, path: String, size: Size) -> Result<Vec<u8>> {
        let picture = self.decode(path).await?;
        let side_max = if size == Size::Small { codec::PREVIEW_SIDE_MAX } else { PICTURE_SIDE_MAX };
        let jpeg = run_blocking(move || {
            let decoded = &picture.decoded;
            codec::preview_with_profile(&decoded.raster, side_max, decoded.metadata.icc.as_deref())
        });
        jpeg.await?.map_err(|error| error.failure())
    }

    async fn decode(&self, path: String) -> Result<decoder::Picture> {
        let bytes_max = self.decoder.limits().codec.file_bytes_max;
        let bytes = run_blocking(move || explain::read_file(Path::new(&path), bytes_max)).await??;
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
        let draft: Draft = recipe
            .parse()
            .map_err(|error: RecipeError| Failure::new(Code::Usage, error.to_string(), error.hint()))?;
        let _permit = self.decode_permits.acquire().await;
        let (album, hash, whole) = (Some(album.to_owned()), hash.to_owned(), !draft.shows_small());
        let request = PictureOf { album, hash, whole, recipe: Some(recipe) };
        let shown: ShownImage = node.ask(request.into()).await?.try_into()?;
        let recipe: Recipe = shown
            .recipe
            .unwrap_or_default()
            .parse()
            .map_err(|error: RecipeError| Failure::new(Code::Usage, error.to_string(), error.hint()))?;
        let picture = self.decode(shown.image.path).await?;
        // If the browser drops this request, because the user chose another filter, the work stops too.
        let stop = CancellationToken::new();
        let _stop_guard = stop.clone().drop_guard();
        let jpeg = run_blocking(move || {
            let on_progress =
                &mut |_| if stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
            let filtered = recipe.apply(&picture.decoded.raster, on_progress).map_err(|e| e.failure())?;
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
}

/// Asks the node for a file of an image.
pub async fn find_file(node: &NodeConnection, album: &str, hash: &str, wanted: Wanted) -> Result<ImageFile> {
    let whole = wanted == Wanted::Original;
    let request = PictureOf { album: Some(album.to_owned()), hash: hash.to_owned(), whole, recipe: None };
    let shown: ShownImage = node.ask(request.into()).await?.try_into()?;
    Ok(ImageFile { path: shown.image.path, is_preview: shown.image.preview })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Pictures used last stay in the cache, and it never exceeds its size.
    #[test]
    fn the_longest_unused_goes_first() {
        let key = |name: &str| (name.to_owned(), Size::Small);
        let picture = |len| Bytes::from(vec![0; len]);
        let mut cache = Cache::default();
        for name in ["a", "b", "c"] {
            cache.put(key(name), picture(10), 30);
        }
        assert_eq!(cache.bytes, 30);
        assert!(cache.get(&key("a")).is_some());
        cache.put(key("d"), picture(1), 30);
        let has = |cache: &Cache, name: &str| cache.pictures.contains_key(&key(name));
        assert!(!has(&cache, "b") && has(&cache, "a") && has(&cache, "c") && has(&cache, "d"));
        assert_eq!((cache.bytes, cache.by_last_use.len()), (21, 3));
        // Adding the same picture again takes no more space. A picture larger than the whole cache is not kept.
        cache.put(key("d"), picture(1), 30);
        cache.put(key("e"), picture(31), 30);
        assert_eq!((cache.bytes, cache.pictures.len()), (21, 3));
        cache.put(key("f"), picture(30), 30);
        assert_eq!((cache.bytes, cache.pictures.len(), cache.by_last_use.len()), (30, 1, 1));
    }
}
