//! What commands need to read their arguments: the place where they were typed, the flags that all take, paths, times and names.

pub mod check;
pub mod context;
pub mod dashed_words;
pub mod flags;
pub mod magick_options;
pub mod note_texts;
pub mod offered_line;
pub mod paths;
pub mod period;
pub mod place;
pub mod recipe_words;
pub mod sizes;
pub mod slots;
pub mod spaced_names;
pub mod when;
