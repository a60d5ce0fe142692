//! A restore is rehearsed: by `rehearse`, and by a running node.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use serde_json::Value;

use testkit::{Home, World, bitmap, copy};

const EXIT_PARTIAL: i32 = 7;
const PHOTOS: [&str; 3] = ["lake.bmp", "boat.bmp", "shore.bmp"];

/// Alice has the album `holidays` with three photos, and the folder `vault` for all albums.
fn alice_with_vault(world: &World) -> Home<'_> {
    for (number, name) in PHOTOS.iter().enumerate() {
        let mut photo = bitmap(160, 150);
        *photo.last_mut().unwrap() = number as u8;
        fs::write(world.path(name), photo).unwrap();
    }

    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "holidays"]);
    alice.ok(&[&["add-image"], &PHOTOS[..]].concat());
    alice.ok(&["add-vault", "vault", "--all-albums"]);
    alice
}

/// Each file below a folder, with its length and the time of its last change.
fn files_below(folder: &Path) -> BTreeMap<PathBuf, (u64, SystemTime)> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let about = path.metadata().unwrap();
        if about.is_dir() {
            files.extend(files_below(&path));
        } else {
            files.insert(path, (about.len(), about.modified().unwrap()));
        }
    }
    files
}

fn flip_a_bit(path: &Path) {
    let mut bytes = fs::read(path).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(path, bytes).unwrap();
}

/// The pack of the originals.
fn largest_file(folder: &Path) -> PathBuf {
    files_below(folder).into_iter().max_by_key(|(_, (bytes, _))| *bytes).unwrap().0
}

fn last_rehearsal(home: &Home<'_>) -> Value {
    home.json(&["status"])["rehearsals"][0].clone()
}

fn has_problem(home: &Home<'_>) -> bool {
    home.ok(&["status"]).contains("PROBLEM")
}

#[test]
fn a_rehearsal_reads_everything_and_changes_nothing() {
    let world = World::new();
    let alice = alice_with_vault(&world);
    alice.ok(&["backup", "backup"]);
    copy(&world.path("vault"), &world.path("copied"));
    assert!(last_rehearsal(&alice)["date"].is_null());

    for folder in ["copied", "backup", "vault"] {
        let before = files_below(&world.path(folder));
        let read = alice.json(&["rehearse", folder])["copies"][0].clone();

        assert_eq!((&read["albums"], &read["photos_read"]), (&1.into(), &3.into()), "{read}");
        assert_eq!(files_below(&world.path(folder)), before, "{folder}");
    }
    assert!(alice.ok(&["status"]).contains("read the history of 1 album and 3 of 3 files"));
}

#[test]
fn a_damaged_photo_is_sent_again_at_the_next_visit() {
    let world = World::new();
    let alice = alice_with_vault(&world);
    let safety =
        || serde_json::from_str::<Value>(&alice.run(&["status", "--json"], "").out).unwrap()["safety"].take();
    let sound_safety = safety();
    flip_a_bit(&largest_file(&world.path("vault")));

    let run = alice.run(&["rehearse"], "");
    assert!(run.code == EXIT_PARTIAL && run.err.contains("a restore would lack 1 file"), "{run:?}");
    assert_eq!(last_rehearsal(&alice)["photos_read"], 2);

    alice.ok(&["sync"]);
    alice.ok(&["rehearse"]);
    assert!(!has_problem(&alice));
    assert_eq!(safety(), sound_safety);
}

#[test]
fn a_lost_log_file_is_found_although_this_computer_has_read_it_before() {
    let world = World::new();
    let alice = alice_with_vault(&world);

    // The lengths stay the same, so no listing shows the damage.
    for path in
        files_below(&world.path("vault")).keys().filter(|path| path.parent().unwrap().ends_with("log"))
    {
        flip_a_bit(path);
    }

    let run = alice.run(&["rehearse"], "");
    assert!(run.code == EXIT_PARTIAL && run.err.contains("history"), "{run:?}");
}

