//! What people bring from phones, cameras and NAS devices: folders of photos and videos, with files beside them, and files that are still
//! being copied.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::Value;
use testkit::{Home, World, bmp};

fn album(world: &World) -> Home<'_> {
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    home
}

/// A file as phones and cameras write it.
fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../media/codec/tests/media").join(name)
}

fn put(world: &World, name: &str, bytes: &[u8]) {
    let path = world.path(name);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, bytes).unwrap();
}

fn copy(world: &World, from: &str, name: &str) {
    put(world, name, &std::fs::read(sample(from)).unwrap());
}

/// Here `ffmpeg` is a script that gives a picture if it is asked for one of this film.
#[test]
fn a_film_has_a_picture_where_ffmpeg_is_installed() {
    use std::os::unix::fs::PermissionsExt as _;
    let world = World::new();
    let home = album(&world);
    copy(&world, "hevc-rotated.mov", "a.mov");
    copy(&world, "h264-rotated.mp4", "b.mp4");
    put(&world, "frame.bmp", &bmp(3));
    let script = format!(
        "#!/bin/sh\ncase \"$*\" in *'-f mov -i file:'*a.mov*) command -p cat '{}' ;; *) exit 1 ;; esac\n",
        world.path("frame.bmp").display()
    );
    put(&world, "bin/ffmpeg", script.as_bytes());
    std::fs::set_permissions(world.path("bin/ffmpeg"), std::fs::Permissions::from_mode(0o755)).unwrap();
    let path = format!("{}:{}", world.path("bin").display(), std::env::var("PATH").unwrap());
    let added = home.command(&["add-image", "a.mov", "b.mp4"]).env("PATH", path).output().unwrap();
    assert!(added.status.success(), "{added:?}");
    let shown = home.json(&["show", "a.mov"]);
    assert_eq!(shown["image"]["preview"], true, "{shown}");
    assert_eq!(
        home.json(&["show", "b.mp4"])["image"]["preview"],
        false,
        "nothing came of it, and it was added"
    );
    home.ok(&["save", "a.mov", "back.mov"]);
    assert_eq!(
        std::fs::read(world.path("back.mov")).unwrap(),
        std::fs::read(sample("hevc-rotated.mov")).unwrap()
    );
}

/// The folder of a phone: photos have previews, films are there as they came, all keep their bytes and dates; what is not taken is named, with 7.
#[test]
fn a_folder_of_a_phone_comes_whole() {
    let world = World::new();
    let home = album(&world);
    for (from, name) in [
        ("grid.heic", "phone/IMG_1.HEIC"),
        ("hevc-rotated.mov", "phone/IMG_2.MOV"),
        ("small.avif", "phone/3.avif"),
        ("like-a.nef", "phone/4.NEF"),
    ] {
        copy(&world, from, name);
    }
    put(&world, "phone/@eaDir/IMG_1.HEIC/SYNOPHOTO_THUMB_M.bmp", &bmp(9));
    let told = home.json(&["add-image", "phone"]);
    let entry = |name: &str| {
        let all = told["added"].as_array().unwrap();
        all.iter().find(|entry| entry["name"] == name).unwrap_or_else(|| panic!("{name}: {told}")).clone()
    };
    assert_eq!(told["added"].as_array().unwrap().len(), 4, "{told}");
    for (name, media, size, taken) in [
        ("IMG_1.HEIC", "image/heic", (1200, 900), Value::Null),
        ("IMG_2.MOV", "video/quicktime", (360, 480), "2024-07-14T18:30:05".into()),
        ("3.avif", "image/avif", (1200, 900), Value::Null),
        ("4.NEF", "image/x-nikon-nef", (1200, 900), "2024-07-14T18:30:05".into()),
    ] {
        let entry = entry(name);
        assert_eq!(
            (&entry["media"], &entry["damaged"], &entry["taken"]),
            (&media.into(), &false.into(), &taken),
            "{entry}"
        );
        assert_eq!((&entry["width"], &entry["height"]), (&size.0.into(), &size.1.into()), "{entry}");
    }
    // What was stored is the file, and pixels can be filtered where there are some.
    home.ok(&["save", "4.NEF", "back.nef"]);
    assert_eq!(std::fs::read(world.path("back.nef")).unwrap(), std::fs::read(sample("like-a.nef")).unwrap());
    home.ok(&["filter", "IMG_1.HEIC", "grayscale"]);
    home.ok(&["filter", "4.NEF", "resize:100"]);
    assert!(home.json(&["verify", "4.resize-100.jpg"])["verified"].as_bool().unwrap_or(true));

    put(&world, "phone/old.psd", b"8BPS\0\x01\0\0");
    put(&world, "phone/list.txt", b"no picture");
    let run = home.run(&["add-image", "phone", "--json"], "");
    let told: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!(
        (run.code, &told["error"]["code"], &told["skipped"]),
        (7, &"partial".into(), &1.into()),
        "{told}"
    );
    assert_eq!(told["left_out"][0]["kind"], "Photoshop (PSD)");
    let run = home.run(&["add-image", "phone"], "");
    assert!(run.err.contains("not added, Photoshop (PSD): old.psd"), "{run:?}");
}

/// Files beside a photo tell its date where it does not: photo managers' and Google's.
#[test]
fn dates_come_from_files_beside_the_photo() {
    let world = World::new();
    let home = album(&world);
    let xmp = b"<x><D photoshop:DateCreated='2024-07-14T18:30:05+02:00'/></x>";
    let export = br#"{"photoTakenTime": {"timestamp": "1720974605"}}"#;
    for (seed, name) in [(1, "a.bmp"), (2, "b.bmp"), (3, "c.bmp"), (4, "d.bmp")] {
        put(&world, &format!("album/{name}"), &bmp(seed));
    }
    put(&world, "album/a.bmp.xmp", xmp);
    put(&world, "album/b.xmp", xmp);
    put(&world, "album/c.bmp.supplemental-metadata.json", export);
    let told = home.json(&["add-image", "album"]);
    let taken: Vec<&Value> = told["added"].as_array().unwrap().iter().map(|entry| &entry["taken"]).collect();
    let (local, utc) = (Value::from("2024-07-14T18:30:05"), Value::from("2024-07-14T16:30:05"));
    assert_eq!(taken, [&local, &local, &utc, &Value::Null], "{told}");
}

/// A file that grows while it is added is no damaged photo: it is said at once that it is still being copied.
#[test]
fn a_file_that_is_still_being_copied_is_said_to_be() {
    let world = World::new();
    let home = album(&world);
    let photo = std::fs::read(sample("motion-photo.jpg")).unwrap();
    put(&world, "slow.jpg", &photo[..20_000]);
    let is_done = AtomicBool::new(false);
    let run = std::thread::scope(|scope| {
        scope.spawn(|| {
            let mut file = std::fs::OpenOptions::new().append(true).open(world.path("slow.jpg")).unwrap();
            // Slower than anybody waits, so that its end never comes.
            while !is_done.load(Ordering::Relaxed) {
                file.write_all(&[1]).unwrap();
                std::thread::sleep(Duration::from_millis(5));
            }
        });
        let run = home.run(&["add-image", "slow.jpg"], "");
        is_done.store(true, Ordering::Relaxed);
        run
    });
    assert_eq!(run.code, 1, "{run:?}");
    assert!(run.err.contains("still being copied"), "{run:?}");
    assert_eq!(home.names(), [""; 0]);
    put(&world, "slow.jpg", &photo);
    home.ok(&["add-image", "slow.jpg"]);
}
