//! Gives an MP4 or MOV another turn, date or place, without touching its pictures or its sound.
//!
//! The turn and the times are numbers in the film's *index*, the box `moov`, and are overwritten where they stand. A place, and a date by
//! the camera's clock, need new notes in the index. It has no room to grow, since it finds the pictures by their positions in the file.
//! So it is blanked, and written anew behind them.

use std::io::{self, ErrorKind, Read, Seek};
use std::ops::Range;

use containers::boxes::{IsoBox, boxes, boxes_in, boxes_in_meta, find_box, find_in, make_box};
use containers::{Part, Pieces, Source as _};
use jiff::ZonedDateTime;
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

use super::film::{BUDGET, Dates, Fill, FilmChanges, FilmNotes};
use super::film_tracks::has_pictures_or_sound;

/// The code of a note's language that says "undetermined".
const NO_LANGUAGE: [u8; 2] = [0x55, 0xc4];
/// Most tracks whose headers are corrected.
const TRACKS_MAX: usize = 64;
/// Seconds from 1904, where the headers start to count, to 1970.
const SECONDS_UNTIL_1970: i64 = 2_082_844_800;

/// What a film is to say. The default changes nothing.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct FilmCorrections {
    /// Degrees by which it is turned further, clockwise.
    pub turn: u16,
    /// `YYYY-MM-DDTHH:MM:SS` by the camera's clock, or less if no more is known.
    pub taken: Option<String>,
    /// The zone of that clock, since the headers are in UTC. Without one they get the clock's time, as from a camera that knows no zone.
    pub zone: Option<TimeZone>,
    /// Latitude and longitude.
    pub place: Option<(f64, f64)>,
}

/// How a corrected film differs from the stored one.
pub struct CorrectedFilm {
    /// What is overwritten.
    pub changes: FilmChanges,
    /// If present, the film is cut at this position, and goes on with these bytes.
    pub new_end: Option<(u64, Vec<u8>)>,
}

impl FilmCorrections {
    /// With `notes`, the film also loses all that [`FilmChanges::find`] takes. It has to for a new date or place, since cameras
    /// repeat the old ones in many spots. Errors: `Unsupported` if its layout leaves no way to correct it.
    pub fn find(&self, film: impl Read + Seek, notes: Option<FilmNotes>) -> io::Result<CorrectedFilm> {
        let film = Pieces::of_file(film, BUDGET)?;
        let dates = if self.taken.is_some() { Dates::Dropped } else { Dates::Kept };
        let changes = notes.map(|notes| FilmChanges::sift(&film, notes, dates)).unwrap_or_default();

        let corrected = self.correct(&film, changes);
        film.finish()?;
        corrected.ok_or_else(|| ErrorKind::Unsupported.into())
    }

    fn correct(&self, film: &Pieces<'_>, mut changes: FilmChanges) -> Option<CorrectedFilm> {
        if *self == Self::default() {
            return Some(CorrectedFilm { changes, new_end: None });
        }

        let index = boxes_in(film, 0..film.size()).find(|part| part.kind == *b"moov" && part.is_whole)?;
        changes.overwrite(self.header_fills(film, index.body.clone())?);

        // A new date needs a new index even without a note, since readers would prefer the blanked old date to the headers.
        // The index of a film in fragments has to stay in front. Its date is then only that in its headers.
        let notes = self.notes();
        let is_in_fragments = find_in(film, index.body.clone(), b"mvex").is_some();
        let keeps_index = notes.is_empty() && self.taken.is_none();
        if keeps_index || (is_in_fragments && self.place.is_none()) {
            return Some(CorrectedFilm { changes, new_end: None });
        }

        let data = boxes_in(film, 0..film.size()).filter(|part| part.kind == *b"mdat").last()?;
        if is_in_fragments || !data.is_whole {
            return None;
        }

        let mut content = film.bytes_at(index.body.clone())?.into_owned();
        changes.apply_to(index.body.start, &mut content);
        changes.overwrite(fills_for_moved_index(&index, &data)?);
        Some(CorrectedFilm { changes, new_end: Some((data.body.end, index_with_notes(&content, &notes))) })
    }

    /// The new numbers for the headers of the film and its tracks (ISO/IEC 14496-12, §8.2.2, §8.3.2 and §8.4.2).
    fn header_fills(&self, film: &Pieces<'_>, index: Range<u64>) -> Option<Vec<Fill>> {
        let mut fills = self.time_fills(film, find_in(film, index.clone(), b"mvhd")?)?;

        let tracks = boxes_in(film, index).filter(|part| part.kind == *b"trak").take(TRACKS_MAX);
        for track in tracks.filter(|track| has_pictures_or_sound(film, track.body.clone())) {
            let header = find_in(film, track.body.clone(), b"tkhd")?;
            let media_header = find_in(film, find_in(film, track.body, b"mdia")?, b"mdhd")?;

            fills.extend(self.time_fills(film, header.clone())?);
            fills.extend(self.time_fills(film, media_header)?);
            fills.extend(self.turn_fills(film, header)?);
        }
        Some(fills)
    }

    /// Each header begins with the times of making and of the last change. They have 8 bytes from its version 1 on.
    fn time_fills(&self, film: &Pieces<'_>, header: Range<u64>) -> Option<Vec<Fill>> {
        if self.taken.is_none() {
            return Some(Vec::new());
        }

        // 0 means unknown.
        let since_1904 =
            self.time_for_headers().map_or(0, |time| time.timestamp().as_second() + SECONDS_UNTIL_1970);
        let seconds = (since_1904 as u32).cast_signed();

        let is_long = film.number_at(header.start, 1)? > 0;
        let numbers: &[i32] = if is_long { &[0, seconds, 0, seconds] } else { &[seconds, seconds] };
        fills_with(header.start + 4..header.end, numbers)
    }

