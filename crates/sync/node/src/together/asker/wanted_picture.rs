//! A picture that this machine wants to have filtered. It is decoded here only if this machine makes or checks some of its rows:
//! helpers have the file and decode it themselves, and with many helpers the decoding would keep this machine busy alone.

use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use codec::Description;
use decoder::{Decoder, DescribedFile};
use filters::{FilterError, Raster, Recipe};
use tokio::sync::OnceCell;
use tokio_util::sync::CancellationToken;
use versions::VersionError;

use crate::common::blocking;
use crate::together::prepared_picture::PreparedPicture;
use crate::together::result_rows::ResultForm;

pub(in crate::together) struct WantedPicture {
    source: DescribedFile,
    pub recipe: Recipe,
    pub result: ResultForm,
    decoded: OnceCell<Arc<PreparedPicture>>,
}

impl WantedPicture {
    /// Reads the header of the file. Fails if it is no picture, or if the recipe does not fit it.
    pub(crate) async fn new(decoder: &Decoder, file: Vec<u8>, recipe: Recipe) -> Result<Self, VersionError> {
        let source = decoder.describe(file).await?;
        blocking(move || {
            let description = &source.description;
            let result = ResultForm::new(&recipe, &description.probe, description.shape(), description.bits)?;
            Ok(WantedPicture { source, recipe, result, decoded: OnceCell::new() })
        })
        .await
    }

    /// The header and the metadata of the source.
    pub(crate) fn description(&self) -> &Description {
        &self.source.description
    }

    /// Decodes the source, unless that was done before.
    pub(crate) async fn decode(&self) -> Result<Arc<PreparedPicture>, VersionError> {
        let decode = async || {
            let (source, recipe) = (self.source.decode().await?, self.recipe.clone());
            blocking(move || PreparedPicture::new(source, recipe)).await.map(Arc::new)
        };
        self.decoded.get_or_try_init(decode).await.cloned()
    }

    /// Makes rows of the result on this machine. `on_progress` is called with the number of rows that are made. Dropping the future
    /// stops the work.
    pub(crate) async fn make_rows(
        &self,
        rows: Range<u32>,
        on_progress: impl Fn(u32) + Send + 'static,
    ) -> Result<Raster, VersionError> {
        Ok(make_rows_on_thread(self.decode().await?, rows, on_progress).await?)
    }
}

async fn make_rows_on_thread(
    picture: Arc<PreparedPicture>,
    rows: Range<u32>,
    on_progress: impl Fn(u32) + Send + 'static,
) -> Result<Raster, FilterError> {
    let cancelled = CancellationToken::new();
    let _cancel_on_drop = cancelled.clone().drop_guard();
    let make_rows = move || {
        picture.make_rows(rows, &mut |rows_made| {
            on_progress(rows_made);
            if cancelled.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })
    };
    // A panic would end the task without a report, and the dispatcher would wait for this machine without end.
    blocking(move || catch_unwind(AssertUnwindSafe(make_rows)).unwrap_or(Err(FilterError::Cancelled))).await
}

#[cfg(test)]
mod tests {
    use codec::Media;
    use filters::{Channels, Samples};

    use super::*;

    #[tokio::test]
    async fn a_panic_while_rows_are_made_is_an_error() {
        let raster = Raster::new(3, 4, Channels::Gray, Samples::U8(vec![7; 12])).unwrap();
        let file = codec::encode_as(Media::Png, &raster, &codec::Metadata::default()).unwrap().bytes;
        let decoded = codec::decode(&file, &codec::Limits::default()).unwrap();
        let picture = Arc::new(PreparedPicture::new(decoded.into(), "equalize".parse().unwrap()).unwrap());
        // No filter is known to panic, so the function that it calls does.
        let made = make_rows_on_thread(picture, 0..4, |_| panic!("on purpose")).await;
        assert_eq!(made, Err(FilterError::Cancelled));
    }
}
