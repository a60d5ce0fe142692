//! The files of a watched folder: which are opened, when one is complete, and which `status` counts as not added.

use std::fs;
use std::time::{Duration, SystemTime};

use serde_json::Value;

use super::watched_folder::{alice_with_camera, start, wait_for_photos, watch_job};
use crate::world::{Home, World, wait_for};

const PHOTO: &[u8] = include_bytes!("../../../crates/media/codec/tests/media/motion-photo.jpg");
/// This much of the photo can be decoded, but counts as damaged.
const HALF: &[u8] = PHOTO.split_at(20_000).0;

/// Writes a file whose last change seems long ago, so that nobody waits for its end.
fn write_old(world: &World, name: &str, bytes: &[u8]) {
    let staged = world.path("staged");
    fs::write(&staged, bytes).unwrap();
    let file = fs::File::options().write(true).open(&staged).unwrap();
    file.set_modified(SystemTime::now() - Duration::from_secs(3600)).unwrap();
    drop(file);

    fs::rename(staged, world.path(name)).unwrap();
}

/// The sizes of the album's images whose names begin so.
fn sizes_of(home: &Home<'_>, name: &str) -> Vec<usize> {
    let listing = home.json(&["get-images"]);
    let images = listing["images"].as_array().unwrap().iter();
    let named = images.filter(|image| image["name"].as_str().unwrap().starts_with(name));

    let mut sizes: Vec<usize> = named.map(|image| image["size"].as_u64().unwrap() as usize).collect();
    sizes.sort();
    sizes
}

/// Waits until this many pictures are counted as not added, and no import is pending.
fn wait_for_not_added(home: &Home<'_>, count: u64) -> Value {
    wait_for(&format!("{count} pictures that are not added"), || {
        let report = home.json(&["status"])["not_added"][0].clone();
        let is_pending = report["examples"].to_string().contains("waiting");
        (report["count"].as_u64().unwrap_or(0) == count && !is_pending).then_some(report)
    })
}

#[test]
#[cfg(target_os = "linux")]
fn a_start_opens_no_file_that_is_unchanged() {
    use std::collections::BTreeSet;
    use std::mem::MaybeUninit;

    use rustix::fs::inotify::{self, CreateFlags, WatchFlags};

    let world = World::new();
    let alice = alice_with_camera(&world);
    for number in 0..250 {
        fs::write(world.path(&format!("phone/{number}.pdf")), "%PDF-1.4").unwrap();
    }
    fs::copy(world.path("phone/first.bmp"), world.path("phone/without-extension")).unwrap();
    fs::write(world.path("phone/layers.psd"), "8BPS").unwrap();
    fs::write(world.path("phone/text.jpg"), "no picture").unwrap();

    let _up = alice.up(&[]);
    let watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 1);
    wait_for_not_added(&alice, 2);
    watcher.kill();

    world.image("phone/new.bmp", 2);
    let events = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).unwrap();
    inotify::add_watch(&events, world.path("phone"), WatchFlags::OPEN).unwrap();
    let _watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 2);
    wait_for_not_added(&alice, 2);

    let mut buffer = [MaybeUninit::uninit(); 4096];
    let mut reader = inotify::Reader::new(&events, &mut buffer);
    let mut opened = BTreeSet::new();
    while let Ok(event) = reader.next() {
        opened.extend(event.file_name().map(|name| name.to_string_lossy().into_owned()));
    }
    assert_eq!(Vec::from_iter(opened), ["new.bmp"]);
}

#[test]
fn a_copy_that_pauses_is_added_only_when_it_is_whole() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    fs::write(world.path("phone/party.jpg"), HALF).unwrap();
    let _up = alice.up(&[]);
    let _watcher = start(&alice, &["watch-folder", "phone"]);

    let report = wait_for_not_added(&alice, 1);
    assert_eq!(report["examples"][0], "party.jpg (it is still being copied)");
    assert!(sizes_of(&alice, "party").is_empty());

    fs::write(world.path("phone/party.jpg"), PHOTO).unwrap();
    wait_for_photos(&alice, "camera", 2);
    assert_eq!(sizes_of(&alice, "party"), [PHOTO.len()]);
    wait_for_not_added(&alice, 0);
}

