//! Makes the pictures that the screen wants, a few at a time and the most urgent first: asks the node for the file, has a decoder
//! process decode it, and then filters, scales and encodes it on a thread of this process.

use std::collections::HashMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use browse::{CloseUpPicture, CloseUpRequest, NoPicture, PictureWish, Pictures, Source};
use cli::api::Command as _;
use cli::api::{Code, Failure, PictureFile, PictureOf, Result, ShownImage};
use cli::host::run_blocking;
use cli::ui::picture::{decode_with_metadata, turned_pixels};
use decoder::explain::ExplainedError as _;
use decoder::{Decoder, Series};
use filters::{Raster, Recipe};
use parking_lot::Mutex;
use terminal_images::{Display, Pixels, Sprite};
use tokio::sync::Semaphore;
use tokio::task::{AbortHandle, JoinSet};
use tokio_util::sync::CancellationToken;

use super::requests::BrowsedAlbum;
use crate::doors::drawing::is_undecodable;

/// How many previews are worked on at once.
const PREVIEWS_AT_ONCE: usize = 4;
/// How many originals are. Each takes tens of megabytes, and the one on the screen should not share the processor.
const ORIGINALS_AT_ONCE: usize = 1;

pub(crate) struct Loader {
    tools: Arc<Tools>,
    tasks: JoinSet<(PictureWish, Result<Sprite, NoPicture>)>,
    running: HashMap<PictureWish, AbortHandle>,
}

/// What the tasks share.
struct Tools {
    album: BrowsedAlbum,
    decoder: Decoder,
    series: Series,
    /// A thread cannot be stopped with its task. These permits keep threads from piling up while a key is held down.
    threads: Arc<Semaphore>,
    /// The hash and the pixels of the picture on which filters are tried.
    filter_source: Mutex<Option<(String, Arc<DecodedFile>)>>,
    close_up_source: Mutex<Option<Arc<CloseUpSource>>>,
}

#[derive(Clone)]
struct DecodedFile {
    raster: Raster,
    /// Its colour profile. It is applied last, to the few pixels that are shown.
    icc: Option<Vec<u8>>,
}

/// The original in which the person looks around.
struct CloseUpSource {
    hash: String,
    turn: u16,
    /// They are turned already.
    pixels: Pixels,
    icc: Option<Vec<u8>>,
}

impl Loader {
    pub(crate) fn new(album: BrowsedAlbum) -> Self {
        let decoder = Decoder::own();
        let series = decoder.series();
        let threads = Arc::new(Semaphore::new(PREVIEWS_AT_ONCE));
        let tools = Arc::new(Tools {
            album,
            decoder,
            series,
            threads,
            filter_source: Mutex::default(),
            close_up_source: Mutex::default(),
        });
        Loader { tools, tasks: JoinSet::new(), running: HashMap::new() }
    }

    /// Stops the work that is no longer wanted, and starts what is missing.
    pub(crate) fn work_on(&mut self, wanted: &[PictureWish], pictures: &Pictures, display: Display) {
        self.running.retain(|wish, task| {
            let is_wanted = wanted.contains(wish);
            if !is_wanted {
                task.abort();
            }
            is_wanted
        });
        if wanted.iter().all(|wish| wish.recipe.is_none()) {
            *self.tools.filter_source.lock() = None;
        }

        for wish in wanted.iter().filter(|wish| pictures.lacks(wish)) {
            let is_preview = wish.source == Source::Preview;
            let like_it = self.running.keys().filter(|other| (other.source == Source::Preview) == is_preview);
            let has_room = like_it.count() < if is_preview { PREVIEWS_AT_ONCE } else { ORIGINALS_AT_ONCE };
            if has_room && !self.running.contains_key(wish) {
                self.start(wish.clone(), display);
            }
        }
    }

    fn start(&mut self, wish: PictureWish, display: Display) {
        let tools = self.tools.clone();
        let key = wish.clone();
        let task = self.tasks.spawn(async move {
            let sprite = tools.make(&wish, display).await.map_err(|failure| match failure.code {
                Code::NotFound | Code::Unreachable => NoPicture::NotHere,
                _ => NoPicture::Failed(failure.message),
            });
            (wish, sprite)
        });
        self.running.insert(key, task);
    }

    /// The work that makes a close-up. Its original stays in memory for the next one.
    pub(crate) fn close_up(
        &self,
        request: CloseUpRequest,
    ) -> impl Future<Output = Result<CloseUpPicture>> + use<> {
        let tools = self.tools.clone();
        async move { tools.make_close_up(request).await }
    }

    /// Frees the original of the last close-up.
    pub(crate) fn end_close_up(&self) {
        *self.tools.close_up_source.lock() = None;
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.running.is_empty()
    }

    /// Stops all work, because the terminal draws in another way now.
    pub(crate) fn stop_all(&mut self) {
        self.tasks = JoinSet::new();
        self.running.clear();
    }

