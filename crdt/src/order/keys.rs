//! The keys by which photos and chapters are sorted. A key is a run of bytes, and keys are compared as words in a dictionary. So there
//! is room between any two, and a move changes no other photo's key.
//!
//! A new key has four parts:
//!
//! ```text
//! the shortest bytes between its neighbours ‖ the writer's tag ‖ random bytes ‖ its number in the command
//! ```
//!
//! All but the last are the *stem*, which the photos of one command share. Two members who fill the same gap get different stems, so
//! their photos do not mix. By the tag a writer finds their earlier stem again, which does the same for a series of single moves.

use data_encoding::HEXLOWER;

use crate::album::Album;
use crate::id::{BlobHash, PublicKey};
use crate::limits::SORT_KEY_BYTES_MAX;
use crate::view::DatedFile;

pub(super) const CHAPTER_ID_DIGITS: usize = 12;
const TAG_BYTES: usize = 3;
/// A stem that is longer than this is not extended. Each extension may add a whole stem, while halving a gap adds one bit.
const EXTENDED_STEM_BYTES_MAX: usize = 128;

/// What writing a position needs besides the album.
#[derive(Debug, Clone, Copy)]
pub struct Pen {
    /// The writing device.
    pub device: PublicKey,
    /// Drawn anew for each command.
    pub random: [u8; 8],
    /// The author's clock, ms since 1970.
    pub at: u64,
}

/// A gap has been halved thousands of times, and a key in it would be too long.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("too many moves into this one place")]
pub struct NoRoom;

impl Pen {
    /// `count` rising keys between two others, in hex. `low` is empty, and `high` is `None`, where there is no neighbour.
    pub(super) fn keys_between(
        &self,
        low: &[u8],
        high: Option<&[u8]>,
        count: usize,
    ) -> Result<Vec<String>, NoRoom> {
        let mut stem = self.within_own_stem(low, high).or_else(|| between(low, high)).ok_or(NoRoom)?;
        stem.extend(self.tag());
        stem.extend(&self.random[..2]);

        let number_bytes = size_of::<u64>() - (count.saturating_sub(1) as u64).leading_zeros() as usize / 8;
        crate::fail_if(stem.len() + number_bytes > SORT_KEY_BYTES_MAX, NoRoom)?;

        let stem = HEXLOWER.encode(&stem);
        let key = |number: u64| {
            stem.clone() + &HEXLOWER.encode(&number.to_be_bytes()[size_of::<u64>() - number_bytes..])
        };
        Ok((0..count as u64).map(key).collect())
    }

    fn tag(&self) -> &[u8] {
        &self.device.0[..TAG_BYTES]
    }

    /// As [`between`], and beneath a stem of this writer that only one of the neighbours has.
    fn within_own_stem(&self, low: &[u8], high: Option<&[u8]>) -> Option<Vec<u8>> {
        let stem_length = |key: &[u8], other: &[u8]| {
            let tag_ends = key
                .windows(TAG_BYTES)
                .zip(TAG_BYTES..=EXTENDED_STEM_BYTES_MAX)
                .filter(|(bytes, _)| *bytes == self.tag());
            tag_ends.map(|(_, end)| end).find(|end| !other.starts_with(&key[..*end]))
        };

        if let Some(length) = stem_length(low, high.unwrap_or_default()) {
            let (stem, rest) = low.split_at(length);
            return Some([stem, &between(rest, None)?].concat());
        }
        let (stem, rest) = high?.split_at(stem_length(high?, low)?);
        Some([stem, &between(&[], Some(rest))?].concat())
    }
}

/// The shortest bytes that lie between two keys whatever follows them. `None` if `high` is not the greater one.
fn between(low: &[u8], mut high: Option<&[u8]>) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    loop {
        let floor = low.get(bytes.len()).map_or(-1, |byte| i16::from(*byte));
        let ceiling = match high {
            Some(high) => i16::from(*high.get(bytes.len())?),
            None => 256,
        };
        if ceiling < floor {
            return None;
        }
        if ceiling - floor >= 2 {
            bytes.push(floor.midpoint(ceiling) as u8);
            return Some(bytes);
        }

        // No byte fits between these two. It takes the lower one, and looks for room in the next byte.
        let byte = floor.max(0);
        bytes.push(byte as u8);
        high = high.filter(|_| byte == ceiling);
    }
}

