//! Removes the location from the metadata that Photoshop writes into JPEGs and TIFFs, and from IPTC, which is a part of it. The
//! `strip` functions read the original from `bytes`, and change `out`, which begins as a copy of it.
//!
//! [`without_data_sets`] also serves the code that chooses what filtered pictures keep of IPTC.

use containers::photoshop::{IPTC, IPTC_DIGEST, Resource, data_sets, resources};

use super::Stripper;
use super::names::is_location_data_set;

// Resources with EXIF, more EXIF, and XMP: copies of what the file has elsewhere.
const EXIF: u16 = 0x0422;
const EXIF_MORE: u16 = 0x0423;
const XMP: u16 = 0x0424;
/// Resources with a thumbnail: a JPEG after a head of 28 bytes.
const THUMBNAILS: [u16; 2] = [0x0409, 0x040c];
const THUMBNAIL_HEAD_LEN: usize = 28;

impl Stripper {
    /// Strips all resources. If one cannot be read, it and everything after it is removed.
    pub(super) fn strip_resources(&mut self, bytes: &[u8], out: &mut [u8]) {
        let (mut iptc_range, mut digest_range) = (None, None);
        let mut end = 0;
        for Resource { number, data: data_range, .. } in resources(bytes).take_while(|it| it.is_photoshops) {
            end = data_range.end.next_multiple_of(2).min(bytes.len());
            let (data, data_out) = (&bytes[data_range.clone()], &mut out[data_range.clone()]);
            match number {
                IPTC => {
                    strip_data_sets(data, data_out);
                    iptc_range = Some(data_range);
                }
                IPTC_DIGEST => digest_range = Some(data_range),
                EXIF => self.strip_exif(data, data_out),
                EXIF_MORE => data_out.fill(0),
                XMP => self.strip_xmp(data, data_out),
                number if THUMBNAILS.contains(&number) && data.len() > THUMBNAIL_HEAD_LEN => {
                    let (jpeg, jpeg_out) = (&data[THUMBNAIL_HEAD_LEN..], &mut data_out[THUMBNAIL_HEAD_LEN..]);
                    self.strip_inner_jpeg(jpeg, jpeg_out);
                }
                _ => {}
            }
        }
        out[end..].fill(0);
        // A digest that matched the old IPTC must match the new one.
        if let (Some(iptc), Some(digest)) = (iptc_range, digest_range)
            && md5(&bytes[iptc.clone()]) == bytes[digest.clone()]
        {
            let new_digest = md5(&out[iptc]);
            out[digest].copy_from_slice(&new_digest);
        }
    }
}

fn md5(bytes: &[u8]) -> [u8; 16] {
    use md5::Digest as _;
    md5::Md5::digest(bytes).into()
}

/// Removes the location from the data sets of IPTC, which zeros may follow. If they cannot be read, all of them are removed.
pub(super) fn strip_data_sets(bytes: &[u8], out: &mut [u8]) {
    let kept = without_data_sets(bytes, is_location_data_set).unwrap_or_default();
    if kept != bytes {
        out[..kept.len()].copy_from_slice(&kept);
        out[kept.len()..].fill(0);
    }
}

/// The data sets of IPTC without those for which `is_unwanted(record, number)` is true. `None` if they cannot be read.
pub(crate) fn without_data_sets(bytes: &[u8], is_unwanted: impl Fn(u8, u8) -> bool) -> Option<Vec<u8>> {
    let mut out = Vec::new();
    let mut rest = bytes;
    for set in data_sets(bytes).take_while(|set| !set.is_extended) {
        if !is_unwanted(set.kind[0], set.kind[1]) {
            out.extend(set.bytes);
        }
        rest = &rest[set.bytes.len()..];
    }
    // Padding is all that may follow.
    rest.iter().all(|byte| *byte == 0).then_some(out)
}
