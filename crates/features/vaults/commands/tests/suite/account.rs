//! A vault for all albums gives the account back too: its settings, its central server, its computers and its list of albums.

use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};

use testkit::central::Central;
use testkit::{Home, World, copy};

const EXIT_PARTIAL: i32 = 7;
const RECOVER: [&str; 6] = ["recover", "alice", "--words-file", "words", "--password-file", "pw"];

/// Alice's laptop has two albums in the folder `vault`. `flags` go to `register`.
fn laptop_with_vault<'a>(world: &'a World, flags: &[&str]) -> Home<'a> {
    let laptop = world.home("laptop");
    let registered = laptop.json(&[&["register", "alice", "--password-file", "pw"], flags].concat());
    fs::write(world.path("words"), registered["recovery_words"].as_str().unwrap()).unwrap();

    world.image("a.bmp", 1);
    laptop.ok(&["create-album", "family"]);
    laptop.ok(&["create-album", "trip"]);
    laptop.ok(&["add-image", "a.bmp"]);
    laptop.ok(&["add-vault", "vault", "--all-albums"]);
    laptop
}

/// All homes of a world share one file of settings, so this stands for going to another computer.
fn forget_settings(world: &World) {
    fs::remove_file(world.path(".config/calotype/config.toml")).unwrap();
}

fn recover(home: &Home<'_>, place: &str) -> (i32, Value) {
    let run = home.run(&[&RECOVER[..], &["--vault", place, "--json"]].concat(), "");
    (run.code, serde_json::from_str(&run.out).unwrap())
}

fn folder_of(home: &Home<'_>, album: &str) -> PathBuf {
    home.json(&["vaults", "--album", album])["vaults"][0]["place"].as_str().unwrap().into()
}

#[test]
fn the_settings_the_central_server_and_the_names_come_back() {
    let world = World::new();
    let central = Central::start(&world, "family-server", "127.0.0.1:0");
    let laptop = laptop_with_vault(&world, &["--central", &central.address]);
    laptop.ok(&["config", "set", "strip_gps", "true"]);
    laptop.ok(&["config", "set", "device_name", "laptop"]);
    laptop.ok(&["sync"]);
    forget_settings(&world);

    let new = world.home("new");
    let (code, reply) = recover(&new, "vault");

    assert_eq!(code, 0, "{reply}");
    assert_eq!(reply["vault_central"], json!({"address": central.address, "is_connected": true}));
    assert_eq!(reply["vault_settings"]["added"], json!(["strip_gps true"]));
    assert_eq!(new.json(&["status"])["central_address"], central.address);
    new.ok(&["revoke-device", "laptop", "--yes", "--password-file", "pw"]);
}

#[test]
fn the_settings_of_a_computer_that_was_revoked_first_come_back_without_its_servers() {
    let world = World::new();
    let laptop = laptop_with_vault(&world, &[]);
    let device = laptop.json(&["devices"])["devices"][0]["device"].as_str().unwrap().to_owned();
    laptop.ok(&["config", "set", "strip_gps", "true"]);
    laptop.ok(&["config", "set", "dht", "127.0.0.1:1"]);
    laptop.ok(&["sync"]);
    forget_settings(&world);

    let new = world.home("new");
    new.ok(&RECOVER);
    new.run(&["revoke-device", &device, "--yes", "--password-file", "pw"], "");
    let settings = recover(&new, "vault").1["vault_settings"].take();

    assert_eq!((&settings["added"], &settings["left_out"]), (&json!(["strip_gps true"]), &json!(["dht"])));
}

