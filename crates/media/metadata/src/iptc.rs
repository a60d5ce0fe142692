//! Reads and writes IPTC's older format (IIM 4.2), which programs wrote before XMP and still write beside it.

use containers::photoshop::data_sets;
use encoding_rs::Encoding;
use md5::{Digest, Md5};

use crate::limits::VALUES_MAX;
use crate::rewrite::ForOthers;
use crate::words::written_by_a_person;
use crate::{Credits, Words, decode_text};

/// A keyword has at most 64 bytes, so a longer one of XMP stands here cut, perhaps at the start of a character.
const CUT_KEYWORD_BYTES_MIN: usize = 61;

/// The most bytes of a caption.
const CAPTION_BYTES_MAX: usize = 2000;
/// That of the format, as each record states it.
const VERSION: [u8; 2] = [0, 4];
const UTF_8_ESCAPE: &[u8] = b"\x1b%G";

// Record and number of a data set.
const ENVELOPE_VERSION: [u8; 2] = [1, 0];
const CHARACTER_SET: [u8; 2] = [1, 90];
const RECORD_VERSION: [u8; 2] = [2, 0];
const OBJECT_NAME: [u8; 2] = [2, 5];
const KEYWORD: [u8; 2] = [2, 25];
const DAY_TAKEN: [u8; 2] = [2, 55];
const TIME_TAKEN: [u8; 2] = [2, 60];
const BY_LINE: [u8; 2] = [2, 80];
const HEADLINE: [u8; 2] = [2, 105];
const COPYRIGHT_NOTICE: [u8; 2] = [2, 116];
const CAPTION: [u8; 2] = [2, 120];

pub(crate) fn read(bytes: &[u8]) -> Words {
    let first = |wanted| texts(bytes, wanted).find_map(|text| written_by_a_person(&text));
    Words {
        caption: first(CAPTION),
        title: first(OBJECT_NAME).or_else(|| first(HEADLINE)),
        tags: texts(bytes, KEYWORD).take(VALUES_MAX).collect(),
        ..Words::default()
    }
}

pub(crate) fn read_credits(bytes: &[u8]) -> Credits {
    Credits::new(texts(bytes, BY_LINE).take(VALUES_MAX), texts(bytes, COPYRIGHT_NOTICE).next().as_deref())
}

/// The texts of all data sets of one kind.
fn texts(bytes: &[u8], wanted: [u8; 2]) -> impl Iterator<Item = String> {
    let values = |wanted| data_sets(bytes).filter(move |set| set.kind == wanted).map(|set| set.value);
    let encoding = values(CHARACTER_SET).next().and_then(stated_encoding);

    values(wanted).map(move |value| match encoding {
        Some(encoding) => encoding.decode(value).0.into_owned(),
        None => decode_text(value).into_owned(),
    })
}

/// The data sets inside a picture for others, in the order of their numbers. `None` if it says nothing.
///
/// The format allows a name only 32 bytes, and a copyright 128. Readers take longer ones, and a cut name would be a wrong one.
pub(crate) fn write_for_others(ForOthers { origin, caption, credits, .. }: &ForOthers) -> Option<Vec<u8>> {
    let date = origin.date_digits();
    let mut texts: Vec<([u8; 2], &str)> = Vec::new();
    // The format has no way to say a decade.
    if let Some((day, time)) = date.split_at_checked("19740817".len()).filter(|(day, _)| *day != "00000000") {
        texts.extend([(DAY_TAKEN, day), (TIME_TAKEN, time)].into_iter().filter(|(_, text)| !text.is_empty()));
    }
    texts.extend(credits.creators.iter().map(|name| (BY_LINE, name.as_str())));
    texts.extend(credits.rights.as_deref().map(|rights| (COPYRIGHT_NOTICE, rights)));
    texts.extend(
        caption.as_deref().map(|text| (CAPTION, &text[..text.floor_char_boundary(CAPTION_BYTES_MAX)])),
    );
    if texts.is_empty() {
        return None;
    }

    let heads =
        [(ENVELOPE_VERSION, &VERSION[..]), (CHARACTER_SET, UTF_8_ESCAPE), (RECORD_VERSION, &VERSION[..])];
    let sets = heads.into_iter().chain(texts.into_iter().map(|(kind, text)| (kind, text.as_bytes())));

    let mut bytes = Vec::new();
    for (kind, value) in sets {
        let length = i16::try_from(value.len()).ok()?.to_be_bytes();
        bytes.extend([&[0x1c][..], &kind, &length, value].concat());
    }
    Some(bytes)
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
