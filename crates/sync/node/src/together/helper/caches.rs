//! What this machine keeps between two requests for rows of a filtered image:
//! - The last picture, decoded, since other rows of it are often asked for next. It is freed when nobody has asked for a while.
//! - The finished rows of a *stage's result*, the picture that members have voted for. Every member's screen asks for the same rows.

use std::sync::Arc;
use std::time::Instant;

use crdt::id::BlobHash;
use filters::Recipe;
use shared_work::{Refusal, RowsRequest};

use super::making::PartTools;
use super::{HelperService, denied, refusal_of_error};
use crate::together::limits::{PICTURE_KEPT_FOR, STAGE_BYTES_MAX};
use crate::together::prepared_picture::PreparedPicture;

pub(super) struct LastPicture {
    image: BlobHash,
    picture: Arc<PreparedPicture>,
    last_used: Instant,
}

impl LastPicture {
    /// Whether no part of it is being made, and none was asked for lately.
    fn is_unused(&self) -> bool {
        Arc::strong_count(&self.picture) == 1 && self.last_used.elapsed() >= PICTURE_KEPT_FOR
    }
}

impl HelperService {
    /// The picture that a request is about: the last one, or decoded now.
    pub(super) fn picture(
        &self,
        tools: &PartTools,
        request: &RowsRequest,
        recipe: &Recipe,
    ) -> Result<Arc<PreparedPicture>, Refusal> {
        if let Some(last) = self.last_picture.lock().as_mut()
            && (last.image, &last.picture.recipe) == (request.image, recipe)
            && last.picture.source.decoded.probe.pixel_engine() == request.pixel_engine
        {
            last.last_used = Instant::now();
            return Ok(last.picture.clone());
        }
        // Free the old picture first: its memory may be needed for this one.
        *self.last_picture.lock() = None;
        let decode = |hash: [u8; 32]| {
            let file = tools.handle.blobs.read(&hash).map_err(|_| denied("the image is damaged here"))?;
            (tools.decode)(&file).map_err(refusal_of_error)
        };
        let mut recipe = recipe.clone();
        if let Some(hash) = recipe.missing_background() {
            let background = decode(hash)?.decoded.raster;
            recipe = recipe.with_background(background).map_err(|error| refusal_of_error(error.into()))?;
        }
        let source = decode(request.image.0)?;
        // The pixel engine names the releases of the decoder and the filters. With another one the rows might not fit the others.
        if source.decoded.probe.pixel_engine() != request.pixel_engine {
            return Err(denied("this program makes other pixels"));
        }
        let picture = Arc::new(PreparedPicture::new(source, recipe).map_err(refusal_of_error)?);
        *self.last_picture.lock() =
            Some(LastPicture { image: request.image, picture: picture.clone(), last_used: Instant::now() });
        Ok(picture)
    }

    /// Frees the last picture if nobody asks for more of it for a while.
    pub(super) async fn free_last_picture(self: Arc<Self>) {
        loop {
            tokio::time::sleep(PICTURE_KEPT_FOR).await;
            let mut last_picture = self.last_picture.lock();
            match last_picture.as_ref() {
                // A thread may still be busy with a part that nobody waits for any more.
                Some(picture) if !picture.is_unused() => {}
                _ => {
                    *last_picture = None;
                    return;
                }
            }
        }
    }

    /// Drops the rows that were kept of stages' results.
    pub(crate) fn clear_stage(&self) {
        self.stage_rows.lock().clear();
    }

    /// The rows of a stage's result, if they were made before.
    pub(super) fn find_stage_rows(&self, request: &RowsRequest) -> Option<Arc<Vec<u8>>> {
        self.stage_rows.lock().iter().find(|(known, _)| known == request).map(|(_, rows)| rows.clone())
    }

    pub(super) fn keep_stage_rows(&self, request: RowsRequest, rows: Arc<Vec<u8>>) {
        let mut stage_rows = self.stage_rows.lock();
        stage_rows.push_back((request, rows));
        while stage_rows.iter().map(|(_, rows)| rows.len()).sum::<usize>() > STAGE_BYTES_MAX {
            stage_rows.pop_front();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A part may take longer than the picture is kept, and the next part needs the same picture.
    #[test]
    fn a_picture_is_kept_while_a_part_of_it_is_made() {
        let samples = filters::Samples::U8(vec![10, 200, 90]);
        let raster = filters::Raster::new(1, 1, filters::Channels::Rgb, samples).unwrap();
        let file = codec::encode_as(codec::Media::Png, &raster, &codec::Metadata::default()).unwrap().bytes;
        let decoded = codec::decode(&file, &codec::Limits::default()).unwrap();
        let picture = Arc::new(PreparedPicture::new(decoded.into(), "sepia".parse().unwrap()).unwrap());
        let last_used = Instant::now().checked_sub(PICTURE_KEPT_FOR).unwrap();
        let last = LastPicture { image: BlobHash([1; 32]), picture: picture.clone(), last_used };
        assert!(!last.is_unused());
        drop(picture);
        assert!(last.is_unused());
    }
}
