//! `invert`: the negative. Each colour sample becomes full scale minus itself; alpha is kept.

use crate::filter::*;
use crate::tone;

/// Negative.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Invert;

impl Filter for Invert {
    const INFO: FilterInfo =
        FilterInfo { name: "invert", parameters: "", example: "invert", description: "makes the negative" };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("invert", [0x3ab9_f509_96cf_fd48, 0xa8bc_3a29_c0d4_67f8, 0x7de1_5a3e_bf5a_ebb6])];
    const SHOWS_SMALL: bool = true;
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_none().map(|()| Self)
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply(source.shape.channels, curve, source.rows(rows), out);
    }
}

pub(crate) fn curve<T: Sample>(sample: T) -> T {
    T::saturate(i64::from(T::MAX) - i64::from(sample.signed()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_pictures_give_known_pixels() {
        assert_eq!([0_u8, 1, 128, 255].map(curve), [255, 254, 127, 0]);
        assert_eq!([0_u16, 258, 65535].map(curve), [65535, 65277, 0]);
    }
}
