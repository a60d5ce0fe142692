//! What we do with PNG files beyond the crate `png`.

pub(crate) mod png_late_metadata;
pub(crate) mod png_rows;
pub(crate) mod quick_png;
