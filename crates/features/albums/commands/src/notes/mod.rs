//! Commands for what members note about images: captions, tags, comments, places, new names and turns. `dates` mends dates by the same
//! means. A note is about a file, so entries with the same bytes share it; only a name belongs to one entry.

pub mod caption;
pub mod comment;
pub mod comments;
pub mod in_sight;
pub mod naming;
pub mod own_captions;
pub mod rename_image;
pub mod set_place;
pub mod set_top;
pub mod source;
pub mod tag;
pub mod tags;
pub mod turn;
pub mod untag;
pub mod writing;
