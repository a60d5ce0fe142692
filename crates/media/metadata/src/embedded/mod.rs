//! Reads the words inside a photo or film, and decides between the formats in which it has them.

mod exif;
mod film;

use containers::quicktime;
use std::io::{Read, Seek};

use containers::blocks::{Block, Container, Reach};
use containers::tiff::Tiff;
use containers::{Budget, Pieces, Source, UnpackError, photoshop};

pub(crate) use self::exif::KEYWORDS as WINDOWS_KEYWORDS;
use crate::limits::VALUES_MAX;
use crate::{Orientation, Unreadable, Words, decode_text, iptc, read_xmp};

/// What a photo or film says of itself.
#[derive(Debug, Default)]
pub struct Embedded {
    /// The first counts: XMP, IPTC, then EXIF or a film's index. IPTC that is newer than XMP comes before it.
    pub words: Words,
    /// How its pixels are stored. `None` for a kind of file that says so in another way than by EXIF.
    pub orientation: Option<Orientation>,
    /// The time zone of the camera's clock, as EXIF has it: `+02:00`.
    pub zone: Option<String>,
    /// When it was taken, if the file states that with a time zone: `2019-03-10T12:00:00+08:00`.
    pub taken_with_zone: Option<String>,
    /// Its date in XMP or in a film's notes, if that is no longer than `1965-07`, and so may be only a month, a year or a decade.
    pub short_date: Option<String>,
    /// Why a part was left out.
    pub unreadable: Option<Unreadable>,
}

/// Reads the words inside a file. A file of an unknown kind has none.
pub fn read_embedded(file: impl Read + Seek) -> Embedded {
    Pieces::of_file(file, Budget::METADATA).map(|file| read_pieces(&file)).unwrap_or_default()
}

/// A date of ISO 8601 in the form `2019-03-10T12:00:00+08:00`, if it has the zone of a clock. One in UTC has only been converted.
pub fn with_zone_of_clock(text: &str) -> Option<String> {
    let offset = jiff::fmt::temporal::Pieces::parse(text).ok()?.to_numeric_offset();
    let offset = offset.filter(|_| !text.ends_with('Z'))?;
    let time: jiff::Timestamp = text.parse().ok()?;
    Some(format!("{:.0}", time.display_with_offset(offset)))
}

pub(crate) fn film_has_keywords(index: &[u8]) -> bool {
    !film::read(index).tags.is_empty()
}

pub(crate) fn read_pieces(file: &Pieces<'_>) -> Embedded {
    let Some(container) = Container::of(file) else { return Embedded::default() };
    let mut found = Found::default();
    let searched = container.blocks(file, Reach::Whole, |block, content| _ = found.add(block, content));
    let left_out = match (searched, file.is_over_budget()) {
        (Err(UnpackError::TooLarge), _) | (_, true) => Some(Unreadable::TooLarge("metadata")),
        (Err(UnpackError::Damaged), _) => Some(Unreadable::Damaged("metadata")),
        (Ok(()), false) => None,
    };
    Embedded {
        orientation: match container {
            Container::JpegXl => None,
            Container::Boxes => found.orientation,
            _ => Some(found.orientation.unwrap_or_default()),
        },
        unreadable: found.xmp_error.take().filter(|_| found.xmp.is_none()).or(left_out),
        zone: found.zone.take(),
        taken_with_zone: found.taken_with_zone.take(),
        short_date: found.short_date.take(),
        words: found.into_words(),
    }
}

/// What the blocks of a file have said so far.
#[derive(Default)]
struct Found {
    /// Of the first packet that has words. The others are those of gain maps and the like.
    xmp: Option<Words>,
    xmp_error: Option<Unreadable>,
    more_xmp: Option<Words>,
    short_date: Option<String>,
    iptc: Option<Vec<u8>>,
    resources: Vec<u8>,
    /// Of the first EXIF.
    orientation: Option<Orientation>,
    zone: Option<String>,
    taken_with_zone: Option<String>,
    exif: Words,
    film: Option<Words>,
}

