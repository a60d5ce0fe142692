//! `containers`: the parts of a film, a JPEG and a PNG are found.

use containers::{Section, boxes, in_memory, jpeg, png};

#[test]
fn a_box_is_found_within_another() {
    let file = boxes::make_box(b"moov", &boxes::make_box(b"udta", b"words"));
    assert_eq!(boxes::find_box_by_path(&file, &[b"moov", b"udta"]), Some(&b"words"[..]));
    assert!(boxes::boxes(&file).all(|found| found.kind == *b"moov" && found.is_whole));

    let outer = boxes::find_in(&file[..], 0..file.len() as u64, b"moov").unwrap();
    let inner = boxes::boxes_in(&Section::new(&file[..], outer), 0..13).next().unwrap();
    assert_eq!(inner.kind, *b"udta");
    assert_eq!(inner.body, 8..13);
}

#[test]
fn segments_and_texts_are_read() {
    let file = [0xff, 0xd8, 0xff, jpeg::APP1, 0, 4, b'h', b'i', 0xff, jpeg::END_OF_PICTURE];
    let segment = jpeg::segments(&file[..], 0).next().unwrap();
    assert_eq!(segment.marker, jpeg::APP1);
    assert_eq!(&file[in_memory(&segment.body)], b"hi");

    let chunk = png::TextChunk::read(b"tEXt", b"Author\0alice", 100).ok().unwrap();
    assert_eq!(chunk.keyword, b"Author");
    assert_eq!(chunk.text, b"alice");
}
