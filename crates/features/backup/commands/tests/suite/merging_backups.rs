//! The ways back after a theft or a dead disk: merging a backup, its second database, and what reports say about missing photos.

use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};

use testkit::{Home, World, bitmap, wait_for};

const RECOVER: [&str; 6] = ["recover", "alice", "--words-file", "words", "--password-file", "pw"];
const REVOKE: [&str; 5] = ["revoke-device", "alice", "--yes", "--password-file", "pw"];

/// Alice has the album `trip` with the photo `1.bmp`, and no node runs.
fn begin(world: &World) -> Home<'_> {
    let alice = world.home("alice");
    let account = alice.json(&["register", "alice", "--password-file", "pw"]);
    fs::write(world.path("words"), account["recovery_words"].as_str().unwrap()).unwrap();

    alice.ok(&["create-album", "trip"]);
    add(world, &alice, 1);
    alice
}

/// It is large enough to have a preview of its own.
fn photo(number: u32) -> Vec<u8> {
    bitmap(200 + 4 * number, 200)
}

fn add(world: &World, home: &Home<'_>, number: u32) {
    let name = format!("{number}.bmp");
    fs::write(world.path(&name), photo(number)).unwrap();
    home.ok(&["add-image", &name]);
}

fn has_file(world: &World, home: &str, number: u32) -> bool {
    let hash = blake3::hash(&photo(number)).to_hex();
    let path = world.path(home).join("blobs").join(&hash[..2]).join(hash.as_str());
    fs::read(path).is_ok_and(|bytes| bytes == photo(number))
}

fn names_in(home: &Home<'_>, album: &str) -> Vec<String> {
    let list = home.json(&["get-images", "--album", album]);
    let images = list["images"].as_array().unwrap().iter();

    let mut names: Vec<String> = images.map(|image| image["name"].as_str().unwrap().to_owned()).collect();
    names.sort();
    names
}

fn add_vault(world: &World, alice: &Home<'_>) {
    fs::create_dir(world.path("shelf")).unwrap();
    alice.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);
    alice.ok(&["sync", "--timeout", "30s"]);
}

#[test]
fn the_one_backup_on_a_drive_is_found_and_two_are_named() {
    let world = World::new();
    let alice = begin(&world);
    fs::create_dir_all(world.path("drive").join("letters")).unwrap();
    alice.ok(&["backup", "drive/first"]);

    let new = world.home("new");
    new.ok(&["restore-backup", "drive"]);
    assert!(has_file(&world, "new", 1));
    alice.ok(&["restore-backup", "drive"]);

    alice.ok(&["backup", "drive/second"]);
    let refused = world.home("third").run(&["restore-backup", "drive"], "");
    assert!(refused.code != 0 && refused.err.contains("several backups: first"), "{refused:?}");
}

fn is_member(home: &Home<'_>, user: &str) -> bool {
    let members = home.json(&["members", "--album", "trip"])["members"].take();
    members.as_array().unwrap().iter().any(|member| member["user"] == user && member["role"] != "none")
}

fn state_file(world: &World, name: &str) -> PathBuf {
    let mut entries = fs::read_dir(world.path("stick")).unwrap().map(Result::unwrap);
    let state = entries.find(|entry| entry.file_name().to_str().unwrap().starts_with("state-"));
    state.unwrap().path().join(name)
}

#[test]
fn after_a_theft_the_backup_brings_every_album_and_the_thief_gets_nothing() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["create-album", "diary"]);
    add(&world, &alice, 2);
    alice.ok(&["backup", "stick"]);

    let desk = world.home("desk");
    let recovered = desk.run(&RECOVER, "");
    assert!(recovered.err.contains("the location in photos"), "{recovered:?}");
    desk.ok(&REVOKE);
    let device = fs::read(world.path("desk/account.json")).unwrap();

    let _desk = desk.up(&[]);
    let merged = desk.json(&["restore-backup", "stick"]);
    assert_eq!([&merged["albums"], &merged["files"]], [2, 4], "{merged}");
    assert_eq!([names_in(&desk, "trip"), names_in(&desk, "diary")], [["1.bmp"], ["2.bmp"]]);
    assert!(has_file(&world, "desk", 1) && has_file(&world, "desk", 2));
    assert_eq!(fs::read(world.path("desk/account.json")).unwrap(), device);

    fs::write(world.path("3.bmp"), photo(3)).unwrap();
    desk.ok(&["add-image", "3.bmp", "--album", "diary"]);
    alice.run(&["sync", "--timeout", "3s"], "");
    assert_eq!(names_in(&alice, "diary"), ["2.bmp"]);

    let again = desk.json(&["restore-backup", "stick"]);
    assert_eq!([&again["merged"]["edits"], &again["files"]], [0, 0], "{again}");
}

