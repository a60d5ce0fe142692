//! Reads caption and keywords from IPTC's older format (IIM 4.2), which programs wrote before XMP and still write beside it.

use containers::photoshop::data_sets;
use encoding_rs::Encoding;
use md5::{Digest, Md5};

use crate::limits::VALUES_MAX;
use crate::words::written_by_a_person;
use crate::{Words, decode_text};

/// A keyword has at most 64 bytes, so a longer one of XMP stands here cut, perhaps at the start of a character.
const CUT_KEYWORD_BYTES_MIN: usize = 61;

// Record and number of a data set.
const CHARACTER_SET: [u8; 2] = [1, 90];
const OBJECT_NAME: [u8; 2] = [2, 5];
const KEYWORD: [u8; 2] = [2, 25];
const HEADLINE: [u8; 2] = [2, 105];
const CAPTION: [u8; 2] = [2, 120];

pub(crate) fn read(bytes: &[u8]) -> Words {
    let values = |wanted| data_sets(bytes).filter(move |set| set.kind == wanted).map(|set| set.value);
    let encoding = values(CHARACTER_SET).next().and_then(stated_encoding);
    let text = |value: &[u8]| match encoding {
        Some(encoding) => encoding.decode(value).0.into_owned(),
        None => decode_text(value).into_owned(),
    };
    let first = |wanted| values(wanted).find_map(|value| written_by_a_person(&text(value)));
    Words {
        caption: first(CAPTION),
        title: first(OBJECT_NAME).or_else(|| first(HEADLINE)),
        tags: values(KEYWORD).take(VALUES_MAX).map(text).collect(),
        ..Words::default()
    }
}

/// The character set is named by escape sequences of ISO 2022.
fn stated_encoding(escapes: &[u8]) -> Option<&'static Encoding> {
    escapes.split(|byte| *byte == 0x1b).find_map(|escape| match escape {
        [b'%', b'G', ..] | [b'%', b'/', b'G'..=b'I', ..] => Some(encoding_rs::UTF_8),
        [b'-' | b'.' | b'/', set, ..] => match set {
            b'A' => Some(encoding_rs::WINDOWS_1252),
            b'B' => Some(encoding_rs::ISO_8859_2),
            b'C' => Some(encoding_rs::ISO_8859_3),
            b'D' => Some(encoding_rs::ISO_8859_4),
            b'F' => Some(encoding_rs::ISO_8859_7),
            b'G' => Some(encoding_rs::ISO_8859_6),
            b'H' => Some(encoding_rs::ISO_8859_8),
            b'L' => Some(encoding_rs::ISO_8859_5),
            b'M' => Some(encoding_rs::WINDOWS_1254),
            b'b' => Some(encoding_rs::ISO_8859_15),
            _ => None,
        },
        _ => None,
    })
}

/// Leaves out the texts that are only the beginning of those in XMP.
pub(crate) fn without_cut_copies(mut iptc: Words, xmp: &Words) -> Words {
    let is_cut = |text: &str, wholes: &[String]| {
        text.len() >= CUT_KEYWORD_BYTES_MIN
            && wholes.iter().any(|whole| whole.starts_with(text.trim_end_matches('\u{fffd}')))
    };
    iptc.tags.retain(|tag| !is_cut(tag, &xmp.tags));
    iptc.caption.take_if(|caption| is_cut(caption, xmp.caption.as_slice()));
    iptc.title.take_if(|title| is_cut(title, xmp.title.as_slice()));
    iptc
}

/// Whether a program that knows no XMP has changed IPTC since its digest was stored. That is the rule of the Metadata Working
/// Group. The digest may or may not count the padding.
pub(crate) fn is_newer_than_xmp(sets: &[u8], digest: &[u8]) -> bool {
    let len: usize = data_sets(sets).map(|set| set.bytes.len()).sum();
    [sets, &sets[..len]].iter().all(|bytes| Md5::digest(bytes)[..] != *digest)
}
