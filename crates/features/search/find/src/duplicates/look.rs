//! The *second look*: whether two pictures with nearly the same fingerprint are one picture.
//!
//! Scaling, blurring and toning do the same all over a picture, and encoding leaves a little noise at all edges. Another word or
//! digit changes one spot. So one picture is made as like the other as a single filter can, and no spot of what is left may stand
//! out.

use std::cmp::Ordering;

use super::gamut::WIDE_GAMUTS;
use super::plane::{Plane, Size, Turn, dot};
use super::spectrum::Spectrum;

/// Most pixels that are compared. A sheet of A4 then has 160 to the inch.
const PIXELS_MAX: usize = 2_600_000;
/// Encoders keep little of the colours, so these are compared in pixels that are this many times as wide.
const COLOUR_STEP: usize = 4;
/// The blur under which pictures are compared, in pixels. It takes more of an encoder's noise than of a letter's stroke.
const BLUR: f32 = 0.9;
/// The least blur that skips no pixels when a picture is scaled.
const CRISP_BLUR: f32 = 0.4;
/// No scaler loses more than this share of [`cut_halos`]. Without a limit, the halo of a white mark would explain the mark itself.
const HALO_SHARE_MAX: f32 = 0.7;
/// The side of a spot, in pixels.
const SPOT: usize = 8;
/// How far a spot may differ, as a multiple of what is usual at the picture's edges.
const USUAL_TIMES: f32 = 2.2;
/// What is added to that, in steps of brightness from 0 to 255.
const DIFFERENCE_MIN: f32 = 5.5;
/// The most that it may be. Else two pages on which all words differ would be equal.
const DIFFERENCE_MAX: f32 = 30.0;
/// In a copy that was converted to sRGB, a spot may differ by this share more of what the conversion does to its brightness. That
/// is known only as coarsely as the colours are.
const CONVERSION_ERROR: f32 = 1.0;
/// How far the colour of a spot may differ.
const COLOUR_DIFFERENCE_MAX: f32 = 24.0;
/// A copy is toned if a third of it differs by more than this in brightness or colour.
const TONE_DIFFERENCE: f32 = 3.0;
/// Smaller squares than these vanish under the blur.
const REPEATS_MIN: usize = 3;
/// The side of a [`Sketch`].
const SKETCH_SIDE: usize = 128;

/// What the second look needs of a picture: at most 13 MB.
pub struct Look {
    brightness: Plane,
    /// Y, Cb and Cr around 0.
    colours: [Plane; 3],
    spectrum: Spectrum,
}

/// How two copies of one picture differ. `Greater` says that the first has more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Likeness {
    /// Pixels that show something. A blurred or enlarged copy has less. `None` if one was retouched, and it is not clear which.
    pub detail: Option<Ordering>,
    /// Whether brightness, contrast or colours were changed.
    pub is_toned: bool,
    /// A grey or sepia copy of a coloured picture has less.
    pub colour: Ordering,
}

impl Look {
    /// `samples` are the rows from the top: grey or RGB, with or without alpha. `None` if they do not fit the size.
    pub fn of(samples: &[u8], width: usize, height: usize) -> Option<Look> {
        let channels = samples.len().checked_div(width.checked_mul(height)?)?;
        if !(1..=4).contains(&channels) || samples.len() != width * height * channels {
            return None;
        }
        // By ITU-R BT.601, as in a JPEG.
        let (luma, full) = (channel(samples, channels, [77, 150, 29], 0), (width, height));
        let scale =
            (PIXELS_MAX as f32 / (width * height) as f32).sqrt().min(1.0 / repeats(&luma, full) as f32);
        let side = |length: usize| ((length as f32 * scale).round() as usize).clamp(1, PIXELS_MAX);
        let size = (side(width), side(height));
        let brightness = match size == full {
            true => Plane { size, values: luma.iter().map(|value| f32::from(*value)).collect() },
            false => Plane::scaled(&luma, full, size, 0.5),
        };
        let coarse = |values: &[u8]| Plane::scaled(values, full, colour_size(size), 0.5).map(|it| it - 128.0);
        let chroma = |weights| coarse(&channel(samples, channels, weights, 128));
        let colours = [coarse(&luma), chroma([-43, -85, 128]), chroma([128, -107, -21])];
        Some(Look { brightness, colours, spectrum: Spectrum::of(&luma, full) })
    }

