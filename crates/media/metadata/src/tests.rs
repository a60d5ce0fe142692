//! The forms in which other programs write words, and the limits. `crates/features/albums/commands/tests/suite/library` has files that exiftool wrote.

use std::io::Cursor;

use crate::limits::{JSON_BYTES_MAX, VALUES_MAX, XML_DEPTH_MAX, XMP_BYTES_MAX};
use crate::*;

fn packet(attributes: &str, elements: &str) -> String {
    format!(
        "<?xpacket begin='\u{feff}'?><x:xmpmeta xmlns:x='adobe:ns:meta/'><r:RDF \
         xmlns:r='http://www.w3.org/1999/02/22-rdf-syntax-ns#'><r:Description xmlns:d='http://purl.org/dc/elements/1.1/' \
         xmlns:xap='http://ns.adobe.com/xap/1.0/' xmlns:lr='http://ns.adobe.com/lightroom/1.0/' xmlns:o='urn:other' \
         xmlns:k='http://www.digikam.org/ns/1.0/' xmlns:m='http://ns.microsoft.com/photo/1.0' {attributes}>{elements}\
         </r:Description></r:RDF></x:xmpmeta>"
    )
}

fn read(attributes: &str, elements: &str) -> Words {
    read_xmp(packet(attributes, elements).as_bytes()).unwrap()
}

fn bag(name: &str, items: &[&str]) -> String {
    format!("<{name}><r:Bag><r:li>{}</r:li></r:Bag></{name}>", items.join("</r:li><r:li>"))
}

#[test]
fn a_caption_is_read_in_every_form() {
    let caption = |attributes, elements| read(attributes, elements).caption;
    assert_eq!(caption("d:description='a &amp; b&#10;c'", "").unwrap(), "a & b\nc");
    assert_eq!(
        caption("", "<d:description>&lt;b&gt; <![CDATA[<i>]]> R & D &x;</d:description>").unwrap(),
        "<b> <i> R & D &x;"
    );
    let languages = "<d:description><r:Alt><r:li xml:lang='de'>See</r:li><r:li xml:lang='x-default'>Lake</r:li></r:Alt></d:description>";
    assert_eq!(caption("", languages).unwrap(), "Lake");
    assert_eq!(caption("", "<d:description><r:Alt/></d:description>").unwrap(), "");
    assert_eq!(caption("o:description='no'", "<o:Part><r:Description d:description='no'/></o:Part>"), None);
    for filler in ["OLYMPUS DIGITAL CAMERA         ", "SONY DSC", "DCIM\\100GOPRO\\GOPR0001.JPG", "   "] {
        assert_eq!(read(&format!("d:description='{filler}'"), "").caption, None, "{filler}");
    }
    assert_eq!(caption("d:description='My first digital camera'", "").unwrap(), "My first digital camera");
}

#[test]
fn other_encodings_are_read() {
    let text = packet("d:description='Grüße'", "").replace('\u{feff}', "");
    let latin: Vec<u8> = text.chars().map(|c| c as u8).collect();
    let wide: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [latin, wide, format!("\u{feff}{text}\0\0<rest").into_bytes()] {
        assert_eq!(read_xmp(&bytes).unwrap().caption.unwrap(), "Grüße");
    }
}

#[test]
fn each_level_of_a_hierarchy_is_a_tag() {
    let elements = bag("d:subject", &["Paris", "AC/DC", "format", "darktable"])
        + &bag("lr:hierarchicalSubject", &["Places|France|Paris", "darktable|format|jpg"])
        + &bag("k:TagsList", &["Pets/Cat"]);
    assert_eq!(read("", &elements).tags, ["Paris", "AC/DC", "Places", "France", "Pets", "Cat"]);
}

#[test]
fn ratings_become_stars() {
    let stars = |rating: &str| read(&format!("xap:Rating='{rating}'"), "").stars_of("alice");
    assert_eq!(
        ["-1", "0", "0.2", "3.5", "4.0", "9"].map(stars),
        [Some(0), None, Some(1), Some(4), Some(4), Some(5)]
    );
    assert_eq!(["", "NaN", "good"].map(stars), [None; 3]);
    let of_percent = |percent: u8| read(&format!("m:Rating='{percent}'"), "").stars_of("alice").unwrap();
    assert_eq!([1, 25, 50, 75, 99].map(of_percent), [1, 2, 3, 4, 5]);
}

