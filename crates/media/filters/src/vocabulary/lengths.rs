//! The parameters that count pixels, and how they grow with the photo. A radius of 2 pixels blurs a small picture, but cannot be seen
//! in a phone's photo.

use crate::decimal::{self, Thousandths};
use crate::limits::{PAINT_RADIUS_MAX, SIGMA_MAX, SIGMA_MIN};

/// Stands for a length that suits the photo, as in `blur:auto`.
pub(crate) const AUTO: &str = "auto";
/// The long side of a photo for which the lengths of the examples look good, in pixels.
pub const EXAMPLE_SIDE: u32 = 1000;
/// The long side to which a photo is reduced for a style, in pixels. Strokes have a fixed size, and are lost in a larger picture.
pub const STYLE_SIDE: u32 = 1500;

/// The σ in the example of `backdrop`, in thousandths. A background needs more blur than a whole picture.
const BACKDROP_SIGMA: u32 = 8000;

/// The parameter of a filter that counts pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Length {
    /// The filter's name.
    pub filter: &'static str,
    /// Which of its parameters it is, counted from 0.
    pub position: usize,
    /// The value for a photo of [`EXAMPLE_SIDE`]. Like the other three numbers, it is in thousandths of a pixel.
    example: u32,
    min: u32,
    max: u32,
    /// Every value is a multiple of this.
    unit: u32,
}

/// All filters whose length grows with the photo.
pub const LENGTHS: [Length; 8] = [
    Length::sigma("blur", 0, 2),
    Length::sigma("sharpen", 1, 1),
    Length::sigma("pencil", 0, 5),
    Length::whole("box", 5, 1, 500),
    Length::whole("oil", 4, 1, PAINT_RADIUS_MAX),
    Length::whole("kuwahara", 4, 1, PAINT_RADIUS_MAX),
    Length::whole("cartoon", 5, 1, PAINT_RADIUS_MAX),
    Length::whole("pixelate", 16, 2, 1000),
];

/// Noise and specks are a few pixels wide in a photo of any size. So `median:auto` is always the example.
const MEDIAN: Length = Length::whole("median", 2, 1, 50);

impl Length {
    const fn sigma(filter: &'static str, position: usize, example: u32) -> Length {
        Length { filter, position, example: example * 1000, min: SIGMA_MIN, max: SIGMA_MAX, unit: 100 }
    }

    const fn whole(filter: &'static str, example: u32, min: u32, max: u32) -> Length {
        Length { filter, position: 0, example: example * 1000, min: min * 1000, max: max * 1000, unit: 1000 }
    }

    pub(super) fn of(filter: &str) -> Option<Length> {
        LENGTHS.into_iter().chain([MEDIAN]).find(|length| length.filter == filter)
    }

    /// `percent` of the value that suits a photo with this long side.
    fn for_side(self, side: u32, percent: u32) -> u32 {
        let side = if self == MEDIAN { EXAMPLE_SIDE } else { side.max(EXAMPLE_SIDE) };
        let exact =
            u64::from(self.example) * u64::from(side) * u64::from(percent) / (u64::from(EXAMPLE_SIDE) * 100);

        let unit = u64::from(self.unit);
        let rounded = (exact + unit / 2) / unit * unit;
        rounded.clamp(u64::from(self.min), u64::from(self.max)) as u32
    }
}

/// A step whose filter has a length.
pub(super) struct StepWithLength<'a> {
    prefix: &'static str,
    length: Length,
    values: Vec<&'a str>,
}

impl<'a> StepWithLength<'a> {
    /// `step` is in small letters.
    pub(super) fn read(step: &'a str) -> Option<Self> {
        let (prefix, step) = step.strip_prefix("backdrop:").map_or(("", step), |inner| ("backdrop:", inner));
        let (filter, values) = match step.split_once(':') {
            Some((filter, values)) => (filter, values.split(',').collect()),
            None => (step, Vec::new()),
        };

        let mut length = Length::of(filter)?;
        if filter == "blur" && !prefix.is_empty() {
            length.example = BACKDROP_SIGMA;
        }
        Some(StepWithLength { prefix, length, values })
    }

    /// The step with its length in pixels. `None` if it has that already.
    pub(super) fn complete(&self, side: u32) -> Option<String> {
        let percent = match self.typed_length()? {
            AUTO => 100,
            other => percent_in(other)?,
        };
        Some(self.with_length(&Thousandths(self.length.for_side(side, percent)).to_string()))
    }

    /// Whether its length is near that of the example, although the photo needs at least twice as much.
    pub(super) fn is_faint(&self, side: u32) -> bool {
        let example = self.length.example;
        let Ok(length) = self.typed_length().map_or(Ok(example), decimal::parse) else { return false };

        let has_grown = side >= 2 * EXAMPLE_SIDE && self.length != MEDIAN;
        has_grown && length <= example * 3 / 2 && self.length.for_side(side, 100) >= 2 * length
    }

    pub(super) fn with_length(&self, length: &str) -> String {
        let mut values: Vec<&str> = self.values.clone();

        // Only `sharpen` has a parameter before its length: the amount, which is 1 if it is left out.
        values.resize(values.len().max(self.length.position + 1), "1");
        values[self.length.position] = length;
        format!("{}{}:{}", self.prefix, self.length.filter, values.join(","))
    }

    fn typed_length(&self) -> Option<&'a str> {
        self.values.get(self.length.position).copied()
    }
}

/// The step with `auto` for its length. `None` if no length was left out.
pub(super) fn with_auto(step: &str) -> Option<String> {
    let step = StepWithLength::read(if step == "backdrop" { "backdrop:blur" } else { step })?;
    step.typed_length().is_none().then(|| step.with_length(AUTO))
}

/// The number in `50%`, from 1 to 1,000.
pub(super) fn percent_in(value: &str) -> Option<u32> {
    value.strip_suffix('%')?.parse().ok().filter(|percent| (1..=1000).contains(percent))
}
