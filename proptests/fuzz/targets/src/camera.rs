//! Fuzz target: files of phones, cameras and scanners. These are videos and HEIC, RAW files, TIFF in unusual colours, and dates in XMP.

use codec::{
    CodecError, Limits, Media, UndecodedMedia, capture_time_in_xmp, decode, decode_for_preview,
    probe_for_preview, probe_undecoded, strip_location,
};
use containers::boxes::make_box;

use crate::{Seed, seed};

/// The same as in [`crate::image`].
const LIMITS: Limits = Limits { pixels_max: 1 << 20, decoded_bytes_max: 4 << 20, file_bytes_max: 1 << 20 };

pub fn run(data: &[u8]) {
    match probe_undecoded(data) {
        Some(Ok(found)) => {
            assert!(found.kind.is_stream() || found.width > 0 && found.height > 0);
            assert_eq!(UndecodedMedia::sniff(data), Some(found.kind));
            found.taken.iter().for_each(|taken| check_time(&taken.second, taken.micros));
        }
        Some(Err(error)) => check_error(&error),
        None => assert_eq!(UndecodedMedia::sniff(data), None),
    }
    match (probe_for_preview(data, &LIMITS), decode_for_preview(data, &LIMITS)) {
        (header, Ok(seen)) => {
            let raster = &seen.raster;
            assert_eq!(raster.samples.len() as u64 % (u64::from(raster.width) * u64::from(raster.height)), 0);
            seen.probe.taken.iter().for_each(|taken| check_time(taken, seen.probe.taken_micros));
            assert_eq!(Ok(seen.probe), header, "one header, two readings");
        }
        (_, Err(error)) => check_error(&error),
    }
    if let Err(error) = decode(data, &LIMITS) {
        check_error(&error);
    }
    match strip_location(data, &LIMITS) {
        // A second call finds nothing more to remove.
        Ok(found) => found.bytes.iter().for_each(|bytes| {
            assert_eq!(strip_location(bytes, &LIMITS).map(|second| second.bytes), Ok(None));
        }),
        Err(error) => check_error(&error),
    }
    capture_time_in_xmp(data).iter().for_each(|taken| check_time(&taken.second, taken.micros));
}

pub(crate) fn read_shot(data: &[u8]) -> codec::Shot {
    codec::Shot::read(data.len() as u64, &mut |start, len| Some(data[start as usize..][..len].to_vec()))
}

fn check_time(second: &str, micros: u32) {
    assert!(second.len() == 19 && second.is_ascii() && micros < 1_000_000, "{second:?}");
}

fn check_error(error: &CodecError) {
    let text = error.to_string();
    assert!(!text.contains("upsets the decoder"), "{text}");
    assert!(!text.contains(char::is_control), "{text:?}");
}

pub fn seeds() -> Vec<Seed> {
    vec![
        seed("mov", video_file(b"qt  ")),
        seed("mp4", video_file(b"isom")),
        seed("avif", heic_file(b"avif")),
        seed("heic", heic_file(b"heic")),
        seed("jxl", *b"\xff\x0a\x08\xbe\x01\0\x15\x48"),
        seed(
            "jxl-boxed",
            [make_box(b"JXL ", b"\r\n\x87\n"), make_box(b"jxlc", b"\xff\x0a\x08\xbe\x01\0\x15\x48")].concat(),
        ),
        seed("nef", raw_file()),
        seed("raf", [&b"FUJIFILMCCD-RAW "[..], &[0; 84], &jpeg_file()].concat()),
        seed("palette", tiff_file(3, &[2], &[(320, (0..12).map(|n| n * 5000).collect())], &[0x1b; 8])),
        seed("gray-alpha", tiff_file(0, &[8, 8], &[(338, vec![2])], &[7; 128])),
        seed("ycbcr", tiff_file(6, &[8, 8, 8], &[], &[90; 96])),
        seed("xmp", *b"<x:x xmlns:e='u'><r:D e:DateTimeOriginal='2024-07-14T18:30:05.25+02:00'><a:CreateDate>2024</a:CreateDate></r:D></x:x>"),
    ]
}

/// Files whose lists are as long as the file may be.
pub fn large() -> Vec<Vec<u8>> {
    let many_boxes = |kind: &[u8; 4]| make_box(kind, b"").repeat(60_000);
    vec![
        [make_box(b"ftyp", b"qt  \0\0\0\0"), make_box(b"moov", &many_boxes(b"trak"))].concat(),
        [
            make_box(b"ftyp", b"avif\0\0\0\0"),
            make_box(b"meta", &[&[0; 4][..], &make_box(b"hdlr", b""), &many_boxes(b"iloc")].concat()),
        ]
        .concat(),
        [&b"FUJIFILMCCD-RAW "[..], &[0xff, 0xd8, 0xff].repeat(300_000)].concat(),
    ]
}

