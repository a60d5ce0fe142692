//! The words in the index of an MP4 or MOV. Comments are left out: cameras and encoders keep their settings there.

use containers::boxes::{boxes, find_box_by_path};
use containers::quicktime::{self, keyed_value};

use super::{keywords, plain_text, wide_text};
use crate::Words;
use crate::limits::VALUES_MAX;
use crate::words::written_by_a_person;

pub(super) fn read(index: &[u8]) -> Words {
    let texts = |keys: &[&str], names: &[&[u8; 4]]| -> Vec<String> {
        quicktime::texts(index, keys, names).into_iter().map(plain_text).collect()
    };
    let first = |texts: Vec<String>| texts.iter().find_map(|text| written_by_a_person(text));
    let mut tags = keywords(&texts(&["keywords"], &[b"keyw", b"\xa9key"]).join(","), &[',', ';']);
    tags.extend(of_windows(index, b"WM/Category").map(wide_text).take(VALUES_MAX - tags.len()));
    // Windows writes 1, 25, 50, 75 and 99.
    let percent = of_windows(index, b"WM/SharedUserRating").find_map(<[u8]>::first).filter(|it| **it > 0);
    Words {
        caption: first(texts(&["description"], &[b"desc", b"\xa9des", b"dscp", b"ldes"])),
        title: first(texts(&["title", "displayname"], &[b"\xa9nam", b"titl"])),
        tags,
        rating: percent.map(|percent| f64::from(*percent) / 25.0 + 1.0),
        ..Words::default()
    }
}

/// When it was taken, as Apple's cameras write it: `2019-03-10T12:00:00+0800`.
pub(super) fn taken(index: &[u8]) -> Option<String> {
    keyed_value(index, b"com.apple.quicktime.creationdate").map(plain_text)
}

/// The values of a property in Windows' box `Xtra`. A property has the form of a box whose kind is the length of its name:
///
/// ```text
/// property   length (4 bytes) | length of the name (4) | name | number of values (4) | values
/// value      length (4) | type (2) | data, little-endian
/// ```
fn of_windows<'a>(index: &'a [u8], name: &[u8]) -> impl Iterator<Item = &'a [u8]> {
    let properties = boxes(find_box_by_path(index, &[b"udta", b"Xtra"]).unwrap_or_default());
    let mut named = properties.filter(|it| u32::from_be_bytes(it.kind) as usize == name.len());
    let mut rest = named.find_map(|it| it.body.strip_prefix(name)?.get(4..)).unwrap_or_default();
    std::iter::from_fn(move || {
        let len = u32::from_be_bytes(*rest.first_chunk()?) as usize;
        rest.split_off(..len)?.get(6..)
    })
}
