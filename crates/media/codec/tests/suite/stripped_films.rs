//! A stripped film has only its listed parts, wherever a camera has put its position.

use std::io::{Cursor, Read as _};

use codec::{FilmChanges, FilmCorrections, FilmNotes, probe_undecoded};
use containers::boxes::{find_box, make_box};
use jiff::tz::{Offset, TimeZone};

use crate::common::sample;

const PLACE: &[u8] = b"46.9481N";
/// Where the content of `mdat` begins in [`film`].
const DATA_START: u32 = 20;

fn has(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

fn table(kind: &[u8; 4], numbers: &[u32]) -> Vec<u8> {
    let numbers: Vec<u8> = [&[0], numbers].concat().iter().flat_map(|number| number.to_be_bytes()).collect();
    make_box(kind, &numbers)
}

/// A track of one chunk, which begins so many bytes into `mdat`. `sizes` is the content of `stsz`.
fn track(kind: &[u8; 4], start: u32, sample_count: u32, sizes: &[u32]) -> Vec<u8> {
    // One channel of 16 bits.
    let sound = make_box(b"sowt", &[&[0; 16][..], &[0, 1, 0, 16], &[0; 8]].concat());
    let tables = [
        make_box(b"stsd", &[&[0, 0, 0, 0, 0, 0, 0, 1][..], &sound].concat()),
        table(b"stsc", &[1, 1, sample_count, 1]),
        table(b"stsz", sizes),
        table(b"stco", &[1, DATA_START + start]),
    ];

    let handler = make_box(b"hdlr", &[&[0; 8][..], kind, &[0; 12]].concat());
    let media = [handler, make_box(b"minf", &make_box(b"stbl", &tables.concat()))];
    make_box(b"trak", &make_box(b"mdia", &media.concat()))
}

/// Two frames, a log that no track names, four samples of sound, and a track of data.
fn film(in_index: &[u8], at_end: &[u8]) -> Vec<u8> {
    let data = [b"frameFRAME", PLACE, b"loudness", PLACE].concat();
    let tracks =
        [track(b"vide", 0, 2, &[0, 2, 5, 5]), track(b"soun", 18, 4, &[1, 4]), track(b"meta", 26, 1, &[8, 1])];

    let index = make_box(b"moov", &[&tracks.concat(), in_index].concat());
    [&make_box(b"ftyp", b"isom")[..], &make_box(b"mdat", &data), &index, at_end].concat()
}

/// Also checks that reading in pieces gives the same, and that a second pass changes nothing.
fn stripped(film: &[u8], notes: FilmNotes) -> (Vec<u8>, Option<&'static str>) {
    let changes = FilmChanges::find(Cursor::new(film), notes).unwrap();
    let mut out = film.to_vec();
    changes.apply_to(0, &mut out);

    let byte_by_byte = std::io::BufReader::with_capacity(3, changes.apply(film)).bytes();
    assert!(byte_by_byte.map(Result::unwrap).eq(out.iter().copied()));
    assert!(FilmChanges::find(Cursor::new(&out), notes).unwrap().is_empty());
    (out, changes.unread)
}

#[test]
fn only_pictures_and_sound_stay() {
    let in_user_data = |kind| make_box(b"udta", &make_box(kind, PLACE));
    let long_box = [&1_u32.to_be_bytes()[..], b"Acme", &24_u64.to_be_bytes(), PLACE].concat();
    let nested = (0..100).fold(make_box(b"mvhd", PLACE), |inner, _| make_box(b"udta", &inner));
    let parts = [
        in_user_data(b"\xa9xyz"),
        in_user_data(b"Acme"),
        make_box(b"free", PLACE),
        make_box(b"meta", &[&[0; 4][..], &make_box(b"xml ", PLACE)].concat()),
        make_box(b"uuid", &PLACE.repeat(3)),
        long_box,
        nested,
        // As a trailer, these are no boxes at all.
        PLACE.repeat(3),
        [&[0, 0, 0, 2], PLACE].concat(),
    ];

    for part in &parts {
        for film in [film(part, &[]), film(&[], part)] {
            let (out, unread) = stripped(&film, FilmNotes::Own);
            assert!(!has(&out, PLACE) && !has(&out, b"meta\0\0\0\0"), "{}", part.escape_ascii());
            assert!(has(&out, b"frameFRAME") && has(&out, b"loudness"));
            assert_eq!((out.len(), unread), (film.len(), None));
        }
    }
}

#[test]
fn others_get_no_time_zone_and_no_note_but_a_date() {
    let notes = [
        ("com.apple.quicktime.creationdate", "2024-07-14T18:30:05+0200"),
        ("com.android.utc_offset", "+0545"),
        ("date", "2024-07-14T16:30:05Z"),
        ("com.apple.quicktime.title", "Our hut"),
        ("com.apple.quicktime.location.ISO6709", "+46.9480+007.4474/"),
        ("com.apple.quicktime.location.date", "at noon"),
    ];
    let (mut keys, mut values) = (vec![0; 8], Vec::new());
    for (number, (key, text)) in (1_u32..).zip(notes) {
        keys.extend(make_box(b"mdta", key.as_bytes()));
        values.extend(make_box(
            &number.to_be_bytes(),
            &make_box(b"data", &[&[0; 8], text.as_bytes()].concat()),
        ));
    }
    let meta = [make_box(b"hdlr", &[0; 24]), make_box(b"keys", &keys), make_box(b"ilst", &values)].concat();
    let film = film(&make_box(b"meta", &meta), &[]);

    let kept = |wanted| {
        let (out, _) = stripped(&film, wanted);
        notes.map(|(_, text)| has(&out, text.as_bytes()))
    };
    assert_eq!(kept(FilmNotes::Own), [true, true, true, true, false, false]);
    assert_eq!(kept(FilmNotes::None), [false, false, true, false, false, false]);
}

#[test]
fn a_new_date_is_utc_in_the_header_if_it_has_a_zone() {
    let nepal = || Some(TimeZone::fixed(Offset::from_seconds(345 * 60).unwrap()));
    let (clock, old) = ("1984-08-17T15:00:00", "1965-08-17T15:00:00");
    // The header's time, in seconds since 1904, if the clock's were UTC.
    let unzoned: u32 = 461_602_800 + 2_082_844_800;
    let cases = [
        (clock, nepal(), FilmNotes::Own, unzoned - 345 * 60, Some("1984-08-17T15:00:00+0545")),
        (clock, None, FilmNotes::None, unzoned, Some(clock)),
        (old, nepal(), FilmNotes::None, 0, Some(old)),
        ("1984", nepal(), FilmNotes::Own, 0, Some("1984")),
    ];

    for (taken, zone, notes, in_header, in_note) in cases {
        let mut film = sample("h264-rotated.mp4");
        let corrections =
            FilmCorrections { taken: Some(taken.to_owned()), zone, ..FilmCorrections::default() };
        let corrected = corrections.find(Cursor::new(&film), Some(notes)).unwrap();
        corrected.changes.apply_to(0, &mut film);
        if let Some((position, end)) = corrected.new_end {
            film.truncate(position as usize);
            film.extend(end);
        }

        let index = find_box(&film, b"moov").unwrap();
        assert_eq!(find_box(index, b"mvhd").unwrap()[4..8], in_header.to_be_bytes(), "{taken} {notes:?}");
        let note = containers::quicktime::named_text(index, b"\xa9day");
        assert_eq!(note, in_note.map(str::as_bytes), "{taken} {notes:?}");
    }
}

#[test]
fn a_track_of_data_in_fragments_is_reported() {
    let (out, unread) = stripped_once(&film(&make_box(b"mvex", b""), &[]));
    assert!(unread.is_some() && has(&out, b"frameFRAME"));
}

fn stripped_once(film: &[u8]) -> (Vec<u8>, Option<&'static str>) {
    let changes = FilmChanges::find(Cursor::new(film), FilmNotes::Own).unwrap();
    let mut out = film.to_vec();
    changes.apply_to(0, &mut out);
    (out, changes.unread)
}

#[test]
fn real_films_keep_size_and_date_and_damage_causes_no_panic() {
    for name in ["hevc-rotated.mov", "h264-rotated.mp4"] {
        let film = sample(name);
        let (out, unread) = stripped(&film, FilmNotes::Camera);
        assert_eq!((probe_undecoded(&out), unread), (probe_undecoded(&film), None), "{name}");

        for position in 0..film.len() {
            let mut flipped = film.clone();
            flipped[position] ^= 0x81;
            stripped_once(&flipped);
            stripped_once(&film[..position]);
        }
    }
}
