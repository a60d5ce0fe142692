//! Results have the date, the place and the resolution of their sources, and the format of their names. exiftool reads them back.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::readers::{are_installed, output_of};
use crate::service::{PROGRAM, Service, bytes, order, worked_on};

const TAKEN: &str = "1974:08:17 15:00:00";

fn run(folder: &Path, program: &str, words: &str) -> Vec<u8> {
    output_of(Command::new(program).args(words.split(' ')).current_dir(folder))
}

/// Writes `scan.tif`, with 600 dpi, a date and a place.
fn write_scan(folder: &Path) -> Vec<u8> {
    run(folder, "ffmpeg", "-v error -f lavfi -i testsrc=size=64x48 -frames:v 1 scan.tif");
    let tags = "-XResolution=600 -YResolution=600 -ResolutionUnit=inches -DateTimeOriginal=1974:08:17T15:00:00 \
        -GPSLatitude=33.5 -GPSLatitudeRef=S -GPSLongitude=151.25 -GPSLongitudeRef=E";
    run(folder, "exiftool", &format!("-q -overwrite_original {tags} scan.tif"));
    std::fs::read(folder.join("scan.tif")).unwrap()
}

fn tags_of(folder: &Path, name: &str) -> Value {
    let files: Value = serde_json::from_slice(&run(folder, "exiftool", &format!("-j -n {name}"))).unwrap();
    files[0].clone()
}

fn assert_is_like_scan(folder: &Path, name: &str, file_type: &str) {
    let tags = tags_of(folder, name);
    assert!(tags["FileType"].as_str().unwrap().ends_with(file_type), "{tags}");
    assert_eq!(tags["DateTimeOriginal"], TAKEN, "{tags}");
    assert_eq!(tags["GPSPosition"], "-33.5 151.25", "{tags}");
    // A PNG counts its dots per metre.
    assert!(tags["XResolution"] == 600 || tags["PixelsPerUnitX"] == 23_622, "{tags}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_result_has_what_its_source_had_unless_it_is_for_an_album() {
    if !are_installed(&["ffmpeg", "exiftool"]) {
        return;
    }
    let service = Service::start(1, &[]);
    let (ann, folder) = (service.login("ann").await, service.path());
    let save_result = async |fields: Value, source: &[u8], name: &str| {
        let file = worked_on(&ann, &order(&ann, fields).await, source).await;
        let result = bytes(&ann, &format!("/files/{}/content", file.file_id)).await;
        std::fs::write(folder.join(name), result).unwrap();
    };

    let scan = write_scan(folder);
    save_result(json!({ "filter": "sepia" }), &scan, "sepia.png").await;
    assert_is_like_scan(folder, "sepia.png", "PNG");

    save_result(json!({ "filter": "sepia", "results": "versions" }), &scan, "version.webp").await;
    let version = tags_of(folder, "version.webp");
    assert!(["DateTimeOriginal", "GPSPosition", "XResolution"].iter().all(|tag| version[tag].is_null()));

    let origin = "-metadata creation_time=2023-07-14T08:22:33Z -metadata date=2023-07-14T18:22:33+1000 \
        -metadata location=-33.5+151.25/";
    run(folder, "ffmpeg", &format!("-v error -f lavfi -i testsrc=size=48x32:duration=0.2 {origin} in.mp4"));
    save_result(json!({ "filter": "sepia" }), &std::fs::read(folder.join("in.mp4")).unwrap(), "out.mp4")
        .await;

    let film = tags_of(folder, "out.mp4");
    assert_eq!(film["CreateDate"], "2023:07:14 08:22:33", "{film}");
    assert_eq!(film["ContentCreateDate"], "2023:07:14 18:22:33+10:00", "{film}");
    assert_eq!(film["GPSPosition"], "-33.50000 151.25000", "{film}");
}

#[test]
fn equalize_writes_the_format_of_the_name_or_refuses_it() {
    if !are_installed(&["ffmpeg", "exiftool"]) {
        return;
    }
    let service = Service::start(1, &[]);
    let folder = service.path();
    write_scan(folder);

    let equalize = |out: &str| {
        let mut command = Command::new(PROGRAM);
        command.args(["equalize", "scan.tif", "--parts", "2", "--service", &service.address, "-o", out]);
        command.env("XDG_CONFIG_HOME", folder).current_dir(folder).output().unwrap()
    };

    for (name, file_type) in
        [("even.jpg", "JPEG"), ("even.png", "PNG"), ("even.webp", "WEBP"), ("even.tmp", "PNG")]
    {
        let output = equalize(name);
        assert!(output.status.success(), "{output:?}");
        assert_is_like_scan(folder, name, file_type);
    }

    for name in ["even.tif", "even.mp4", "even.gif"] {
        let output = equalize(name);
        assert!(!output.status.success() && !folder.join(name).exists(), "{name}");
        assert!(
            String::from_utf8_lossy(&output.stderr).contains("ends in .png, .jpg or .webp"),
            "{output:?}"
        );
    }
}
