//! How the rows of a picture pass through the steps of a recipe.

pub(crate) mod bands;
pub(crate) mod chain;
pub(crate) mod memory;
pub(crate) mod plan;
pub(crate) mod rows;
pub(crate) mod stream;
pub(crate) mod stripes;
pub(crate) mod survey;
pub(crate) mod survey_pass;
pub(crate) mod view;
