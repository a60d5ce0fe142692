//! Fuzz target: the readers of segments, chunks, boxes, directories and XMP, and the search for metadata.

use std::io::Cursor;
use std::ops::Range;

use containers::blocks::{Container, Reach};
use containers::boxes::{boxes_in, make_box};
use containers::{Budget, Pieces, Source, jpeg, photoshop, png, webp, xmp};

use crate::{Seed, camera, seed, words};

pub fn run(data: &[u8]) {
    check_ranges(data, boxes_in(data, 0..u64::MAX).map(|it| it.body));
    check_ranges(data, jpeg::segments(data, 0).map(|it| it.body));
    check_ranges(data, png::chunks(data, png::CHUNKS_START).map(|it| it.body));
    check_ranges(data, webp::chunks(data, webp::CHUNKS_START).map(|it| it.body));
    check_ranges(data, photoshop::resources(data).map(|it| it.data.start as u64..it.data.end as u64));
    assert!(xmp::without_properties(data, |_| false).is_none_or(|all| all == data));
    for reach in [Reach::Whole, Reach::FewPieces] {
        let pieces =
            Pieces::of_file(Cursor::new(data), Budget { piece_bytes_min: 50, ..Budget::METADATA }).unwrap();
        let found = digest_of_blocks(&pieces, reach);
        assert!(pieces.is_over_budget() || found == digest_of_blocks(data, reach), "one file, two readings");
        pieces.finish().unwrap();
    }
    metadata::read_embedded(Cursor::new(data));
    camera::read_shot(data);
    if Container::of(data) == Some(Container::JpegXl) {
        camera::run(data);
    }
}

/// They must lie in the file, one behind the other.
fn check_ranges(data: &[u8], ranges: impl Iterator<Item = Range<u64>>) {
    assert!(ranges.flat_map(|range| [range.start, range.end]).chain([data.size()]).is_sorted());
}

fn digest_of_blocks(file: &(impl Source + ?Sized), reach: Reach) -> Option<(blake3::Hash, bool)> {
    let mut hasher = blake3::Hasher::new();
    let searched = Container::of(file)?.blocks(file, reach, |block, content| {
        hasher.update(&[block as u8]).update(&content.whole().unwrap_or_default());
    });
    Some((hasher.finalize(), searched.is_ok()))
}

fn jpeg_xl(boxes: &[u8]) -> Vec<u8> {
    [&make_box(b"JXL ", b"\r\n\x87\n"), boxes, &make_box(b"jxlc", b"\xff\x0a\x41\x02")].concat()
}

/// Brotli with one block of bytes as they are (RFC 7932, §9.2).
fn packed_box(kind: &[u8; 4], content: &[u8]) -> Vec<u8> {
    let head = ((content.len() as u32 - 1) << 4 | 1 << 20).to_le_bytes();
    make_box(b"brob", &[kind, &head[..3], content, &[3]].concat())
}

pub fn seeds() -> Vec<Seed> {
    let exif = crate::raw::with_place(b"II*\0");
    let packed = [
        packed_box(b"Exif", &[&[0; 4], &exif[..]].concat()),
        packed_box(b"xml ", b"<a exif:GPSLatitude='1,2N'/>"),
        make_box(b"jbrd", b"rest"),
    ];
    let packed = jpeg_xl(&packed.concat());
    assert!(camera::read_shot(&packed).degrees.is_some());
    let big_tiff = [0x4d4d_002b_0008_0000, 16, 1, 0x010e_0002_0000_0000, 0x0000_0003_526f_6d00, 0, 0]
        .map(u64::to_be_bytes)
        .concat();
    assert_eq!(metadata::read_embedded(Cursor::new(&big_tiff)).words.caption.unwrap(), "Rom");
    [words::seeds(), vec![seed("jxl", packed), seed("big-tiff", big_tiff)]].concat()
}

pub fn large() -> Vec<Vec<u8>> {
    /// 32 MiB of zeros in Brotli.
    const BOMB: &[u8] = b"\xcb\xff\xff\x3f\x00\x24\x00\xe2\xb1\x40\x72\xef\xff\xf8\xff\xff\x07\x80\x04\x40\x1c\x16\x80\xee\xfd\x1f\xff\xff\xff\x00\x90\x00\x88\xc3\x02\xd0\xbd\xff\xcb\xff\xff\x3f\x00\x12\x00\x71\x58\x00\xba\xf7\x7f";
    vec![
        jpeg_xl(&make_box(b"brob", &[b"xml ", BOMB].concat())),
        jpeg_xl(&packed_box(b"xml ", b"<a/>").repeat(10_000)),
        [&b"\xff\xd8"[..], &[0xff; 500_000]].concat(),
        [&b"MM\0*\0\0\0\x08"[..], &[0xff; 800_000]].concat(),
    ]
}
