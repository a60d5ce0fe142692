//! `pencil[:SIGMA]`: a drawing in gray on white paper (alpha kept).
//!
//! The [luma](crate::grayscale) g is divided by the brightness of its surroundings. Let b be the negative MAX − g,
//! [blurred](crate::blur) by SIGMA. The result is ⌊(g·MAX + ⌊(MAX − b)/2⌋) / (MAX − b)⌋, at most MAX, and MAX if b is
//! MAX.
//!
//! This is the usual way to make pencil drawings: the blurred negative is laid over the gray picture with the blend
//! mode "colour dodge" (ISO 32000-1, 11.3.5). An even surface becomes white paper, and what is darker than its
//! surroundings a stroke. Invisible colours do not bleed, because the blur weights colours by their alpha.

use crate::blur;
use crate::filter::*;
use crate::gaussian::Kernel;
use crate::limits::{SIGMA_MAX, SIGMA_MIN};
use crate::{grayscale, invert, tone};

/// SIGMA if it is left out, in thousandths of a pixel.
const DEFAULT_SIGMA: u32 = 5000;

/// Gray strokes on white.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pencil {
    /// In thousandths of a pixel.
    pub sigma: u32,
}

impl Filter for Pencil {
    const INFO: FilterInfo = FilterInfo {
        name: "pencil",
        parameters: "[SIGMA (0.1-250)], 5 if left out",
        example: "pencil",
        description: "draws in gray on white paper",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("pencil", [0xa205_b82e_fb35_37cc, 0x327d_cf83_a68b_397a, 0x5f6e_0c35_f278_5044])];
    const RESULT_CHANNELS: fn(Channels) -> Channels = Channels::to_gray;
    type Tables = Kernel;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("at most one parameter, SIGMA", 0..=1)?;
        let sigma = parameters
            .optional(0, DEFAULT_SIGMA, |parameters| parameters.decimal(0, "sigma", SIGMA_MIN, SIGMA_MAX))?;
        Ok(Self { sigma })
    }

    fn parameters_text(&self) -> String {
        match self.sigma {
            DEFAULT_SIGMA => String::new(),
            sigma => Thousandths(sigma).to_string(),
        }
    }

    fn radius(&self) -> u32 {
        Kernel::new(self.sigma).radius()
    }

    fn make_tables(&self, _: &Picture) -> Kernel {
        Kernel::new(self.sigma)
    }

    /// Makes the result rows `rows`, with `channels.to_gray()`; the view must hold the rows of the kernel's radius around them.
    #[inline(always)]
    fn make_band_with_memory<T: Depth>(
        &self,
        kernel: &Kernel,
        source: &View<T>,
        rows: Range<u32>,
        memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        let channels = source.shape.channels;
        let shape = Shape { channels: channels.to_gray(), ..source.shape };
        let radius = kernel.radius();
        let available_rows = rows.start.saturating_sub(radius)..(rows.end + radius).min(shape.height);
        let mut gray = vec![T::default(); available_rows.len() * shape.row_len()];
        grayscale::apply(channels, source.rows(available_rows.clone()), &mut gray);
        let mut negative = vec![T::default(); gray.len()];
        tone::apply(shape.channels, invert::curve, &gray, &mut negative);
        blur::apply(kernel, &View::new(shape, available_rows.start, &negative), rows.clone(), memory, out);
        let count = shape.channels.count();
        let gray_rows = View::new(shape, available_rows.start, &gray).rows(rows);
        for (to, from) in out.chunks_exact_mut(count).zip(gray_rows.chunks_exact(count)) {
            to[0] = dodge(from[0], to[0]);
            if count == 2 {
                to[1] = from[1];
            }
        }
    }
}

/// The blend mode "colour dodge", with the sample `above` laid over the sample `below`.
fn dodge<T: Depth>(below: T, above: T) -> T {
    let rest = i64::from(T::MAX) - i64::from(above.signed());
    let light = i64::from(below.signed()) * i64::from(T::MAX) + rest / 2;
    T::saturate(light.checked_div(rest).unwrap_or(i64::from(T::MAX)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::Channels;

    #[test]
    fn known_pictures_give_known_pixels() {
        // A sample as bright as its surroundings becomes white; one half as bright becomes half of full scale.
        assert_eq!(dodge(100_u8, 155), 255);
        assert_eq!(dodge(200_u8, 155), 255);
        assert_eq!(dodge(50_u8, 155), 128);
        assert_eq!(dodge(0_u8, 155), 0);
        assert_eq!(dodge(0_u8, 255), 255);
        assert_eq!(dodge(1_u16, 65_533), 32_768);
        let shape = Shape { width: 7, height: 1, channels: Channels::Gray };
        let row = [200, 200, 200, 100, 200, 200, 200_u8];
        let mut out = [0; 7];
        Pencil { sigma: 1000 }.make_band_with_memory(
            &Kernel::new(1000),
            &View::new(shape, 0, &row),
            0..1,
            &mut Memory::default(),
            &mut out,
        );
        // The blurred negative is 56 60 79 95 79 60 56: weights 13076 7931 1770 145 of 32768 on a step of 100.
        assert_eq!(out, [255, 255, 255, 159, 255, 255, 255]);
    }

    #[test]
    fn it_is_the_chain_of_filters_that_it_is_made_of() {
        // Applies the functions of grayscale, invert and blur, then the dodge in real numbers.
        let shape = Shape { width: 11, height: 6, channels: Channels::Rgba };
        let grays = Shape { channels: Channels::GrayAlpha, ..shape };
        let samples: Vec<u16> = (0..shape.row_len() as u32 * 6)
            .map(|i| (i.wrapping_mul(2_654_435_761) >> 16) as u16 | 0x4000)
            .collect();
        let kernel = Kernel::new(1700);
        let mut found = vec![0; 132];
        Pencil { sigma: 1700 }.make_band_with_memory(
            &kernel,
            &View::new(shape, 0, &samples),
            0..6,
            &mut Memory::default(),
            &mut found,
        );
        let mut gray = vec![0; 132];
        grayscale::apply(Channels::Rgba, &samples, &mut gray);
        let negative: Vec<u16> =
            (0..132).map(|i| if i % 2 == 0 { 65_535 - gray[i] } else { gray[i] }).collect();
        let mut blurred = vec![0; 132];
        blur::apply(&kernel, &View::new(grays, 0, &negative), 0..6, &mut Memory::default(), &mut blurred);
        for i in (0..132).step_by(2) {
            let light = f64::from(gray[i]) * 65_535.0 / (65_535.0 - f64::from(blurred[i]));
            assert_eq!(f64::from(found[i]), (light + 0.5).floor().min(65_535.0), "{i}");
            assert_eq!(found[i + 1], samples[2 * i + 3]);
        }
    }
}
