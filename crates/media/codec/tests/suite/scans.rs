//! Reads TIFF files of scanners and cameras, with each kind of colours, and checks the messages for those that are refused.

use crate::common::tiff_of;
use codec::{Limits, decode, probe};
use filters::{Channels, Samples};

/// A TIFF of one strip. `colours` is its photometric interpretation; `more` has further entries.
fn scan(size: [u16; 2], bits: &[u16], colours: u16, more: &[(u16, &[u16])], data: &[u8]) -> Vec<u8> {
    let [width, height] = size;
    let samples = bits.len() as u16;
    let plain: [(u16, &[u16]); 7] = [
        (256, &[width]),
        (257, &[height]),
        (258, bits),
        (259, &[1]),
        (262, &[colours]),
        (277, &[samples]),
        (278, &[height]),
    ];
    tiff_of(&[&plain[..], more].concat(), data)
}

fn check(file: &[u8], channels: Channels, expect: Samples) {
    let limits = Limits::default();
    let found = decode(file, &limits).unwrap();
    assert_eq!((found.raster.channels, &found.raster.samples), (channels, &expect));
    assert_eq!(codec::describe(file, &limits), Ok(crate::common::description_of(&found)));
    assert_eq!((found.damaged, found.probe.decoder), (None, "tiff-0.11.3+scans"));
    assert_eq!(probe(file, &limits).unwrap().decoder, "tiff-0.11.3+scans");
    // A file that is cut off anywhere gives an error, never a part of the picture.
    for cut in 0..file.len() {
        assert!(decode(&file[..cut], &limits).is_err(), "cut to {cut} of {}", file.len());
    }
}

#[test]
fn palettes() {
    let map: Vec<u16> = [[0, 0xffff, 0x8000, 0], [0, 0, 0x8000, 0], [0, 0, 0, 0x1234]].concat();
    let rgb =
        Samples::U8([[255, 0, 0], [128, 128, 0], [0, 0, 0x12], [0, 0, 0], [0; 3], [255, 0, 0]].concat());
    check(&scan([3, 2], &[2], 3, &[(320, &map)], &[0b0110_1100, 0b0000_0100]), Channels::Rgb, rgb);
    // Some writers use only the lower half of each colour.
    let map: Vec<u16> = (0..768).map(|at| at % 256).collect();
    check(
        &scan([2, 1], &[8], 3, &[(320, &map)], &[7, 200]),
        Channels::Rgb,
        Samples::U8(vec![7, 7, 7, 200, 200, 200]),
    );
}

#[test]
fn gray_of_few_bits_and_with_alpha() {
    check(&scan([3, 1], &[4], 1, &[], &[0x0f, 0x80]), Channels::Gray, Samples::U8(vec![0, 255, 136]));
    check(&scan([3, 1], &[2], 0, &[], &[0b0011_0100]), Channels::Gray, Samples::U8(vec![255, 0, 170]));
    check(
        &scan([2, 1], &[8, 8], 1, &[(338, &[2])], &[1, 2, 3, 4]),
        Channels::GrayAlpha,
        Samples::U8(vec![1, 2, 3, 4]),
    );
    check(
        &scan([2, 1], &[8, 8], 0, &[(338, &[2])], &[1, 2, 3, 4]),
        Channels::GrayAlpha,
        Samples::U8(vec![254, 2, 252, 4]),
    );
    // Further samples beside gray that are not alpha are ignored.
    check(&scan([2, 1], &[8, 8], 1, &[(338, &[0])], &[1, 2, 3, 4]), Channels::Gray, Samples::U8(vec![1, 3]));
    let deep = [1_u16, 2, 3, 4].map(u16::to_le_bytes).concat();
    check(
        &scan([2, 1], &[16, 16], 1, &[(338, &[2])], &deep),
        Channels::GrayAlpha,
        Samples::U16(vec![1, 2, 3, 4]),
    );
}

#[test]
fn light_and_colours() {
    // Red, as JFIF has it.
    let red = Samples::U8([[254, 0, 0]; 6].concat());
    check(
        &scan([3, 2], &[8, 8, 8], 6, &[(530, &[1, 1])], &[76, 85, 255].repeat(6)),
        Channels::Rgb,
        red.clone(),
    );
    // Four pixels share their colour. The file also has the pixels of a block that lie outside the picture.
    check(&scan([3, 2], &[8, 8, 8], 6, &[], &[76, 76, 76, 76, 85, 255].repeat(2)), Channels::Rgb, red);
    let lights = [10, 20, 30, 40, 128, 128];
    let gray = |light: u8| [light; 3];
    check(
        &scan([2, 2], &[8, 8, 8], 6, &[], &lights),
        Channels::Rgb,
        Samples::U8([10, 20, 30, 40].map(gray).concat()),
    );
}

/// Colour profiles of printers can have more than half a megabyte.
#[test]
fn a_long_profile_does_no_harm() {
    let mut file = scan([2, 1], &[8, 8, 8, 8], 5, &[(34_675, &[0; 3])], &[0, 0, 0, 0, 0, 255, 255, 0]);
    let profile = file.len() as u32;
    let entry = file.windows(2).position(|tag| tag == 34_675_u16.to_le_bytes()).unwrap();
    file[entry + 2..entry + 4].copy_from_slice(&7_u16.to_le_bytes());
    file[entry + 4..entry + 8].copy_from_slice(&600_000_u32.to_le_bytes());
    file[entry + 8..entry + 12].copy_from_slice(&profile.to_le_bytes());
    file.resize(file.len() + 600_000, 0);
    let found = decode(&file, &Limits::default()).unwrap();
    assert_eq!(found.raster.samples, Samples::U8(vec![255, 255, 255, 255, 0, 0]));
    assert_eq!((found.metadata.icc, found.probe.decoder), (None, "tiff-0.11.3+scans"));
}

#[test]
fn what_is_not_read_is_said_in_plain_words() {
    let message = |file: &[u8]| decode(file, &Limits::default()).unwrap_err().to_string();
    let packed = scan([2, 1], &[8], 1, &[], &[1, 2]);
    let at = packed.windows(2).position(|tag| tag == 259_u16.to_le_bytes()).unwrap();
    let mut packed = packed;
    packed[at + 8] = 34;
    assert_eq!(
        message(&packed),
        "a TIFF packed in a way that few programs write is recognised, not supported yet"
    );
    let lab = scan([1, 1], &[8, 8, 8], 8, &[], &[1, 2, 3]);
    assert_eq!(message(&lab), "a TIFF with colours that few programs write is recognised, not supported yet");
}
