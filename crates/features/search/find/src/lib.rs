//! The methods by which pictures are found. Nothing here knows of albums, files or clocks.

pub mod duplicates;
pub mod exchange;
pub mod places;
pub mod words;
