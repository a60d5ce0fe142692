//! The words inside files, as exiftool and ffmpeg write them.

#![allow(clippy::unwrap_used, reason = "tests")]

#[path = "../../../../proptests/readers/mod.rs"]
mod readers;
#[path = "../../../../scripts/lib/skip.rs"]
mod skip;

use std::io::Cursor;
use std::path::{Path, PathBuf};
use std::process::Command;

use metadata::{Embedded, Words, read_embedded, read_xmp};
use readers::{are_installed, output_of};

const JPEG: &str = "motion-photo.jpg";
const MP4: &str = "h264-rotated.mp4";
const MOV: &str = "hevc-rotated.mov";

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../codec/tests/media").join(name)
}

/// Copies of samples with these arguments of exiftool, which `|` separates. A sidecar is made of nothing.
fn tagged<'a>(files: impl IntoIterator<Item = (&'a str, &'a str)>) -> Vec<Vec<u8>> {
    let (folder, mut exiftool, mut paths) =
        (tempfile::tempdir().unwrap(), Command::new("exiftool"), Vec::new());
    for (name, arguments) in files {
        let path = folder.path().join(format!("{}{name}", paths.len()));
        if name != "a.xmp" {
            std::fs::copy(sample(name), &path).unwrap();
        }
        exiftool
            .args(paths.first().map(|_| "-execute"))
            .args(["-q", "-q", "-m"])
            .args(arguments.split('|'))
            .arg(&path);
        paths.push(path);
    }
    output_of(&mut exiftool);
    paths.iter().map(|path| std::fs::read(path).unwrap()).collect()
}

fn read(file: &[u8]) -> Embedded {
    let found = read_embedded(Cursor::new(file));
    assert_eq!(found.unreadable, None);
    found
}

/// `Garden #roses **`
fn summary(words: Words) -> String {
    let stars = words.stars_of("alice").map(|stars| "*".repeat(stars.into()));
    let tags = words.tags.iter().map(|tag| format!("#{tag}"));
    words.caption.or(words.title).into_iter().chain(tags).chain(stars).collect::<Vec<_>>().join(" ")
}

/// A case has a sample, the arguments for [`tagged`], and the [`summary`].
fn check(cases: &[(&str, &str, &str)]) {
    if are_installed(&["exiftool"]) {
        let files = tagged(cases.iter().map(|case| (case.0, case.1)));
        for (file, (name, arguments, expected)) in files.iter().zip(cases) {
            let words = if *name == "a.xmp" { read_xmp(file).unwrap() } else { read(file).words };
            assert_eq!(summary(words), *expected, "{name} {arguments:.200}");
        }
    }
}

#[test]
fn the_names_of_faces_are_tags() {
    let regions = "-RegionInfo={RegionList=[{Name=Grandma,Type=Face,Area={X=0.3}},{Name=Rex,Type=Pet},{Name=AF,Type=Focus},\
                   {Type=Face},{Name=Unknown,Type=Face},{Name=Zoë}]}";
    let of_windows = "-RegionInfoMP={Regions=[{PersonDisplayName=Ann},{Rectangle=0.1},{PersonDisplayName=Bo}]}|-XMP:Subject=Ann";
    // So long that they go into extended XMP.
    let long = format!(
        "-RegionInfo={{RegionList=[{{Name=Ann,Description={}}}]}}|-XMP:Title=Class",
        "x".repeat(70_000)
    );
    check(&[
        (JPEG, regions, "#Grandma #Rex #Zoë"),
        ("420.heic", &format!("-api|Compact=Shorthand|{regions}"), "#Grandma #Rex #Zoë"),
        ("a.xmp", regions, "#Grandma #Rex #Zoë"),
        (JPEG, of_windows, "#Ann #Bo"),
        ("a.xmp", of_windows, "#Ann #Bo"),
        (JPEG, &long, "Class #Ann"),
    ]);
}

