//! Fuzz target: camera RAW of every form, with a JPEG, with a plain preview and with neither.

use std::io::Cursor;

use codec::{Camera, Media, probe_bare_raw};
use containers::boxes::make_box;

use crate::camera::{self, jpeg_file, tiff_file};
use crate::{Seed, seed};

pub fn run(data: &[u8]) {
    camera::run(data);
    camera::read_shot(data);
    Camera::read(data);
    metadata::read_embedded(Cursor::new(data));
    assert!(probe_bare_raw(data).is_none_or(|raw| raw.size.0 > 0 && raw.size.1 > 0));
}

fn numbers(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}

/// A little-endian TIFF structure with a description, a keyword and a position. An entry is type and tag, count, and value.
pub(crate) fn with_place(magic: &[u8; 4]) -> Vec<u8> {
    let first = numbers(&[0x2_010e, 3, 0x6d_6f52, 0x4_8825, 1, 50, 0x1_9c9e, 2, 0x61, 0]);
    let gps = numbers(&[0x5_0002, 3, 80, 0x5_0004, 3, 80, 0]);
    [&magic[..], &[8, 0, 0, 0, 3, 0], &first, &[2, 0], &gps, &numbers(&[41, 1, 53, 1, 24, 1])].concat()
}

/// A heap of Canon's CRW with one entry.
fn heap(kind: u16, data: &[u8]) -> Vec<u8> {
    let len = data.len() as u32;
    [data, &[1, 0], &kind.to_le_bytes(), &numbers(&[len, 0, len])].concat()
}

pub fn seeds() -> Vec<Seed> {
    let (exif, dng_version) = (with_place(b"II*\0"), [(0xc612, vec![0x0401])]);
    let canon =
        [vec![7; 16], make_box(b"CMT1", &exif), make_box(b"CMT2", &exif), make_box(b"CMT4", &exif)].concat();
    let cr3 = [
        make_box(b"ftyp", b"crx \0\0\0\x01"),
        make_box(b"moov", &make_box(b"uuid", &canon)),
        make_box(b"mdat", &jpeg_file()),
    ];
    let seeds = vec![
        seed("dng-preview", tiff_file(2, &[8, 8, 8], &dng_version, &[90; 192])),
        seed("dng-bare", tiff_file(32_803, &[8], &dng_version, &[7; 64])),
        seed("orf", [with_place(b"IIRO"), jpeg_file()].concat()),
        seed("rw2", [with_place(b"IIU\0"), jpeg_file()].concat()),
        seed("mrw", [&b"\0MRM\0\0\0\0\0TTW\0\0\0\0"[..], &exif].concat()),
        seed("raf", [&b"FUJIFILMCCD-RAW "[..], &[0; 71], &[88], &jpeg_file()].concat()),
        seed(
            "crw",
            [&b"II\x0e\0\0\0HEAPCCDR"[..], &heap(0x300a, &heap(0x1810, &numbers(&[48, 32, 0, 90])))].concat(),
        ),
        seed("cr3", cr3.concat()),
    ];
    assert!(seeds.iter().all(|(_, file)| Media::sniff(file).unwrap().name().contains("RAW")));
    seeds
}

pub fn large() -> Vec<Vec<u8>> {
    // Each entry names its own directory as a subdirectory.
    vec![[&b"IIRO\x08\0\0\0\xff\xff"[..], &numbers(&[0x4_014a, 1, 8]).repeat(0xffff)].concat()]
}
