//! Has a job service (`calotype-lab`, reached over HTTP) make filtered versions of images instead of this machine, for
//! `filter --lab`.
//!
//! The command calls [`Lab::open`] once, [`Lab::make`] for each image, and [`Lab::leave`] at the end. The first version is
//! made on this machine as well. Only if both are the same is anything stored that the service made. What an *algorithm*
//! makes, a program that one of the service's workers offers, nobody can make again or compare.
//!
//! Waiting, reconnecting and cleaning up after Ctrl-C are the work of the crate `lab_client`.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use codec::Media;
use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::{Recipe, RecipeError};
use lab_client::{AlgorithmCall, Cleanup, File, OnWait, Session, Wait};
use messages::Progress;
use node::together::load_background;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use crate::editing::lab_hints;
use crate::editing::versions::upright::Wording;
use crate::editing::versions::{
    apply_recipe, read_image_bytes, read_recipe, store_version, version_of_algorithm, version_recipe,
};
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;

/// Largest number of images that are at the service or on their way at the same time: more than a few workers need.
pub(crate) const IMAGES_AT_ONCE: usize = 16;

/// What a job service is to do with each image.
#[derive(Clone)]
pub enum Order {
    Filters(Recipe),
    Algorithm(AlgorithmCall),
}

impl Order {
    /// Reads what a person has typed.
    pub async fn read(node: &Handle, album: Option<&str>, text: &str) -> Result<Order> {
        match names_algorithm(text) {
            true => AlgorithmCall::parse(text).map(Order::Algorithm),
            false => {
                let recipe = read_recipe(node, album, text).await;
                recipe.map(Order::Filters).map_err(|failure| lab_hints::ask_for_text(failure, text))
            }
        }
    }

    /// The order for one picture, which may be turned, or lack the boxes of its photo.
    pub(crate) fn fitted(
        self,
        node: &Snapshot,
        album: &Album,
        picture: &Image,
        wording: Wording,
    ) -> Result<Order> {
        match self {
            Order::Filters(recipe) => {
                version_recipe(node, album, picture, &recipe, wording).map(Order::Filters)
            }
            Order::Algorithm(_) => Ok(self),
        }
    }

    /// Gives the recipe the image of the album that it names by its hash.
    pub async fn with_background(self, node: &Handle, album: AlbumId) -> Result<Order> {
        match self {
            Order::Filters(recipe) => load_background(node, album, recipe).await.map(Order::Filters),
            Order::Algorithm(_) => Ok(self),
        }
    }
}

impl std::fmt::Display for Order {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Order::Filters(recipe) => recipe.fmt(out),
            Order::Algorithm(call) => call.fmt(out),
        }
    }
}

/// Whether a typed recipe can only mean an algorithm, as it does not begin with the name of a filter.
pub(crate) fn names_algorithm(text: &str) -> bool {
    let first_name = text.split([':', '+']).next().unwrap_or_default();
    matches!(filters::vocabulary::outline(first_name), Err(RecipeError::UnknownFilter { .. }))
}

/// A typed recipe in the open form. It stays as it is if it is no recipe, or if the lab has an algorithm of that name, which comes
/// before a word such as `sketch`.
pub(crate) async fn spell_for_lab(node: &Handle, album: AlbumId, url: &str, typed: &str) -> String {
    let Ok(recipe) = commands_core::arguments::recipe_words::open_form(typed) else {
        return typed.to_owned();
    };

    if names_algorithm(typed)
        && let Ok(call) = AlgorithmCall::parse(typed)
        && let Ok(lab) = Box::pin(Lab::open(node, album, url, Order::Algorithm(call))).await
    {
        lab.leave().await;
        return typed.to_owned();
    }
    recipe
}

/// A workload of this command at a job service: the images that it sends there, all for the same recipe of filters.
pub struct Lab {
    album: AlbumId,
    session: Session,
    workload_id: String,
    order: Order,
    /// Set once a version was made here as well, and was the same as the service's.
    comparison: Arc<OnceCell<()>>,
    /// What the service has said about results that it did deliver, such as that an animation became a still picture.
    notes: Arc<Mutex<Vec<String>>>,
    /// Removes the workload, also if the command is dropped. Clones have none: they are in tasks, which may outlive the command.
    cleanup: Option<Cleanup>,
}

impl Clone for Lab {
    fn clone(&self) -> Lab {
        Lab {
            album: self.album,
            session: self.session.clone(),
            workload_id: self.workload_id.clone(),
            order: self.order.clone(),
            comparison: Arc::clone(&self.comparison),
            notes: Arc::clone(&self.notes),
            cleanup: None,
        }
    }
}

