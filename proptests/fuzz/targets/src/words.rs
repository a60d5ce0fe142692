//! Fuzz target: captions, keywords and stars, inside files of all kinds and in their sidecars.

use std::io::Cursor;

use metadata::{Comment, Exported, NameMask, Words, read_embedded, read_google, read_xmp, write_xmp};

use crate::{Seed, seed};

pub fn run(data: &[u8]) {
    let embedded = read_embedded(Cursor::new(data)).words;
    if let Ok(mask) = NameMask::of(data.len() as u64, |start, len| Ok(data[start as usize..][..len].to_vec()))
    {
        let mut masked = data.to_vec();
        mask.apply(0, &mut masked);
        assert!(read_embedded(Cursor::new(masked)).words.people.is_empty());
    }
    assert!(metadata::read_apple(data).is_err() || metadata::is_apple_list(data));
    let typed = metadata::read_position(&String::from_utf8_lossy(data));
    assert!(typed.is_none_or(|(north, east)| north.abs() <= 90.0 && east.abs() <= 180.0));
    for words in [Ok(embedded), read_xmp(data), read_google(data)]
        .into_iter()
        .flatten()
        .chain(metadata::read_immich_go(data))
    {
        assert!(words.stars_of("alice").is_none_or(|stars| stars <= 5));
        // Whatever the texts are, they stay texts: the sidecar is XML, and has no further property.
        let words = Words { exported: Some(words.exported.unwrap_or_else(export)), ..words };
        match read_xmp(write_xmp(&words).as_bytes()) {
            Ok(back) => {
                assert_eq!(back.position.is_some(), words.position.is_some());
                assert!(back.people.len() <= words.people.len());
                assert!(back.tags.len() <= words.tags.len());
                assert_eq!((back.rating, back.orientation), (words.rating, words.orientation));
            }
            Err(why) => assert!(matches!(why, metadata::Unreadable::TooLarge(_)), "{why}"),
        }
    }
}

fn export() -> Box<Exported> {
    let comment =
        Comment { author: "bob".into(), time: "2024-07-14T18:30:05.000Z".into(), text: "<b>".into() };
    let ratings = vec![("bob".into(), 3)];
    Box::new(Exported {
        file: "ab".into(),
        turn: 90,
        ratings,
        comments: vec![comment],
        ..Exported::default()
    })
}

fn boxed(kind: &[u8; 4], content: &[u8]) -> Vec<u8> {
    [&(content.len() as u32 + 8).to_be_bytes()[..], kind, content].concat()
}

pub fn seeds() -> Vec<Seed> {
    let words = Words {
        caption: Some("a & b".into()),
        tags: vec!["sea".into()],
        people: vec![metadata::Named { name: "Anna".into(), area: Some([0.1, 0.2, 0.3, 0.4]) }],
        rating: Some(4.0),
        ..Words::default()
    };
    let xmp = write_xmp(&words).into_bytes();
    let len = xmp.len() as u32;
    let segment = |marker, content: &[u8]| {
        [&[0xff, marker][..], &(content.len() as u16 + 2).to_be_bytes(), content].concat()
    };
    let jpeg = [
        &b"\xff\xd8"[..],
        &segment(0xe1, b"Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0"),
        &segment(
            0xed,
            b"Photoshop 3.0\08BIM\x04\x04\0\0\0\0\0\x10\x1c\x01\x5a\0\x03\x1b%G\x1c\x02\x19\0\x03sun",
        ),
        &segment(0xe1, &[b"http://ns.adobe.com/xap/1.0/\0", &xmp[..]].concat()),
    ];
    let png =
        [&b"\x89PNG\r\n\x1a\n"[..], &(len + 22).to_be_bytes(), b"iTXtXML:com.adobe.xmp\0\0\0\0\0", &xmp];
    let tiff = [&b"II*\0\x08\0\0\0\x01\0\xbc\x02\x01\0"[..], &len.to_le_bytes(), &22_u32.to_le_bytes(), &xmp];
    let item = boxed(b"infe", b"\x02\0\0\0\0\x01\0\0mime\0application/rdf+xml\0");
    let place = [&b"\x01\0\0\0\x44\0\0\x01\0\x01\0\x01\0\0\0\x01\0\0\0\0"[..], &len.to_be_bytes()].concat();
    let items = [
        vec![0; 4],
        boxed(b"iinf", &[&b"\0\0\0\0\0\x01"[..], &item].concat()),
        boxed(b"iloc", &place),
        boxed(b"idat", &xmp),
    ];
    let files = vec![
        seed("jpeg", jpeg.concat()),
        seed("png", png.concat()),
        seed("tiff", tiff.concat()),
        seed("webp", [&b"RIFF\0\0\0\0WEBPXMP "[..], &len.to_le_bytes(), &xmp].concat()),
        seed("heic", [boxed(b"ftyp", b"heic"), boxed(b"meta", &items.concat())].concat()),
        seed(
            "mov",
            [boxed(b"ftyp", b"qt  "), boxed(b"moov", &boxed(b"udta", &boxed(b"XMP_", &xmp)))].concat(),
        ),
    ];
    for (name, file) in &files {
        assert_eq!(read_embedded(Cursor::new(file)).words.caption, words.caption, "{name}");
    }
    let google =
        r#"{"description":"a","favorited":true,"people":[{"name":"b"}],"photoTakenTime":{"timestamp":"1"}}"#;
    let sidecars =
        [seed("sidecar", write_xmp(&Words { exported: Some(export()), ..words })), seed("google", google)];
    files.into_iter().chain(sidecars).collect()
}

pub fn large() -> Vec<Vec<u8>> {
    let tagged = |tags| write_xmp(&Words { tags, ..Words::default() }).into_bytes();
    vec![
        b"<a>".repeat(300_000),
        b"[".repeat(200_000),
        [&b"\xff\xd8"[..], &b"\xff\xe1\0\x02".repeat(250_000)].concat(),
        tagged((0..50_000).map(|number| number.to_string()).collect()),
        tagged(vec![(0..150_000).map(|number| format!("{number}|")).collect()]),
    ]
}
