//! Turns the samples of an HDR picture into sRGB. Read as they are, they look dull: they follow another curve from sample to
//! light, PQ or HLG, and mostly mean purer colours (ITU-R BT.2100).
//!
//! 1. A sample becomes light, where 1 is the white of paper (ITU-R BT.2408: 203 cd/m² in PQ, the sample 75 % in HLG). For HLG
//!    that is the light of the scene, which is what a screen as bright as an ordinary one shows.
//! 2. A matrix changes the primaries.
//! 3. Light above [`KNEE`] is squeezed into the room that is left below 1. Phones put much of a daylight scene above white, so
//!    the knee is low. The brightest channel of a pixel gives one factor for all three, which keeps the hue.
//!
//! Versions must come out the same on every machine, so only the basic operations on numbers are used: `powf` and its like
//! differ between systems. For films, [`Hdr::ffmpeg_filter`] spells the same steps for ffmpeg.

use std::f64::consts::LN_2;

use containers::png;
use filters::{Channels, Samples};

use super::earlier::{CURVE_MARK, Reading};

/// The brightest light that is told from brighter, as a multiple of white. HLG ends at 3.77, and this is 3,248 cd/m² in PQ. With
/// more, the 16 bits in which ffmpeg keeps the light would be too coarse for the shadows.
const LIGHT_MAX: f64 = 16.0;
/// With this, white becomes 207 of 255, and the brightest grey of HLG 240.
const KNEE: f64 = 0.25;
/// The same two for [`Reading::Earlier`].
const EARLIER_LIGHT_MAX: f64 = 4.0;
const EARLIER_KNEE: f64 = 0.85;
/// White as a share of PQ's 10,000 cd/m², and of the brightest scene of HLG.
const PQ_WHITE: f64 = 0.0203;
const HLG_WHITE: f64 = 0.264_962_56;
/// m1, m2, c1, c2 and c3 of BT.2100's table 4, and a, b and c of its table 5.
const PQ: [f64; 5] = [0.159_301_757_812_5, 78.843_75, 0.835_937_5, 18.851_562_5, 18.6875];
const HLG: [f64; 3] = [0.178_832_77, 0.284_668_92, 0.559_910_73];

/// The largest sample of 16 bits.
const FULL: f64 = 65_535.0;

type Matrix = [[f64; 3]; 3];
/// To the primaries of sRGB. The first is that of ITU-R BT.2407, §2.2.
const FROM_BT_2020: Matrix =
    [[1.6605, -0.5876, -0.0729], [-0.1246, 1.1329, -0.0083], [-0.0182, -0.1006, 1.1188]];
const FROM_DISPLAY_P3: Matrix = [[1.2249, -0.2249, 0.0], [-0.0421, 1.0421, 0.0], [-0.0196, -0.0786, 1.0982]];
const UNCHANGED: Matrix = [[1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, 1.0]];

/// What the samples of an HDR picture mean.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Hdr {
    /// Otherwise the curve is HLG.
    is_pq: bool,
    matrix: &'static Matrix,
    reading: Reading,
}

impl Hdr {
    /// By the codes of ITU-T H.273 for the primaries and the curve. `None` if the picture is not HDR.
    pub fn from_codes(primaries: u16, curve: u16) -> Option<Hdr> {
        let matrix = match primaries {
            1 => &UNCHANGED,
            12 => &FROM_DISPLAY_P3,
            _ => &FROM_BT_2020,
        };
        let (curve, reading) = match curve.to_be_bytes() {
            [0, code] => (code, Reading::Current),
            [CURVE_MARK, code] => (code, Reading::Earlier),
            _ => return None,
        };
        matches!(curve, 16 | 18).then_some(Hdr { is_pq: curve == 16, matrix, reading })
    }

    pub(super) fn with_reading(self, reading: Reading) -> Hdr {
        Hdr { reading, ..self }
    }

    /// By the chunk `cICP` of a PNG.
    pub(super) fn of_png(png: &[u8]) -> Option<Hdr> {
        let codes = png.get(png_colour_chunk(png)? + 8..)?;
        Hdr::from_codes((*codes.first()?).into(), (*codes.get(1)?).into())
    }

    /// Converts samples of 16 bits. Alpha stays, and so does gray.
    pub(crate) fn convert(self, samples: &mut [u16], channels: Channels) {
        match self.reading {
            Reading::Current => self.convert_keeping_hues(samples, channels),
            Reading::Earlier => self.convert_each_channel(samples, channels),
        }
    }

