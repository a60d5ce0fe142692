//! A decoded picture with a recipe, from which any rows of the filtered picture can be made. The asker and the helpers both use it.

use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use decoder::Picture;
use filters::{FilterError, PreparedRecipe, Raster, Recipe};
use parking_lot::Mutex;
use versions::VersionError;

use super::result_rows::ResultForm;

pub(crate) struct PreparedPicture {
    pub source: Picture,
    pub recipe: Recipe,
    pub result: ResultForm,
    /// What the filters need before the first row. It is made when the first rows are asked for.
    prepared_recipe: Mutex<Option<Arc<PreparedRecipe>>>,
}

impl PreparedPicture {
    /// Fails and blocks as [`ResultForm::new`] does.
    pub(crate) fn new(source: Picture, recipe: Recipe) -> Result<Self, VersionError> {
        let codec::Decoded { probe, raster, .. } = &source.decoded;
        let result = ResultForm::new(&recipe, probe, raster.shape(), raster.samples.bits())?;
        Ok(PreparedPicture { source, recipe, result, prepared_recipe: Mutex::default() })
    }

    /// Makes some rows of the filtered picture. `report_progress` is called with the number of rows that are made, and can stop the
    /// work.
    pub(crate) fn make_rows(
        &self,
        rows: Range<u32>,
        report_progress: &mut dyn FnMut(u32) -> ControlFlow<()>,
    ) -> Result<Raster, FilterError> {
        let source = &self.source.decoded.raster;
        let prepared_recipe = {
            // Others who call this meanwhile wait for the lock, as they need the same preparation.
            let mut prepared = self.prepared_recipe.lock();
            match &*prepared {
                Some(prepared) => prepared.clone(),
                None => {
                    let rows_made = 0;
                    let new = self.recipe.prepare(source, &mut || report_progress(rows_made))?;
                    prepared.insert(Arc::new(new)).clone()
                }
            }
        };
        prepared_recipe.make_rows(source, rows, report_progress)
    }
}

#[cfg(test)]
mod tests {
    use codec::Media;
    use filters::{Channels, Samples};

    use super::*;
    use crate::together::result_rows::{copy_rows, to_bytes};

    /// Rows come out as they were sent, also with 16 bits per sample.
    #[test]
    fn rows_are_the_same_on_the_other_side() {
        let deep = Samples::U16((0..7 * 9 * 3).map(|n| n * 311).collect());
        let flat = Samples::U8((0..7 * 9 * 3).map(|n| n as u8).collect());
        for samples in [deep, flat] {
            let raster = Raster::new(7, 9, Channels::Rgb, samples).unwrap();
            let file = codec::encode_as(Media::Png, &raster, &codec::Metadata::default()).unwrap().bytes;
            let decoded = codec::decode(&file, &codec::Limits::default()).unwrap();
            let picture = PreparedPicture::new(decoded.into(), "blur:1+sepia".parse().unwrap()).unwrap();
            let whole = picture.recipe.apply(&raster, &mut |_| ControlFlow::Continue(())).unwrap();
            let rows = 2..6;
            let part = picture.make_rows(rows.clone(), &mut |_| ControlFlow::Continue(())).unwrap();
            let bytes = to_bytes(part.samples.clone());
            assert_eq!(bytes.len() as u64, picture.result.count_bytes(&rows));
            assert_eq!(picture.result.read_rows(&rows, bytes).unwrap(), part);
            assert_eq!(copy_rows(&whole, rows), part.samples);
        }
    }
}
