//! Rows of a filtered picture as they travel between machines: bare samples, whose number and form both sides know beforehand.

use std::ops::Range;

use codec::Probe;
use filters::{FilterError, Outline, Raster, Recipe, Samples, Shape};
use versions::VersionError;

/// What is known of a filtered picture before any of its pixels is made.
#[derive(Clone, Copy)]
pub(crate) struct ResultForm {
    pub outline: Outline,
    /// Bits of a sample, as in the source: 8 or 16.
    bits: u8,
}

impl ResultForm {
    /// The result of a recipe for a source with this header, shape and bits. Fails if the recipe does not fit the source, or if the
    /// filters have not passed their self-test on this machine. That test may run now, so this blocks.
    pub(crate) fn new(recipe: &Recipe, probe: &Probe, shape: Shape, bits: u8) -> Result<Self, VersionError> {
        codec::selftest::here().check_recipe(&probe.pixel_engine(), recipe)?;
        Ok(ResultForm { outline: recipe.outline(shape, bits)?, bits })
    }

    /// Size and channels.
    pub(crate) fn shape(&self) -> Shape {
        self.outline.shape
    }

    /// How many bytes these rows have.
    pub(crate) fn count_bytes(&self, rows: &Range<u32>) -> u64 {
        rows.len() as u64 * self.shape().row_len() as u64 * u64::from(self.bits / 8)
    }

    /// The raster of rows that came as bytes. The caller has checked that there are [`ResultForm::count_bytes`] of them.
    pub(crate) fn read_rows(&self, rows: &Range<u32>, bytes: Vec<u8>) -> Result<Raster, FilterError> {
        let samples = match self.bits {
            8 => Samples::U8(bytes),
            _ => {
                Samples::U16(bytes.as_chunks::<2>().0.iter().map(|pair| u16::from_le_bytes(*pair)).collect())
            }
        };
        Raster::new(self.shape().width, rows.len() as u32, self.shape().channels, samples)
    }
}

/// Samples as bytes, as they are sent: those of 16 bits with the low byte first.
pub(crate) fn to_bytes(samples: Samples) -> Vec<u8> {
    match samples {
        Samples::U8(samples) => samples,
        Samples::U16(samples) => samples.into_iter().flat_map(u16::to_le_bytes).collect(),
    }
}

/// The samples of some rows of a raster.
pub(crate) fn copy_rows(raster: &Raster, rows: Range<u32>) -> Samples {
    let row_len = raster.shape().row_len();
    let range = rows.start as usize * row_len..rows.end as usize * row_len;
    match &raster.samples {
        Samples::U8(samples) => Samples::U8(samples[range].to_vec()),
        Samples::U16(samples) => Samples::U16(samples[range].to_vec()),
    }
}
