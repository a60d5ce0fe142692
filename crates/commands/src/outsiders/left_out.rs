//! The images that outsiders do not get, and why.

use codec::UndecodedMedia;
use crdt::ImageView;

use crate::prelude::*;

/// Its type, if calotype does not decode it.
pub(crate) fn undecoded_kind(view: &ImageView) -> Option<UndecodedMedia> {
    UndecodedMedia::from_mime(&view.image.shape.as_ref()?.media)
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LeftOut {
    pub name: String,
    pub why: String,
}
