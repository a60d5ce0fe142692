//! Converts a picture with a colour profile to sRGB, which is what terminals take all colours for.
//!
//! `moxcms` works out the profile's curves and its matrix. The loop over the pixels is here, because this crate is optimised in
//! every build and `moxcms` is not.

use std::sync::LazyLock;

use filters::{Channels, Raster, Samples};
use moxcms::ColorProfile;

/// Into how many steps light is divided. Near black, one sample of sRGB is five of them.
const LIGHT_STEPS: usize = 1 << 14;

/// The sample of sRGB for each step of light, by the curve of IEC 61966-2-1.
static SRGB_SAMPLES: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let sample_of = |step: usize| {
        let light = step as f32 / LIGHT_STEPS as f32;
        let sample = if light <= 0.003_130_8 { 12.92 * light } else { 1.055 * light.powf(1.0 / 2.4) - 0.055 };
        (sample * 255.0).round() as u8
    };
    (0..=LIGHT_STEPS).map(sample_of).collect()
});

/// Converts a picture with 8 bits for each of red, green and blue from the profile `icc`. It stays as it is if the profile is
/// damaged, or has tables instead of primaries and curves.
pub fn to_srgb(mut raster: Raster, icc: Option<&[u8]>) -> Raster {
    if let (Samples::U8(rgb), Channels::Rgb) = (&mut raster.samples, raster.channels)
        && let Some(conversion) = icc.and_then(Conversion::from_profile)
    {
        conversion.apply(rgb);
    }
    raster
}

struct Conversion {
    /// For red, green and blue: the light of each sample, from 0 to 1.
    curves: [Box<[f32; 256]>; 3],
    /// From light in the profile's primaries to light in those of sRGB.
    matrix: [[f32; 3]; 3],
}

impl Conversion {
    fn from_profile(icc: &[u8]) -> Option<Self> {
        // The profile may be a stranger's. Its short form has a bounded size, and nothing of theirs but numbers.
        let short_form = codec::shortened_profile(icc)?;
        let profile = ColorProfile::new_from_slice(&short_form).ok()?;

        let table_of = |curve| profile.build_8bit_lin_table(curve).ok();
        let curves =
            [table_of(&profile.red_trc)?, table_of(&profile.green_trc)?, table_of(&profile.blue_trc)?];
        let matrix = profile.transform_matrix(&ColorProfile::new_srgb()).to_f32().v;
        Some(Conversion { curves, matrix })
    }

    fn apply(&self, rgb: &mut [u8]) {
        let srgb_samples = SRGB_SAMPLES.as_slice();
        for pixel in rgb.as_chunks_mut::<3>().0 {
            let [red, green, blue] =
                [0, 1, 2].map(|channel| self.curves[channel][usize::from(pixel[channel])]);

            for (sample, row) in pixel.iter_mut().zip(&self.matrix) {
                let light = row[0] * red + row[1] * green + row[2] * blue;
                // Colours that sRGB lacks are clipped. The cast makes 0 of negative light.
                let step = (light * LIGHT_STEPS as f32 + 0.5) as usize;
                *sample = srgb_samples[step.min(LIGHT_STEPS)];
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pixels::{Pixels, gradient};

    #[test]
    fn the_profile_of_srgb_changes_nothing() {
        let icc = ColorProfile::new_srgb().encode().unwrap();
        assert!(Conversion::from_profile(&icc).is_some());
        assert_eq!(gradient(256, 1).into_srgb(Some(&icc)).rgb(), gradient(256, 1).rgb());
    }

    #[test]
    fn a_damaged_profile_is_ignored_or_gives_other_colours_but_never_panics() {
        let green = || Pixels::new(1, 1, vec![98, 168, 70]);
        let icc = codec::shortened_profile(&ColorProfile::new_display_p3().encode().unwrap()).unwrap();
        assert_ne!(green().into_srgb(Some(&icc)).rgb(), green().rgb());

        for position in 0..icc.len() {
            assert_eq!(green().into_srgb(Some(&icc[..position])).rgb(), green().rgb());
            for byte in [0, 0x7f, 0x80, 0xff] {
                let mut damaged = icc.clone();
                damaged[position] = byte;
                green().into_srgb(Some(&damaged));
            }
        }
    }
}
