//! The turns and dates of photos as the user saw them when they asked for a correction. An album may have others, and the
//! correction has to start from these all the same.

use node::photos::photo::Photo;
use node::stacks::Stacks;

use commands_core::prelude::*;

/// By the hashes of the photos. A photo that is not listed is corrected from what its album has.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct InSight(BTreeMap<String, SeenPhoto>);

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SeenPhoto {
    /// Clockwise quarter turns.
    quarters: u8,
    pub taken: Option<String>,
}

impl InSight {
    pub fn of<'a>(photos: impl Iterator<Item = Photo<'a>>) -> Self {
        let seen = |photo: Photo<'_>| SeenPhoto { quarters: (photo.turn() / 90) as u8, taken: photo.taken() };
        Self(photos.map(|photo| (photo.file().hex(), seen(photo))).collect())
    }

    /// The listed photo that this file is, or lies beneath.
    pub fn photo_of(&self, stacks: &Stacks, file: BlobHash) -> Option<(BlobHash, &SeenPhoto)> {
        let mut photos = [file].into_iter().chain(stacks.top_above(&file));
        photos.find_map(|photo| Some((photo, self.0.get(&photo.hex())?)))
    }
}

impl SeenPhoto {
    pub fn turn(&self) -> u16 {
        u16::from(self.quarters % 4) * 90
    }
}
