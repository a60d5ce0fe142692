//! Limits that several or all filters share. The limits of a single filter are in its file.

/// Longest recipe text, in bytes. Steps `hide` do not count.
pub const RECIPE_BYTES_MAX: usize = 256;
/// Most steps in one recipe. Steps `hide` do not count.
pub const STEPS_MAX: usize = 16;
/// Most steps `hide` in one recipe. With them its text has at most 2,624 bytes, so a version fits the 4 KiB of an album's fact.
pub const HIDDEN_BOXES_MAX: usize = 64;
/// Most pixels that a step may take or give: 100 megapixels.
pub const PIXELS_MAX: u64 = 100_000_000;
/// Longest side that a step may take or give, in pixels. It bounds the resampling tables, which grow with the side.
pub const SIDE_MAX: u32 = 1_000_000;
/// Most digits after the decimal point of a parameter: decimals are held as integer thousandths.
pub(crate) const DECIMALS_MAX: usize = 3;

/// Smallest Gaussian σ, in thousandths of a pixel.
pub(crate) const SIGMA_MIN: u32 = 100;
/// Largest Gaussian σ, in thousandths of a pixel.
///
/// Memory sets this limit: between its two passes a blur holds about 12 σ rows, with twice the bytes of their samples. The
/// arithmetic would allow σ = 1000 pixels: the weights sum to about (2σ)³, and that times 31 bits of sample must stay below 2⁶⁴.
pub(crate) const SIGMA_MAX: u32 = 250_000;
/// Largest radius of `oil`, `kuwahara` and `cartoon`, in pixels.
pub(crate) const PAINT_RADIUS_MAX: u32 = 20;
/// Smallest gamma, in thousandths.
pub(crate) const GAMMA_MIN: u32 = 100;
/// Largest gamma, in thousandths.
pub(crate) const GAMMA_MAX: u32 = 10_000;
/// Largest level in `levels` and `threshold`, in steps of an 8-bit sample.
pub const LEVEL_MAX: u32 = 255;
/// Largest coordinate or side in `crop` and `resize`, in pixels.
pub const LENGTH_MAX: u32 = SIDE_MAX;
