//! Makes a version only if its pixels differ from those that the album shows already. `enhance` leaves many good photos as they are,
//! and compressing such a photo again would only cost quality and disk space.

use std::ops::ControlFlow;

use crdt::fact::Image;
use filters::Recipe;
use versions::VersionError;

use super::{decode, make_version, open_clip, read_image_bytes, store_version, unless_stopped};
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
    let opened = open_clip(node, &bytes, progress_sender).await.map(|clip| clip.is_some());
    let Some(is_clip) = unless_stopped(opened)? else { return Ok(Made::Stopped) };
    if is_clip {
        let version = Box::pin(make_version(node, source, recipe, progress_sender, on_progress)).await?;
        return Ok(version.map_or(Made::Stopped, |image| Made::Version(Box::new(image))));
    }

    let decoded = decode(&node.decoder, &bytes, progress_sender).await;
    let Some(picture) = unless_stopped(decoded)? else { return Ok(Made::Stopped) };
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

    let Some(changed) = unless_stopped(blocking(make).await)? else { return Ok(Made::Stopped) };
    let Some(version) = changed else { return Ok(Made::Unchanged) };
    Ok(Made::Version(Box::new(store_version(node, source, recipe.to_string(), version).await?)))
}