    /// `None` if they are different pictures. `turn` makes this one lie like the other.
    pub fn compare(&self, turn: Turn, other: &Look) -> Option<Likeness> {
        let (own_size, other_size) = (turn.size(self.brightness.size), other.brightness.size);
        let size = (own_size.0.min(other_size.0), own_size.1.min(other_size.1));
        let own = |plane: &Plane, size: Size| plane.resized(turn.size(size), BLUR).turned(turn);
        let colours = self.colours.each_ref().map(|plane| own(plane, colour_size(size)));
        let other_colours = other.colours.each_ref().map(|plane| plane.resized(colour_size(size), BLUR));
        let is_toned = colours.iter().zip(&other_colours).any(|(one, other)| is_toned(one, other));
        let (variety, other_variety) = (colour_variety(&colours), colour_variety(&other_colours));
        let has_same_colours = match variety > other_variety {
            true => explains_colours(&colours, &other_colours, is_toned),
            false => explains_colours(&other_colours, &colours, is_toned),
        };
        let mut brightness_shift = None;
        if !has_same_colours {
            let shift =
                conversion(&colours, &other_colours).or_else(|| conversion(&other_colours, &colours))?;
            brightness_shift = Some(shift.resized(size, BLUR));
        }

        let larger_is_own = own_size.0 * own_size.1 > other_size.0 * other_size.1;
        let crisp = match larger_is_own {
            true => self.brightness.resized(turn.size(size), CRISP_BLUR).turned(turn),
            false => other.brightness.resized(size, CRISP_BLUR),
        };
        let side_effects = SideEffects { cut_halos: cut_halos(&crisp), brightness_shift };

        let mut planes = [own(&self.brightness, size), other.brightness.resized(size, BLUR)];
        if planes[0].roughness() < planes[1].roughness() {
            planes.reverse();
        }
        let [sharp, soft] = &planes;
        // More contrast makes a copy the rougher one, although it has lost its lights.
        let noise = noise_between(sharp, soft, &side_effects)
            .or_else(|| is_toned.then(|| noise_between(soft, sharp, &side_effects))?)?;
        let has_more = |one: f32, other: f32| other < 1.5 && one > 3.0 * other + 1.0;
        let colour = has_more(variety, other_variety).cmp(&has_more(other_variety, variety));
        Some(Likeness { detail: self.spectrum.compare(&other.spectrum, noise), is_toned, colour })
    }

    /// The picture after a turn, in 16 kB.
    pub fn sketch(&self, turn: Turn) -> Sketch {
        let plane = self.brightness.resized((SKETCH_SIDE, SKETCH_SIDE), 0.5).turned(turn);
        Sketch(plane.values.iter().map(|value| value.round() as u8).collect())
    }
}

/// A tiny picture. Among hundreds of tickets of one kind it tells which are worth a second look.
pub struct Sketch(Vec<u8>);

impl Sketch {
    /// The sum of the squared differences.
    pub fn distance(&self, other: &Sketch) -> u32 {
        self.0.iter().zip(&other.0).map(|(one, other)| u32::from(one.abs_diff(*other)).pow(2)).sum()
    }
}

/// A mix of red, green and blue, in 256ths. Grey lies behind what is transparent, so that both black and white letters show.
fn channel(samples: &[u8], channels: usize, weights: [i32; 3], offset: i32) -> Vec<u8> {
    let mix = |red: u8, green: u8, blue: u8| {
        let sum = weights[0] * i32::from(red) + weights[1] * i32::from(green) + weights[2] * i32::from(blue);
        offset + ((sum + 127) >> 8)
    };
    let over_grey = |value: i32, alpha: u8| 128 + (value - 128) * i32::from(alpha) / 255;
    let value = |pixel: &[u8]| match *pixel {
        [red, green, blue] => mix(red, green, blue),
        [red, green, blue, alpha] => over_grey(mix(red, green, blue), alpha),
        [grey, alpha] => over_grey(mix(grey, grey, grey), alpha),
        _ => mix(pixel[0], pixel[0], pixel[0]),
    };
    samples.chunks_exact(channels).map(|pixel| value(pixel) as u8).collect()
}

/// The side of the plain squares of which a picture consists. If it was enlarged by repeating pixels, their edges show nothing.
fn repeats(luma: &[u8], (width, height): Size) -> usize {
    let has_squares = |side: &usize| {
        width.is_multiple_of(*side)
            && height.is_multiple_of(*side)
            && luma.chunks_exact(*side).all(|run| run.iter().all(|value| *value == run[0]))
            && luma.chunks_exact(side * width).all(|rows| rows[width..] == rows[..rows.len() - width])
    };
    (REPEATS_MIN..=width.min(height) / (4 * SPOT)).rev().find(has_squares).unwrap_or(1)
}

fn colour_size((width, height): Size) -> Size {
    (width.div_ceil(COLOUR_STEP), height.div_ceil(COLOUR_STEP))
}

fn is_toned(one: &Plane, other: &Plane) -> bool {
    // So coarse that no blur shows.
    let [one, other] = [one, other].map(|plane| plane.resized((12, 12), 0.5).values);
    3 * one.iter().zip(&other).filter(|(one, other)| (*one - *other).abs() > TONE_DIFFERENCE).count()
        > one.len()
}

/// With these and the plane itself, a mix can follow a tone curve.
fn powers(plane: &Plane) -> [Plane; 2] {
    [plane.map(|it| it * it / 256.0), plane.map(|it| it * it * it / 65536.0)]
}