    /// Waits until a picture is done. None is lost if the future is dropped.
    pub(crate) async fn next(&mut self) -> (PictureWish, Result<Sprite, NoPicture>) {
        loop {
            match self.tasks.join_next().await {
                Some(Ok((wish, sprite))) => {
                    self.running.remove(&wish);
                    return (wish, sprite);
                }
                // The task was stopped.
                Some(Err(_)) => {}
                None => std::future::pending().await,
            }
        }
    }
}

impl Tools {
    async fn on_thread<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let permit = self.threads.clone().acquire_owned().await;
        let work_with_permit = move || {
            let _permit = permit;
            work()
        };
        run_blocking(work_with_permit).await?
    }

    async fn make(&self, wish: &PictureWish, display: Display) -> Result<Sprite> {
        let file = self.decoded_file(wish).await?;

        let stop = CancellationToken::new();
        let _stop_with_task = stop.clone().drop_guard();
        let wish = wish.clone();
        let encode = move || {
            let icc = file.icc.clone();
            let raster = match &wish.recipe {
                Some(recipe) => filtered(&file.raster, recipe, &stop)?,
                None => Arc::unwrap_or_clone(file).raster,
            };
            let scaled = display.scale(&turned(raster, wish.turn)?, wish.frame, wish.fit);
            display.encode(&scaled.into_srgb(icc.as_deref())).map_err(|error| error.failure())
        };
        self.on_thread(encode).await
    }

    async fn make_close_up(&self, request: CloseUpRequest) -> Result<CloseUpPicture> {
        let kept = self.close_up_source.lock().take();
        let source = match kept.filter(|kept| kept.hash == request.hash && kept.turn == request.turn) {
            Some(source) => source,
            None => Arc::new(self.read_original(&request.hash, request.turn).await?),
        };
        *self.close_up_source.lock() = Some(source.clone());

        let encode = move || {
            let part = request.cut_out(&source.pixels).into_srgb(source.icc.as_deref());
            let sprite = request.display.encode(&part).map_err(|error| error.failure())?;

            let whole = source.pixels.raster();
            Ok(CloseUpPicture {
                sprite: Arc::new(sprite),
                photo_size: [whole.width as usize, whole.height as usize],
            })
        };
        self.on_thread(encode).await
    }

    /// A preview never stands in here: a sharp photo would look blurred, and be removed for it.
    async fn read_original(&self, hash: &str, turn: u16) -> Result<CloseUpSource> {
        let file = self.locate(hash, true).await?;
        if file.preview {
            let why = "the original is not on this computer yet, and a preview does not show how sharp it is";
            return Err(Failure::new(Code::NotFound, why, ""));
        }

        let DecodedFile { raster, icc } = self.decode_file(&file).await?;
        let pixels = self.on_thread(move || turned(raster, turn)).await?;
        Ok(CloseUpSource { hash: hash.to_owned(), turn, pixels, icc })
    }

    async fn decoded_file(&self, wish: &PictureWish) -> Result<Arc<DecodedFile>> {
        let kept = self.filter_source.lock().clone().filter(|(hash, _)| *hash == wish.hash);
        if let Some((_, file)) = kept.filter(|_| wish.recipe.is_some()) {
            return Ok(file);
        }

        let whole = wish.source != Source::Preview;
        let file = match self.decode(&wish.hash, whole).await {
            // A RAW file, for example, still has its preview.
            Err(failure) if whole && wish.recipe.is_none() && is_undecodable(&failure) => {
                self.decode(&wish.hash, false).await?
            }
            file => file?,
        };

        let file = Arc::new(file);
        if wish.recipe.is_some() {
            *self.filter_source.lock() = Some((wish.hash.clone(), file.clone()));
        }
        Ok(file)
    }

    async fn decode(&self, hash: &str, whole: bool) -> Result<DecodedFile> {
        let file = self.locate(hash, whole).await?;
        self.decode_file(&file).await
    }

    async fn locate(&self, hash: &str, whole: bool) -> Result<PictureFile> {
        let hash = hash.parse().expect("the browser has its hashes from the node");
        let request = PictureOf { hash, whole, steps: None }.in_album(self.album.label());
        let shown: ShownImage = self.album.control.get(request).await?;
        Ok(shown.image)
    }

    async fn decode_file(&self, file: &PictureFile) -> Result<DecodedFile> {
        let decoded = decode_with_metadata(file, &self.decoder, &self.series).await?;
        Ok(DecodedFile { raster: decoded.raster, icc: decoded.metadata.icc })
    }
}

fn turned(raster: Raster, degrees: u16) -> Result<Pixels> {
    turned_pixels(raster, degrees)?.ok_or_else(|| Failure::new(Code::Damaged, "it has no pixels", ""))
}

fn filtered(raster: &Raster, recipe: &str, stop: &CancellationToken) -> Result<Raster> {
    let recipe: Recipe = recipe.parse().map_err(|error: filters::RecipeError| error.failure())?;
    let mut go_on = |_| if stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
    recipe.apply(raster, &mut go_on).map_err(|error| error.failure())
}
