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

use containers::jpeg::{APP1, APP13, SCAN, STRAY_BYTES, segments, stands_alone};
pub(crate) use containers::jpeg::{PHOTOSHOP_HEAD, XMP_HEAD};
use containers::{in_memory, photoshop};

/// Longest XMP packet that a filtered picture keeps, in bytes: it must fit one segment of a JPEG (XMP part 3, §1.1.3).
pub(crate) const XMP_BYTES_MAX: usize = 65_533 - XMP_HEAD.len();
/// The same for the data sets of IPTC, which stand within a resource of Photoshop. The 13 bytes are the head of the resource, its
/// length and its padding.
pub(crate) const IPTC_BYTES_MAX: usize = 65_533 - PHOTOSHOP_HEAD.len() - 13;

/// The beginning of Photoshop's resource with IPTC: its number and an empty name.
const IPTC_RESOURCE_HEAD: &[u8] = b"8BIM\x04\x04\0\0";

/// Finds the XMP packet and the data sets of IPTC in the headers of a JPEG, if they are not too long.
pub(crate) fn xmp_and_iptc_of_jpeg(jpeg: &[u8]) -> (Option<Vec<u8>>, Option<Vec<u8>>) {
    let (mut xmp, mut iptc) = (None, None);
    for (marker, body) in header_segments(jpeg) {
        match marker {
            APP1 if xmp.is_none() => xmp = body.strip_prefix(XMP_HEAD).map(<[u8]>::to_vec),
            APP13 if iptc.is_none() => {
                let bytes = body.strip_prefix(PHOTOSHOP_HEAD).unwrap_or_default();
                let mut resources = photoshop::resources(bytes).take_while(|it| it.is_photoshops);
                iptc = resources.find(|it| it.number == photoshop::IPTC).map(|it| bytes[it.data].to_vec());
            }
            _ => {}
        }
    }
    (xmp.filter(|xmp| xmp.len() <= XMP_BYTES_MAX), iptc.filter(|iptc| iptc.len() <= IPTC_BYTES_MAX))
}

/// The segments of a JPEG up to the first scan (its pixels), or up to the first that cannot be read. Each has its marker and its
/// content.
fn header_segments(jpeg: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    // Versions take over what is found here, and their bytes are promised. So the walk must not get more tolerant.
    let is_header = |marker| !matches!(marker, STRAY_BYTES | SCAN) && !stands_alone(marker);
    segments(jpeg, 0)
        .take_while(move |it| is_header(it.marker))
        .map(|it| (it.marker, &jpeg[in_memory(&it.body)]))
}

/// The content of a JPEG's segment with these data sets of IPTC.
pub(crate) fn iptc_segment(sets: &[u8]) -> Vec<u8> {
    // Photoshop pads the data of a resource to an even length.
    let padding = &[0][..sets.len() % 2];
    [PHOTOSHOP_HEAD, IPTC_RESOURCE_HEAD, &(sets.len() as u32).to_be_bytes(), sets, padding].concat()
}