    fn convert_keeping_hues(self, samples: &mut [u16], channels: Channels) {
        let lights: Vec<f64> = shares().map(|sample| self.light(sample).min(LIGHT_MAX)).collect();
        let results: Vec<u16> = shares().map(|light| (srgb(light) * FULL + 0.5) as u16).collect();
        // The cast to `u16` makes 0 of what is below, and the largest value of what is above.
        let result = |light: f64| results[usize::from((light * FULL + 0.5) as u16)];

        for pixel in samples.chunks_exact_mut(channels.count()) {
            if let [red, green, blue, ..] = pixel {
                let [r, g, b] = [*red, *green, *blue].map(|sample| lights[usize::from(sample)]);
                let colour = self.matrix.map(|row| (row[0] * r + row[1] * g + row[2] * b).min(LIGHT_MAX));

                let brightest = colour.into_iter().fold(KNEE, f64::max);
                let factor = squeezed(brightest, KNEE) / brightest;
                [*red, *green, *blue] = colour.map(|light| result(light * factor));
            } else {
                pixel[0] = result(squeezed(lights[usize::from(pixel[0])], KNEE));
            }
        }
    }

    /// Squeezes each channel by itself, and only just below white. Existing versions are checked by these very numbers.
    fn convert_each_channel(self, samples: &mut [u16], channels: Channels) {
        let lights: Vec<f64> = shares().map(|sample| self.light(sample).min(EARLIER_LIGHT_MAX)).collect();
        let squeezed_lights = shares().map(|share| squeezed(share * EARLIER_LIGHT_MAX, EARLIER_KNEE));
        let results: Vec<u16> = squeezed_lights.map(|light| (srgb(light) * FULL + 0.5) as u16).collect();
        let result = |light: f64| results[usize::from((light * (FULL / EARLIER_LIGHT_MAX) + 0.5) as u16)];

        for pixel in samples.chunks_exact_mut(channels.count()) {
            if let [red, green, blue, ..] = pixel {
                let [r, g, b] = [*red, *green, *blue].map(|sample| lights[usize::from(sample)]);
                [*red, *green, *blue] = self.matrix.map(|row| result(row[0] * r + row[1] * g + row[2] * b));
            } else {
                pixel[0] = result(lights[usize::from(pixel[0])]);
            }
        }
    }

    /// The same for samples of any depth, which they keep.
    pub(super) fn converted(self, samples: Samples, channels: Channels) -> Samples {
        match samples {
            Samples::U16(mut samples) => {
                self.convert(&mut samples, channels);
                Samples::U16(samples)
            }
            Samples::U8(samples) => {
                let samples = samples.into_iter().map(|sample| u16::from(sample) * 257).collect();
                Samples::U8(self.to_eight_bits(samples, channels))
            }
        }
    }

    /// The same from 16 bits to 8.
    pub(crate) fn to_eight_bits(self, mut samples: Vec<u16>, channels: Channels) -> Vec<u8> {
        self.convert(&mut samples, channels);
        samples.iter().map(|sample| ((u32::from(*sample) + 128) / 257) as u8).collect()
    }

    /// Step 1, for a sample from 0 to 1.
    fn light(self, sample: f64) -> f64 {
        if self.is_pq {
            let [m1, m2, c1, c2, c3] = PQ;
            let root = power(sample, 1.0 / m2);
            power((root - c1) / (c2 - c3 * root), 1.0 / m1) / PQ_WHITE
        } else {
            let [a, b, c] = HLG;
            let scene =
                if sample <= 0.5 { sample * sample / 3.0 } else { (exp((sample - c) / a) + b) / 12.0 };
            scene / HLG_WHITE
        }
    }

    /// Filters for ffmpeg that convert frames of the format `gbrp16le`. They are in every build of it, which `zscale` is not.
    pub fn ffmpeg_filter(self) -> String {
        let ([m1, m2, c1, c2, c3], [a, b, c]) = (PQ, HLG);
        // `st(0,…)` stores a number, and `ld(0)` loads it.
        let light = match self.is_pq {
            true => format!(
                "st(0,pow(val/65535,1/{m2}));pow(max(ld(0)-{c1},0)/({c2}-{c3}*ld(0)),1/{m1})/{PQ_WHITE}"
            ),
            false => format!(
                "st(0,val/65535);if(lte(ld(0),0.5),ld(0)*ld(0)/3,(exp((ld(0)-{c})/{a})+{b})/12)/{HLG_WHITE}"
            ),
        };
        let light = format!("{light}/{LIGHT_MAX}*65535+0.5");
        let factor = format!(
            "st(0,max(val/65535*{LIGHT_MAX},{KNEE}));st(1,ld(0)-{KNEE});({KNEE}+ld(1)/(1+ld(1)/(1-{KNEE})))/ld(0)*65535+0.5"
        );
        let srgb = format!(
            "st(0,min(val/65535*{LIGHT_MAX},1));if(lte(ld(0),0.0031308),12.92*ld(0),1.055*pow(ld(0),1/2.4)-0.055)*65535+0.5"
        );
        let [light, factor, srgb] =
            [light, factor, srgb].map(|formula| format!("lutrgb=r='{formula}':g='{formula}':b='{formula}'"));
        let [r, g, b] = self.matrix.map(|[red, green, blue]| format!("{red}:{green}:{blue}:0"));

        // A table sees one channel only. So the frame is laid over two copies whose channels have changed places, and the
        // lighter value wins: then each channel has the brightest of the three.
        format!(
            "{light},colorchannelmixer={r}:{g}:{b},split=4[colour][first][second][third];\
             [second]shuffleplanes=1:2:0[moved_once];[third]shuffleplanes=2:0:1[moved_twice];\
             [first][moved_once]blend=all_mode=lighten[brighter];\
             [brighter][moved_twice]blend=all_mode=lighten,{factor}[factor];\
             [colour][factor]blend=all_mode=multiply,{srgb}"
        )
    }
}

