//! The values in the *index* of a film, the content of its box `moov`. They stand in three ways:
//!
//! | where | named by | written by |
//! |---|---|---|
//! | `meta/ilst` | the number of a key in `meta/keys` | phones, Apple's programs |
//! | `meta/ilst` | four letters | iTunes, Windows, ffmpeg in an MP4 |
//! | `udta` | four letters | cameras, ffmpeg in a MOV |

use crate::boxes::{boxes, boxes_in_meta, find_box, find_box_by_path};

/// The boxes within `meta`, in both positions that it has.
fn metadata(index: &[u8]) -> impl Iterator<Item = &[u8]> {
    [find_box(index, b"meta"), find_box_by_path(index, &[b"udta", b"meta"])]
        .into_iter()
        .flatten()
        .map(boxes_in_meta)
}

/// The keys among the boxes within `meta`. Their numbers count from 1.
pub fn keys(metadata: &[u8]) -> impl Iterator<Item = &[u8]> {
    // They follow 8 bytes of version, flags and count.
    boxes(find_box(metadata, b"keys").and_then(|keys| keys.get(8..)).unwrap_or_default()).map(|key| key.body)
}

/// A value follows 8 bytes that give its type and language.
fn listed<'a>(metadata: &'a [u8], name: &[u8; 4]) -> Option<&'a [u8]> {
    find_box_by_path(metadata, &[b"ilst", name, b"data"])?.get(8..)
}

/// The value for a key, such as `com.apple.quicktime.make`.
pub fn keyed_value<'a>(index: &'a [u8], key: &[u8]) -> Option<&'a [u8]> {
    metadata(index).find_map(|metadata| {
        let number = u32::try_from(1 + keys(metadata).position(|found| found == key)?).ok()?;
        listed(metadata, &number.to_be_bytes())
    })
}

/// The values for these keys, with Apple's prefix and without, as ffmpeg writes them. Then the texts with these names.
pub fn texts<'a>(index: &'a [u8], keys: &[&str], names: &[&[u8; 4]]) -> Vec<&'a [u8]> {
    let keys = keys.iter().flat_map(|key| [format!("com.apple.quicktime.{key}"), (*key).to_owned()]);
    let keyed = keys.filter_map(|key| keyed_value(index, key.as_bytes()));
    keyed.chain(names.iter().filter_map(|name| named_text(index, name))).collect()
}

/// The text that four letters name.
pub fn named_text<'a>(index: &'a [u8], name: &[u8; 4]) -> Option<&'a [u8]> {
    let in_user_data = || match (name, find_box_by_path(index, &[b"udta", name])?) {
        (_, body @ [0, _, _, _, b'd', b'a', b't', b'a', ..]) => find_box(body, b"data")?.get(8..),
        // Length and language; the text in other languages may follow. Some cameras state a wrong length.
        ([0xa9, ..], [high, low, _, _, text @ ..]) => {
            let stated = text.get(..usize::from(u16::from_be_bytes([*high, *low])));
            Some(stated.filter(|text| !text.is_empty()).unwrap_or(text))
        }
        // 3GPP's version, flags and language.
        (_, body) => body.get(6..),
    };
    in_user_data().or_else(|| metadata(index).find_map(|metadata| listed(metadata, name)))
}
