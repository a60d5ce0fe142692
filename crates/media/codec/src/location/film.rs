//! Keeps the listed parts of an MP4 or MOV, and overwrites all others. Cameras write their position into boxes of their own, into
//! tracks of data, into unused space and behind the last box, so no list of such spots would be complete.
//!
//! Nothing moves, so the tables of the tracks stay right. A box that is dropped becomes a `free` box full of zeros. The result is a
//! list of [`FilmChanges`], because a film may be too long for the memory.

use std::io::{self, Read, Seek};
use std::ops::Range;

use containers::boxes::{boxes_in, boxes_in_meta, find_in};
use containers::{Budget, Part, Pieces, Source, quicktime};

use super::film_tracks::{has_pictures_or_sound, played_ranges};

/// Boxes whose content is further boxes, each of which is judged by itself.
const HOLDERS: [&[u8; 4]; 8] = [b"moov", b"trak", b"mdia", b"minf", b"tref", b"udta", b"moof", b"traf"];
/// Boxes that say how to play the film (ISO/IEC 14496-12, and QuickTime's file format).
const PLAYED: [&[u8; 4]; 36] = [
    b"ftyp", b"styp", b"mvhd", b"iods", b"tkhd", b"tapt", b"load", b"edts", b"mdhd", b"hdlr", b"elng",
    b"vmhd", b"smhd", b"nmhd", b"gmhd", b"dinf", b"stbl", b"tmcd", b"vdep", b"auxl", b"fall", b"folw",
    b"trgr", b"mvex", b"sidx", b"mfra", b"mfhd", b"tfhd", b"tfdt", b"trun", b"sdtp", b"sbgp", b"sgpd",
    b"saiz", b"saio", b"senc",
];
/// The id of a `uuid` box which says that the film is a sphere (Google's Spherical Video, version 1).
const SPHERE_UUID: [u8; 16] = 0xffcc_8263_f855_4a93_8814_587a_0252_1fdd_u128.to_be_bytes();

/// Notes that every film keeps, by their four letters or by the last word of their key: how fast it plays.
const NEEDED_NOTES: [&[u8]; 2] = [b"fps", b"full-frame-rate-playback-intent"];
/// Notes with its date. The header has that too, in UTC.
const DATE_NOTES: [&[u8]; 3] = [b"\xa9day", b"date", b"creationdate"];
const ZONE_NOTE: &[u8] = b"utc_offset";
/// Notes about the camera and the author, and what ties the film to the still of its Live Photo.
const CAMERA_NOTES: [&[u8]; 18] = [
    b"\xa9mak", b"\xa9mod", b"\xa9swr", b"\xa9too", b"\xa9ART", b"cprt", b"\xa9cpy", b"make",
    b"manufacturer", b"model", b"software", b"encoder", b"version", b"author", b"artist", b"copyright",
    b"identifier", b"auto",
];
/// The words that people have given the film.
const WORD_NOTES: [&[u8]; 7] =
    [b"\xa9nam", b"\xa9des", b"desc", b"keyw", b"title", b"description", b"keywords"];

/// How deep boxes within boxes are followed. Deeper ones are dropped.
const DEPTH_MAX: u32 = 8;
/// Most changes of one film. Each gap between two chunks of pictures or sound may need one.
const CHANGES_MAX: usize = 1 << 22;
/// So many bytes are compared at a time.
const COMPARED_BYTES_MAX: u64 = 64 << 10;
/// Enough for ten hours with a fragment for each frame. The longest piece is a table of a track.
pub(super) const BUDGET: Budget = Budget {
    reads: 1 << 26,
    pieces: 1 << 24,
    bytes: u64::MAX,
    piece_bytes_min: 4 << 10,
    piece_bytes_max: 64 << 20,
};

/// Which notes a film keeps beside its pictures, its sound and its date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FilmNotes {
    /// For people outside the album. It also loses its time zone, which tells roughly where it was taken.
    None,
    /// Its camera, author and copyright.
    Camera,
    /// Those, and its title, description and keywords.
    Own,
}

/// What becomes of the notes that state a film's date.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Dates {
    Kept,
    Dropped,
}

/// Four bytes that are repeated over a range of the film.
pub(super) type Fill = (Range<u64>, [u8; 4]);

