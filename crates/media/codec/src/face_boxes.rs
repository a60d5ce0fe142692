//! Keeps the boxes that programs draw around faces out of a filtered picture in which they would be wrong.
//!
//! XMP has them as fractions of the pixels as they are stored. A filtered picture is stored upright. So they are wrong if its
//! original was stored in another way, and if a filter mirrors, turns or cuts it.

use std::borrow::Cow;

use containers::xmp;
use filters::{Recipe, Step};

use crate::decode::{Metadata, Probe};

/// The properties with such boxes, without their prefixes: of the Metadata Working Group and ACDSee, of Windows, and of the IPTC.
const PROPERTIES: [&str; 3] = ["Regions", "RegionInfo", "ImageRegion"];

impl Metadata {
    /// What is still true after a recipe was applied to the picture that has this header.
    pub fn after_recipe(&self, probe: &Probe, recipe: &Recipe) -> Cow<'_, Metadata> {
        let spoils_boxes = |step: &Step| match step {
            Step::Resize(_) => false,
            // A box would tell whose face is hidden.
            Step::Hide(_) => true,
            _ => step.is_geometry(),
        };
        if probe.orientation > 1 || recipe.steps().iter().any(spoils_boxes) {
            Cow::Owned(self.without_face_boxes())
        } else {
            Cow::Borrowed(self)
        }
    }

    /// The same without the boxes around faces. XMP that cannot be understood stays, since no writer keeps it.
    pub fn without_face_boxes(&self) -> Metadata {
        let has_boxes = |name: &str| name.rsplit(':').next().is_some_and(|name| PROPERTIES.contains(&name));
        let rest = self.xmp.as_deref().and_then(|packet| xmp::without_properties(packet, has_boxes));
        Metadata { xmp: rest.or_else(|| self.xmp.clone()), ..self.clone() }
    }
}