#[test]
fn a_protection_of_any_computer_comes_back_and_an_older_copy_says_what_is_off() {
    let world = World::new();
    let laptop = laptop_with_vault(&world, &[]);
    copy(&world.path("vault"), &world.path("older"));
    let desk = world.home("desk");
    assert_eq!(recover(&desk, "vault").0, 0);

    laptop.ok(&["config", "set", "strip_gps", "true"]);
    laptop.ok(&["config", "set", "color", "always"]);
    laptop.ok(&["sync"]);
    forget_settings(&world);
    desk.ok(&["config", "set", "color", "never"]);
    desk.ok(&["sync"]);
    forget_settings(&world);

    let run = world.home("early").run(&[&RECOVER[..], &["--vault", "older"]].concat(), "");
    assert!(run.err.contains("strip_gps is off"), "{run:?}");

    let settings = recover(&world.home("new"), "vault").1["vault_settings"].take();
    assert_eq!(settings["computer"], "desk");
    assert_eq!(settings["added"], json!(["color never", "strip_gps true"]));
}

#[test]
fn an_album_that_half_a_copy_lacks_is_named_unless_it_was_taken_out() {
    let world = World::new();
    let laptop = laptop_with_vault(&world, &[]);
    copy(&world.path("vault"), &world.path("half"));
    fs::remove_dir_all(world.path("half").join(folder_of(&laptop, "trip").file_name().unwrap())).unwrap();

    let run = laptop.run(&["rehearse", "half"], "");
    assert!(run.code == EXIT_PARTIAL && run.err.contains("would lack the album trip"), "{run:?}");

    let new = world.home("new");
    let (code, reply) = recover(&new, "half");
    assert_eq!((code, &reply["albums_not_found"]), (EXIT_PARTIAL, &json!(["trip"])), "{reply}");
    assert!(new.ok(&["status"]).contains("your album trip has not arrived"));
    assert_eq!(new.run(&["rehearse"], "").code, EXIT_PARTIAL);

    laptop.ok(&["remove-vault", "folder", "--album", "trip", "--delete", "--yes"]);
    laptop.ok(&["rehearse"]);
    assert_eq!(recover(&world.home("third"), "vault").0, 0);
}

#[test]
fn a_vault_without_the_file_recovers_its_albums_and_says_that_no_settings_came() {
    let world = World::new();
    laptop_with_vault(&world, &[]);
    fs::remove_dir_all(world.path("vault/accounts")).unwrap();

    let run = world.home("new").run(&[&RECOVER[..], &["--vault", "vault"]].concat(), "");
    assert!(run.code == 0 && run.err.contains("settings do not come with the account"), "{run:?}");
}

#[test]
fn a_damaged_file_is_named_although_that_of_another_computer_can_be_read() {
    let world = World::new();
    laptop_with_vault(&world, &[]);
    let files_of_laptop: Vec<_> = fs::read_dir(world.path("vault/accounts")).unwrap().collect();

    let desk = world.home("desk");
    assert_eq!(recover(&desk, "vault").0, 0);
    desk.ok(&["rehearse"]);
    assert!(fs::read_dir(world.path("vault/accounts")).unwrap().count() > files_of_laptop.len());

    for file in files_of_laptop {
        fs::write(file.unwrap().path(), "damaged").unwrap();
    }
    let run = world.home("new").run(&[&RECOVER[..], &["--vault", "vault"]].concat(), "");
    assert!(run.code != 0 && run.err.contains("list of albums cannot be read"), "{run:?}");
}

#[test]
fn what_the_library_lacks_stays_a_problem_after_the_rehearsal_of_one_album() {
    let world = World::new();
    let laptop = laptop_with_vault(&world, &[]);
    let (trip, aside) = (folder_of(&laptop, "trip"), world.path("aside"));
    fs::rename(&trip, &aside).unwrap();

    let new = world.home("new");
    let has_failed = || new.ok(&["status"]).contains("FAILED");
    recover(&new, "vault");
    assert_eq!(new.run(&["rehearse"], "").code, EXIT_PARTIAL);

    new.ok(&["rehearse", folder_of(&new, "family").to_str().unwrap()]);
    assert!(has_failed());

    fs::rename(&aside, &trip).unwrap();
    assert_eq!(recover(&new, "vault").0, 0);
    new.ok(&["rehearse"]);
    assert!(!has_failed());
}
