//! The properties by which viewers know a photo sphere (Google's Photo Sphere XMP Metadata).

use super::read::Packet;
use super::tree::{self, Property};
use crate::limits::XMP_BYTES_MAX;
use crate::{decode_text, is_same_shape};

const PANORAMA: &str = "http://ns.google.com/photos/1.0/panorama/";
const PROJECTION: Property = (PANORAMA, "ProjectionType");
/// The only projection that viewers know.
const EQUIRECTANGULAR: &str = "equirectangular";

/// Width and height of the picture, those of the whole sphere, and where in that the picture begins.
const MEASURES: [Property; 6] = [
    (PANORAMA, "CroppedAreaImageWidthPixels"),
    (PANORAMA, "CroppedAreaImageHeightPixels"),
    (PANORAMA, "FullPanoWidthPixels"),
    (PANORAMA, "FullPanoHeightPixels"),
    (PANORAMA, "CroppedAreaLeftPixels"),
    (PANORAMA, "CroppedAreaTopPixels"),
];

/// Which part of a sphere a picture shows. It lacks the compass heading, which tells something about the place.
#[derive(Debug, Clone, PartialEq)]
pub struct Sphere([u32; MEASURES.len()]);

impl Sphere {
    /// For a copy of this size of the picture that has this packet. `None` if that is no sphere, or the copy has another shape.
    pub fn of_copy(packet: &[u8], (width, height): (u32, u32)) -> Option<Sphere> {
        let text = (packet.len() <= XMP_BYTES_MAX).then(|| decode_text(packet))?;
        let wanted = [&MEASURES[..], &[PROJECTION]].concat();
        let packet = Packet(tree::parse(text.trim_end_matches('\0'), &wanted).ok()?);
        if packet.text(PROJECTION) != Some(EQUIRECTANGULAR) {
            return None;
        }

        // Without measures, it is a whole sphere.
        let stated: Option<Vec<u32>> = MEASURES.iter().map(|it| packet.text(*it)?.parse().ok()).collect();
        let stated = stated.unwrap_or_else(|| vec![2, 1, 2, 1, 0, 0]);
        if !is_same_shape((stated[0], stated[1]), (width, height)) {
            return None;
        }

        let scales = [f64::from(width) / f64::from(stated[0]), f64::from(height) / f64::from(stated[1])];
        Some(Sphere(std::array::from_fn(|at| (f64::from(stated[at]) * scales[at % 2]).round() as u32)))
    }

    /// Its part of a packet.
    pub(super) fn description(&self) -> String {
        let attribute = |((_, name), value): (&Property, u32)| format!(r#" GPano:{name}="{value}""#);
        let measures: String = MEASURES.iter().zip(self.0).map(attribute).collect();
        format!(
            r#"<rdf:Description rdf:about="" xmlns:GPano="{PANORAMA}" GPano:ProjectionType="{EQUIRECTANGULAR}"{measures}/>"#
        )
    }
}