impl Lab {
    /// Creates a workload at the service, which gets the images one by one.
    pub async fn open(node: &Handle, album: AlbumId, url: &str, order: Order) -> Result<Lab> {
        // Without a path, the user's own file with the login is read.
        let login_file = None;
        let session = Session::open(url, login_file).await?;
        let filter = match &order {
            Order::Filters(recipe) => recipe.to_string(),
            // Written in short, it is refused unless a worker offers it now. So nobody waits for a mistyped name.
            Order::Algorithm(AlgorithmCall { name, text }) => format!("{name}:{text}"),
        };
        let fields = serde_json::json!({ "filter": filter, "results": "versions", "workload_name": "album" });
        let (content_type, form) = if let Order::Filters(recipe) = &order
            && let Some(hash) = recipe.background_file().map(BlobHash)
        {
            form_with_background(recipe, hash, &read_image_bytes(node, hash).await?)
        } else {
            ("application/json".to_owned(), fields.to_string().into_bytes())
        };

        let (workload_id, cleanup) = session.create_workload(&content_type, &form).await?;
        Ok(Lab {
            album,
            session,
            workload_id,
            order,
            comparison: Arc::default(),
            notes: Arc::default(),
            cleanup: Some(cleanup),
        })
    }

    /// Makes a version of an image, as [`crate::editing::versions::make_version`] does; `None` if it was stopped.
    pub async fn make(
        &self,
        node: &Handle,
        source: &Image,
        progress_sender: &ProgressSender,
    ) -> Result<Option<Image>> {
        let bytes = read_image_bytes(node, source.hash).await?;
        let on_wait = wait_reporter(progress_sender);
        let Order::Filters(recipe) = &self.order else {
            let upright = Box::pin(self.upright_file(node, source.clone(), bytes, progress_sender)).await?;
            let Some(bytes) = upright else { return Ok(None) };

            let version = tokio::select! {
                version = self.request_from_algorithm(node, source, &bytes, &on_wait) => version?,
                () = progress_sender.closed() => return Ok(None),
            };
            return store_version(node, source, self.order.to_string(), version).await.map(Some);
        };
        if versions::clip::may_be_clip(&bytes) {
            // Of a clip (a picture that moves) an older service takes only the first frame. So this machine makes the version.
            let Some(version) = apply_recipe(node, &bytes, recipe, progress_sender).await? else {
                return Ok(None);
            };
            return store_version(node, source, recipe.to_string(), version).await.map(Some);
        }
        let version = tokio::select! {
            version = self.request_version(&bytes, &on_wait) => version?,
            () = progress_sender.closed() => return Ok(None),
        };
        // `Ok(true)`: both are the same. `Ok(false)`: the user stopped the work first.
        let compare_with_own = async {
            let Some(own_version) = apply_recipe(node, &bytes, recipe, progress_sender).await? else {
                return Ok(false);
            };
            if own_version.bytes == version.bytes && own_version.pixels == version.pixels {
                return Ok(true);
            }
            let message = format!(
                "the job service at {} makes other pictures than this calotype does",
                self.session.address()
            );
            Err(Failure::new(
                Code::Denied,
                message,
                "install the same version on both sides; nothing that it made was added",
            ))
        };
        if !compare_once(&self.comparison, compare_with_own).await? {
            return Ok(None);
        }
        store_version(node, source, recipe.to_string(), version).await.map(Some)
    }

    /// The photo's file as the album shows it, since an algorithm knows nothing of a turn. `None` if the work was stopped.
    /// Fails for a picture that lacks a box, which nobody could add to the result.
    async fn upright_file(
        &self,
        node: &Handle,
        photo: Image,
        file: Vec<u8>,
        progress_sender: &ProgressSender,
    ) -> Result<Option<Vec<u8>>> {
        let id = self.album;
        let read_turn = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            Edits::of(album).require_boxes(&node::stacks::current(node, album), &photo, "")?;
            Ok::<_, Failure>(album.turn(&photo.hash))
        };
        let turn = node.read_snapshot(read_turn).await??;
        if turn == 0 {
            return Ok(Some(file));
        }