/// What to overwrite in a film. The ranges are in order, and do not overlap.
#[derive(Default)]
pub struct FilmChanges {
    fills: Vec<Fill>,
    /// The part that had to stay although it may tell the location.
    pub unread: Option<&'static str>,
}

impl FilmChanges {
    /// Finds what is not listed in an MP4 or MOV.
    pub fn find(film: impl Read + Seek, notes: FilmNotes) -> io::Result<FilmChanges> {
        let film = Pieces::of_file(film, BUDGET)?;
        let changes = Self::sift(&film, notes, Dates::Kept);
        film.finish()?;
        Ok(changes)
    }

    pub(super) fn sift(film: &Pieces<'_>, notes: FilmNotes, dates: Dates) -> FilmChanges {
        let index = find_in(film, 0..film.size(), b"moov");
        let played = index.and_then(|index| played_ranges(film, index));

        let mut sifter = Sifter { film, notes, dates, played: played.as_deref(), fills: Vec::new() };
        sifter.sift(0..film.size(), 0);
        let fills = sifter.fills;

        let is_complete = played.is_some() && fills.len() < CHANGES_MAX && !film.is_over_budget();
        FilmChanges { fills, unread: (!is_complete).then_some("the tracks of this video") }
    }

    /// Adds changes, and drops the earlier ones that begin within them. The new ones do not overlap each other.
    pub(super) fn overwrite(&mut self, more: Vec<Fill>) {
        self.fills.retain(|(old, _)| !more.iter().any(|(new, _)| new.contains(&old.start)));
        self.fills.extend(more);
        self.fills.sort_by_key(|(range, _)| range.start);
    }

    /// Whether the film stays as it is.
    pub fn is_empty(&self) -> bool {
        self.fills.is_empty()
    }

    /// Reads the changed film. `film` is the original, from its first byte on.
    pub fn apply<R: Read>(&self, film: R) -> impl Read {
        ChangedFilm { film, position: 0, changes: self }
    }

    /// Changes the piece of the film that begins at `start`.
    pub fn apply_to(&self, start: u64, piece: &mut [u8]) {
        let end = start + piece.len() as u64;
        let first = self.fills.partition_point(|(range, _)| range.end <= start);

        for (range, pattern) in self.fills[first..].iter().take_while(|(range, _)| range.start < end) {
            for position in range.start.max(start)..range.end.min(end) {
                piece[(position - start) as usize] = pattern[((position - range.start) % 4) as usize];
            }
        }
    }
}

struct Sifter<'a, 'file> {
    film: &'a Pieces<'file>,
    notes: FilmNotes,
    dates: Dates,
    /// Where the pictures and the sound are, in order. `None` if that is unknown, and so all media data has to stay.
    played: Option<&'a [Range<u64>]>,
    fills: Vec<Fill>,
}

impl Sifter<'_, '_> {
    /// Judges each box in a range of the film.
    fn sift(&mut self, range: Range<u64>, depth: u32) {
        let mut end = range.start;

        for part in boxes_in(self.film, range.clone()) {
            end = part.body.end;
            let is_sphere = || self.film.up_to(part.body.start, 16).is_some_and(|id| *id == SPHERE_UUID);

            match &part.kind {
                b"mdat" if depth == 0 => self.keep_only_played(part.body),
                b"trak" if !has_pictures_or_sound(self.film, part.body.clone()) => self.drop_box(&part),
                kind if HOLDERS.contains(&kind) && depth < DEPTH_MAX => self.sift(part.body, depth + 1),
                b"meta" => self.sift_notes(&part),
                b"uuid" if is_sphere() => {}
                kind if PLAYED.contains(&kind) || self.keeps_note(kind, &part) => {}
                _ => self.drop_box(&part),
            }
        }

        // What follows the last box becomes one too, if it has room for a head.
        if range.end.saturating_sub(end) >= 8 {
            self.drop_box(&Part { kind: [0; 4], start: end, body: end + 8..range.end, is_whole: false });
        } else {
            self.fill(end..range.end, [0; 4]);
        }
    }

    /// The samples of the dropped tracks lie between the others, and so do the logs of some dashboard cameras.
    fn keep_only_played(&mut self, data: Range<u64>) {
        let Some(played) = self.played else { return };
        let first = played.partition_point(|range| range.end <= data.start);

        let mut gap_start = data.start;
        for range in played[first..].iter().take_while(|range| range.start < data.end) {
            self.fill(gap_start..range.start, [0; 4]);
            gap_start = range.end;
        }
        self.fill(gap_start..data.end, [0; 4]);
    }

