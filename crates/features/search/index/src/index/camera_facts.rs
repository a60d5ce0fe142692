//! *Camera facts*: where and with which camera a file was taken. Albums hold neither, and previews have no metadata.

use find::places::Position;

use super::{Kind, Value};

/// Longest name of a camera, in bytes.
pub(crate) const CAMERA_BYTES_MAX: usize = 64;
/// A position is stored in these parts of a degree, which are about a centimetre.
const PARTS_PER_DEGREE: f64 = 1e7;

/// The default is what a file without metadata has.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct CameraFacts {
    pub position: Option<Position>,
    /// Such as `Apple iPhone 15`; fit to be shown.
    pub camera: Option<String>,
}

impl CameraFacts {
    /// Takes what a file or a member says, as far as it makes sense. `degrees` are latitude and longitude.
    pub fn new(degrees: Option<(f64, f64)>, camera: Option<&str>) -> CameraFacts {
        let camera = terminal::clean(camera.unwrap_or_default());
        let fitting = camera.char_indices().take_while(|(start, c)| start + c.len_utf8() <= CAMERA_BYTES_MAX);
        let camera: String = fitting.map(|(_, c)| c).collect();
        CameraFacts {
            position: degrees.and_then(|(latitude, longitude)| Position::new(latitude, longitude)),
            camera: Some(camera.trim().to_owned()).filter(|camera| !camera.is_empty()),
        }
    }
}

/// The model, with its maker unless it names that already: `NIKON CORPORATION` and `NIKON D750` are `NIKON D750`.
pub fn camera_name(make: Option<String>, model: Option<String>) -> Option<String> {
    let (Some(make), Some(model)) = (&make, &model) else { return make.or(model) };
    let brand = make.split(' ').next().unwrap_or_default().to_lowercase();
    Some(if model.to_lowercase().starts_with(&brand) { model.clone() } else { format!("{make} {model}") })
}

/// Latitude and longitude (4 bytes each, little-endian; zeros for none), then the camera.
impl Value for CameraFacts {
    const KIND: Kind = Kind::Camera;
    const BYTES_MAX: usize = 8 + CAMERA_BYTES_MAX;

    fn to_bytes(&self) -> Vec<u8> {
        let degrees = self.position.map_or([0.0; 2], |it| [it.latitude(), it.longitude()]);
        let parts = degrees.map(|degrees| ((degrees * PARTS_PER_DEGREE).round() as i32).to_le_bytes());
        [parts.as_flattened(), self.camera.as_deref().unwrap_or_default().as_bytes()].concat()
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (latitude, rest) = bytes.split_first_chunk()?;
        let (longitude, camera) = rest.split_first_chunk()?;
        let degrees = |parts: &[u8; 4]| f64::from(i32::from_le_bytes(*parts)) / PARTS_PER_DEGREE;
        Some(CameraFacts::new(
            Some((degrees(latitude), degrees(longitude))),
            Some(str::from_utf8(camera).ok()?),
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_makes_no_sense_is_left_out() {
        for degrees in [(0.0, 0.0), (90.1, 0.0), (1.0, -180.1), (f64::NAN, 1.0)] {
            assert_eq!(CameraFacts::new(Some(degrees), Some(" \u{7} ")), CameraFacts::default());
        }
        let name = |text: String| CameraFacts::new(None, Some(&text)).camera.unwrap();
        assert_eq!(name("a".repeat(CAMERA_BYTES_MAX)).len(), CAMERA_BYTES_MAX);
        assert_eq!(name("a".repeat(CAMERA_BYTES_MAX - 1) + "é").len(), CAMERA_BYTES_MAX - 1);
    }

    #[test]
    fn facts_come_back_from_their_bytes() {
        for facts in [CameraFacts::new(Some((-33.5, -180.0)), Some("Nikon Z 6")), CameraFacts::default()] {
            assert_eq!(CameraFacts::from_bytes(&facts.to_bytes()), Some(facts));
        }
        assert_eq!(CameraFacts::from_bytes(&[0; 7]), None);
        assert_eq!(CameraFacts::from_bytes(&[0xff; 9]), None);
    }
}
