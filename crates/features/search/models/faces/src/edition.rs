//! Which files the model consists of, where they are published, and how they are recognised.

use runner::{Files, ModelFile, Setup};

use crate::made_up;

/// YuNet, by Shiqi Yu and others (MIT).
pub(crate) const DETECTOR: &str = "face_detection_yunet_2023mar.onnx";
/// SFace, by Yaoyao Zhong and others (Apache-2.0).
pub(crate) const RECOGNISER: &str = "face_recognition_sface_2021dec_int8bq.onnx";

const PUBLISHER: &str = "https://github.com/opencv/opencv_zoo";
const COMMAND: &str = "calotype index --faces";

/// The real model, or the one for tests.
#[derive(Clone, Copy)]
pub(crate) enum Edition {
    Published,
    MadeUp,
}

impl Edition {
    /// Also the name of its folder.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Edition::Published => "yunet-sface",
            Edition::MadeUp => "made-up-faces",
        }
    }

    pub(crate) fn named(name: &str) -> Option<Edition> {
        [Edition::Published, Edition::MadeUp].into_iter().find(|edition| edition.name() == name)
    }

    pub(crate) fn files(self, setup: &Setup) -> Files {
        let files = |files: [ModelFile; 2]| Files::new(setup, self.name(), files.into(), COMMAND);
        match self {
            Edition::Published => files(published()).with_publisher(PUBLISHER),
            Edition::MadeUp => files(
                made_up::files().map(|(name, content)| ModelFile::with_content(name, &content, "made-up")),
            ),
        }
    }
}

/// The sizes and SHA-256 are those that the publisher's repository records.
fn published() -> [ModelFile; 2] {
    [
        ModelFile {
            name: DETECTOR,
            bytes: 232_589,
            sha256: "8f2383e4dd3cfbb4553ea8718107fc0423210dc964f9f4280604804ed2552fa4".into(),
            crc32: 0xbfdf_4e40,
            at_hub: "opencv/face_detection_yunet/resolve/3cc26e7f1014a5ee5d74a42acee58bafc9d0a310",
            at_publisher: Some("raw/966be4cb6eefc2a4f586ed0581bf4bbaa2533070/models/face_detection_yunet"),
        },
        ModelFile {
            name: RECOGNISER,
            bytes: 10_667_852,
            sha256: "fb143eea07838aa532d1c95df5f69899974ea0140e1fba05e94204be13ed74ee".into(),
            crc32: 0x9164_7d87,
            at_hub: "opencv/face_recognition_sface/resolve/3d7082438a6e4551e840c9b2bb60b71e8da4b524",
            at_publisher: Some("raw/966be4cb6eefc2a4f586ed0581bf4bbaa2533070/models/face_recognition_sface"),
        },
    ]
}
