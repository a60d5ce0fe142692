//! Makes a version only if its pixels differ from those that the album shows already. `enhance` leaves many good photos as they are,
//! and compressing such a photo again would only cost quality and disk space.

use std::ops::ControlFlow;

use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::{FilterError, Recipe};
use versions::VersionError;

use super::{decode, make_version, open_clip, read_image_bytes, store_version};
use commands_core::prelude::*;

pub(crate) enum Made {
    Version(Box<Image>),
    Unchanged,
    /// The user has stopped the work.
    Stopped,
}

/// As [`make_version`]. `shown_pixels` is the hash of the pixels that the album shows, or `None` if it shows the source.
pub(crate) async fn make_version_if_changed(
    node: &Handle,
    source: &Image,
    recipe: Recipe,
    shown_pixels: Option<[u8; 32]>,
    progress_sender: &ProgressSender,
    mut on_progress: impl FnMut(u64, u64) -> ControlFlow<()> + Send + 'static,
) -> Result<Made> {
    let bytes = read_image_bytes(node, source.hash).await?;

    // The later frames of an animation may change although the first does not.
    let is_clip = match open_clip(node, &bytes, progress_sender).await {
        Ok(clip) => clip.is_some(),
        Err(error) => return stopped_or_failed(error),
    };
    if is_clip {
        let version = Box::pin(make_version(node, source, recipe, progress_sender, on_progress)).await?;
        return Ok(version.map_or(Made::Stopped, |image| Made::Version(Box::new(image))));
    }

    let picture = match decode(&node.decoder, &bytes, progress_sender).await {
        Ok(picture) => picture,
        Err(error) => return stopped_or_failed(error),
    };
    let steps = recipe.clone();
    let make = move || {
        // The whole picture moves in, since it holds the permit for its memory.
        let picture = picture;
        let newest_encoder = None;
        let version = versions::make(
            codec::selftest::here(),
            &picture.decoded,
            &steps,
            newest_encoder,
            &mut on_progress,
        )?;

        let pixels_before = shown_pixels.unwrap_or_else(|| picture.decoded.raster.pixel_hash());
        Ok::<_, VersionError>((version.pixels != pixels_before).then_some(version))
    };

    match blocking(make).await {
        Ok(Some(version)) => {
            Ok(Made::Version(Box::new(store_version(node, source, &recipe, version).await?)))
        }
        Ok(None) => Ok(Made::Unchanged),
        Err(error) => stopped_or_failed(error),
    }
}

fn stopped_or_failed(error: VersionError) -> Result<Made> {
    match error {
        VersionError::Filter(FilterError::Cancelled) => Ok(Made::Stopped),
        error => Err(error.failure()),
    }
}
