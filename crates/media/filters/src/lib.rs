//! Image filters that give the same bytes on every machine.
//!
//! A [`Recipe`] is a text such as `grayscale+blur:2`. Applied to a [`Raster`], it gives another raster, by integer
//! arithmetic alone: no float, no `libm`, no table made by either. So a recipe *means* certain pixels. [`PIXEL_ENGINE`]
//! names the rules by which they are computed, and [`Raster::pixel_hash`] checks them.
//!
//! The crate is pure: it uses no file and no clock. It starts no thread, but spreads its work over the threads of the
//! rayon pool that it is called in. Each filter has a file in `filter/` (its `mod.rs` has the trait, `step.rs` the list).
//! `recipe.rs` applies a recipe, through `pipeline/`: `chain.rs`, `stripes.rs` (the threads) and `bands.rs` (one thread's rows).
//! `vocabulary/` reads recipes as people type them, and `edit/` has the value that an album shows of a photo.
//!
//! | term | meaning |
//! |---|---|
//! | step | one filter of a recipe, with its parameters |
//! | band | the result rows that a step makes at a time |
//! | halo | the source rows above and below a band that the band depends on too |
//! | survey | what a step must know of the whole picture before it makes its first band, such as a histogram |
//! | tables | what a step computes once for a picture, in part from the survey |

#![cfg_attr(test, allow(clippy::unwrap_used))]

/// Compiles one safe function for several instruction sets. The results are the same, and tests compare them with those
/// of the plain function.
///
/// Compiling for all sets takes most of this crate's build time. So only a release has the function for AVX-512 (see
/// `build.rs`). `cargo run` has the plain function and the one for AVX2. A build with debug assertions has only the plain
/// function, except in this crate's tests. Each process tests the set that it uses ([`golden`]).
macro_rules! for_several_instruction_sets {
    ($body:item) => {
        #[cfg_attr(
            all(not(debug_assertions), release_profile),
            multiversion::multiversion(
                targets(
                    "x86_64+avx512f+avx512bw+avx512cd+avx512dq+avx512vl+avx512vbmi+avx512vbmi2+avx2+bmi1+bmi2+fma",
                    "x86_64+avx2+bmi1+bmi2+fma",
                ),
                dispatcher = "direct"
            )
        )]
        #[cfg_attr(
            any(all(not(debug_assertions), not(release_profile)), all(debug_assertions, test)),
            multiversion::multiversion(targets("x86_64+avx2+bmi1+bmi2+fma"), dispatcher = "direct")
        )]
        $body
    };
}

mod catalog;
mod clip;
mod draft;
pub mod edit;
mod error;
mod filter;
pub mod golden;
mod kernels;
pub mod limits;
mod math;
mod parameters;
mod pipeline;
mod raster;
mod recipe;
mod sample;
mod step;
mod step_macro;
pub mod vocabulary;

// Short paths for the modules in these folders: `crate::NAME` instead of `crate::FOLDER::NAME`.
use filter::{
    backdrop, background, blur, crop, equalize, flip, grayscale, invert, levels, resize, rotate, style,
};
use kernels::{
    bicubic, blur_sample, boxes, clahe_tiles, convolve, gaussian, histogram, lanczos, median_8_bits,
    median_16_bits, median_window, paired, palette, planes, premultiply, resample, resize_sample,
    running_sum, thumbnail, tone,
};
use math::{angle, binary32, decimal, divide, oklab, powers, sine, ycrcb};
use pipeline::{bands, chain, memory, plan, rows, stream, stripes, survey, survey_pass, view};

pub use angle::Angle;
pub use backdrop::Backdrop;
pub use background::Background;
pub use catalog::{Choice, FilterInfo, catalog};
pub use clip::{ClipFilter, LookFollower};
pub use crop::Crop;
pub use draft::{Draft, PictureFeature};
pub use equalize::replace_luma;
pub use error::{FilterError, RecipeError};
pub use flip::Flip;
pub use histogram::Histogram;
pub use levels::Levels;
pub use palette::Palette;
pub use raster::{Channels, PixelHasher, Raster, Samples, Shape};
pub use recipe::{Progress, Recipe};
pub use resize::Fit;
pub use rotate::{Rotate, Turn};
pub use rows::{Outline, PreparedRecipe};
pub use step::Step;
pub use stream::RowFilter;
pub use style::Style;

/// Names the rules by which the filters compute pixels. It changes whenever any filter gives other bytes for any raster.
pub const PIXEL_ENGINE: &str = "calotype-2";