#[test]
fn a_vault_of_previews_is_not_meant_to_have_originals() {
    let world = World::new();
    let alice = alice_with_vault(&world);
    alice.ok(&["add-vault", "small", "--all-albums", "--previews-only"]);
    copy(&world.path("small"), &world.path("copied"));

    for folder in ["small", "copied"] {
        assert_eq!(alice.json(&["rehearse", folder])["copies"][0]["photos_not_stored"], 3);
    }
}

#[test]
fn a_vault_that_was_deleted_from_its_disk_is_a_problem_until_it_is_filled_again() {
    let world = World::new();
    let alice = alice_with_vault(&world);
    alice.ok(&["rehearse"]);
    fs::remove_dir_all(world.path("vault")).unwrap();

    let status = alice.ok(&["status"]);
    assert!(status.contains("PROBLEM") && status.contains("--all-albums fills it again"), "{status}");
    assert!(last_rehearsal(&alice)["date"].is_null());
    assert_eq!(alice.run(&["rehearse"], "").code, EXIT_PARTIAL);

    alice.ok(&["add-vault", "vault", "--all-albums"]);
    alice.ok(&["rehearse"]);
    assert!(!has_problem(&alice));
}

#[cfg(target_os = "linux")]
#[test]
fn status_does_not_count_a_vault_whose_packs_were_deleted() {
    let world = World::new();
    let alice = alice_with_vault(&world);
    let counts_vault = || alice.ok(&["status"]).contains("a vault on the same disk has 3");
    assert!(counts_vault());

    let folder = alice.json(&["vaults"])["vaults"][0]["place"].take();
    let packs = Path::new(folder.as_str().unwrap()).join("packs");
    fs::remove_dir_all(&packs).unwrap();

    // The node of that command may have sent them again by the time of its answer.
    assert!(!counts_vault() || packs.exists());
}

#[test]
fn a_vault_that_is_away_keeps_its_last_result() {
    // Without the link, the path is on the home's disk, as after an unmount.
    let (world, disk) = (World::new(), tempfile::tempdir_in("/dev/shm").unwrap());
    std::os::unix::fs::symlink(disk.path(), world.path("vault")).unwrap();
    let alice = alice_with_vault(&world);
    alice.ok(&["rehearse"]);
    let before = last_rehearsal(&alice);

    fs::rename(world.path("vault"), world.path("drawer")).unwrap();
    let run = alice.run(&["rehearse", "--json"], "");

    assert!(run.code != 0 && run.out.contains("unreachable"), "{run:?}");
    assert_eq!(last_rehearsal(&alice), before);
    assert!(!has_problem(&alice));
}

#[test]
fn a_rehearsal_names_the_damaged_photo_of_a_backup() {
    let world = World::new();
    let alice = alice_with_vault(&world);
    alice.ok(&["backup", "backup"]);

    let hash = blake3::hash(&fs::read(world.path("boat.bmp")).unwrap()).to_hex();
    flip_a_bit(&world.path("backup").join("blobs").join(&hash[..2]).join(hash.as_str()));

    let run = alice.run(&["rehearse", "backup"], "");
    assert!(run.code == EXIT_PARTIAL && run.err.contains("1 file: boat.bmp"), "{run:?}");

    alice.ok(&["backup", "backup", "--verify"]);
    alice.ok(&["rehearse", "backup"]);
}

#[test]
fn a_running_node_rehearses_a_complete_vault() {
    let world = World::new();
    let alice = alice_with_vault(&world);
    let _node = alice.up(&[]);

    // The node looks every 30 seconds. Each `status` makes it wait for a pause, so the test asks seldom.
    let deadline = Instant::now() + Duration::from_secs(180);
    while last_rehearsal(&alice)["date"].is_null() {
        assert!(Instant::now() < deadline, "no rehearsal has come");
        std::thread::sleep(Duration::from_secs(5));
    }
    assert_eq!(last_rehearsal(&alice)["photos_read"], 3);
}
