//! The sample photos, which are built into the program. `samples/README.md` has their origin and licence.

use std::path::Path;

use super::pictures;
use cli::api::Result;

macro_rules! samples {
    ($($stem:literal)*) => {
        [$((
            concat!($stem, ".webp"),
            include_bytes!(concat!(env!("CARGO_MANIFEST_DIR"), "/../samples/", $stem, ".webp")),
        )),*]
    };
}

/// The name of each file, and its bytes.
static SAMPLES: [(&str, &[u8]); 17] = samples! {
    "beacon-street-sunset" "blue-periwinkle" "canyon-wren" "casa-mila" "dragonfly-on-lavender" "extreme-desert-hike"
    "high-trestle-trail" "kitten-on-lawn" "lake-sherburne" "oakland-zoo-otters" "orange-hallway" "perched-osprey"
    "roman-colosseum" "singaporean-cityscape" "solaris-grapes" "tea-gardens" "the-spices-of-life"
};

/// The bytes of the sample with this file name.
pub(crate) fn named(name: &str) -> Option<&'static [u8]> {
    SAMPLES.iter().find(|(sample, _)| *sample == name).map(|(_, bytes)| *bytes)
}

/// Writes all samples into an existing folder.
pub(crate) fn write_all(dir: &Path) -> Result<()> {
    // `/addImage samples` mentions this file, and so replies as it does in a checkout.
    pictures::write(&dir.join("README.md"), b"The sample photos of calotype. Their licence is CC0.\n")?;

    SAMPLES.iter().try_for_each(|(name, bytes)| pictures::write(&dir.join(name), bytes))
}