impl Found {
    fn add(&mut self, block: Block, content: &dyn Source) -> Option<()> {
        match block {
            Block::Exif if self.orientation.is_none() => {
                let exif = Tiff::with_any_header(content)?;
                self.orientation = Orientation::new(exif.orientation().into());
                (self.exif, self.zone) = (exif::read(exif), exif::zone(exif));
                self.note_date(exif::taken(exif).zip(self.zone.clone()).map(|(taken, zone)| taken + &zone));
            }
            Block::FilmIndex if self.film.is_none() => {
                let index = content.whole()?;
                self.film = Some(film::read(&index));
                self.note_date(film::taken(&index));
                self.note_short_date(quicktime::named_text(&index, b"\xa9day").map(plain_text));
            }
            Block::Xmp if self.xmp.is_none() => match read_xmp(&content.whole()?) {
                Ok(mut said) => {
                    self.note_date(said.taken.take());
                    self.xmp = only_words(said);
                }
                Err(error) => self.xmp_error = Some(error),
            },
            Block::MoreXmp if self.more_xmp.is_none() => {
                self.more_xmp = only_words(read_xmp(&content.whole()?).ok()?)
            }
            Block::Iptc => self.iptc = Some(content.whole()?.into_owned()),
            Block::Resources => self.resources.extend_from_slice(&content.whole()?),
            _ => {}
        }
        Some(())
    }

    /// Keeps the first date that has the zone of a clock.
    fn note_short_date(&mut self, text: Option<String>) {
        if self.short_date.is_none() {
            self.short_date = text.filter(|text| text.len() <= "1965-07".len());
        }
    }

    fn note_date(&mut self, text: Option<String>) {
        self.note_short_date(text.clone());
        if self.taken_with_zone.is_none() {
            self.taken_with_zone = text.as_deref().and_then(with_zone_of_clock);
        }
    }

    fn into_words(self) -> Words {
        let xmp = self.xmp.unwrap_or_default().or(self.more_xmp.unwrap_or_default());
        let resource = |number| photoshop::resource(&self.resources, number);
        let sets = self.iptc.as_deref().or_else(|| resource(photoshop::IPTC)).unwrap_or_default();
        let iptc = iptc::without_cut_copies(iptc::read(sets), &xmp);
        let is_iptc_newer =
            resource(photoshop::IPTC_DIGEST).is_some_and(|digest| iptc::is_newer_than_xmp(sets, digest));
        let written = if is_iptc_newer { iptc.or(xmp) } else { xmp.or(iptc) };
        written.or(self.exif).or(self.film.unwrap_or_default())
    }
}

/// `None` if there are none. Date, place and orientation are those of the picture as its decoder reads it.
fn only_words(said: Words) -> Option<Words> {
    let Words { caption, title, tags, has_cleared_tags, people, size, rating, .. } = said;
    Some(Words { caption, title, tags, has_cleared_tags, people, size, rating, ..Words::default() })
        .filter(|words| *words != Words::default())
}

/// A text up to its first 0. What follows is padding, or the rest of an older text.
pub(crate) fn plain_text(bytes: &[u8]) -> String {
    match bytes {
        [0xfe, 0xff, ..] | [0xff, 0xfe, ..] => wide_text(bytes),
        _ => decode_text(bytes.split(|byte| *byte == 0).next().unwrap_or_default()).into_owned(),
    }
}

/// The same for UTF-16, which is little-endian unless it has a byte order mark.
pub(crate) fn wide_text(bytes: &[u8]) -> String {
    let (text, ..) = encoding_rs::UTF_16LE.decode(&bytes[..bytes.len() & !1]);
    text.split('\0').next().unwrap_or_default().to_owned()
}

fn keywords(list: &str, separators: &[char]) -> Vec<String> {
    list.split(separators)
        .map(str::trim)
        .filter(|it| !it.is_empty())
        .take(VALUES_MAX)
        .map(str::to_owned)
        .collect()
}
