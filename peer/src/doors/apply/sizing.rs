//! Finds the size of the source, for a recipe such as `crop:16:9` or `resize:50%`. Other recipes do not pay for this.

use std::path::Path;

use filters::vocabulary::{self, PhotoSize};
use tokio_util::sync::CancellationToken;

use super::clip_source::open_source;
use crate::doors::image_file::read_file;
use crate::doors::run_blocking;
use cli::api::{ExportPurpose, Result};
use decoder::Decoder;
use decoder::explain::{ExplainedError as _, read_head};

/// The recipe with the numbers that suit the file `from`.
pub(super) async fn fit_to_file(
    recipe: String,
    from: &Path,
    decoder: &Decoder,
    stop: &CancellationToken,
) -> Result<String> {
    if !vocabulary::is_open(&recipe) {
        return Ok(recipe);
    }

    let is_video = read_head(from).is_ok_and(|head| video::video_format(&head).is_some());

    let (width, height) = if is_video {
        let mut frames = open_source(from, ExportPurpose::OWN_PICTURE, stop).await?.frames;
        let read_size =
            move || frames.next().map(|frame| frame.map(|(raster, _)| (raster.width, raster.height)));

        // A video without a frame fails later, when it is filtered.
        run_blocking(read_size).await?.map_err(|error| error.failure())?.unwrap_or((1, 1))
    } else {
        let bytes = read_file(decoder, from, ExportPurpose::OWN_PICTURE).await?;
        let checked = decoder.check(&bytes).await.map_err(|error| error.failure_of(from.display()))?;
        (checked.probe.width, checked.probe.height)
    };
    Ok(vocabulary::complete(&recipe, PhotoSize::new(width, height)))
}