    /// `None` if the headers cannot hold the date: it is rough, or after 2040, or before 1970, which readers mistake.
    fn time_for_headers(&self) -> Option<ZonedDateTime> {
        let clock: DateTime = self.taken.as_deref()?.parse().ok()?;
        let time = clock.to_zoned_datetime(self.zone.clone().unwrap_or(TimeZone::UTC)).ok()?;

        let held = 0..=i64::from(u32::MAX) - SECONDS_UNTIL_1970;
        held.contains(&time.timestamp().as_second()).then_some(time)
    }

    /// The date by the camera's clock, with its zone if the headers differ from it.
    fn date_note(&self) -> Option<String> {
        match self.time_for_headers().filter(|time| time.offset().seconds() != 0) {
            Some(time) => Some(time.strftime("%Y-%m-%dT%H:%M:%S%z").to_string()),
            None => self.taken.clone(),
        }
    }

    /// A track's header ends with a matrix of nine numbers, and then its width and height. All that matter here count in 65,536ths.
    fn turn_fills(&self, film: &Pieces<'_>, header: Range<u64>) -> Option<Vec<Fill>> {
        let start = header.end.checked_sub(44).filter(|start| *start >= header.start + 36)?;
        let number =
            |index: u64| Some(i64::from((film.number_at(start + 4 * index, 4)? as u32).cast_signed()));
        let (width, height) = (number(9)?, number(10)?);
        if self.turn == 0 || width == 0 {
            return Some(Vec::new());
        }

        // A pixel at (x, y) is shown at (a x + c y, b x + d y). A quarter turn takes (x, y) to (-y, x).
        let [mut a, mut b, mut c, mut d] = [number(0)?, number(1)?, number(3)?, number(4)?];
        for _ in 0..self.turn / 90 {
            [a, b, c, d] = [-b, a, -d, c];
        }

        // The turned picture is moved back to the corner.
        let shift = |of_x: i64, of_y: i64| ((-of_x * width).max(0) >> 16) + ((-of_y * height).max(0) >> 16);
        let matrix = [a, b, 0, c, d, 0, shift(a, c), shift(b, d)].map(|number| number as i32);
        fills_with(start..header.end, &matrix)
    }

    /// The boxes for `udta`, as QuickTime defines them and Android writes them.
    fn notes(&self) -> Vec<u8> {
        let place = self.place.map(|(latitude, longitude)| format!("{latitude:+09.5}{longitude:+010.5}/"));
        let texts = [(b"\xa9day", self.date_note()), (b"\xa9xyz", place)];

        let note = |(kind, text): (&[u8; 4], Option<String>)| {
            let text = text?;
            Some(make_box(
                kind,
                &[&(text.len() as u16).to_be_bytes()[..], &NO_LANGUAGE, text.as_bytes()].concat(),
            ))
        };
        texts.into_iter().filter_map(note).flatten().collect()
    }
}

/// Writes numbers of four bytes at the start of `room`. `None` if they do not fit.
fn fills_with(room: Range<u64>, numbers: &[i32]) -> Option<Vec<Fill>> {
    let starts = (room.start..).step_by(4);
    let fills = starts.zip(numbers).map(|(start, number)| (start..start + 4, number.to_be_bytes()));
    (room.start + 4 * numbers.len() as u64 <= room.end).then(|| fills.collect())
}

/// Blanks the old index. The box of the pictures may have said that it goes on to the end of the file, so it gets its length.
fn fills_for_moved_index(index: &Part, data: &Part) -> Option<Vec<Fill>> {
    let mut fills = vec![(index.start + 4..index.start + 8, *b"free"), (index.body.clone(), [0; 4])];

    let has_short_head = data.body.start - data.start == 8;
    if has_short_head {
        fills.push((
            data.start..data.start + 4,
            u32::try_from(data.body.end - data.start).ok()?.to_be_bytes(),
        ));
    }
    Some(fills)
}

/// The box `moov` with this content, and with these notes first in its one `udta`.
fn index_with_notes(content: &[u8], notes: &[u8]) -> Vec<u8> {
    let (mut others, mut all_notes) = (Vec::new(), notes.to_vec());
    for part in boxes(content) {
        match &part.kind {
            b"udta" => all_notes.extend(boxes(part.body).flat_map(without_blank_values)),
            _ => others.extend(without_blank_values(part)),
        }
    }
    make_box(b"moov", &[others, make_box(b"udta", &all_notes)].concat())
}

/// The box as it is, unless it is a list of values. Those that were blanked go now, or readers would prefer them to the new notes.
fn without_blank_values(part: IsoBox<'_>) -> Vec<u8> {
    if part.kind != *b"meta" {
        return make_box(&part.kind, part.body);
    }

    // A value follows 8 bytes that give its type and language.
    let is_blank = |value: &IsoBox<'_>| {
        let text = find_box(value.body, b"data").and_then(|data| data.get(8..));
        text.is_none_or(|text| text.iter().all(|byte| *byte == b' '))
    };

    let inner = boxes_in_meta(part.body);
    let mut content = part.body[..part.body.len() - inner.len()].to_vec();
    for list in boxes(inner) {
        let body = match &list.kind {
            b"ilst" => boxes(list.body)
                .filter(|value| !is_blank(value))
                .flat_map(|value| make_box(&value.kind, value.body))
                .collect(),
            _ => list.body.to_vec(),
        };
        content.extend(make_box(&list.kind, &body));
    }
    make_box(b"meta", &content)
}
