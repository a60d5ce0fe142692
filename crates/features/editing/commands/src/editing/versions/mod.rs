//! Makes versions on this machine. A version is the image that results when a recipe, such as `grayscale+blur:2`, is applied to
//! another image, its source. The source may be a clip: a picture that moves.
//!
//! A command reads the typed recipe with [`read_recipe`]. Then [`make_version`] reads the source's bytes, has another process
//! decode them, runs the filters, and stores the result (`store_version`). The command adds it to the album afterwards.
//! `verify`, `lab.rs` and `together.rs` use single steps of this.

mod like;
mod of_algorithm;
mod of_video;
mod recipe;
pub mod sizing;
mod storing;
pub mod unchanged;
pub mod upright;

use std::ops::ControlFlow;

use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use decoder::{Decoder, Picture};
use filters::{FilterError, Recipe};
use node::storage::blobs::discard_if_damaged;
use tokio::runtime::Handle as Runtime;
use versions::VersionError;

pub(crate) use self::of_algorithm::version_of_algorithm;
pub(crate) use self::of_video::{VIDEO_CODER, video_kind};
pub(crate) use self::recipe::version_recipe;
pub use self::recipe::{read_open_recipe, read_recipe};
pub(crate) use self::storing::store_version;
use commands_core::prelude::*;
use commands_core::progress::report_progress;

/// Makes a version of an image, stores its bytes and its preview, and returns its entry for the album; `None` if
/// the work was stopped. `on_progress` is called with how much is done and with how much there is, and can stop the work.
pub async fn make_version(
    node: &Handle,
    source: &Image,
    recipe: Recipe,
    progress_sender: &ProgressSender,
    on_progress: impl FnMut(u64, u64) -> ControlFlow<()> + Send + 'static,
) -> Result<Option<Image>> {
    if let Some(kind) = video_kind(source) {
        return Box::pin(of_video::make(node, source, kind, recipe, progress_sender, on_progress)).await;
    }

    let bytes = read_image_bytes(node, source.hash).await?;
    let made = apply_with_progress(node, &bytes, recipe.clone(), progress_sender, on_progress).await;
    let Some(version) = unless_stopped(made)? else { return Ok(None) };
    store_version(node, source, recipe.to_string(), version).await.map(Some)
}

/// `None` if the user has stopped the work.
pub(crate) fn unless_stopped<T>(result: Result<T, VersionError>) -> Result<Option<T>> {
    match result {
        Ok(value) => Ok(Some(value)),
        Err(VersionError::Filter(FilterError::Cancelled)) => Ok(None),
        Err(error) => Err(error.failure()),
    }
}

/// Applies a recipe to a file; `None` if the work was stopped.
pub(crate) async fn apply_recipe(
    node: &Handle,
    bytes: &[u8],
    recipe: &Recipe,
    progress_sender: &ProgressSender,
) -> Result<Option<versions::Version>> {
    // The sender is closed when the user stops the command.
    let sender = progress_sender.clone();
    let stop_if_closed =
        move |_, _| if sender.is_closed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
    unless_stopped(apply_with_progress(node, bytes, recipe.clone(), progress_sender, stop_if_closed).await)
}

/// The bytes of an image that is here. If they turn out to be damaged, they are fetched again.
pub(crate) async fn read_image_bytes(node: &Handle, hash: BlobHash) -> Result<Vec<u8>> {
    let blobs = node.blobs.clone();
    match blocking(move || blobs.read(&hash.0)).await {
        Ok(bytes) => Ok(bytes),
        Err(store::BlobError::TooLarge { bytes, .. }) => Err(Failure::new(
            Code::TooLarge,
            format!("it has {}, and filters take files of up to 256 MiB", human::bytes(bytes)),
            "\0/filter NAME RECIPE without further flags filters a video of any size",
        )),
        Err(error) => {
            discard_if_damaged(node, hash).await;
            Err(Failure::new(
                Code::Damaged,
                format!("cannot read the source: {error}"),
                "other members will send it again",
            ))
        }
    }
}

/// Applies a recipe to a file, which another process decodes. If the user stops the command, both end.
pub(crate) async fn apply_with_progress(
    node: &Handle,
    bytes: &[u8],
    recipe: Recipe,
    progress_sender: &ProgressSender,
    mut on_progress: impl FnMut(u64, u64) -> ControlFlow<()> + Send + 'static,
) -> Result<versions::Version, VersionError> {
    // The self-test checks that this machine computes the same pixels as all others. Code that fails it makes no versions.
    let self_test = codec::selftest::here;
    if let Some(clip) = open_clip(node, bytes, progress_sender).await? {
        return blocking(move || versions::clip::make(self_test(), clip, &recipe, &mut on_progress)).await;
    }
    let picture = decode(&node.decoder, bytes, progress_sender).await?;
    let newest_encoder = None;
    let make =
        move || versions::make(self_test(), &picture.decoded, &recipe, newest_encoder, &mut on_progress);
    blocking(make).await
}

/// Opens a file as a clip; `None` if it is a picture that does not move.
pub async fn open_clip(
    node: &Handle,
    bytes: &[u8],
    progress_sender: &ProgressSender,
) -> Result<Option<versions::clip::OpenedClip>, VersionError> {
    let progress_sender = progress_sender.clone();
    versions::clip::open(&node.decoder, bytes, async move || progress_sender.closed().await).await
}

/// Decodes a file in another process, unless the user stops the command.
async fn decode(
    decoder: &Decoder,
    bytes: &[u8],
    progress_sender: &ProgressSender,
) -> Result<Picture, VersionError> {
    tokio::select! {
        picture = decoder.decode(bytes) => Ok(picture?),
        () = progress_sender.closed() => Err(FilterError::Cancelled.into()),
    }
}

/// A function that decodes a file in another process and waits for the result. For work on the blocking pool.
pub(crate) fn blocking_decoder(
    node: &Handle,
    progress_sender: &ProgressSender,
) -> impl Fn(&[u8]) -> Result<Picture, VersionError> + use<> {
    let (decoder, progress_sender, runtime) =
        (node.decoder.clone(), progress_sender.clone(), Runtime::current());
    move |bytes| runtime.block_on(decode(&decoder, bytes, &progress_sender))
}

/// A function that reports to the user how far the filters are, and ends them if the user has stopped the command.
pub(crate) fn progress_reporter(
    progress_sender: &ProgressSender,
) -> impl FnMut(u64, u64) -> ControlFlow<()> + use<> {
    let progress_sender = progress_sender.clone();
    move |done, total| report_progress(&progress_sender, "filtering", done, total, "steps")
}
