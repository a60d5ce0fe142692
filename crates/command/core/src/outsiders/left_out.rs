//! The images that outsiders do not get, and why.

use codec::UndecodedMedia;
use crdt::ImageView;

use crate::prelude::*;

/// Its type, if calotype does not decode it.
pub fn undecoded_kind(view: &ImageView) -> Option<UndecodedMedia> {
    UndecodedMedia::from_mime(&view.image.shape.as_ref()?.media)
}

/// Its type, if it is an AVIF or a JPEG XL and this computer has ffmpeg to decode it.
pub fn kind_for_ffmpeg(view: &ImageView) -> Option<UndecodedMedia> {
    undecoded_kind(view).filter(|kind| !kind.is_film() && video::is_installed())
}

/// Whether this computer can make a large picture of it.
pub fn has_large_picture(view: &ImageView) -> bool {
    undecoded_kind(view).is_none() || kind_for_ffmpeg(view).is_some()
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LeftOut {
    pub name: String,
    pub why: String,
}

pub fn names_by_reason(photos: &[LeftOut]) -> BTreeMap<&str, Vec<String>> {
    let mut names: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for LeftOut { name, why } in photos {
        names.entry(why).or_default().push(name.clone());
    }
    names
}
