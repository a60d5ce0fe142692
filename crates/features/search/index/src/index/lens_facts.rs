//! *Lens facts*: the lens of a photo, and whether its file calls itself a screenshot. They are read together with the camera facts.
//! They have a table of their own because the size of those is fixed by the protocol, and members do not pass them on.

use super::{CameraFacts, Kind, Value};

/// The default is what a file without metadata has.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct LensFacts {
    /// Fit to be shown.
    pub lens: Option<String>,
    pub is_screenshot: bool,
}

impl LensFacts {
    pub fn new(lens: Option<&str>, is_screenshot: bool) -> LensFacts {
        // Its name is cleaned and cut as that of a camera is.
        LensFacts { lens: CameraFacts::new(None, lens).camera, is_screenshot }
    }

    /// Phones of Apple and Google name their lenses as in `iPhone 15 front TrueDepth camera 2.69mm f/1.9`.
    pub(crate) fn is_front_camera(&self) -> bool {
        self.lens.iter().flat_map(|lens| lens.split(' ')).any(|word| word.eq_ignore_ascii_case("front"))
    }
}

/// Whether it is a screenshot (1 byte), then the lens.
impl Value for LensFacts {
    const KIND: Kind = Kind::Lens;
    const BYTES_MAX: usize = 1 + super::CAMERA_BYTES_MAX;

    fn to_bytes(&self) -> Vec<u8> {
        [&[u8::from(self.is_screenshot)][..], self.lens.as_deref().unwrap_or_default().as_bytes()].concat()
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (is_screenshot, lens) = bytes.split_first()?;
        let lens = str::from_utf8(lens).ok()?;
        Some(LensFacts {
            lens: (!lens.is_empty()).then(|| lens.to_owned()),
            is_screenshot: *is_screenshot != 0,
        })
    }
}
