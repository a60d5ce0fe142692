//! The quick ways of an import say the same as the thorough ones: the outline of a film, and a JPEG at a quarter of its size.

use std::io::Cursor;

use codec::{FilmOutline, Limits, check_for_preview, decode, probe_undecoded};
use filters::Samples;
use jpeg_encoder::{ColorType, Encoder, SamplingFactor};

use crate::common::sample;

fn iso_box(kind: &[u8; 4], body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32 + 8).to_be_bytes()[..], kind, body].concat()
}

fn outline_of(film: &[u8]) -> FilmOutline {
    FilmOutline::read(Cursor::new(film), film.len() as u64).unwrap()
}

#[test]
fn an_outline_stands_for_its_film_whole_or_cut_off() {
    let place = iso_box(b"udta", &iso_box(b"\xa9xyz", b"\0\x12\x15\xc7+46.9480+007.4474/"));
    let fragment = iso_box(b"moof", &iso_box(b"traf", &iso_box(b"trun", &[1; 90])));
    for name in ["hevc-rotated.mov", "h264-rotated.mp4"] {
        let film = [sample(name), fragment.repeat(50), place.clone()].concat();
        let outline = outline_of(&film);
        assert!(outline.bytes().len() < 2_000, "{}", outline.bytes().len());

        // Without its first box it has QuickTime's old format.
        let old = &film[usize::from(film[3])..];
        let cuts = (12..film.len()).step_by(13).map(|len| &film[..len]);
        for cut in cuts.chain([&film[..], old]).filter(|cut| probe_undecoded(cut).is_some()) {
            assert_eq!(
                probe_undecoded(outline_of(cut).bytes()),
                probe_undecoded(cut),
                "{name}: {}",
                cut.len()
            );
        }
        for position in 0..film.len() {
            let mut flipped = film.clone();
            flipped[position] ^= 0x81;
            outline_of(&flipped);
        }
    }
}

#[test]
fn an_outline_leaves_out_what_is_too_large_for_it() {
    let film = [iso_box(b"ftyp", b"isom"), iso_box(b"sefd", &vec![0; 5 << 20])].concat();
    let outline = outline_of(&film);
    assert_eq!(outline.bytes(), &film[..12]);
}

#[test]
fn a_large_jpeg_is_checked_at_a_quarter_of_its_size() {
    use SamplingFactor::{R_4_2_0, R_4_2_2, R_4_4_0, R_4_4_4};
    let (width, height) = (3_075_usize, 37_usize);
    // Fine stripes of brightness over slow changes of colour.
    let pixel = |i: usize| {
        let (x, y) = (i % width, i / width);
        [x / 30, 100 - x / 40, 2 * y].map(|color| (20 + color + (x / 3 + y / 5) % 3 * 50) as u8)
    };
    let rgb: Vec<u8> = (0..width * height).flat_map(pixel).collect();
    let gray: Vec<u8> = rgb.iter().step_by(3).copied().collect();
    let colored = [R_4_4_4, R_4_2_2, R_4_4_0, R_4_2_0].map(|sampling| (sampling, ColorType::Rgb, &rgb));
    for (sampling, color, samples) in colored.into_iter().chain([(R_4_4_4, ColorType::Luma, &gray)]) {
        let mut bytes = Vec::new();
        let mut encoder = Encoder::new(&mut bytes, 90);
        encoder.set_sampling_factor(sampling);
        encoder.encode(samples, width as u16, height as u16, color).unwrap();
        let limits = Limits::default();
        let (whole, quarter) =
            (decode(&bytes, &limits).unwrap(), check_for_preview(&bytes, &limits).unwrap());
        assert_eq!((quarter.raster.width, quarter.raster.height, &quarter.probe), (769, 10, &whole.probe));
        let count = whole.raster.channels.count();
        let (Samples::U8(whole), Samples::U8(quarter)) = (whole.raster.samples, quarter.raster.samples)
        else {
            panic!("8 bits")
        };
        for (y, x, c) in (0..9 * 768 * count).map(|i| (i / count / 768, i / count % 768, i % count)) {
            let square =
                (0..16).map(|i| u32::from(whole[((4 * y + i / 4) * width + 4 * x + i % 4) * count + c]));
            let (mean, found) = (square.sum::<u32>() / 16, quarter[(y * 769 + x) * count + c]);
            assert!(mean.abs_diff(found.into()) <= 8, "{sampling:?} at {x}, {y}: {found} for {mean}");
        }
        let cut = check_for_preview(&bytes[..bytes.len() - 100], &limits).unwrap();
        assert!(cut.damaged.is_some());
    }
}