/// The value of a note `position`, which is `CHAPTER/KEY`. One of the two may be empty.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Position<'a> {
    pub(crate) chapter: Option<&'a str>,
    pub(crate) key: Option<&'a str>,
}

impl<'a> Position<'a> {
    pub(crate) fn split(value: &'a str) -> Self {
        let (chapter, key) = value.split_once('/').unwrap_or_default();
        let if_given = |text: &'a str| (!text.is_empty()).then_some(text);
        Position { chapter: if_given(chapter), key: if_given(key) }
    }

    pub(crate) fn is_value(value: &str) -> bool {
        let Position { chapter, key } = Position::split(value);
        chapter.or(key).is_some() && chapter.is_none_or(is_chapter_id) && key.is_none_or(is_key)
    }

    /// `None` stands for a photo that is in no chapter and sorted by its date.
    pub(super) fn to_value(self) -> Option<String> {
        self.chapter.or(self.key)?;
        Some(format!("{}/{}", self.chapter.unwrap_or_default(), self.key.unwrap_or_default()))
    }

    /// The whole key of a moved photo. Its hash comes last, so that no two photos have the same key.
    pub(super) fn key_of(self, file: &BlobHash) -> Option<Vec<u8>> {
        let mut key = bytes_of(self.key?);
        key.extend(file.0);
        Some(key)
    }
}

/// The bytes of a key that [`is_key`] has passed.
pub(super) fn bytes_of(key: &str) -> Vec<u8> {
    HEXLOWER.decode(key.as_bytes()).unwrap_or_default()
}

fn is_hex(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

pub(crate) fn is_key(text: &str) -> bool {
    (2..=2 * SORT_KEY_BYTES_MAX).contains(&text.len()) && text.len().is_multiple_of(2) && is_hex(text)
}

pub(crate) fn is_chapter_id(text: &str) -> bool {
    text.len() == CHAPTER_ID_DIGITS && is_hex(text)
}

/// `YYYYMMDDHHMMSS`. Photos without a date come after all others.
fn time_key(photo: &DatedFile) -> [u8; 14] {
    let mut digits = [b'~'; 14];
    let mut number = u64::from(photo.day) * 1_000_000 + u64::from(photo.time_of_day);
    for digit in digits.iter_mut().rev().filter(|_| photo.day > 0) {
        *digit = b'0' + (number % 10) as u8;
        number /= 10;
    }
    digits
}

/// The key of a photo that nobody has moved: its time, the name under which it was added, and its hash. So renaming moves nothing.
pub(super) fn key_by_date(album: &Album, photo: &DatedFile) -> Vec<u8> {
    let first_entry = album.live.images.of_file(&album.graph, &photo.file).first().copied();
    let name = first_entry.map_or("", |entry| crate::live::image_keys(&album.graph, entry).name);

    let mut key = time_key(photo).to_vec();
    for run in name.as_bytes().chunk_by(|one, other| one.is_ascii_digit() == other.is_ascii_digit()) {
        if run[0].is_ascii_digit() {
            // With its length before each number, `scan 2` comes before `scan 10`. A name has at most 255 bytes.
            let digits = &run[run.iter().take_while(|digit| **digit == b'0').count()..];
            key.extend([b'0', digits.len() as u8]);
            key.extend(digits);
        } else {
            key.extend(run.to_ascii_lowercase());
        }
    }
    key.push(0);
    key.extend(photo.file.0);
    key
}

/// The key by which a photo is sorted, whether it was moved or not.
pub(super) fn key_now(album: &Album, photo: &DatedFile) -> Vec<u8> {
    album.position_of(&photo.file).key_of(&photo.file).unwrap_or_else(|| key_by_date(album, photo))
}

/// Whether [`key_by_date`] is less than a key. Mostly the time tells, and no name is read.
pub(super) fn is_before_by_date(album: &Album, photo: &DatedFile, key: &[u8]) -> bool {
    let time = time_key(photo);
    if key.starts_with(&time) { key_by_date(album, photo)[..] < *key } else { time[..] < *key }
}
