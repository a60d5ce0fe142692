//! Commands for what members note about images: captions, tags, comments, places, new names and turns. `dates` mends dates by the same
//! means. A note is about a file, so entries with the same bytes share it; only a name belongs to one entry.

pub(crate) mod caption;
pub(crate) mod comment;
pub(crate) mod comments;
pub(crate) mod in_sight;
pub(crate) mod naming;
pub(crate) mod rename_image;
pub(crate) mod set_place;
pub(crate) mod set_top;
pub(crate) mod source;
pub(crate) mod tag;
pub(crate) mod tags;
pub(crate) mod turn;
pub(crate) mod untag;
pub(crate) mod writing;
