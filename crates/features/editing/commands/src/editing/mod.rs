//! Commands that filter images, check and compare the results, and run the stage.

mod algorithm_picture;
pub mod apply;
pub mod filter;
pub mod generated_background;
pub mod lab;
mod lab_hints;
pub mod nobody;
pub mod recipe_names;
pub mod stage;
pub mod stage_made;
pub mod stage_video;
pub mod together;
pub mod verify;
pub mod versions;
