//! `balance[:R,G,B]`: white balance. It takes the colour of the light out of a photo. Alpha is kept, and so is a gray picture.
//!
//! R,G,B is the colour that something gray or white has in the photo. Without it, the light is [estimated](estimate_light).
//!
//! Each pixel is divided by the light, in linear light and in a space between sRGB and the eye's cones. Dividing red, green and
//! blue themselves fails under a lamp, whose blue is nearly 0. The cones alone restore strong colours less well.

use crate::filter::*;
use crate::oklab::{linear, nearest_samples};
use crate::thumbnail::{LEVEL, Thumbnail, WHITE};
use crate::{powers, tone};

/// The number 1 in matrices and gains.
const ONE: i64 = 1 << 16;

type Matrix = [[i64; 3]; 3];

/// From linear sRGB to the cones: 0.7 times the matrix of CAT16, scaled so that white gives 1, plus 0.3 times the identity.
const RGB_TO_CONES: Matrix = [[33_897, 28_326, 3313], [6938, 54_745, 3853], [1182, 6253, 58_101]];
/// The inverse of [`RGB_TO_CONES`].
const CONES_TO_RGB: Matrix = [[141_760, -72_979, -3245], [-17_899, 88_268, -4833], [-957, -8015, 74_508]];
/// The shares of linear red, green and blue in the luminance.
const LUMINANCE: [i64; 3] = [13_933, 46_871, 4732];

/// The most that a cone is multiplied or divided by. An estimate may be wrong, so it is trusted less than a chosen colour.
const ESTIMATED_GAIN_MAX: i64 = 4;
const CHOSEN_GAIN_MAX: i64 = 8;
/// An estimate is raised to this power, since some of the colour that it finds is that of the things in the photo.
const ESTIMATE_STRENGTH: (u32, u32) = (4, 5);
/// A pixel with a channel this high may be clipped, and so says nothing about the light.
const CLIPPED: i64 = 250 * LEVEL;

/// Makes this 8-bit colour gray, or else the colour that the light seems to have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Balance(Option<[u32; 3]>);

impl Filter for Balance {
    const INFO: FilterInfo = FilterInfo {
        name: "balance",
        parameters: "[R,G,B] (0-255: a colour in the photo that should be gray)",
        example: "balance",
        description: "white balance: takes out the colour of lamp light",
    };
    const GOLDEN: &'static [Golden] = &[
        ("balance", [0x1c16_cad8_1e19_13d9, 0x1e59_09bf_09bc_ec72, 0x8ae7_aac3_29e5_f7ab]),
        ("balance:200,160,110", [0x663a_841e_d35c_bd25, 0x5380_e871_6c29_48c7, 0xeab2_088a_a237_5869]),
    ];
    /// `None` if the picture stays as it is.
    type Tables = Option<Correction>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        if parameters.texts.is_empty() {
            return Ok(Self(None));
        }

        parameters.expect_count("no parameters or three, R,G,B", 3..=3)?;
        let sample = |i, name| parameters.whole(i, name, 0, 255);
        match [sample(0, "r")?, sample(1, "g")?, sample(2, "b")?] {
            [0, 0, 0] => Err(parameters.not_a_number("the colour", "lighter than black", "0,0,0")),
            color => Ok(Self(Some(color))),
        }
    }

    fn parameters_text(&self) -> String {
        self.0.map(|[r, g, b]| format!("{r},{g},{b}")).unwrap_or_default()
    }

    fn make_tables(&self, picture: &Picture) -> Option<Correction> {
        let light = self.0?.map(|sample| i64::from(linear(sample, 255)));
        Correction::new(light, CHOSEN_GAIN_MAX, picture.sample_max())
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        self.0.is_none().then(|| Survey::Thumbnail(Thumbnail::new(picture.source), picture.sample_max()))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut Option<Correction>) {
        if let Survey::Thumbnail(thumbnail, max) = survey {
            *tables =
                estimate_light(thumbnail).and_then(|light| Correction::new(light, ESTIMATED_GAIN_MAX, *max));
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, tables: &Self::Tables, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let channels = source.shape.channels;
        match tables {
            Some(correction) if channels.colors() == 3 => {
                tone::look_up_colors(channels, |color| correction.apply(color), source.rows(rows), out);
            }
            _ => out.copy_from_slice(source.rows(rows)),
        }
    }
}

/// Takes one light out of colours of one depth.
pub(crate) struct Correction {
    /// The linear light of each sample, in 16 bits.
    to_linear: Vec<u16>,
    matrix: Matrix,
    /// The sample for each linear light.
    to_sample: Vec<u16>,
    /// How far the matrix lowers the weakest channel of white.
    tint_of_white: i32,
}

