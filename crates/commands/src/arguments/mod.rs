//! What commands need to read their arguments: the place where they were typed, the flags that all take, paths, times and names.

pub(crate) mod check;
pub(crate) mod context;
pub(crate) mod dashed_words;
pub(crate) mod flags;
pub(crate) mod note_texts;
pub(crate) mod offered_line;
pub mod paths;
pub(crate) mod period;
pub(crate) mod recipe_words;
pub(crate) mod slots;
pub(crate) mod spaced_names;
pub(crate) mod when;
