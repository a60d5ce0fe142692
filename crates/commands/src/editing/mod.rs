//! Commands that filter images, check and compare the results, and run the stage.

mod algorithm_picture;
pub mod apply;
pub(crate) mod filter;
pub(crate) mod filters;
pub(crate) mod generated_background;
pub(crate) mod lab;
mod lab_hints;
pub(crate) mod nobody;
pub(crate) mod recipe_names;
pub(crate) mod stage;
pub(crate) mod stage_made;
pub(crate) mod stage_video;
pub(crate) mod together;
pub(crate) mod verify;
pub(crate) mod versions;
