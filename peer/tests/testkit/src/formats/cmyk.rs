//! CMYK files with a profile.

use std::process::Command;

use super::put;
use crate::World;
use crate::readers::output_of;

/// The profile of a press with dull inks and a grey black. Its table has numbers of one or two bytes.
fn ink_profile(number_bytes: usize) -> Vec<u8> {
    let number = |share: f64| match number_bytes {
        1 => vec![(share * 255.0).round() as u8],
        _ => ((share * 65_535.0).round() as u16).to_be_bytes().to_vec(),
    };
    let curves = |count: usize, exponent: f64| -> Vec<u8> {
        let curve: Vec<u8> =
            (0..256).flat_map(|step| number((f64::from(step) / 255.0).powf(exponent))).collect();
        curve.repeat(count)
    };

    let mut table = format!("mft{number_bytes}\0\0\0\0\x04\x03\x03\0").into_bytes();
    table.extend([1_u32, 0, 0, 0, 1, 0, 0, 0, 1].iter().flat_map(|value| (value << 16).to_be_bytes()));
    if number_bytes == 2 {
        table.extend([1, 0, 1, 0]);
    }
    table.extend(curves(4, 0.7));
    for point in 0..81 {
        let [cyan, magenta, yellow, black] = [27, 9, 3, 1].map(|stride| f64::from(point / stride % 3) / 2.0);
        let lightness = 0.99 - 0.2 * cyan - 0.25 * magenta - 0.05 * yellow - 0.4 * black;
        let red = 0.5 - 0.1 * cyan + 0.15 * magenta - 0.05 * yellow;
        let yellow = 0.5 - 0.15 * cyan - 0.05 * magenta + 0.2 * yellow;
        table.extend([lightness, red, yellow].into_iter().flat_map(number));
    }
    table.extend(curves(3, 1.0));

    let mut profile = vec![0; 128];
    profile[..4].copy_from_slice(&(144 + table.len() as u32).to_be_bytes());
    profile[8..24].copy_from_slice(b"\x02\x10\0\0prtrCMYKLab ");
    profile[36..40].copy_from_slice(b"acsp");
    profile[68..80].copy_from_slice(b"\0\0\xf6\xd6\0\x01\0\0\0\0\xd3\x2d");
    profile.extend(b"\0\0\0\x01A2B0\0\0\0\x90");
    profile.extend((table.len() as u32).to_be_bytes());
    profile.extend(table);
    profile
}

/// Writes files of one colour, and returns their names.
pub fn write_cmyk_files(world: &World) -> [&'static str; 2] {
    [("press.jpg", 2), ("press.tif", 1)].map(|(name, number_bytes)| {
        put(world, "inks.icc", &ink_profile(number_bytes));
        let words = "-size 520x264 xc:cmyk(30,170,220,40) -colorspace cmyk -depth 8 -profile inks.icc";
        output_of(Command::new("convert").args(words.split(' ')).arg(name).current_dir(world.path(".")));
        name
    })
}
