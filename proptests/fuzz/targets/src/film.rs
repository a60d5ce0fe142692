//! Fuzz target: films of every format, with their outline, their place and their words.

use std::io::{Cursor, Read};

use codec::{FilmChanges, FilmNotes, FilmOutline, UndecodedMedia, read_undecoded_header};
use containers::boxes::make_box;

use crate::{Seed, camera, seed};

pub fn run(data: &[u8]) {
    let Some(kind) = UndecodedMedia::sniff(data).filter(|kind| kind.is_film()) else { return };
    camera::run(data);
    metadata::read_embedded(Cursor::new(data));
    let outline = FilmOutline::read(Cursor::new(data), data.len() as u64).unwrap();
    let size = |bytes| read_undecoded_header(bytes)?.ok().map(|it| (it.file.width, it.file.height));
    // Only what has a picture is added.
    let Some(in_outline) = size(outline.bytes()).filter(|_| !kind.is_stream()) else { return };
    assert_eq!(size(data), Some(in_outline), "one film, two readings");
    let mut film = Vec::new();
    let changes = FilmChanges::find(Cursor::new(data), FilmNotes::Own).unwrap();
    changes.apply(data).read_to_end(&mut film).unwrap();
    assert_eq!((film.len(), camera::read_shot(&film).degrees), (data.len(), None));
}

pub fn seeds() -> Vec<Seed> {
    let fragment =
        [make_box(b"moof", &make_box(b"traf", &make_box(b"trun", &[0; 8]))), make_box(b"mdat", b"more")]
            .concat();
    let category = make_box(&[0, 0, 0, 11], b"WM/Category\0\0\0\x01\0\0\0\x0a\0\x08a\0\0\0");
    let words = [
        make_box(b"Xtra", &category),
        make_box(b"\xa9nam", b"\0\x03\0\0Sea"),
        make_box(b"dscp", b"\0\0\0\0\0\0\xfe\xff\0a"),
    ];
    vec![
        seed("mov", camera::video_file(b"qt  ")),
        seed("fragments", [camera::video_file(b"isom"), fragment.repeat(2)].concat()),
        seed("words", make_box(b"moov", &make_box(b"udta", &words.concat()))),
    ]
}

pub fn large() -> Vec<Vec<u8>> {
    let nested = (0..2000).fold(Vec::new(), |inner, _| make_box(b"moov", &inner));
    let behind_a_film = [
        nested,
        make_box(b"moof", &make_box(b"traf", b"")).repeat(50_000),
        make_box(b"moov", b"").repeat(50_000),
    ];
    behind_a_film.map(|boxes| [camera::video_file(b"isom"), boxes].concat()).into()
}
