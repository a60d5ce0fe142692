//! The trait that each filter implements in a file of its own. [`oil`](crate::oil) is a good example to start from;
//! [`step`](crate::step) has the list of all filters.
//!
//! The methods are called in this order:
//! 1. `from_parameters`, when a recipe is read.
//! 2. `shape` and `make_tables`, once for a picture. *Tables* are whatever the filter computes once, such as a curve or a kernel.
//! 3. Only for a filter that must see all pixels first: `new_survey`, and `complete_tables` when the *survey*, a histogram for
//!    example, has seen every row.
//! 4. `source_rows` and `make_band`, for each *band*: a few rows of the result.
//!
//! A filter's file imports all that it commonly needs with `use crate::filter::*`.

pub(crate) mod auto;
pub(crate) mod autolevels;
pub(crate) mod backdrop;
pub(crate) mod background;
pub(crate) mod balance;
pub(crate) mod blur;
pub(crate) mod box_mean;
pub(crate) mod brightness;
pub(crate) mod cartoon;
pub(crate) mod clahe;
pub(crate) mod contrast;
pub(crate) mod crop;
pub(crate) mod curve;
pub(crate) mod edges;
pub(crate) mod enhance;
pub(crate) mod equalize;
pub(crate) mod exposure;
pub(crate) mod flip;
pub(crate) mod gamma;
pub(crate) mod grayscale;
pub(crate) mod hide;
pub(crate) mod highlights;
pub(crate) mod invert;
pub(crate) mod kuwahara;
pub(crate) mod levels;
pub(crate) mod lightness;
pub(crate) mod look;
pub(crate) mod median;
pub(crate) mod oil;
pub(crate) mod pencil;
pub(crate) mod pixelate;
pub(crate) mod posterize;
pub(crate) mod resize;
pub(crate) mod rotate;
pub(crate) mod saturation;
pub(crate) mod sepia;
pub(crate) mod shadows;
pub(crate) mod sharpen;
pub(crate) mod straighten;
pub(crate) mod style;
pub(crate) mod threshold;
pub(crate) mod transfer;
pub(crate) mod unfade;
pub(crate) mod unskew;
pub(crate) mod vignette;
pub(crate) mod warmth;

pub(crate) use std::ops::Range;

pub(crate) use crate::catalog::{Choice, FilterInfo};
pub(crate) use crate::decimal::Thousandths;
pub(crate) use crate::error::{FilterError, RecipeError};
pub(crate) use crate::golden::Golden;
pub(crate) use crate::memory::Memory;
pub(crate) use crate::parameters::Parameters;
pub(crate) use crate::raster::{Channels, Shape};
pub(crate) use crate::sample::{Depth, Sample};
pub(crate) use crate::survey::Survey;
pub(crate) use crate::view::{View, reflect};

/// A filter with its parameters, all within their ranges.
///
/// A picture is filtered in bands of rows; `T` is the type of its samples, `u8` or `u16`. Rows and columns are counted
/// from the upper left corner of the whole picture, so any cut into bands gives the same bytes.
///
/// `make_band` is compiled for several instruction sets. This reaches only the functions that are inlined into it, so
/// those that must be fast are `inline(always)`.
pub(crate) trait Filter: Copy {
    /// Its name in a recipe, and its texts for `/filters`.
    const INFO: FilterInfo;
    /// For the self-test: recipes that use this filter, one for each of its algorithms, with the hashes of what they make of
    /// three kinds of test picture ([`Golden`]). `cargo test -p filters` prints the hashes that differ.
    const GOLDEN: &'static [Golden];
    /// Whether `GOLDEN` is tested only when the filter is first used, because testing it at each start takes too long.
    const TESTED_LATE: bool = false;
    /// The words that its parameter may be. Empty if it takes numbers.
    const CHOICES: &'static [Choice] = &[];
    /// Whether it maps each pixel by itself, and similar colours to similar ones. Then a small copy of a picture shows
    /// what it does.
    const SHOWS_SMALL: bool = false;
    /// The channels of its result, for a source with these.
    const RESULT_CHANNELS: fn(Channels) -> Channels = |channels| channels;

    /// What is computed once for a picture; `()` if nothing is.
    type Tables: Default + Send + Sync;

    /// Reads the parameters that a recipe has for it.
    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError>;

    /// Its parameters in canonical form: without spaces, without needless zeros, and without defaults at the end.
    fn parameters_text(&self) -> String {
        String::new()
    }

    /// The shape of its result for a picture of shape `source`.
    fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
        Ok(source.with_channels(Self::RESULT_CHANNELS(source.channels)))
    }

    /// How far from its own position a result pixel looks, in pixels.
    fn radius(&self) -> u32 {
        0
    }

    /// Makes the tables, as far as they do not depend on the pixels.
    fn make_tables(&self, _picture: &Picture) -> Self::Tables {
        Self::Tables::default()
    }

    /// An empty survey, if the filter must see the whole picture before it makes its first row.
    fn new_survey(&self, _picture: &Picture) -> Option<Survey> {
        None
    }

    /// Completes the tables from a survey that has seen every row once. It is of the kind that `new_survey` returned.
    fn complete_tables(&self, _survey: &Survey, _tables: &mut Self::Tables) {}

    /// Like `complete_tables`, for each frame of a clip: the tables may be those of the frame before. Returns whether
    /// they may have changed.
    fn update_tables(&self, survey: &Survey, tables: &mut Self::Tables) -> bool {
        self.complete_tables(survey, tables);
        true
    }

    /// The look in its tables, if it paints. Nothing else of a clip's frame may have an effect on the results of later frames.
    fn look<'a>(&self, _tables: &'a mut Self::Tables) -> Option<&'a mut style::CurrentLook> {
        None
    }

    /// The source rows that the result rows `rows` need.
    fn source_rows(&self, _tables: &Self::Tables, source: Shape, rows: Range<u32>) -> Range<u32> {
        let radius = self.radius();
        rows.start.saturating_sub(radius)..rows.end.saturating_add(radius).min(source.height)
    }

    /// Writes the result rows `rows` to the last parameter, from a view that holds at least their
    /// [`source_rows`](Filter::source_rows). A filter implements this or `make_band_with_memory`.
    fn make_band<T: Depth>(&self, _: &Self::Tables, _: &View<T>, _: Range<u32>, _: &mut [T]) {
        unreachable!("{} has neither make_band nor make_band_with_memory", Self::INFO.name)
    }

    /// Like `make_band`, for a filter that keeps something from one band to the next. `memory` is empty, or what
    /// another band of this picture left there.
    #[inline(always)]
    fn make_band_with_memory<T: Depth>(
        &self,
        tables: &Self::Tables,
        source: &View<T>,
        rows: Range<u32>,
        _memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        self.make_band(tables, source, rows, out);
    }
}

/// What a filter's tables may depend on before a pixel is known.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Picture {
    /// Before the filter.
    pub source: Shape,
    /// After the filter.
    pub result: Shape,
    /// Bits of a sample: 8 or 16.
    pub bits: u8,
}

impl Picture {
    /// The largest sample: 255 or 65,535.
    pub(crate) fn sample_max(&self) -> u32 {
        (1 << self.bits) - 1
    }
}
