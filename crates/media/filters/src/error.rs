//! What can go wrong: with the text of a recipe, and with running one.

use thiserror::Error;

use crate::limits::{DECIMALS_MAX, PIXELS_MAX, RECIPE_BYTES_MAX, SIDE_MAX, STEPS_MAX};

/// Why a text is not a recipe. [`hint`](RecipeError::hint) says how to correct the text.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum RecipeError {
    /// The text has no step.
    #[error("the recipe is empty")]
    Empty,
    /// More than [`RECIPE_BYTES_MAX`] bytes.
    #[error("the recipe has {bytes} bytes; at most {RECIPE_BYTES_MAX} are allowed")]
    TooLong {
        /// How long it is.
        bytes: usize,
    },
    /// More than [`STEPS_MAX`] steps.
    #[error("the recipe has {steps} steps; at most {STEPS_MAX} are allowed")]
    TooManySteps {
        /// How many it has.
        steps: usize,
    },
    /// There is no step between two `+`, or before the first or after the last.
    #[error("step {step} of the recipe is empty")]
    EmptyStep {
        /// Counted from 1.
        step: usize,
    },
    /// A name that is not in the catalog: misspelt, or of a newer program's filter.
    #[error("unknown filter \"{}\"", .name.escape_debug())]
    UnknownFilter {
        /// As it was written.
        name: String,
        /// The nearest name there is, if one is near.
        suggestion: Option<&'static str>,
    },
    /// Too many or too few parameters.
    #[error("{filter} takes {expects}, not {found} of them")]
    Arity {
        /// The filter's name.
        filter: &'static str,
        /// What it takes, in words.
        expects: &'static str,
        /// How many parameters were written.
        found: usize,
    },
    /// A parameter that is no number of the wanted form.
    #[error("{filter}: {parameter} \"{}\" is not {wanted}", .found.escape_debug())]
    NotANumber {
        /// The filter's name.
        filter: &'static str,
        /// The parameter's name.
        parameter: &'static str,
        /// What was wanted, in words.
        wanted: &'static str,
        /// As it was written.
        found: String,
    },
    /// A number outside its range.
    #[error("{filter}: {parameter} {found} is out of range {range}")]
    OutOfRange {
        /// The filter's name.
        filter: &'static str,
        /// The parameter's name.
        parameter: &'static str,
        /// The range, as text: `0.1-50`.
        range: String,
        /// As it was written.
        found: String,
    },
    /// More than `DECIMALS_MAX` digits after the point.
    #[error("{filter}: {parameter} {found} has more than {DECIMALS_MAX} decimals")]
    TooPrecise {
        /// The filter's name.
        filter: &'static str,
        /// The parameter's name.
        parameter: &'static str,
        /// As it was written.
        found: String,
    },
    /// A word that is not in the filter's list.
    #[error("{filter}: there is no \"{}\"", .found.escape_debug())]
    UnknownChoice {
        /// The filter's name.
        filter: &'static str,
        /// As it was written.
        found: String,
        /// The nearest word there is, if one is near.
        suggestion: Option<&'static str>,
    },
    /// A direction of `flip` that is neither `h` nor `v`.
    #[error("flip: \"{}\" is not h (left and right) or v (top and bottom)", .found.escape_debug())]
    Direction {
        /// As it was written.
        found: String,
    },
}

impl RecipeError {
    /// What to do about it: one line.
    pub fn hint(&self) -> String {
        match self {
            RecipeError::Empty | RecipeError::EmptyStep { .. } => {
                "write steps joined by +, for example grayscale+blur:2".into()
            }
            RecipeError::TooLong { .. } | RecipeError::TooManySteps { .. } => {
                "split it: filter the result again".into()
            }
            RecipeError::UnknownFilter { suggestion: Some(near), .. } => format!("did you mean {near}?"),
            RecipeError::UnknownChoice { suggestion: Some(near), .. } => format!("did you mean {near}?"),
            RecipeError::UnknownChoice { filter, .. } => {
                let names: Vec<&str> =
                    crate::step::choices(filter).iter().map(|choice| choice.name).collect();
                format!("there are {}", names.join(", "))
            }
            RecipeError::UnknownFilter { .. } => {
                let names: Vec<&str> = crate::catalog().iter().map(|info| info.name).collect();
                format!("the filters are {}", names.join(", "))
            }
            RecipeError::Direction { .. } => "write flip:h or flip:v".into(),
            RecipeError::Arity { filter, .. }
            | RecipeError::NotANumber { filter, .. }
            | RecipeError::OutOfRange { filter, .. }
            | RecipeError::TooPrecise { filter, .. } => crate::catalog()
                .iter()
                .find(|info| info.name == *filter)
                .map_or_else(String::new, |info| format!("for example {}", info.example)),
        }
    }
}

/// Why a recipe could not be run on a raster.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum FilterError {
    /// A side is zero.
    #[error("the picture is empty ({width}x{height})")]
    Empty {
        /// Pixels per row.
        width: u32,
        /// Rows.
        height: u32,
    },
    /// More than [`PIXELS_MAX`] pixels, or a side above [`SIDE_MAX`].
    #[error(
        "a picture of {width}x{height} is too large: at most {PIXELS_MAX} pixels and {SIDE_MAX} along a side"
    )]
    TooLarge {
        /// Pixels per row.
        width: u32,
        /// Rows.
        height: u32,
    },
    /// The sample count does not fit the size: a bug in the code that made the raster.
    #[error("the raster holds {found} samples where its size needs {expected}")]
    SampleCount {
        /// What the size needs.
        expected: u64,
        /// What there is.
        found: u64,
    },
    /// The rectangle of `crop` is not inside the picture, or that of `hide` misses it. A rectangle without width and height is a
    /// corner of `unskew`.
    #[error("{} outside the picture, which is {width}x{height}", what_is_outside([*.x, *.y, *.crop_width, *.crop_height], [*.width, *.height]))]
    CropOutside {
        /// Left edge of the rectangle.
        x: u32,
        /// Upper edge of the rectangle.
        y: u32,
        /// Width of the rectangle.
        crop_width: u32,
        /// Height of the rectangle.
        crop_height: u32,
        /// Width of the picture at that step.
        width: u32,
        /// Height of the picture at that step.
        height: u32,
    },
    /// The caller's progress function asked to stop.
    #[error("cancelled")]
    Cancelled,
    /// The recipe names a picture as its background, and was not given it ([`Recipe::with_background`](crate::Recipe::with_background)).
    #[error("the picture for the background is not here")]
    BackgroundMissing,
    /// The picture that was given as the background has other pixels than the recipe says.
    #[error("the picture for the background is decoded differently here")]
    OtherBackground,
}

/// How the message of [`FilterError::CropOutside`] begins. Only `crop` refuses a rectangle that starts within the picture.
fn what_is_outside([x, y, width, height]: [u32; 4], picture: [u32; 2]) -> String {
    if width == 0 {
        format!("the corner {x},{y} lies")
    } else if x >= picture[0] || y >= picture[1] {
        format!("the box {x},{y},{width},{height} reaches")
    } else {
        format!("crop:{x},{y},{width},{height} reaches")
    }
}