#[test]
fn iptc_is_read_in_its_character_set() {
    let caption = |set: &[u8], text: &[u8]| {
        let bytes =
            [&[0x1c, 1, 90, 0, set.len() as u8], set, &[0x1c, 2, 120, 0, text.len() as u8], text].concat();
        iptc::read(&bytes).caption.unwrap()
    };
    assert_eq!(caption(b"\x1b%G", "Grüße".as_bytes()), "Grüße");
    assert_eq!(caption(b"", "Grüße".as_bytes()), "Grüße");
    assert_eq!(caption(b"", b"Gr\xfc\xdfe \x80"), "Grüße €");
    assert_eq!(caption(b"\x1b(B\x1b-L", b"\xbc\xd8\xe0"), "Мир");
}

#[test]
fn a_turn_is_added_to_the_orientation() {
    let turned = |number, degrees| Orientation::new(number).unwrap().turned(degrees).number();
    assert_eq!(
        [turned(1, 90), turned(6, 90), turned(6, 270), turned(8, 180), turned(2, 90)],
        [6, 3, 1, 6, 7]
    );
    let turn = |from, to| Orientation::new(from).unwrap().turn_to(Orientation::new(to).unwrap());
    assert_eq!([turn(6, 6), turn(6, 1), turn(1, 2)], [Some(0), Some(270), None]);
}

#[test]
fn a_sidecar_gives_back_what_was_written() {
    let text = "<b>\"a\" & 'b'</b> ]]>\r\n\t写真".to_owned();
    let exported = Exported {
        file: "ab".into(),
        name: Some("a?.jpg".into()),
        by: "alice".into(),
        turn: 90,
        ratings: vec![("alice".into(), 0), ("bob".into(), 4)],
        comments: vec![Comment {
            author: "bob".into(),
            time: "2024-07-14T18:30:05.000Z".into(),
            text: text.clone(),
        }],
        version: None,
    };
    let words = Words {
        caption: Some("SONY DSC".into()),
        tags: vec!["a|b".into(), text],
        rating: Some(0.0),
        taken: Some("1965-01-01T00:00:00".into()),
        orientation: Orientation::new(6),
        exported: Some(Box::new(exported)),
        ..Words::default()
    };
    let sidecar = write_xmp(&words);
    assert_eq!(read_xmp(sidecar.as_bytes()).unwrap(), words);
    assert_eq!(["alice", "bob", "carol"].map(|user| words.stars_of(user)), [Some(0), Some(4), Some(0)]);
}

#[test]
fn limits_hold_at_their_value_and_refuse_one_more() {
    let check = |text: &dyn Fn(usize) -> String, limit| {
        assert!(read_xmp(text(limit).as_bytes()).is_ok());
        assert_eq!(read_xmp(text(limit + 1).as_bytes()), Err(Unreadable::TooLarge("XMP")));
    };
    check(&|depth| "<a>".repeat(depth) + &"</a>".repeat(depth), XML_DEPTH_MAX);
    check(&|count| format!("<a{}/>", " xmlns:a='b'".repeat(count)), limits::NAMESPACES_MAX);
    check(&|count| packet("", &bag("d:subject", &vec!["a"; count - 2])), VALUES_MAX);
    check(&|len| "<a/>".to_owned() + &" ".repeat(len - 4), XMP_BYTES_MAX);
    let json = |len: usize| read_google((r#"{"people":[]}"#.to_owned() + &" ".repeat(len - 13)).as_bytes());
    assert!(json(JSON_BYTES_MAX).is_ok() && json(JSON_BYTES_MAX + 1).is_err());
    assert_eq!(read_xmp(&packet("", "").as_bytes()[..200]), Err(Unreadable::Damaged("XMP")));
    assert_eq!(read_xmp(packet("broken d:title='a'", "").as_bytes()), Err(Unreadable::Damaged("XMP")));
    let endless =
        [&b"\xff\xd8"[..], &b"\xff\xe0\0\x02".repeat(containers::Budget::METADATA.reads as usize)].concat();
    assert_eq!(read_embedded(Cursor::new(endless)).unreadable, Some(Unreadable::TooLarge("metadata")));
}
