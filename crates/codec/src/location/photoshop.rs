//! Removes the location from the metadata that Photoshop writes into JPEGs and TIFFs, and from IPTC, which is a part of it. The
//! `strip` functions read the original from `bytes`, and change `out`, which begins as a copy of it.
//!
//! Photoshop's metadata is a list of *resources*. IPTC, in one of them, is a list of *data sets*: short texts such as a title or
//! a city.
//!
//! ```text
//! resource   "8BIM" | number (2 bytes) | length of the name (1) | name | length of the data (4) | data
//! data set   0x1c | number of its record, a group of data sets (1) | its own number (1) | length (2) | text
//! ```
//!
//! [`resource`] and [`without_data_sets`] also serve the code that reads IPTC and chooses what filtered pictures keep of it.

use super::Stripper;
use super::names::is_location_data_set;

// Numbers of resources.
const IPTC: u16 = 0x0404;
// Resources with EXIF, more EXIF, and XMP: copies of what the file has elsewhere.
const EXIF: u16 = 0x0422;
const EXIF_MORE: u16 = 0x0423;
const XMP: u16 = 0x0424;
/// The MD5 of IPTC. If it does not match, readers take IPTC for newer than XMP.
const IPTC_DIGEST: u16 = 0x0425;
/// Resources with a thumbnail: a JPEG after a head of 28 bytes.
const THUMBNAILS: [u16; 2] = [0x0409, 0x040c];
const THUMBNAIL_HEAD_LEN: usize = 28;

impl Stripper {
    /// Strips all resources. If one cannot be read, it and everything after it is removed.
    pub(super) fn strip_resources(&mut self, bytes: &[u8], out: &mut [u8]) {
        let (mut iptc_range, mut digest_range) = (None, None);
        let mut rest = bytes;
        // Zeros may follow the last resource.
        while rest.iter().any(|byte| *byte != 0) {
            let start = bytes.len() - rest.len();
            let Some(resource) = Resource::first_of(rest) else {
                out[start..].fill(0);
                break;
            };
            // The length of the data, in 4 bytes, stands before it.
            let data_start = start + resource.head.len() + 4;
            let data_range = data_start..data_start + resource.data.len();
            let data_out = &mut out[data_range.clone()];
            match resource.number {
                IPTC => {
                    strip_data_sets(resource.data, data_out);
                    iptc_range = Some(data_range);
                }
                IPTC_DIGEST => digest_range = Some(data_range),
                EXIF => self.strip_exif(resource.data, data_out),
                EXIF_MORE => data_out.fill(0),
                XMP => self.strip_xmp(resource.data, data_out),
                number if THUMBNAILS.contains(&number) && resource.data.len() > THUMBNAIL_HEAD_LEN => {
                    let (jpeg, jpeg_out) =
                        (&resource.data[THUMBNAIL_HEAD_LEN..], &mut data_out[THUMBNAIL_HEAD_LEN..]);
                    self.strip_inner_jpeg(jpeg, jpeg_out);
                }
                _ => {}
            }
            rest = resource.after;
        }
        // A digest that matched the old IPTC must match the new one.
        if let (Some(iptc), Some(digest)) = (iptc_range, digest_range)
            && md5(&bytes[iptc.clone()]) == bytes[digest.clone()]
        {
            let new_digest = md5(&out[iptc]);
            out[digest].copy_from_slice(&new_digest);
        }
    }
}

pub(super) fn md5(bytes: &[u8]) -> [u8; 16] {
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

struct Resource<'a> {
    number: u16,
    /// The bytes before the length of the data.
    head: &'a [u8],
    data: &'a [u8],
    /// All bytes after this resource.
    after: &'a [u8],
}

impl<'a> Resource<'a> {
    /// The resource with which `bytes` begins.
    fn first_of(bytes: &'a [u8]) -> Option<Resource<'a>> {
        let number = u16::from_be_bytes(bytes.strip_prefix(b"8BIM")?.get(..2)?.try_into().ok()?);
        // The name with its length byte is padded to an even length, and so is the data.
        let name_len = (usize::from(*bytes.get(6)?) + 1).next_multiple_of(2);
        let (head_len, data_start) = (6 + name_len, 10 + name_len);
        let data_len = u32::from_be_bytes(bytes.get(head_len..data_start)?.try_into().ok()?) as usize;
        let data = bytes.get(data_start..data_start.checked_add(data_len)?)?;
        let after = bytes.get((data_start + data_len).next_multiple_of(2)..);
        Some(Resource { number, head: &bytes[..head_len], data, after: after.unwrap_or_default() })
    }
}

/// The data of the first resource with this number. `None` also if a resource before it cannot be read.
pub(crate) fn resource(bytes: &[u8], number: u16) -> Option<&[u8]> {
    let mut rest = bytes;
    loop {
        let resource = Resource::first_of(rest)?;
        if resource.number == number {
            return Some(resource.data);
        }
        rest = resource.after;
    }
}

/// The data sets of IPTC without those for which `is_unwanted(record, number)` is true. `None` if they cannot be read.
pub(crate) fn without_data_sets(bytes: &[u8], is_unwanted: impl Fn(u8, u8) -> bool) -> Option<Vec<u8>> {
    let mut out = Vec::new();
    let mut rest = bytes;
    while let [0x1c, record, number, high, low, ..] = rest {
        // If the highest bit is set, this is not the length, but the number of bytes that the length takes. Nobody writes that
        // for texts, so such data counts as unreadable.
        let len = usize::from(u16::from_be_bytes([*high, *low]));
        let data_set = rest.get(..5 + len).filter(|_| *high < 0x80)?;
        if !is_unwanted(*record, *number) {
            out.extend(data_set);
        }
        rest = &rest[5 + len..];
    }
    // Padding is all that may follow.
    rest.iter().all(|byte| *byte == 0).then_some(out)
}
