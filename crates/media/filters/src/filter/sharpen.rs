//! `sharpen[:AMOUNT[,SIGMA]]`: unsharp mask. The detail that a blur would remove is added AMOUNT times; alpha is kept.

use crate::blur;
use crate::filter::*;
use crate::gaussian::Kernel;
use crate::limits::{SIGMA_MAX, SIGMA_MIN};

/// Largest AMOUNT, in thousandths.
const AMOUNT_MAX: u32 = 10_000;
/// AMOUNT if it is left out, and SIGMA if it is, in thousandths: 1.
const DEFAULT: u32 = 1000;

/// Unsharp mask.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sharpen {
    /// In thousandths: 1000 adds the detail once.
    pub amount: u32,
    /// In thousandths of a pixel.
    pub sigma: u32,
}

impl Filter for Sharpen {
    const INFO: FilterInfo = FilterInfo {
        name: "sharpen",
        parameters: "[AMOUNT (0-10) [, SIGMA (0.1-250)]], 1,1 if left out",
        example: "sharpen:0.5,2",
        description: "brings out detail (unsharp mask, called unsharp elsewhere)",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("sharpen", [0xa2b1_0b82_9b17_ae66, 0x1585_bf91_4da8_a77c, 0x0325_3df8_0a84_436a])];
    type Tables = Kernel;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("at most two parameters, AMOUNT and SIGMA", 0..=2)?;
        Ok(Self {
            amount: parameters
                .optional(0, DEFAULT, |parameters| parameters.decimal(0, "amount", 0, AMOUNT_MAX))?,
            sigma: parameters
                .optional(1, DEFAULT, |parameters| parameters.decimal(1, "sigma", SIGMA_MIN, SIGMA_MAX))?,
        })
    }

    fn parameters_text(&self) -> String {
        let (amount, sigma) = (Thousandths(self.amount), Thousandths(self.sigma));
        match (self.amount, self.sigma) {
            (DEFAULT, DEFAULT) => String::new(),
            (_, DEFAULT) => amount.to_string(),
            _ => format!("{amount},{sigma}"),
        }
    }

    fn radius(&self) -> u32 {
        Kernel::new(self.sigma).radius()
    }

    fn make_tables(&self, _: &Picture) -> Kernel {
        Kernel::new(self.sigma)
    }

    /// Makes the result rows `rows`: sample + ⌊((sample − blurred)·amount + 500) / 1000⌋, saturated. `amount` is in
    /// thousandths, and `blurred` is the sample that [`blur`] gives, already rounded.
    #[inline(always)]
    fn make_band_with_memory<T: Depth>(
        &self,
        kernel: &Kernel,
        source: &View<T>,
        rows: Range<u32>,
        memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        blur::apply(kernel, source, rows.clone(), memory, out);
        let channels = source.shape.channels;
        let (count, colors) = (channels.count(), channels.colors());
        let amount = self.amount as i32;
        let samples = source.rows(rows);
        // `out` has the blurred samples, which are replaced by the sharpened ones.
        if !channels.has_alpha() && amount % 1000 == 0 {
            // For a whole amount there is nothing to round, so no division is needed. Without alpha all samples are
            // colours.
            let times = amount / 1000;
            for (out, sample) in out.iter_mut().zip(samples) {
                let detail = sample.signed() - out.signed();
                *out = T::clamp(sample.signed() + detail * times);
            }
            return;
        }
        for (out, pixel) in out.chunks_exact_mut(count).zip(samples.chunks_exact(count)) {
            for (out, sample) in out[..colors].iter_mut().zip(pixel) {
                let detail = sample.signed() - out.signed();
                // The product is at most 65535 · 10000, which fits an i32.
                *out = T::clamp(sample.signed() + (detail * amount + 500).div_euclid(1000));
            }
            if channels.has_alpha() {
                out[colors] = pixel[colors];
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::{Channels, Shape};

    #[test]
    fn known_pictures_give_known_pixels() {
        let shape = Shape { width: 7, height: 1, channels: Channels::Gray };
        let source = [100, 100, 100, 200, 100, 100, 100_u8];
        let sharpened = |amount| {
            let mut out = [0; 7];
            Sharpen { amount, sigma: 1000 }.make_band_with_memory(
                &Kernel::new(1000),
                &View::new(shape, 0, &source),
                0..1,
                &mut Memory::default(),
                &mut out,
            );
            out
        };
        assert_eq!(sharpened(0), source);
        // The blurred samples are 101 105 124 140 124 105 101.
        assert_eq!(sharpened(500), [100, 98, 88, 230, 88, 98, 100]);
        assert_eq!(sharpened(10_000), [90, 50, 0, 255, 0, 50, 90]);
    }
}