    /// Judges each note in a `meta` box. One list has the keys. Another has the values, each in a box that is named by the number of
    /// its key, or else by four letters.
    fn sift_notes(&mut self, meta: &Part) {
        let film = self.film;
        let content = film.bytes_at(meta.body.clone()).unwrap_or_default();
        let inner = boxes_in_meta(&content);
        let inner_range = meta.body.end - inner.len() as u64..meta.body.end;
        if find_in(film, inner_range.clone(), b"ilst").is_none() {
            return self.drop_box(meta);
        }

        let keys: Vec<&[u8]> = quicktime::keys(inner).collect();
        for part in boxes_in(film, inner_range) {
            match &part.kind {
                b"hdlr" | b"keys" => {}
                b"ilst" => boxes_in(film, part.body).for_each(|value| self.sift_value(&value, &keys)),
                _ => self.drop_box(&part),
            }
        }
    }

    fn sift_value(&mut self, value: &Part, keys: &[&[u8]]) {
        // The numbers of keys count from 1.
        let number = u32::from_be_bytes(value.kind) as usize;
        let key = number.checked_sub(1).and_then(|index| keys.get(index));
        let Some(key) = key else {
            if !self.keeps_note(&value.kind, value) {
                self.drop_box(value);
            }
            return;
        };

        let last_word = key.rsplit(|byte| *byte == b'.').next().unwrap_or(key);
        let is_kept = self.keeps_note(last_word, value) && super::find(key, b"location").is_none();

        // QuickTime allows no `free` box among values with keys. So the first 16 bytes stay: the head of the data, and its format.
        if !is_kept {
            self.fill(value.body.start + 16..value.body.end, *b"    ");
        }
    }

    fn keeps_note(&self, name: &[u8], note: &Part) -> bool {
        let is_for_others = self.notes == FilmNotes::None;
        if self.dates == Dates::Dropped && (DATE_NOTES.contains(&name) || name == ZONE_NOTE) {
            return false;
        }
        if DATE_NOTES.contains(&name) {
            return !(is_for_others && self.has_zone(note));
        }

        NEEDED_NOTES.contains(&name)
            || (!is_for_others && (name == ZONE_NOTE || CAMERA_NOTES.contains(&name)))
            || (self.notes == FilmNotes::Own && WORD_NOTES.contains(&name))
    }

    /// Whether a sign follows the time of a date, as in `2021-09-01T15:50:00+0545`.
    fn has_zone(&self, date: &Part) -> bool {
        self.film.bytes_at(date.body.clone()).is_none_or(|text| {
            let mut from_minutes = text.iter().skip_while(|byte| **byte != b':');
            from_minutes.any(|byte| matches!(byte, b'+' | b'-'))
        })
    }

    fn drop_box(&mut self, part: &Part) {
        // Data behind the last box looks like a box that is too long. The length 0 means that it goes on to the end.
        if !part.is_whole {
            self.fill(part.start..part.start + 4, [0; 4]);
        }
        if !matches!(&part.kind, b"wide" | b"skip") {
            self.fill(part.start + 4..part.start + 8, *b"free");
        }

        let content_start = if part.is_whole { part.body.start } else { part.start + 8 };
        self.fill(content_start..part.body.end, [0; 4]);
    }

    /// Notes a change, unless the film has these bytes already.
    fn fill(&mut self, range: Range<u64>, pattern: [u8; 4]) {
        let differs_at = |start: u64| {
            let piece = self.film.bytes_at(start..range.end.min(start + COMPARED_BYTES_MAX));
            piece.is_none_or(|piece| piece.iter().zip(pattern.iter().cycle()).any(|(old, new)| old != new))
        };

        let differs = range.clone().step_by(COMPARED_BYTES_MAX as usize).any(differs_at);
        if differs && self.fills.len() < CHANGES_MAX {
            self.fills.push((range, pattern));
        }
    }
}

struct ChangedFilm<'a, R> {
    film: R,
    position: u64,
    changes: &'a FilmChanges,
}

impl<R: Read> Read for ChangedFilm<'_, R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let len = self.film.read(out)?;
        self.changes.apply_to(self.position, &mut out[..len]);
        self.position += len as u64;
        Ok(len)
    }
}
