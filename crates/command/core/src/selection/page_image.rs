//! How the gallery's page names an image.

use crate::prelude::*;

/// An image as the page shows it. The name is needed only to tell entries with the same bytes apart.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PageImage {
    pub hash: Hex<BlobHash>,
    pub name: String,
}
