//! Gives a tag of any format the name that it has in a FLAC file (xiph.org, "Ogg Vorbis I format specification: comment field").

use symphonia::core::meta::{RawValue, StandardTag as Standard, Tag};

/// Beginnings of the names of tags that describe the song's sound or file, and so are wrong for a stem.
const NOT_FOR_STEMS: [&str; 8] =
    ["REPLAYGAIN_", "R128_", "ENCODER", "WAVEFORMAT", "ITUN", "ACOUSTID", "ACCURATERIP", "CUESHEET"];

/// ID3 frames that may hold several texts, such as two artists. symphonia gives them a meaning only if they hold one.
const ID3_LISTS: [(&str, &str); 6] = [
    ("TIT2", "TITLE"),
    ("TPE1", "ARTIST"),
    ("TALB", "ALBUM"),
    ("TPE2", "ALBUMARTIST"),
    ("TCON", "GENRE"),
    ("TCOM", "COMPOSER"),
];

/// Each text of a tag with its name; none if it is left out. With `has_flac_name` it comes from a FLAC or OGG file, and is kept
/// even if its meaning is not known.
pub(super) fn flac_comments(tag: &Tag, has_flac_name: bool) -> Vec<(String, String)> {
    let list_name = ID3_LISTS.iter().find(|(frame, _)| *frame == tag.raw.key);
    let (name, texts) = match (tag.std.as_ref().and_then(standard_comment), list_name, &tag.raw.value) {
        (Some((name, text)), ..) => (name.to_owned(), vec![text]),
        (None, Some((_, name)), RawValue::StringList(texts)) => ((*name).to_owned(), texts.to_vec()),
        (None, _, value) if has_flac_name => (tag.raw.key.to_ascii_uppercase(), vec![value.to_string()]),
        _ => return Vec::new(),
    };
    let is_name = !name.is_empty() && name.bytes().all(|byte| (b' '..=b'}').contains(&byte) && byte != b'=');
    let is_kept = is_name && !NOT_FOR_STEMS.iter().any(|start| name.starts_with(start));
    texts.into_iter().filter(|text| is_kept && !text.is_empty()).map(|text| (name.clone(), text)).collect()
}

fn standard_comment(tag: &Standard) -> Option<(&'static str, String)> {
    let (name, value): (_, &dyn ToString) = match tag {
        Standard::TrackTitle(text) => ("TITLE", text),
        Standard::Artist(text) => ("ARTIST", text),
        Standard::Album(text) => ("ALBUM", text),
        Standard::AlbumArtist(text) => ("ALBUMARTIST", text),
        Standard::TrackNumber(number) => ("TRACKNUMBER", number),
        Standard::TrackTotal(number) => ("TRACKTOTAL", number),
        Standard::DiscNumber(number) => ("DISCNUMBER", number),
        Standard::DiscTotal(number) => ("DISCTOTAL", number),
        Standard::RecordingDate(text) | Standard::ReleaseDate(text) => ("DATE", text),
        Standard::RecordingYear(year) | Standard::ReleaseYear(year) => ("DATE", year),
        Standard::Genre(text) => ("GENRE", text),
        Standard::Composer(text) => ("COMPOSER", text),
        Standard::Conductor(text) => ("CONDUCTOR", text),
        Standard::Lyricist(text) => ("LYRICIST", text),
        Standard::Performer(text) => ("PERFORMER", text),
        Standard::Remixer(text) => ("REMIXER", text),
        Standard::Comment(text) => ("COMMENT", text),
        Standard::Description(text) => ("DESCRIPTION", text),
        Standard::Lyrics(text) => ("LYRICS", text),
        Standard::Copyright(text) => ("COPYRIGHT", text),
        Standard::License(text) => ("LICENSE", text),
        Standard::Label(text) => ("LABEL", text),
        Standard::IdentIsrc(text) => ("ISRC", text),
        Standard::Grouping(text) => ("GROUPING", text),
        Standard::Bpm(number) => ("BPM", number),
        Standard::InitialKey(text) => ("KEY", text),
        _ => return None,
    };
    Some((name, value.to_string()))
}