/// Each sample of 16 bits as a share of the largest.
fn shares() -> impl Iterator<Item = f64> {
    (0..=u16::MAX).map(|step| f64::from(step) / FULL)
}

/// Step 3. The result stays below 1.
fn squeezed(light: f64, knee: f64) -> f64 {
    let excess = (light - knee).max(0.0);
    light.min(knee) + excess / (1.0 + excess / (1.0 - knee))
}

/// The curve of sRGB (IEC 61966-2-1).
pub(super) fn srgb(light: f64) -> f64 {
    if light <= 0.003_130_8 { 12.92 * light } else { 1.055 * power(light, 1.0 / 2.4) - 0.055 }
}

/// 0 if `base` is not positive.
fn power(mut base: f64, exponent: f64) -> f64 {
    if base <= 0.0 {
        return 0.0;
    }
    let mut doublings = 0.0;
    while base < 0.5 {
        (base, doublings) = (base * 2.0, doublings + 1.0);
    }
    // ln x = 2 (z + z³/3 + z⁵/5 + …), where z = (x − 1) / (x + 1).
    let z = (base - 1.0) / (base + 1.0);
    let series = (0..12).rev().fold(0.0, |sum, n| sum * z * z + 1.0 / f64::from(2 * n + 1));
    exp(exponent * (2.0 * z * series - doublings * LN_2))
}

/// Taylor's series for a 256th of `x`, squared 8 times.
fn exp(x: f64) -> f64 {
    let root = (1..12).rev().fold(1.0, |sum, n| 1.0 + sum * x / 256.0 / f64::from(n));
    (0..8).fold(root, |power, _| power * power)
}

/// Where the chunk `cICP` of a PNG begins. It stands before the pixels.
fn png_colour_chunk(png: &[u8]) -> Option<usize> {
    let mut headers = png.starts_with(b"\x89PNG").then(|| png::headers(png))?;
    let chunk = headers.find(|chunk| chunk.kind == *b"cICP" && chunk.body.end - chunk.body.start == 4)?;
    Some(chunk.start as usize)
}

/// A copy of a PNG without its chunk `cICP`. `None` if the file has no such chunk.
pub fn png_without_colour_codes(file: &[u8]) -> Option<Vec<u8>> {
    let start = png_colour_chunk(file)?;
    Some([&file[..start], file.get(start + 16..).unwrap_or_default()].concat())
}

/// A copy of an HDR file that does not say that it is HDR. It is decoded to the pixels that earlier releases of calotype got from
/// the file itself, so their versions can be checked.
pub fn without_hdr_mark(file: &[u8]) -> Vec<u8> {
    if let Some(png) = png_without_colour_codes(file) {
        return png;
    }
    let mut copy = file.to_vec();
    // 2 means that the curve is not specified.
    for position in heic_curve_positions(file) {
        copy[position + 1] = 2;
    }
    copy
}

/// Where the two bytes for a curve stand in a HEIC: in its boxes `colr`, behind two for the primaries.
pub(super) fn heic_curve_positions(file: &[u8]) -> impl Iterator<Item = usize> {
    let boxes = file.windows(12).enumerate().filter(|(_, bytes)| bytes.starts_with(b"colrnclx"));
    boxes.map(|(start, _)| start + 10)
}

/// Whether the beginning of a PNG or a HEIC says that the file may be HDR. Nothing is decoded.
pub fn has_hdr_mark(start: &[u8]) -> bool {
    let is_hdr_curve = |position: usize| matches!(start[position..position + 2], [0, 16 | 18]);
    Hdr::of_png(start).is_some() || heic_curve_positions(start).any(is_hdr_curve)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn powers_are_those_of_the_system() {
        for (base, exponent) in
            [(1e-5, 1.0 / PQ[1]), (0.003, 1.0 / 2.4), (0.01, 1.0 / PQ[0]), (0.5, 2.0), (1.0, 3.0)]
        {
            let ratio = power(base, exponent) / f64::powf(base, exponent);
            assert!((ratio - 1.0).abs() < 1e-9, "{base} to the {exponent}: {ratio}");
        }
    }
}