#[test]
fn exif_has_words_in_every_kind_of_photo() {
    let all = "-EXIF:ImageDescription=Grüße|-XPKeywords=roses; 夏;Smith, Ann;|-EXIF:Rating=4";
    let names = [JPEG, "tenth.png", "420.heic", "small.avif", "small.jxl", "like-a.nef"];
    check(&names.map(|name| (name, all, "Grüße #roses #夏 #Smith, Ann ****")));
    check(&[
        (JPEG, "-EXIF:ImageDescription=Rom", "Rom"),
        (JPEG, "-EXIF:ImageDescription=1985", "1985"),
        (JPEG, "-charset|exif=latin|-EXIF:ImageDescription=Grüße", "Grüße"),
        (JPEG, "-XPTitle=Сад|-EXIF:ImageDescription=???", "Сад"),
        (JPEG, "-XPComment=Garden|-EXIF:ImageDescription=SONY DSC", "Garden"),
        (JPEG, "-XMP:Description=New|-EXIF:ImageDescription=Old", "New"),
        (JPEG, "-XMP:Title=IMG_0042|-EXIF:ImageDescription=Lake", "Lake"),
    ]);
}

#[test]
fn what_cameras_write_into_exif_is_no_caption() {
    check(&[
        (JPEG, "-Make=HUAWEI|-EXIF:ImageDescription=_cuva", ""),
        (JPEG, "-Make=HUAWEI|-EXIF:ImageDescription=Beach", "Beach"),
        (JPEG, "-Make=MEDION OPTICAL CO,LTD|-EXIF:ImageDescription=MEDION DIGITAL CAMERA", ""),
        (JPEG, "-Model=GC-X1E|-EXIF:ImageDescription=GC-X1E Image", ""),
        (JPEG, "-Make=Canon|-EXIF:ImageDescription=My Canon camera", "My Canon camera"),
        (JPEG, "-EXIF:ImageDescription=DCF 1.0", ""),
        (JPEG, "-EXIF:ImageDescription=IMG_0042.JPG", ""),
        (JPEG, "-EXIF:ImageDescription={\"shape\": [8, 8]}", ""),
        (JPEG, "-Make=DJI|-XPComment=Type=N, Mode=P|-XPKeywords=v01.07.1641;1.1.6", ""),
    ]);
}

#[test]
fn iptc_wins_if_its_digest_is_stale() {
    let (both, stale) =
        ("-XMP:Description=In XMP|-IPTC:Caption-Abstract=In IPTC", format!("-IPTCDigest={}", "1".repeat(32)));
    let long = "Long ".repeat(20) + "title";
    check(&[
        (JPEG, both, "In XMP"),
        (JPEG, &format!("{both}|-IPTCDigest=new"), "In XMP"),
        (JPEG, &format!("{both}|{stale}"), "In IPTC"),
        (JPEG, &format!("-XMP:Title={long}|-IPTC:ObjectName={long:.64}|{stale}"), &long),
    ]);
}

#[test]
fn films_have_words_in_many_ways() {
    check(&[
        (MOV, "-Keys:Description=Waves|-Keys:Keywords=sea, wind", "Waves #sea #wind"),
        (MOV, "-Keys:DisplayName=Grüße", "Grüße"),
        (MP4, "-ItemList:Description=Waves|-ItemList:Keyword=sea,wind", "Waves #sea #wind"),
        (MP4, "-UserData:Description=Waves", "Waves"),
        (
            MP4,
            "-ItemList:Title=海|-Microsoft:Category=sea|-Microsoft:Category=風|-Microsoft:SharedUserRating=75",
            "海 #sea #風 ****",
        ),
        (MP4, "-XMP:Description=New|-Keys:Description=Old", "New"),
    ]);
    if are_installed(&["ffmpeg"]) {
        let folder = tempfile::tempdir().unwrap();
        for (name, flags) in
            [("a.mov", "faststart"), ("a.mp4", "frag_keyframe"), ("b.mp4", "use_metadata_tags")]
        {
            let words =
                "-v error -c copy -metadata title=Grüße -metadata keywords=sea,wind -movflags".split(' ');
            let path = folder.path().join(name);
            output_of(Command::new("ffmpeg").arg("-i").arg(sample(MP4)).args(words).arg(flags).arg(&path));
            assert_eq!(summary(read(&std::fs::read(path).unwrap()).words), "Grüße #sea #wind", "{name}");
        }
    }
}

#[test]
fn zone_and_orientation_are_those_of_exif() {
    // Canon's CRW says in its own way how it is turned.
    assert_eq!(read(b"II\x1a\0\0\0HEAPCCDR").orientation, None);
    if are_installed(&["exiftool"]) {
        let found = read(&tagged([(JPEG, "-OffsetTimeOriginal=-03:30|-Orientation#=6")])[0]);
        assert_eq!(
            (found.zone.as_deref(), found.orientation),
            (Some("-03:30"), metadata::Orientation::new(6))
        );
    }
}
