//! `equalize`: spreads the tones so that all are about equally frequent, exactly as OpenCV's `equalizeHist`.
//!
//! In colour pictures only the luma (the Y of [YCrCb](crate::ycrcb)) is equalised; chroma and alpha are kept.
//! OpenCV's function does not take 16-bit pictures. They are equalised by the same formula, with 65,536 bins and a full
//! scale of 65,535. Wholly transparent pixels are not counted.
//!
//! A first pass, the *survey*, counts the histogram of the lumas. [`table`] turns it into the new luma for each old one, and the
//! second pass looks the pixels up there. [`replace_luma`] offers that second pass alone, for a part of a picture.

use crate::binary32::Binary32;
use crate::error::FilterError;
use crate::filter::*;
use crate::histogram::Histogram;
use crate::raster::{Raster, Samples};
use crate::ycrcb;

/// Tones made equally frequent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Equalize;

impl Filter for Equalize {
    const INFO: FilterInfo = FilterInfo {
        name: "equalize",
        parameters: "",
        example: "equalize",
        description: "makes all tones equally frequent (histogram equalisation)",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("equalize", [0x9158_f44a_86b2_4609, 0x360d_73b5_d9d3_6ece, 0x1d3e_8598_84bd_f6e4])];
    type Tables = Vec<u16>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_none().map(|()| Self)
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        Some(Survey::Histogram(Histogram::new(picture.bits)))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut Vec<u16>) {
        if let Survey::Histogram(histogram) = survey {
            *tables = table(histogram);
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, table: &Vec<u16>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        apply(source.shape.channels, table, source.rows(rows), out);
    }
}

/// The new luma for each luma.
///
/// Let i be the first luma that occurs. If no other luma occurs, nothing changes. Else
/// scale = max / (total − hist\[i\]), luma i becomes 0, and each luma k > i becomes
/// (Σ hist\[j\] for i < j ≤ k) · scale, rounded half to even. Scale and product are
/// [floats of 32 bits](crate::binary32).
pub(crate) fn table(histogram: &Histogram) -> Vec<u16> {
    let max = histogram.max();
    let first_luma = histogram.counts().iter().position(|count| *count > 0).unwrap_or(0);
    let other_pixels: u64 = histogram.counts()[first_luma + 1..].iter().map(|count| u64::from(*count)).sum();
    // A picture has at most PIXELS_MAX pixels, which fits a u32.
    let other_pixels = other_pixels.min(u64::from(u32::MAX)) as u32;
    if other_pixels == 0 {
        return (0..=max).map(|luma| luma as u16).collect();
    }
    let scale = Binary32::quotient(max, other_pixels);
    let counts = histogram.counts().iter().enumerate();
    let counts_without_first = counts.map(|(luma, count)| if luma > first_luma { *count } else { 0 });
    cumulated(scale, max, counts_without_first).collect()
}

/// For each count, the sum of all counts up to it times `scale`, rounded half to even and at most `max`.
pub(crate) fn cumulated(
    scale: Binary32,
    max: u32,
    counts: impl Iterator<Item = u32>,
) -> impl Iterator<Item = u16> {
    let (mut sum, mut luma) = (0_u32, 0);
    counts.map(move |count| {
        // Empty bins need no multiplication. In a small picture, most of 65,536 bins are empty.
        if count > 0 {
            sum = sum.saturating_add(count);
            luma = scale.times(sum).min(u64::from(max)) as u16;
        }
        luma
    })
}

/// Replaces the luma of each pixel by what `table` has for it. `raster` is a picture or a part of one, and `table` for
/// example the [`Histogram::equalize_table`] of the whole picture.
///
/// # Errors
/// The raster contradicts itself or is too large, or the table is not one of its depth.
pub fn replace_luma(raster: &Raster, table: &[u16]) -> Result<Raster, FilterError> {
    raster.check()?;
    let (expected, found) = (1 << raster.samples.bits(), table.len() as u64);
    if expected != found {
        return Err(FilterError::SampleCount { expected, found });
    }
    let samples = match &raster.samples {
        Samples::U8(source) => {
            let mut out = vec![0; source.len()];
            apply_to_part(raster.channels, table, source, &mut out);
            Samples::U8(out)
        }
        Samples::U16(source) => {
            let mut out = vec![0; source.len()];
            apply_to_part(raster.channels, table, source, &mut out);
            Samples::U16(out)
        }
    };
    Ok(Raster { samples, ..*raster })
}

for_several_instruction_sets! {
    fn apply_to_part<T: Sample>(channels: Channels, table: &[u16], source: &[T], out: &mut [T]) {
        apply(channels, table, source, out);
    }
}

