//! Which files the model consists of, where they are published, and how they are recognised.

use runner::{Files, ModelFile, Setup};

use crate::tiny;

pub(crate) const WEIGHTS: &str = "model.safetensors";
pub(crate) const TOKENIZER: &str = "tokenizer.json";

/// Google's SigLIP (Apache-2.0), at a revision that never changes.
const PATH_AT_HUB: &str = "google/siglip-base-patch16-224/resolve/7fd15f0689c79d79e38b1c2e2e2370a7bf2761ed";

/// The real model, or the one for tests.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Edition {
    Published,
    Tiny,
}

impl Edition {
    /// Also the name of its folder.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Edition::Published => "siglip-base-patch16-224",
            Edition::Tiny => "tiny",
        }
    }

    pub(crate) fn named(name: &str) -> Option<Edition> {
        [Edition::Published, Edition::Tiny].into_iter().find(|edition| edition.name() == name)
    }

    /// The small one comes first, so that a wrong source is found out early.
    pub(crate) fn files(self, setup: &Setup) -> Files {
        let files = match self {
            Edition::Published => [
                ModelFile {
                    name: TOKENIZER,
                    bytes: 2_399_357,
                    sha256: "c6e405cb7c670d56636a9402c81023a55bc6c3c53d89cf02b92f5c5005bfe920".into(),
                    crc32: 0x6f41_af62,
                    at_hub: PATH_AT_HUB,
                    at_publisher: None,
                },
                ModelFile {
                    name: WEIGHTS,
                    bytes: 812_672_320,
                    sha256: "2c63cb7d1f2e95ba501893cbb8faeb4ea9a3af295498d35097126228659c2af8".into(),
                    crc32: 0xe069_b5f3,
                    at_hub: PATH_AT_HUB,
                    at_publisher: None,
                },
            ],
            Edition::Tiny => {
                tiny::files().map(|(name, content)| ModelFile::with_content(name, &content, PATH_AT_HUB))
            }
        };
        Files::new(setup, self.name(), files.into(), "calotype index")
    }
}
