//! Position and camera from pieces of a file. exiftool and ffmpeg write them.

use std::path::Path;
use std::process::Command;

use codec::{PIECE_BYTES_MAX, PIECES_MAX, Shot};
use filters::{Channels, Raster, Samples};
use image::ImageFormat;

use crate::common::{file, sample};
use crate::readers::{are_installed, output_of};

const RIO: (f64, f64) = (-22.9519, -43.2105);
const IN_EXIF: [&str; 6] = [
    "-GPS:GPSLatitude=22.9519", "-GPS:GPSLatitudeRef=S", "-GPS:GPSLongitude=43.2105",
    "-GPS:GPSLongitudeRef=W", "-EXIF:Make=Canon", "-EXIF:Model=R5",
];
const IN_XMP: [&str; 4] =
    ["-XMP:GPSLatitude=-22.9519", "-XMP:GPSLongitude=-43.2105", "-XMP-tiff:Make=Canon", "-XMP-tiff:Model=R5"];

/// Also returns how many bytes were read.
fn read(file: &[u8]) -> (Shot, usize) {
    let (mut pieces, mut bytes) = (0, 0);
    let shot = Shot::read(file.len() as u64, &mut |start, len| {
        (pieces, bytes) = (pieces + 1, bytes + len);
        assert!(pieces <= PIECES_MAX && len <= PIECE_BYTES_MAX);
        Some(file[start as usize..][..len].to_vec())
    });
    (shot, bytes)
}

fn tagged(folder: &Path, name: &str, file: &[u8], tags: &[&str]) -> Vec<u8> {
    let path = folder.join(name);
    std::fs::write(&path, file).unwrap();
    output_of(
        Command::new("exiftool").args(["-q", "-q", "-m", "-n", "-overwrite_original"]).args(tags).arg(&path),
    );
    std::fs::read(path).unwrap()
}

fn assert_rio(name: &str, file: &[u8]) -> Shot {
    let (shot, bytes) = read(file);
    let is_near = |(north, east): (f64, f64)| (north - RIO.0).abs() + (east - RIO.1).abs() < 1e-4;
    assert!(shot.degrees.is_some_and(is_near) && bytes < 200_000, "{name}: {shot:?} from {bytes} bytes");
    shot
}

/// Large in every format.
fn noisy(format: ImageFormat) -> Vec<u8> {
    let mut samples = vec![0; 600 * 600 * 3];
    blake3::Hasher::new().finalize_xof().fill(&mut samples);
    file(&Raster::new(600, 600, Channels::Rgb, Samples::U8(samples)).unwrap(), format)
}

#[test]
fn every_kind_of_photo_tells_them_in_a_few_pieces() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let made = [
        ("a.jpg", ImageFormat::Jpeg),
        ("a.png", ImageFormat::Png),
        ("a.webp", ImageFormat::WebP),
        ("a.tif", ImageFormat::Tiff),
    ];
    let samples = ["420.heic", "small.avif", "small.jxl", "like-a.nef"];
    for (name, plain) in
        made.map(|(name, it)| (name, noisy(it))).into_iter().chain(samples.map(|it| (it, sample(it))))
    {
        let bare = tagged(folder.path(), name, &plain, &["-GPS:all=", "-Make=", "-Model=", "-Artist=me"]);
        assert_eq!(read(&bare).0.degrees, None, "{name}");
        for tags in [&IN_EXIF[..], &IN_XMP] {
            let file = tagged(folder.path(), name, &bare, tags);
            let Shot { make, model, .. } = assert_rio(name, &file);
            assert_eq!((make.as_deref(), model.as_deref()), (Some("Canon"), Some("R5")), "{name}");
            let stripped = codec::without_location(&file, &codec::Limits::default()).unwrap();
            assert_eq!(read(&stripped.unwrap()).0.degrees, None, "{name}");
        }
    }
}

#[test]
fn a_png_may_have_them_behind_its_pixels() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    tagged(folder.path(), "a.jpg", &noisy(ImageFormat::Jpeg), &IN_EXIF);
    let exif = output_of(Command::new("exiftool").args(["-b", "-EXIF"]).arg(folder.path().join("a.jpg")));
    assert_rio("late", &crate::common::png_with_late(&noisy(ImageFormat::Png), &[(b"eXIf", &exif)]));
}

#[test]
fn films_tell_them_in_three_ways() {
    if !are_installed(&["exiftool", "ffmpeg"]) {
        return;
    }
    let (folder, film) = (tempfile::tempdir().unwrap(), sample("h264-rotated.mp4"));
    for group in ["Keys", "UserData"] {
        let tags = [format!("-{group}:GPSCoordinates=-22.9519 -43.2105 700"), format!("-{group}:Model=R5")];
        let file = tagged(folder.path(), "a.mp4", &film, &tags.each_ref().map(String::as_str));
        assert_eq!(assert_rio(group, &file).model.as_deref(), Some("R5"), "{group}");
    }
    std::fs::write(folder.path().join("a.mp4"), film).unwrap();
    let arguments = "-v error -i a.mp4 -c copy -metadata location=-22.9519-043.2105/ b.mp4".split(' ');
    output_of(Command::new("ffmpeg").args(arguments).current_dir(folder.path()));
    assert_rio("loci", &std::fs::read(folder.path().join("b.mp4")).unwrap());
}

#[test]
fn damaged_files_give_no_panic_and_take_few_pieces() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    for name in ["420.heic", "like-a.nef", "motion-photo.jpg", "tenth.png", "hevc-rotated.mov"] {
        let tags = [&IN_EXIF[..], &IN_XMP, &["-Keys:GPSCoordinates=1 2"]].concat();
        let mut file = tagged(folder.path(), name, &sample(name), &tags);
        for position in 0..file.len().min(1500) {
            read(&file[..position]);
            for byte in [0, 1, 0xff] {
                let before = std::mem::replace(&mut file[position], byte);
                read(&file);
                file[position] = before;
            }
        }
    }
    // Each segment would take a piece.
    let segment = [&[0xff, 0xe2, 0xff, 0xff][..], &[0; 0xfffd]].concat();
    let (_, bytes) = read(&[&[0xff, 0xd8][..], &segment.repeat(PIECES_MAX + 2)].concat());
    assert_eq!(bytes, PIECES_MAX * (32 << 10));
}