#[test]
fn a_file_that_has_only_grown_replaces_its_half_unless_that_loses_something() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    let _up = alice.up(&[]);
    let names = ["plain", "captioned", "rated", "other"];
    for (extra, name) in names.iter().enumerate() {
        write_old(&world, &format!("phone/{name}.jpg"), &PHOTO[..HALF.len() + extra]);
    }
    let watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 5);
    wait_for_not_added(&alice, 0);
    wait_for("the notes", || watch_job(&alice).filter(|job| job["last_success"].is_string()));
    watcher.kill();

    alice.ok(&["caption", "captioned.jpg", "at the lake"]);
    alice.ok(&["rate-image", "rated.jpg", "5"]);
    for (extra, name) in names.iter().enumerate() {
        let mut whole = [PHOTO, &vec![0; extra]].concat();
        if *name == "other" {
            // It is longer too, but does not begin with the half.
            whole[HALF.len() - 1] ^= 1;
        }
        write_old(&world, &format!("phone/{name}.jpg"), &whole);
    }

    let _watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for("the whole photo alone", || (sizes_of(&alice, "plain") == [PHOTO.len()]).then_some(()));
    assert!(alice.names().contains(&"plain.jpg".to_owned()));
    assert!(alice.ok(&["trash"]).contains("plain.jpg"));
    for (extra, name) in names.iter().enumerate().skip(1) {
        assert_eq!(sizes_of(&alice, name), [HALF.len() + extra, PHOTO.len() + extra], "{name}");
    }
}

#[test]
fn status_counts_the_pictures_that_are_not_added() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    let _up = alice.up(&[]);
    let _watcher = start(&alice, &["watch-folder", "phone"]);
    wait_for_photos(&alice, "camera", 1);
    wait_for_not_added(&alice, 0);

    // Thumbnails and documents do not count.
    for folder in ["phone/@eaDir", "phone/exported"] {
        fs::create_dir(world.path(folder)).unwrap();
    }
    world.image("phone/@eaDir/small.bmp", 2);
    fs::write(world.path("phone/notes.txt"), "no picture").unwrap();
    fs::write(world.path("phone/exported/.calotype-follow"), "").unwrap();
    world.image("phone/exported/new.bmp", 3);
    write_old(&world, "phone/broken.jpg", &PHOTO[..10]);

    let report = wait_for_not_added(&alice, 2);
    assert_eq!(report["examples"][1], "exported (a folder that calotype wrote)");
    let status = alice.ok(&["status"]);
    assert!(status.contains("2 pictures in") && status.contains("broken.jpg"), "{status}");

    world.image("phone/exported/newer.bmp", 4);
    wait_for_not_added(&alice, 3);

    for name in ["broken.jpg", "exported"] {
        fs::rename(world.path("phone").join(name), world.path(name)).unwrap();
    }
    wait_for_not_added(&alice, 0);
}

#[test]
#[cfg(unix)]
fn status_says_that_watching_has_stopped() {
    let world = World::new();
    let alice = alice_with_camera(&world);
    alice.ok(&["config", "set", "watch_folder", "phone"]);
    let up = alice.up(&[]);
    wait_for_photos(&alice, "camera", 1);
    wait_for("the notes", || watch_job(&alice).filter(|job| job["last_success"].is_string()));
    assert!(!alice.ok(&["status"]).contains("stopped"));

    assert_eq!(up.end(), 0);
    assert!(alice.ok(&["status"]).contains("stopped: nothing is added from"));

    // The home is copied to a larger disk, and the old one stays.
    let mut copy = crate::readers::system_program("cp");
    assert!(copy.arg("-Rp").arg(world.path("alice")).arg(world.path("larger")).status().unwrap().success());
    let larger = world.home("larger");
    let _up = larger.up(&[]);
    wait_for("the problem", || watch_job(&larger).filter(|job| job["state"] == "attention"));
    assert!(larger.ok(&["status"]).contains("watching has stopped"));

    larger.ok(&["config", "set", "watch_folder", "phone", "--album", "camera"]);
    world.image("phone/second.bmp", 2);
    wait_for_photos(&larger, "camera", 2);
}
