//! Reads caption and keywords from IPTC's older format (IIM 4.2), which programs wrote before XMP and still write beside it.

use encoding_rs::Encoding;

use crate::limits::VALUES_MAX;
use crate::words::written_by_a_person;
use crate::{Words, decode_text};

/// A keyword has at most 64 bytes, so a longer one of XMP stands here cut, perhaps at the start of a character.
pub(crate) const CUT_KEYWORD_BYTES_MIN: usize = 61;

// Record and number of a data set.
const CHARACTER_SET: [u8; 2] = [1, 90];
const OBJECT_NAME: [u8; 2] = [2, 5];
const KEYWORD: [u8; 2] = [2, 25];
const HEADLINE: [u8; 2] = [2, 105];
const CAPTION: [u8; 2] = [2, 120];

pub(crate) fn read(bytes: &[u8]) -> Words {
    let values = |wanted| data_sets(bytes).filter(move |(kind, _)| *kind == wanted).map(|(_, value)| value);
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

/// Each is the byte 0x1c, record, number, length and value. A length with its first bit set says how long the true length is.
fn data_sets(mut rest: &[u8]) -> impl Iterator<Item = ([u8; 2], &[u8])> {
    std::iter::from_fn(move || {
        let [0x1c, record, number, high, low, after_head @ ..] = rest else { return None };
        let (mut len, mut after_head) = (usize::from(u16::from_be_bytes([high & 0x7f, *low])), after_head);
        if high & 0x80 != 0 {
            let digits;
            (digits, after_head) = after_head.split_at_checked(len)?;
            len = digits.iter().fold(0, |len, digit| len << 8 | usize::from(*digit));
        }
        let value;
        (value, rest) = after_head.split_at_checked(len)?;
        Some(([*record, *number], value))
    })
}

/// Finds IPTC among Photoshop's image resources. Each is a signature, a number, a name and a value, the last two of even length.
pub(crate) fn in_resources(mut rest: &[u8]) -> Option<&[u8]> {
    const IPTC: [u8; 2] = [4, 4];
    loop {
        let name_len = usize::from(*rest.get(6)?);
        let (len, after_len) = rest.get(6 + (name_len + 1).next_multiple_of(2)..)?.split_first_chunk()?;
        let value = after_len.get(..u32::from_be_bytes(*len) as usize)?;
        if rest[4..6] == IPTC {
            return Some(value);
        }
        rest = after_len.get(value.len().next_multiple_of(2)..)?;
    }
}