impl Correction {
    /// `light` is linear and not black; samples go up to `max`. `None` if the light is white already.
    fn new(light: [i64; 3], gain_max: i64, max: u32) -> Option<Correction> {
        // Gray things keep their luminance.
        let luminance = dot(LUMINANCE, light);
        let gain = |cone| (luminance * ONE / dot(cone, light)).clamp(ONE / gain_max, ONE * gain_max);
        let gains = RGB_TO_CONES.map(gain);
        if gains == [ONE; 3] {
            return None;
        }

        // One matrix goes to the cones, applies the gains, and goes back.
        let column = |channel: usize| [0, 1, 2].map(|cone| gains[cone] * RGB_TO_CONES[cone][channel]);
        let matrix = CONES_TO_RGB.map(|row| [0, 1, 2].map(|i| (dot(row, column(i)) + ONE * ONE / 2) >> 32));

        let to_linear = linear_table(max);
        let to_sample = nearest_samples(&to_linear);
        let mut correction = Correction { to_linear, matrix, to_sample, tint_of_white: 0 };

        let [r, g, b] = correction.multiply([max as i32; 3]);
        correction.tint_of_white = max as i32 - r.min(g).min(b);
        Some(correction)
    }

    #[inline(always)]
    fn multiply(&self, [r, g, b]: [i32; 3]) -> [i32; 3] {
        let to_linear = |sample: i32| i64::from(self.to_linear[sample as usize]);
        let light = [to_linear(r), to_linear(g), to_linear(b)];

        let channel = |i: usize| {
            let corrected = (dot(self.matrix[i], light) + ONE / 2) >> 16;
            i32::from(self.to_sample[corrected.clamp(0, WHITE) as usize])
        };
        [channel(0), channel(1), channel(2)]
    }

    #[inline(always)]
    fn apply<T: Sample>(&self, [r, g, b]: [T; 3]) -> [T; 3] {
        let (r, g, b) = (r.signed(), g.signed(), b.signed());
        let mut color = self.multiply([r, g, b]);

        // A lamp or a window was clipped to white by the camera, and would now turn blue. So the more a pixel looks clipped, the
        // more of that tint is taken back: all of it if its largest channel is 255 and its smallest at least 239.
        let near_the_top = r.max(g).max(b) - 239 * T::STEP;
        if near_the_top > 0 {
            let paleness = (r.min(g).min(b) - 175 * T::STEP).clamp(0, 64 * T::STEP);
            let share_of_pixel = near_the_top * paleness / (T::STEP * T::STEP);
            let lightest = color[0].max(color[1]).max(color[2]);
            for (sample, before) in color.iter_mut().zip([r, g, b]) {
                // Around the lamp only one channel is clipped. It was higher than the file says, and must not end up the weakest.
                let share_of_1024 = share_of_pixel.max((before - 239 * T::STEP) * 64 / T::STEP);
                *sample += (lightest - *sample).min(self.tint_of_white) * share_of_1024 / 1024;
            }
        }
        [T::clamp(color[0]), T::clamp(color[1]), T::clamp(color[2])]
    }
}

/// The linear colour of the light. `None` if the picture does not show it.
///
/// Under white light, both the differences between neighbouring pixels and the light parts of a photo are about gray on average.
/// The estimate is the geometric mean of the two.
fn estimate_light(thumbnail: &Thumbnail) -> Option<[i64; 3]> {
    thumbnail.varied_colors(0)?;

    let to_linear = linear_table(65_535);
    let light_at = |x, y| {
        let color = thumbnail.color(x, y)?;
        let is_clipped = color.iter().any(|sample| i64::from(*sample) >= CLIPPED);
        (!is_clipped).then(|| color.map(|sample| u64::from(to_linear[usize::from(sample)])))
    };

    let mut differences = [0_u64; 3];
    let mut squares = [0_u64; 3];
    for y in 0..thumbnail.height {
        for x in 0..thumbnail.width {
            let Some(here) = light_at(x, y) else { continue };
            let right = light_at(x + 1, y).unwrap_or(here);
            let below = light_at(x, y + 1).unwrap_or(here);
            for (i, light) in here.into_iter().enumerate() {
                differences[i] += light.abs_diff(right[i]) + light.abs_diff(below[i]);
                squares[i] += light * light;
            }
        }
    }

    // Only the ratios of the channels matter, so the sums need not become means. The products stay below 2⁶⁰.
    let estimate = [0, 1, 2].map(|i| (differences[i] * squares[i].isqrt()).isqrt());
    let largest = estimate.into_iter().max().filter(|largest| *largest > 0)?;
    let weakened = |channel: u64| powers::power_of_ratio(channel.max(1), largest, ESTIMATE_STRENGTH, 65_535);
    Some(estimate.map(weakened).map(i64::from))
}

/// The linear light of each sample up to `max`.
fn linear_table(max: u32) -> Vec<u16> {
    tone::sampled_curve(max, |sample| linear(sample, 65_535))
}

#[inline(always)]
fn dot(a: [i64; 3], b: [i64; 3]) -> i64 {
    a[0] * b[0] + a[1] * b[1] + a[2] * b[2]
}