        let rotation: Recipe =
            format!("rotate:{turn}").parse().map_err(|error: RecipeError| error.failure())?;
        let rotated = apply_recipe(node, &file, &rotation, progress_sender).await?;
        Ok(rotated.map(|version| version.bytes))
    }

    /// Sends an image to the service, and waits until the work on it has ended.
    async fn request(&self, bytes: &[u8], on_wait: OnWait<'_>) -> Result<File> {
        let picture_id = self.session.upload(&self.workload_id, bytes, on_wait).await?;
        self.session.wait_for_end(&picture_id, on_wait).await
    }

    /// Has an algorithm make a version. All that the album notes about it is found out here, from its file.
    async fn request_from_algorithm(
        &self,
        node: &Handle,
        source: &Image,
        bytes: &[u8],
        on_wait: OnWait<'_>,
    ) -> Result<versions::Version> {
        let file = self.request(bytes, on_wait).await?;
        if file.result_id.is_none() {
            let why = file.error.unwrap_or_else(|| "it was cancelled at the job service".into());
            let hint = lab_hints::after_failed_algorithm(&why);
            return Err(Failure::new(Code::Internal, why, hint));
        }
        let bytes = self.session.fetch_result(&file.file_id, on_wait).await?;
        let picture = node.decoder.decode(&bytes).await.map_err(|error| error.failure())?;

        // Beside a result, the key `error` has a note about what the result lacks.
        if let Some(note) = file.error.filter(|note| !note.is_empty()) {
            let mut notes = self.notes.lock();
            notes.push(format!("{}: {note}", source.name));
        }

        let source_media = source.shape.as_ref().and_then(|shape| Media::from_mime(&shape.media));
        blocking(move || version_of_algorithm(bytes, &picture.decoded, source_media)).await
    }

    /// Has the service's filters make a version.
    async fn request_version(&self, bytes: &[u8], on_wait: OnWait<'_>) -> Result<versions::Version> {
        let file = self.request(bytes, on_wait).await?;
        let Some(version) = file.version else {
            let why = file.error.unwrap_or_else(|| "the job service sent no result".into());
            return Err(Failure::new(Code::Internal, why, "try it without --lab"));
        };
        let wrong_answer = || {
            Failure::new(
                Code::Internal,
                "the job service answered something else than a picture",
                "install the same version on both sides",
            )
        };
        Ok(versions::Version {
            bytes: self.session.fetch_result(&file.file_id, on_wait).await?,
            preview: lab_client::decode_base64(&version.preview).ok_or_else(wrong_answer)?,
            pixels: store::unhex(&version.pixels).ok_or_else(wrong_answer)?,
            media: Media::from_mime(&version.media).ok_or_else(wrong_answer)?,
            width: version.width,
            height: version.height,
            pixel_engine: version.pixel_engine,
            encoder: version.encoder,
            taken: version.taken,
            // The album's entry of the original says it.
            damaged: false,
        })
    }

    /// The service's notes about the results so far. Each begins with the name of its image.
    pub(crate) fn notes(&self) -> Vec<String> {
        let mut notes = self.notes.lock().clone();
        notes.sort();
        notes
    }

    /// Deletes at the service everything that this command has left there.
    pub async fn leave(self) {
        if let Some(cleanup) = self.cleanup
            && let Err(failure) = cleanup.run().await
        {
            tracing::warn!("{failure}");
        }
    }
}

/// Shows in the line of progress what holds an image up. While nothing does, the command's own progress stays there.
fn wait_reporter(progress_sender: &ProgressSender) -> impl Fn(&Wait) + Send + Sync {
    let was_held_up = AtomicBool::new(false);

    move |wait: &Wait| {
        let is_held_up = !matches!(wait, Wait::Work { .. });
        let text = match (is_held_up, was_held_up.swap(is_held_up, Ordering::Relaxed)) {
            (true, _) => wait.to_string(),
            // The command may not report for a long time, so the old reason has to be replaced here.
            (false, true) => "the job service is working".to_owned(),
            (false, false) => return,
        };
        let _ = progress_sender.try_send(Progress::new(text, 0, 1, "nothing"));
    }
}

/// The multipart form for a workload whose recipe has a file as its background. Returns its Content-Type and its bytes.
fn form_with_background(recipe: &Recipe, hash: BlobHash, file: &[u8]) -> (String, Vec<u8>) {
    // No file contains its own hash.
    let boundary = hash.hex();
    let part = |name: &str| format!("--{boundary}\r\nContent-Disposition: form-data; name=\"{name}\"");
    let fields = [("filter", &*recipe.to_string()), ("results", "versions"), ("workload_name", "album")]
        .map(|(name, text)| format!("{}\r\n\r\n{text}\r\n", part(name)));
    let head = format!("{}{}; filename=\"background\"\r\n\r\n", fields.concat(), part("background"));
    let form = [head.as_bytes(), file, format!("\r\n--{boundary}--\r\n").as_bytes()].concat();
    (format!("multipart/form-data; boundary={boundary}"), form)
}

/// Compares what the service and this machine make, unless that was done before. Returns `false` if `compare` does, which
/// means that the work was stopped first: then nothing that the service made may be added.
async fn compare_once(
    comparison: &OnceCell<()>,
    compare: impl Future<Output = Result<bool>>,
) -> Result<bool> {
    // The cell stays empty after an `Err`. So a stop is passed as `Err(None)`, and the next image is compared again.
    let compare = async {
        match compare.await {
            Ok(true) => Ok(()),
            Ok(false) => Err(None),
            Err(failure) => Err(Some(failure)),
        }
    };
    match comparison.get_or_try_init(|| compare).await {
        Ok(()) => Ok(true),
        Err(None) => Ok(false),
        Err(Some(failure)) => Err(failure),
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    #[tokio::test]
    async fn a_stopped_comparison_does_not_count() {
        let comparison = OnceCell::new();
        let other_pictures = || ready(Err(Failure::new(Code::Denied, "other pictures", "")));
        assert!(!compare_once(&comparison, ready(Ok(false))).await.unwrap());
        assert!(compare_once(&comparison, other_pictures()).await.is_err());
        assert!(compare_once(&comparison, ready(Ok(true))).await.unwrap());
        assert!(compare_once(&comparison, other_pictures()).await.unwrap(), "one comparison is enough");
    }
}