#[test]
fn a_receipt_names_a_member_of_whom_no_computer_is_known() {
    let world = World::new();
    let alice = begin(&world);
    world.home("carol").ok(&["register", "carol", "--password-file", "pw"]);
    alice.ok(&["add-user", "carol"]);
    add_vault(&world, &alice);

    let desk = world.home("desk");
    desk.ok(&[&RECOVER[..], &["--vault", "shelf"]].concat());
    let receipt = desk.json(&REVOKE)["shut_out"].take();

    assert_eq!(receipt["computers"], 2, "{receipt}");
    assert!(receipt["not_heard"][0].as_str().unwrap().starts_with("carol"), "{receipt}");
}

#[test]
fn photos_and_removals_that_the_revocation_has_not_seen_are_written_again() {
    let world = World::new();
    let alice = begin(&world);
    world.home("carol").ok(&["register", "carol", "--password-file", "pw"]);
    alice.ok(&["add-user", "carol"]);
    add_vault(&world, &alice);

    // The vault is in a drawer, so only the backup gets the rest.
    fs::rename(world.path("shelf"), world.path("drawer")).unwrap();
    alice.ok(&["remove-user", "carol", "--yes"]);
    (2..=4).for_each(|number| add(&world, &alice, number));
    alice.ok(&["caption", "2.bmp", "at the lake"]);
    alice.ok(&["backup", "stick"]);
    alice.ok(&["purge", "3.bmp", "1.bmp", "--yes"]);
    alice.ok(&["backup", "stick"]);

    let desk = world.home("desk");
    desk.ok(&[&RECOVER[..], &["--vault", "drawer"]].concat());
    desk.ok(&REVOKE);
    let merged = desk.json(&["restore-backup", "stick"])["merged"].take();

    assert_eq!(merged["removed_again"], json!(["carol in trip"]), "{merged}");
    assert_eq!(merged["not_purged"], json!(["1.bmp"]), "{merged}");
    assert!(!is_member(&desk, "carol"));
    assert_eq!(names_in(&desk, "trip"), ["1.bmp", "2.bmp", "4.bmp"]);
    assert_eq!([2, 3, 4].map(|number| has_file(&world, "desk", number)), [true, false, true]);
    assert!(desk.ok(&["info", "2.bmp"]).contains("at the lake"));

    // What the user decides afterwards is not undone by another merge.
    desk.ok(&["purge", "4.bmp", "--yes"]);
    desk.ok(&["add-user", "carol"]);
    desk.ok(&["restore-backup", "stick"]);
    assert_eq!(names_in(&desk, "trip"), ["1.bmp", "2.bmp"]);
    assert!(is_member(&desk, "carol") && !has_file(&world, "desk", 4));

    // This computer cannot write to that backup, so the way back is another merge.
    desk.ok(&["remove-user", "carol", "--yes"]);
    let places = desk.json(&["status"])["further_copies"]["places"].take();
    assert_eq!(places[0]["is_left_behind"], true, "{places}");
}

#[test]
fn a_merge_leaves_quit_albums_out_and_takes_protections_over() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["create-album", "given-up"]);
    add(&world, &alice, 2);
    alice.ok(&["config", "set", "strip_gps", "true"]);
    alice.ok(&["backup", "stick"]);

    alice.ok(&["config", "unset", "strip_gps"]);
    alice.ok(&["delete-album", "given-up", "--yes"]);
    alice.ok(&["quit-album", "given-up", "--yes"]);
    let reply = alice.json(&["restore-backup", "stick"]);

    assert_eq!(reply["merged"]["albums_left_out"], json!(["given-up"]), "{reply}");
    assert_eq!(reply["protections_added"], json!(["strip_gps true"]), "{reply}");
    let settings = std::fs::read_to_string(world.path(".config/calotype/config.toml")).unwrap();
    assert!(settings.contains("strip_gps = true"), "{settings}");
    assert!(!has_file(&world, "alice", 2));
}

#[test]
fn a_household_is_merged_person_by_person() {
    let world = World::with_processes();
    let alice = begin(&world);
    alice.ok(&["household", "add", "mia"]);
    let mia = world.home("alice/household/mia");
    mia.ok(&["create-album", "school"]);
    add(&world, &mia, 2);
    alice.ok(&["backup", "stick"]);

    fs::remove_dir_all(world.path("alice/household/mia/blobs")).unwrap();
    let reply = alice.json(&["restore-backup", "stick"]);
    assert_eq!(reply["household"], json!([{"name": "mia", "error": null}]), "{reply}");
    assert!(has_file(&world, "alice/household/mia", 2));

    let desk = world.home("desk");
    desk.ok(&RECOVER);
    let run = desk.run(&["restore-backup", "stick"], "");
    assert!(run.code == 7 && run.err.contains("mia (has no home on this computer)"), "{run:?}");
    assert!(has_file(&world, "desk", 1));
}