/// Copies pixels, with the luma of each replaced by what `table` has for it.
#[inline(always)]
pub(crate) fn apply<T: Sample>(channels: Channels, table: &[u16], source: &[T], out: &mut [T]) {
    if T::MAX == u32::from(u8::MAX) {
        // The table is narrowed to bytes once. It is a `Vec` on purpose: with an array there would be no bounds to check, and
        // the compiler would then vectorise the look-ups byte by byte.
        let bytes: Vec<T> = table.iter().map(|luma| T::clamp((*luma).into())).collect();
        ycrcb::map_luma(channels, source, out, |_, luma| bytes[luma.signed() as usize]);
    } else {
        ycrcb::map_luma(channels, source, out, |_, luma| T::clamp(table[luma.signed() as usize].into()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// With the table of the whole picture, the parts give the parts of the whole result. With tables of their own they
    /// would not.
    #[test]
    fn parts_with_one_table_are_the_whole() {
        let samples: Vec<u8> =
            (0..60 * 40 * 3_u32).map(|i| (i.wrapping_mul(2_654_435_761) >> (20 + i % 9)) as u8).collect();
        let raster = |rows: std::ops::Range<usize>| {
            let height = rows.len() as u32;
            let samples = Samples::U8(samples[rows.start * 180..rows.end * 180].to_vec());
            Raster::new(60, height, Channels::Rgb, samples).unwrap()
        };
        let table = Histogram::of(&raster(0..40)).unwrap().equalize_table();
        let [whole, top, bottom] =
            [0..40, 0..17, 17..40].map(|rows| replace_luma(&raster(rows), &table).unwrap().samples);
        let (Samples::U8(whole), Samples::U8(top), Samples::U8(bottom)) = (whole, top, bottom) else {
            panic!()
        };
        assert_eq!(whole, [top, bottom].concat());
        let recipe: crate::Recipe = "equalize".parse().unwrap();
        let at_once = recipe.apply(&raster(0..40), &mut |_| std::ops::ControlFlow::Continue(())).unwrap();
        assert_eq!(at_once.samples, Samples::U8(whole));
        assert!(replace_luma(&raster(0..40), &table[1..]).is_err());
    }

    fn histogram(samples: Samples) -> Histogram {
        Histogram::of(&Raster::new(samples.len() as u32, 1, Channels::Gray, samples).unwrap()).unwrap()
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        // One pixel of 10, three of 20 and one of 30 become 0, 3/4 and 4/4 of 255. 3/4 is 191.25, which is rounded
        // down.
        let table_of_8 = table(&histogram(Samples::U8(vec![20, 10, 20, 30, 20])));
        assert_eq!([0, 10, 19, 20, 29, 30, 255].map(|i: usize| table_of_8[i]), [0, 0, 0, 191, 191, 255, 255]);
        // Ties: half of 255 is 127.5, and half of 65,535 is 32,767.5. Both are rounded to the even neighbour.
        assert_eq!(table(&histogram(Samples::U8(vec![0, 1, 2])))[1], 128);
        assert_eq!(table(&histogram(Samples::U16(vec![0, 1, 2])))[1], 32_768);
        // One tone alone, or none, stays.
        let same: Vec<u16> = (0..=255).collect();
        assert_eq!(table(&histogram(Samples::U8(vec![7; 9]))), same);
        assert_eq!(table(&Histogram::new(8)), same);
    }

    /// A transcription of OpenCV's source.
    fn in_floats(counts: &[u32]) -> Vec<u16> {
        let total: u32 = counts.iter().sum();
        let mut i = counts.iter().position(|count| *count > 0).unwrap();
        let scale = (counts.len() as f32 - 1.0) / (total - counts[i]) as f32;
        let (mut table, mut sum) = (vec![0; counts.len()], 0);
        i += 1;
        while i < counts.len() {
            sum += counts[i];
            table[i] = (sum as f32 * scale).round_ties_even() as u16;
            i += 1;
        }
        table
    }

    #[test]
    fn it_is_opencvs_with_floats() {
        for seed in 1..200_u32 {
            for bits in [8, 16] {
                let mut samples = Vec::new();
                let mut noise = seed;
                for _ in 0..seed * 7 {
                    noise = noise.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
                    // Few tones or many.
                    samples.push((noise >> (32 - bits)) as u16 / seed as u16);
                }
                let samples = match bits {
                    8 => Samples::U8(samples.iter().map(|s| *s as u8).collect()),
                    _ => Samples::U16(samples),
                };
                let histogram = histogram(samples);
                if histogram.counts().iter().filter(|count| **count > 0).count() > 1 {
                    assert_eq!(table(&histogram), in_floats(histogram.counts()), "{seed} {bits}");
                }
            }
        }
    }
}
