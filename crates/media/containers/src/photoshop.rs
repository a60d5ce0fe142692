//! Photoshop's metadata is a list of *resources*. IPTC (IIM 4.2), in one of them, is a list of *data sets*: short texts such as a
//! title or a city.
//!
//! ```text
//! resource   "8BIM" | number (2 bytes) | length of the name (1) | name | length of the data (4) | data
//! data set   0x1c | number of its record, a group of data sets (1) | its own number (1) | length (2) | value
//! ```

use std::ops::Range;

use crate::boxes::read_number;

/// The number of the resource with IPTC.
pub const IPTC: u16 = 0x0404;
/// That of the MD5 of IPTC. If it does not match, a program that knows no XMP has changed IPTC.
pub const IPTC_DIGEST: u16 = 0x0425;

/// A resource.
pub struct Resource {
    /// Whether it begins with `8BIM`. Other programs put resources with other letters in between.
    pub is_photoshops: bool,
    /// Says what it is.
    pub number: u16,
    /// Where its data is.
    pub data: Range<usize>,
}

/// The resources, up to the first that is cut off.
pub fn resources(bytes: &[u8]) -> impl Iterator<Item = Resource> {
    let mut start = 0;
    std::iter::from_fn(move || {
        let [signature @ .., high, low, name_len] = *bytes.get(start..)?.first_chunk::<7>()?;
        // The name with its length is padded to an even length, and so is the data.
        let data_start = start + 10 + (usize::from(name_len) + 1).next_multiple_of(2);
        let len = read_number(bytes, data_start - 4, 4)? as usize;
        let data = data_start..data_start.checked_add(len).filter(|end| *end <= bytes.len())?;
        start = data.end.next_multiple_of(2);
        Some(Resource { is_photoshops: signature == *b"8BIM", number: u16::from_be_bytes([high, low]), data })
    })
}

/// The data of the first resource with this number.
pub fn resource(bytes: &[u8], number: u16) -> Option<&[u8]> {
    resources(bytes).find(|it| it.number == number).map(|it| &bytes[it.data])
}

/// A data set of IPTC.
pub struct DataSet<'a> {
    /// Its record and its number.
    pub kind: [u8; 2],
    /// Its value.
    pub value: &'a [u8],
    /// All its bytes.
    pub bytes: &'a [u8],
    /// Whether its length has the form for more than 32,767 bytes, which nobody writes for a text.
    pub is_extended: bool,
}

/// The data sets, up to the first that cannot be read.
pub fn data_sets(mut rest: &[u8]) -> impl Iterator<Item = DataSet<'_>> {
    std::iter::from_fn(move || {
        let [0x1c, record, number, high, low, ..] = *rest else { return None };
        let (stated, is_extended) = (usize::from(u16::from_be_bytes([high & 0x7f, low])), high >= 0x80);
        // An extended one states how long its true length is.
        let (head_len, len) = match is_extended {
            true => (5 + stated, usize::try_from(read_number(rest, 5, stated)?).ok()?),
            false => (5, stated),
        };
        let bytes = rest.split_off(..head_len.checked_add(len)?)?;
        Some(DataSet { kind: [record, number], value: &bytes[head_len..], bytes, is_extended })
    })
}
