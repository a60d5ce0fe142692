//! The computations on pixels that filters are made of.

pub(crate) mod bicubic;
pub(crate) mod blur_sample;
pub(crate) mod boxes;
pub(crate) mod clahe_tiles;
pub(crate) mod convolve;
pub(crate) mod gaussian;
pub(crate) mod histogram;
pub(crate) mod lanczos;
pub(crate) mod median_16_bits;
pub(crate) mod median_8_bits;
pub(crate) mod median_window;
pub(crate) mod paired;
pub(crate) mod palette;
pub(crate) mod planes;
pub(crate) mod premultiply;
pub(crate) mod resample;
pub(crate) mod resize_sample;
pub(crate) mod running_sum;
pub(crate) mod thumbnail;
pub(crate) mod tone;