/// How much of the colours does not follow from the brightness.
fn colour_variety([brightness, blue, red]: &[Plane; 3]) -> f32 {
    let [square, cube] = powers(brightness);
    let curve = [brightness.clone(), square, cube];
    blue.unexplained_by(&curve).strength().hypot(red.unexplained_by(&curve).strength())
}

fn explains_colours(source: &[Plane; 3], copy: &[Plane; 3], is_toned: bool) -> bool {
    let greatest_difference = |channel: usize| {
        let rest = match is_toned {
            true => copy[channel].unexplained_by(&[&source[..], &powers(&source[0])].concat()).values,
            false => copy[channel].values.iter().zip(&source[channel].values).map(|(a, b)| a - b).collect(),
        };
        rest.into_iter().map(f32::abs).fold(0.0, f32::max)
    };
    greatest_difference(1).max(greatest_difference(2)) <= COLOUR_DIFFERENCE_MAX
}

/// If the colours of `copy` are those of `source` converted from a wider space to sRGB: by how much that changed the brightness.
fn conversion(source: &[Plane; 3], copy: &[Plane; 3]) -> Option<Plane> {
    let is_toned = false;
    let mut candidates = WIDE_GAMUTS.iter().map(|gamut| gamut.to_srgb(source));
    let [brightness, ..] = candidates.find(|converted| explains_colours(converted, copy, is_toned))?;
    Some(brightness.minus(&source[0]))
}

/// What scalers, encoders and conversions do only to some spots of a picture, so that no filter follows it.
struct SideEffects {
    cut_halos: Plane,
    /// What the conversion to sRGB did, if only that explains the colours.
    brightness_shift: Option<Plane>,
}

/// A sharp scaler puts a halo around each edge, and cuts off what of it is brighter than white or darker than black. This is
/// about what gets lost so, as it shows under [`BLUR`].
fn cut_halos(crisp: &Plane) -> Plane {
    let blurred = crisp.resized(crisp.size, BLUR);
    let lost = |(value, mean): (&f32, &f32)| {
        let sharpened = 2.0 * value - mean;
        sharpened - sharpened.clamp(0.0, 255.0)
    };
    let values = crisp.values.iter().zip(&blurred.values).map(lost).collect();
    Plane { size: crisp.size, values }.resized(crisp.size, BLUR)
}

/// Takes off `rest` the share of the cut halos that fits it best.
fn without_halos(rest: Plane, cut_halos: &Plane) -> Plane {
    let power = dot(&cut_halos.values, &cut_halos.values).max(1.0);
    let share = (dot(&rest.values, &cut_halos.values) / power).clamp(-HALO_SHARE_MAX, HALO_SHARE_MAX);
    rest.minus(&cut_halos.map(|value| share * value))
}

/// For each spot, how far its values are from 0 at most.
fn spot_differences(rest: &Plane) -> Vec<f32> {
    rest.extremes(SPOT).into_iter().map(|(low, high)| high.max(-low)).collect()
}

/// How far the edges of `copy` usually are from what a filter makes of `source`. `None` if a spot stands out.
fn noise_between(source: &Plane, copy: &Plane, side_effects: &SideEffects) -> Option<f32> {
    // Slopes make up for a shift by a part of a pixel.
    let mut parts = Vec::from(source.slopes());
    parts.extend([1.0, 2.5].map(|blur| source.resized(source.size, blur)));
    parts.push(source.clone());
    // Also without toning: scalers cut their halos off, and some work in linear light.
    parts.extend(powers(source));
    parts.extend(side_effects.brightness_shift.clone());
    let differences = spot_differences(&without_halos(copy.unexplained_by(&parts), &side_effects.cut_halos));
    let contrasts: Vec<f32> = source.extremes(SPOT).into_iter().map(|(low, high)| high - low).collect();
    let edge = contrasts.iter().copied().fold(0.0, f32::max) / 4.0;
    let mut at_edges: Vec<f32> =
        differences.iter().zip(&contrasts).filter(|it| *it.1 >= edge).map(|it| *it.0).collect();
    at_edges.sort_unstable_by(f32::total_cmp);
    let usual = *at_edges.get(at_edges.len() * 3 / 4)?;
    // On a faded receipt all differences are small.
    let allowed =
        (usual * USUAL_TIMES + DIFFERENCE_MIN).min(edge.clamp(DIFFERENCE_MAX / 3.0, DIFFERENCE_MAX));

    // In a nearly flat picture the filter follows the noise, and may miss a speck that is the same in both.
    let unfiltered = spot_differences(&copy.minus(source));

    let shifts = side_effects.brightness_shift.as_ref().map(spot_differences);
    let is_alike = |spot: usize| {
        let for_conversion = shifts.as_ref().map_or(0.0, |shifts| shifts[spot] * CONVERSION_ERROR);
        // No filter follows all of the halo of a sharp edge.
        let limit = (allowed + for_conversion).max(contrasts[spot] / 10.0);
        differences[spot].min(unfiltered[spot]) <= limit
    };
    (0..differences.len()).all(is_alike).then_some(usual)
}
