//! Has a job service (`calotype-lab`, reached over HTTP) make filtered versions of images instead of this machine, for
//! `filter --lab`.
//!
//! The command calls [`Lab::open`] once, [`Lab::make`] for each image, and [`Lab::leave`] at the end. The first version is
//! made on this machine as well. Only if both are the same is anything stored that the service made. What an *algorithm*
//! makes, a program that one of the service's workers offers, nobody can make again or compare.

use std::sync::Arc;

use codec::Media;
use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::{Recipe, RecipeError};
use lab_client::{AlgorithmCall, Client, File, FileStatus};
use node::together::load_background;
use tokio::sync::OnceCell;

use crate::editing::lab_hints;
use crate::editing::versions::{
    apply_recipe, read_image_bytes, read_recipe, store_version, store_version_as, version_of_algorithm,
};
use crate::prelude::*;

/// Largest number of images that are at the service or on their way at the same time: more than a few workers need.
pub const IMAGES_AT_ONCE: usize = 16;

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
pub fn names_algorithm(text: &str) -> bool {
    let first_name = text.split([':', '+']).next().unwrap_or_default();
    matches!(crate::arguments::recipe_words::outline(first_name), Err(RecipeError::UnknownFilter { .. }))
}

/// A workload of this command at a job service: the images that it sends there, all for the same recipe of filters.
#[derive(Clone)]
pub struct Lab {
    client: Client,
    workload_id: String,
    order: Order,
    /// Set once a version was made here as well, and was the same as the service's.
    comparison: Arc<OnceCell<()>>,
}

impl Lab {
    /// Creates a workload at the service, which gets the images one by one.
    pub async fn open(node: &Handle, url: &str, order: Order) -> Result<Lab> {
        // Without a path, the user's own file with the login is read.
        let login_file = None;
        let client = lab_client::sign_in(url, login_file).await?;
        let filter = match &order {
            Order::Filters(recipe) => recipe.to_string(),
            // Written in short, it is refused unless a worker offers it now. So nobody waits for a mistyped name.
            Order::Algorithm(AlgorithmCall { name, text }) => format!("{name}:{text}"),
        };
        let fields = serde_json::json!({ "filter": filter, "results": "versions", "workload_name": "album" });
        let response = if let Order::Filters(recipe) = &order
            && let Some(hash) = recipe.background_file().map(BlobHash)
        {
            post_with_background(&client, recipe, hash, &read_image_bytes(node, hash).await?).await?
        } else {
            client.post("/workloads", "application/json", fields.to_string().as_bytes()).await?
        };
        let workload_id = response.json::<lab_client::Workload>().await?.workload_id;
        Ok(Lab { client, workload_id, order, comparison: Arc::default() })
    }

    /// Makes a version of an image, as [`crate::editing::versions::make_version`] does; `None` if it was stopped.
    pub async fn make(
        &self,
        node: &Handle,
        source: &Image,
        progress_sender: &ProgressSender,
    ) -> Result<Option<Image>> {
        let bytes = read_image_bytes(node, source.hash).await?;
        let Order::Filters(recipe) = &self.order else {
            let version = tokio::select! {
                version = self.request_from_algorithm(node, source, &bytes) => version?,
                () = progress_sender.closed() => return Ok(None),
            };
            return store_version_as(node, source, self.order.to_string(), version).await.map(Some);
        };
        if versions::clip::may_be_clip(&bytes) {
            // Of a clip (a picture that moves) an older service takes only the first frame. So this machine makes the version.
            return match apply_recipe(node, &bytes, recipe, progress_sender).await? {
                Some(version) => store_version(node, source, recipe, version).await.map(Some),
                None => Ok(None),
            };
        }
        let version = tokio::select! {
            version = self.request_version(&bytes) => version?,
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
                self.client.address()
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
        store_version(node, source, recipe, version).await.map(Some)
    }

    /// Sends an image to the service, and waits until the work on it has ended.
    async fn request(&self, bytes: &[u8]) -> Result<File> {
        let path = format!("/images?workload_id={}", self.workload_id);
        let response = self.client.post(&path, "application/octet-stream", bytes).await?;
        let image_id = response.json::<lab_client::Image>().await?.image_id;
        let mut events = self.client.get(&format!("/files/{image_id}/events")).await?;
        loop {
            let Some(event) = events.next_event().await? else {
                return Err(Failure::new(
                    Code::Unreachable,
                    "the job service ended",
                    "try again when it is back",
                ));
            };
            match serde_json::from_str::<File>(&event.data) {
                Ok(file) if !matches!(file.status, FileStatus::Queued | FileStatus::Running) => {
                    return Ok(file);
                }
                _ => {}
            }
        }
    }

    async fn fetch_result(&self, id: &str) -> Result<Vec<u8>> {
        self.client.get(&format!("/files/{id}/content")).await?.bytes().await
    }

    /// Has an algorithm make a version. All that the album notes about it is found out here, from its file.
    async fn request_from_algorithm(
        &self,
        node: &Handle,
        source: &Image,
        bytes: &[u8],
    ) -> Result<versions::Version> {
        let file = self.request(bytes).await?;
        if file.result_id.is_none() {
            let why = file.error.unwrap_or_else(|| "it was cancelled at the job service".into());
            let hint = lab_hints::after_failed_algorithm(&why);
            return Err(Failure::new(Code::Internal, why, hint));
        }
        let bytes = self.fetch_result(&file.file_id).await?;
        let picture = node.decoder.decode(&bytes).await.map_err(|error| error.failure())?;

        let source_media = source.shape.as_ref().and_then(|shape| Media::from_mime(&shape.media));
        blocking(move || version_of_algorithm(bytes, &picture.decoded, source_media)).await
    }

    /// Has the service's filters make a version.
    async fn request_version(&self, bytes: &[u8]) -> Result<versions::Version> {
        let file = self.request(bytes).await?;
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
            bytes: self.fetch_result(&file.file_id).await?,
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

    /// Deletes at the service everything that this command has left there.
    pub async fn leave(self) {
        let path = format!("/workloads/{}?forget=true", self.workload_id);
        let (no_headers, no_body): (&[(&str, &str)], &[u8]) = (&[], &[]);
        if let Err(failure) = self.client.send("DELETE", &path, no_headers, no_body).await {
            tracing::warn!("{failure}");
        }
    }
}

/// Creates the workload by a multipart form, which has the file of the recipe's background.
async fn post_with_background(
    client: &Client,
    recipe: &Recipe,
    hash: BlobHash,
    file: &[u8],
) -> Result<lab_client::Answer> {
    // No file contains its own hash.
    let boundary = hash.hex();
    let part = |name: &str| format!("--{boundary}\r\nContent-Disposition: form-data; name=\"{name}\"");
    let fields = [("filter", &*recipe.to_string()), ("results", "versions"), ("workload_name", "album")]
        .map(|(name, text)| format!("{}\r\n\r\n{text}\r\n", part(name)));
    let head = format!("{}{}; filename=\"background\"\r\n\r\n", fields.concat(), part("background"));
    let form = [head.as_bytes(), file, format!("\r\n--{boundary}--\r\n").as_bytes()].concat();
    client.post("/workloads", &format!("multipart/form-data; boundary={boundary}"), &form).await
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
