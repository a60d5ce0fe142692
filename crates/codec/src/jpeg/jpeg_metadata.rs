//! Where a JPEG has its XMP and IPTC, the two kinds of metadata with titles, keywords and rights.
//!
//! Each stands in a *segment* of the file, a piece of at most 65,533 bytes whose first bytes (*head*) tell what it is. XMP is a
//! text in XML, a *packet*. IPTC is a list of numbered fields, *data sets*; it stands within Photoshop's own metadata, a list of
//! *resources*:
//!
//! ```text
//! segment APP1    XMP_HEAD | packet
//! segment APP13   PHOTOSHOP_HEAD | resources, among them: IPTC_RESOURCE_HEAD | length (4 bytes) | data sets | padding
//! ```

use crate::jpeg_markers::{APP1, APP13};
use crate::location;

/// Longest XMP packet that a filtered picture keeps, in bytes: it must fit one segment of a JPEG (XMP part 3, §1.1.3).
pub(crate) const XMP_BYTES_MAX: usize = 65_533 - XMP_HEAD.len();
/// The same for the data sets of IPTC, which stand within a resource of Photoshop. The 13 bytes are the head of the resource, its
/// length and its padding.
pub(crate) const IPTC_BYTES_MAX: usize = 65_533 - PHOTOSHOP_HEAD.len() - 13;

/// The beginning of a JPEG's segment with XMP.
pub(crate) const XMP_HEAD: &[u8] = b"http://ns.adobe.com/xap/1.0/\0";
/// The beginning of a JPEG's segment with Photoshop's resources.
pub(crate) const PHOTOSHOP_HEAD: &[u8] = b"Photoshop 3.0\0";
/// The number of Photoshop's resource with IPTC.
const IPTC_RESOURCE: u16 = 0x0404;
/// The beginning of that resource: its number and an empty name.
const IPTC_RESOURCE_HEAD: &[u8] = b"8BIM\x04\x04\0\0";

/// Finds the XMP packet and the data sets of IPTC in the headers of a JPEG, if they are not too long.
pub(crate) fn xmp_and_iptc_of_jpeg(jpeg: &[u8]) -> (Option<Vec<u8>>, Option<Vec<u8>>) {
    let (mut xmp, mut iptc) = (None, None);
    for (marker, body) in header_segments(jpeg) {
        match marker {
            APP1 if xmp.is_none() => xmp = body.strip_prefix(XMP_HEAD).map(<[u8]>::to_vec),
            APP13 if iptc.is_none() => {
                let resources = body.strip_prefix(PHOTOSHOP_HEAD);
                let sets = resources.and_then(|resources| location::resource(resources, IPTC_RESOURCE));
                iptc = sets.map(<[u8]>::to_vec);
            }
            _ => {}
        }
    }
    (xmp.filter(|xmp| xmp.len() <= XMP_BYTES_MAX), iptc.filter(|iptc| iptc.len() <= IPTC_BYTES_MAX))
}

/// The segments of a JPEG up to the first scan (its pixels), or up to the first that cannot be read. Each has its marker and its
/// content.
fn header_segments(jpeg: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    let mut position = 2;
    std::iter::from_fn(move || {
        // Fill bytes may stand before a marker.
        while *jpeg.get(position)? == 0xff && *jpeg.get(position + 1)? == 0xff {
            position += 1;
        }
        let marker = *jpeg.get(position + 1).filter(|_| jpeg[position] == 0xff)?;
        // A marker without content, the end of the picture, or the first scan.
        if matches!(marker, 0x01 | 0xd0..=0xda) {
            return None;
        }
        let len = usize::from(u16::from_be_bytes(jpeg.get(position + 2..position + 4)?.try_into().ok()?));
        let body = jpeg.get(position + 4..position + 2 + len)?;
        position += 2 + len;
        Some((marker, body))
    })
}

/// The content of a JPEG's segment with these data sets of IPTC.
pub(crate) fn iptc_segment(sets: &[u8]) -> Vec<u8> {
    // Photoshop pads the data of a resource to an even length.
    let padding = &[0][..sets.len() % 2];
    [PHOTOSHOP_HEAD, IPTC_RESOURCE_HEAD, &(sets.len() as u32).to_be_bytes(), sets, padding].concat()
}
