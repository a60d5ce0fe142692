//! HDR files whose light is known.

use super::{ffmpeg, heic, iso_box, pixel, put, read};
use crate::World;

const TO_BT_2020: [[f64; 3]; 3] =
    [[0.6274, 0.3293, 0.0433], [0.0691, 0.9195, 0.0114], [0.0164, 0.0880, 0.8956]];

/// The light of a sample of sRGB, where 1 is white.
pub fn light_of(sample: u8) -> f64 {
    ((f64::from(sample) / 255.0 + 0.055) / 1.055).powf(2.4)
}

/// Four stripes of light in the primaries of sRGB as HDR: 64×64 pixels of 16 bits, by the formulas from light to sample of
/// ITU-R BT.2100.
pub fn stripes(is_pq: bool, lights: [[f64; 3]; 4]) -> Vec<u8> {
    let sample = |light: f64| {
        let (pq, scene) = ((light * 0.0203).powf(0.159_301_76), light * 0.264_96);
        match is_pq {
            true => ((0.835_937_5 + 18.851_562_5 * pq) / (1.0 + 18.6875 * pq)).powf(78.843_75),
            false if scene <= 1.0 / 12.0 => (3.0 * scene).sqrt(),
            false => 0.178_832_77 * (12.0 * scene - 0.284_668_92).ln() + 0.559_910_73,
        }
    };
    let stripe = |[r, g, b]: [f64; 3]| {
        let pixel = TO_BT_2020
            .map(|row| ((sample(row[0] * r + row[1] * g + row[2] * b) * 65_535.0) as u16).to_le_bytes());
        pixel.concat().repeat(64 * 16)
    };
    lights.map(stripe).concat()
}

/// The PNG with a chunk that gives it the primaries of BT.2020, and the curve with this code: 16 for PQ, or 18 for HLG.
pub fn png_as_hdr(png: &[u8], code: u8) -> Vec<u8> {
    let checksum: u32 = if code == 16 { 0x4d23_23fe } else { 0x4ea7_f790 };
    let chunk = [&b"\0\0\0\x04cICP"[..], &[9, code, 0, 1], &checksum.to_be_bytes()].concat();
    [&png[..33], &chunk, &png[33..]].concat()
}

/// Writes the stripes as `NAME.mov`, `NAME.hif` and `NAME.png`, and without the mark of HDR as `plain.png`. `name` is `pq` or `hlg`.
pub fn write_hdr_files(world: &World, name: &str, lights: [[f64; 3]; 4]) {
    let (curve, code) = if name == "pq" { ("smpte2084", 16) } else { ("arib-std-b67", 18) };
    put(world, "stripes", &stripes(name == "pq", lights));
    ffmpeg(
        world,
        &format!(
            "-f rawvideo -pix_fmt rgb48le -s 64x64 -i stripes plain.png -vf scale=out_color_matrix=bt2020 -pix_fmt yuv420p10le \
             -colorspace bt2020nc -color_primaries bt2020 -color_trc {curve} -c:v libx265 -x265-params log-level=none:lossless=1 {name}.mov"
        ),
    );

    let colours = iso_box(b"colr", &[b'n', b'c', b'l', b'x', 0, 9, 0, code, 0, 9, 0]);
    put(world, &format!("{name}.hif"), &heic(&read(world, &format!("{name}.mov")), 1, &[colours], &[]));
    put(world, &format!("{name}.png"), &png_as_hdr(&read(world, "plain.png"), code));
}

/// White, grey of twice and of three times its light, and a blue sky that is brighter than white.
pub const DAYLIGHT: [[f64; 3]; 4] = [[1.0; 3], [2.0; 3], [3.0; 3], [0.6, 1.5, 3.0]];

/// Checks a picture of [`DAYLIGHT`].
pub fn assert_has_daylight(what: &str, raster: &filters::Raster) {
    let [white, brighter, brightest, sky] = [8, 24, 40, 56].map(|y| pixel(raster, 32, y));
    let greys = [white[1], brighter[1], brightest[1]];
    assert!(greys[0] >= 200 && greys[2] < 250, "{what}: {greys:?}");
    assert!(greys[0] + 15 < greys[1] && greys[1] + 5 < greys[2], "{what}: {greys:?}");

    // The hue stays if the light of red and of green keeps its share of blue's.
    let [red, green, blue] = sky.map(light_of);
    assert!((red / blue - 0.2).abs() < 0.03 && (green / blue - 0.5).abs() < 0.04, "{what}: {sky:?}");
    assert!(sky[2] < 250, "{what}: {sky:?}");
}