#[test]
fn bad_pages_in_the_database_of_a_backup_cost_no_photo() {
    const PAGE_BYTES: usize = 4096;
    let world = World::new();
    let alice = begin(&world);
    (2..=14).for_each(|number| add(&world, &alice, number));
    alice.ok(&["backup", "stick"]);

    let zero_page_with = |file: &str, text: &[u8]| {
        let path = state_file(&world, file);
        let mut bytes = fs::read(&path).unwrap();
        let position = bytes.windows(text.len()).rposition(|window| window == text).unwrap();
        bytes[position / PAGE_BYTES * PAGE_BYTES..][..PAGE_BYTES].fill(0);
        fs::write(path, bytes).unwrap();
    };
    let restore = |home: &Home<'_>| {
        let run = home.run(&["restore-backup", "stick", "--json"], "");
        assert_eq!(run.code, 7, "{run:?}");
        assert_eq!(names_in(home, "trip").len(), 14);
        serde_json::from_str::<Value>(&run.out).unwrap()["damaged"].take()
    };

    zero_page_with("calotype.db", b"\"6.bmp\"");
    assert_eq!(restore(&world.home("new")), json!(["calotype.db"]));

    let desk = world.home("desk");
    desk.ok(&RECOVER);
    assert_eq!(restore(&desk), json!(["calotype.db"]));

    zero_page_with("calotype-copy.db", b"\"14.bmp\"");
    assert_eq!(restore(&world.home("other")), json!(["calotype.db", "calotype-copy.db"]));
}

#[test]
fn recover_and_status_name_a_thiefs_purge_that_can_still_be_cancelled() {
    let world = World::new();
    let alice = begin(&world);
    add_vault(&world, &alice);
    alice.ok(&["purge", "1.bmp", "--yes"]);
    alice.ok(&["sync", "--timeout", "30s"]);

    let desk = world.home("desk");
    let recovered = desk.run(&[&RECOVER[..], &["--vault", "shelf"]].concat(), "");
    assert!(recovered.err.contains("alice purged 1 file in trip"), "{recovered:?}");
    assert!(desk.ok(&["status"]).contains("purges --call-back"));

    let status = desk.json(&["status"]);
    desk.ok(&["purges", "--call-back", status["open_purges"][0]["id"].as_str().unwrap()]);
    desk.ok(&["sync", "--timeout", "30s"]);
    assert!(has_file(&world, "desk", 1));
    assert!(desk.json(&["status"]).get("open_purges").is_none());
}

#[test]
fn a_purge_names_the_backup_that_has_its_last_copy() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["backup", "stick"]);
    alice.ok(&["remove-image", "1.bmp"]);

    let purged = alice.run(&["empty-trash", "--yes"], "");
    assert!(
        purged.err.contains("but the backup in") && !purged.err.contains("cannot bring that back"),
        "{purged:?}"
    );

    // The next backup no longer lists the file, but keeps it.
    alice.ok(&["backup", "stick"]);
    alice.ok(&["restore", "1.bmp"]);
    alice.ok(&["restore-backup", "stick"]);
    assert!(has_file(&world, "alice", 1));
}

#[test]
fn status_names_the_vault_of_a_revoked_computer() {
    let world = World::new();
    let alice = begin(&world);
    // Only a vault on another disk is told to the other computers.
    let disk = tempfile::tempdir_in("/dev/shm").unwrap();
    let vault = disk.path().join("vault").display().to_string();

    let laptop = world.home("laptop");
    laptop.ok(&RECOVER);
    laptop.ok(&["storage", "keep", "previews", "--all-albums"]);
    alice.ok(&["add-vault", &vault, "--all-albums", "--password-file", "pw"]);

    let peers = [alice.up(&[]), laptop.up(&[])];
    wait_for("the laptop to hear of the vault", || {
        let status = laptop.json(&["status"]);
        let has_photo = status["safety"]["photos"] == 1;
        (has_photo && status["further_copies"]["places"][0]["kind"] == "vault").then_some(())
    });
    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
    laptop.ok(&REVOKE);

    let status = laptop.ok(&["status"]);
    assert!(status.contains("a vault of alice") && status.contains("add-vault PLACE"), "{status}");
    assert!(!status.contains("LOST"), "{status}");

    laptop.ok(&["add-vault", &vault, "--all-albums", "--password-file", "pw"]);
    laptop.ok(&["save", "1.bmp", "saved.bmp"]);
    assert_eq!(fs::read(world.path("saved.bmp")).unwrap(), photo(1));
}