/// A video with a date and a place.
pub(crate) fn video_file(brand: &[u8; 4]) -> Vec<u8> {
    let mut track_header = vec![0; 84];
    // 480 × 360 pixels, to be turned by 90°.
    track_header[45] = 1;
    track_header[53] = 1;
    track_header[76..78].copy_from_slice(&480_u16.to_be_bytes());
    track_header[80..82].copy_from_slice(&360_u16.to_be_bytes());
    let handler = make_box(b"hdlr", b"\0\0\0\0\0\0\0\0vide\0\0\0\0\0\0\0\0\0\0\0\0");
    let track = make_box(b"trak", &[make_box(b"tkhd", &track_header), make_box(b"mdia", &handler)].concat());
    let keys = [&[0; 8][..], &make_box(b"mdta", b"com.apple.quicktime.creationdate")].concat();
    let value = make_box(&[0, 0, 0, 1], &make_box(b"data", b"\0\0\0\x01\0\0\0\x002024-07-14T18:30:05+0200"));
    let metadata =
        [make_box(b"hdlr", &[0; 24]), make_box(b"keys", &keys), make_box(b"ilst", &value)].concat();
    let place = make_box(b"udta", &make_box(b"\xa9xyz", b"\0\x12\x15\xc7+46.9480+007.4474/"));
    let index = [
        make_box(b"mvhd", &[0, 0, 0, 0, 0xe2, 0xb9, 0xad, 0x8d]),
        track,
        place,
        make_box(b"meta", &metadata),
    ]
    .concat();
    let file_type = make_box(b"ftyp", &[&brand[..], &[0; 4]].concat());
    [file_type, make_box(b"moov", &index), make_box(b"mdat", b"pictures")].concat()
}

/// A HEIC file of 64 × 48 pixels, to be turned, with a date in its EXIF. The picture's own data is missing.
fn heic_file(brand: &[u8; 4]) -> Vec<u8> {
    let file_type = make_box(b"ftyp", &[&brand[..], b"\0\0\0\0mif1"].concat());
    let item =
        |id: u8, kind: &[u8; 4]| make_box(b"infe", &[&[2, 0, 0, 0, 0, id, 0, 0][..], kind, &[0]].concat());
    let items = [&[0, 0, 0, 0, 0, 2][..], &item(1, b"hvc1"), &item(2, b"Exif")].concat();
    let properties =
        [make_box(b"ispe", &[0, 0, 0, 0, 0, 0, 0, 64, 0, 0, 0, 48]), make_box(b"irot", &[1])].concat();
    let properties_of_item = [0, 0, 0, 0, 0, 0, 0, 1, 0, 1, 2, 0x81, 2];
    let exif =
        b"\0\0\0\0II*\0\x08\0\0\0\x01\0\x32\x01\x02\0\x14\0\0\0\x1a\0\0\0\0\0\0\x002021:05:06 07:08:09\0";
    // The EXIF data is in the box `idat` of the description.
    let locations =
        [&[1, 0, 0, 0, 0x44, 0, 0, 1, 0, 2, 0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0][..], &[exif.len() as u8]]
            .concat();
    let description = [
        vec![0; 4],
        make_box(b"hdlr", &[0; 24]),
        make_box(b"pitm", &[0, 0, 0, 0, 0, 1]),
        make_box(b"iloc", &locations),
        make_box(b"iinf", &items),
        make_box(b"iprp", &[make_box(b"ipco", &properties), make_box(b"ipma", &properties_of_item)].concat()),
        make_box(b"idat", exif),
    ];
    [file_type, make_box(b"meta", &description.concat())].concat()
}

pub(crate) fn jpeg_file() -> Vec<u8> {
    let raster =
        filters::Raster::new(16, 8, filters::Channels::Gray, filters::Samples::U8(vec![90; 128])).unwrap();
    codec::encode_version(&raster, Media::Jpeg, &codec::Metadata::default()).unwrap().bytes
}

/// A TIFF of 8 × 8 pixels.
pub(crate) fn tiff_file(
    colours: u16,
    bits: &[u16],
    more_entries: &[(u16, Vec<u16>)],
    data: &[u8],
) -> Vec<u8> {
    let samples = vec![bits.len() as u16];
    let basic_entries = [
        (256, vec![8]),
        (257, vec![8]),
        (258, bits.to_vec()),
        (262, vec![colours]),
        (277, samples),
        (278, vec![8]),
    ];
    let mut entries = [&basic_entries[..], more_entries].concat();
    entries.extend([(273, vec![0, 0]), (279, vec![data.len() as u16])]);
    entries.sort();
    let far_offset = 8 + 2 + 12 * entries.len() + 4;
    let far_bytes: usize = entries.iter().map(|(_, values)| 2 * values.len()).filter(|len| *len > 4).sum();
    let mut out = [&b"II*\0\x08\0\0\0"[..], &(entries.len() as u16).to_le_bytes()].concat();
    let mut far_values = Vec::new();
    for (tag, values) in entries {
        let (kind, count) = if tag == 273 { (4_u16, 1) } else { (3, values.len() as u32) };
        let mut value: Vec<u8> = values.iter().flat_map(|value| value.to_le_bytes()).collect();
        if tag == 273 {
            value = ((far_offset + far_bytes) as u32).to_le_bytes().to_vec();
        } else if value.len() > 4 {
            let offset = (far_offset + far_values.len()) as u32;
            far_values.append(&mut value);
            value = offset.to_le_bytes().to_vec();
        }
        value.resize(4, 0);
        out.extend([&tag.to_le_bytes()[..], &kind.to_le_bytes(), &count.to_le_bytes(), &value].concat());
    }
    [&out[..], &[0; 4], &far_values, data].concat()
}

/// A RAW file: a TIFF with the sensor's data and the maker's name, and after it a JPEG for display.
fn raw_file() -> Vec<u8> {
    let mut file = tiff_file(
        32_803,
        &[8],
        &[(271, vec![u16::from_le_bytes(*b"NI"), u16::from_le_bytes(*b"KO"), 78])],
        &[7; 64],
    );
    let maker = file.windows(2).position(|tag| tag == 271_u16.to_le_bytes()).unwrap();
    // The maker's name is text. The TIFF above has it as numbers, so change the type and the count.
    file[maker + 2] = 2;
    file[maker + 4] = 6;
    file.extend(jpeg_file());
    file
}
