//! One copy, one backup and one vault for all homes of a household. `doors/gallery/household.rs` has the people and their phones.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::world::{Home, World, wait_for};

const PEOPLE: [&str; 2] = ["ben", "mia"];

fn home_of<'a>(world: &'a World, first: &str, name: &str) -> Home<'a> {
    world.home(&format!("{first}/household/{name}"))
}

/// Gives a person the album `camera`, with one photo that has their name.
fn take_photo(world: &World, name: &str, seed: u8) {
    let file = format!("{name}.bmp");
    world.image(&file, seed);

    let home = home_of(world, "alice", name);
    home.ok(&["create-album", "camera"]);
    home.ok(&["add-image", &file, "--no-sync"]);
}

/// The first home, whose album `trip` has `shared.bmp`. Ben and Mia have that too, and a camera each. Nothing runs afterwards.
fn household(world: &World) -> Home<'_> {
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    world.image("shared.bmp", 1);
    alice.ok(&["add-image", "shared.bmp"]);

    let up = alice.up(&[]);
    for (seed, name) in (2..).zip(PEOPLE) {
        alice.ok(&["household", "add", name, "--album", "trip"]);
        wait_for("the shared photo", || shared_file(world, &format!("alice/household/{name}")));
        take_photo(world, name, seed);
    }
    assert_eq!(up.end(), 0);
    alice
}

/// The file in which a home or a backup has `shared.bmp`.
fn shared_file(world: &World, folder: &str) -> Option<PathBuf> {
    let hex = blake3::hash(&fs::read(world.path("shared.bmp")).unwrap()).to_hex();
    let path = world.path(folder).join("blobs").join(&hex[..2]).join(hex.as_str());
    path.exists().then_some(path)
}

fn assert_one_copy(world: &World, first: &str) {
    let id_in = |folder: &str| platform::disk::file_id(&shared_file(world, folder).unwrap()).unwrap();
    for name in PEOPLE {
        assert_eq!(id_in(&format!("{first}/household/{name}")), id_in(first), "{name}");
    }
}

fn assert_has_own_photo(world: &World, home: &Home<'_>, name: &str) {
    let _ = fs::remove_file(world.path("saved.bmp"));
    home.ok(&["save", &format!("{name}.bmp"), "saved.bmp", "--album", "camera"]);
    assert_eq!(
        fs::read(world.path("saved.bmp")).unwrap(),
        fs::read(world.path(&format!("{name}.bmp"))).unwrap()
    );
}

/// The message of a command that does only a part.
fn partial(home: &Home<'_>, words: &[&str]) -> String {
    let run = home.run(words, "");
    assert_eq!(run.code, 7, "{run:?}");
    run.err
}

fn all_covered() -> Value {
    json!([{"name": "ben", "error": null}, {"name": "mia", "error": null}])
}

#[test]
fn one_backup_brings_all_homes_back_and_each_photo_is_stored_once() {
    let world = World::on_one_computer();
    let alice = household(&world);
    assert_one_copy(&world, "alice");

    // A home that does not open is named, and the others are backed up.
    let account = world.path("alice/household/ben/account.json");
    let sound = fs::read(&account).unwrap();
    fs::write(&account, "damaged").unwrap();
    assert!(partial(&alice, &["backup", "stick"]).contains("nothing new of ben"));
    assert!(partial(&world.home("early"), &["restore-backup", "stick"]).contains("no whole home of ben"));
    assert_has_own_photo(&world, &home_of(&world, "early", "mia"), "mia");

    fs::write(&account, sound).unwrap();
    assert_eq!(alice.json(&["backup", "stick"])["household"], all_covered());
    assert!(!world.path("stick/household/mia/blobs").exists());

    // A restore that was cut short in the last home goes on there.
    let new = world.home("new");
    new.ok(&["restore-backup", "stick"]);
    let mark_of = |backup: &str| store::backup::Backup::open(&world.path(backup)).unwrap().mark().to_owned();
    for (home, backup) in [("new", "stick"), ("new/household/mia", "stick/household/mia")] {
        let mut file =
            platform::private::file().create_new(true).open(world.path(home).join("restoring")).unwrap();
        std::io::Write::write_all(&mut file, mark_of(backup).as_bytes()).unwrap();
    }
    fs::remove_dir_all(world.path("new/household/mia/blobs")).unwrap();
    assert_eq!(new.json(&["restore-backup", "stick"])["household"], all_covered());

    assert_one_copy(&world, "new");
    for name in PEOPLE {
        assert_has_own_photo(&world, &home_of(&world, "new", name), name);
    }
    let password_in = |first: &str| fs::read(world.path(first).join("household/mia/first-password")).unwrap();
    assert_eq!(password_in("new"), password_in("alice"));

    // A part that the last backup has not renewed is named with its own date. States count whole seconds.
    let seconds_of = |backup: &str| store::backup::Backup::open(&world.path(backup)).unwrap().seconds();
    let sound = fs::read(&account).unwrap();
    fs::write(&account, "damaged").unwrap();
    wait_for("a later backup", || {
        partial(&alice, &["backup", "stick"]);
        (seconds_of("stick") > seconds_of("stick/household/ben")).then_some(())
    });
    assert!(partial(&world.home("behind"), &["restore-backup", "stick"]).contains("ben (restored as of"));
    fs::write(&account, sound).unwrap();

    // Somebody who has moved out does not come back with the others, but their part can be restored alone.
    alice.ok(&["household", "remove", "mia", "--yes"]);
    alice.ok(&["backup", "stick"]);
    let later = world.home("later").json(&["restore-backup", "stick"]);
    assert_eq!(later["household"], json!([{"name": "ben", "error": null}]));

    let laptop = world.home("laptop");
    laptop.ok(&["restore-backup", "stick/household/mia"]);
    assert_has_own_photo(&world, &laptop, "mia");
    laptop.ok(&["recovery-words", "--password-file", "laptop/first-password"]);
}

#[test]
fn a_person_who_has_set_a_password_can_be_removed() {
    let world = World::on_one_computer();
    let alice = household(&world);
    let mia = home_of(&world, "alice", "mia");
    let first_password = world.path("alice/household/mia/first-password");
    fs::copy(&first_password, world.path("old")).unwrap();

    let words = mia.json(&["recovery-words", "--password-file", "old"]);
    fs::write(world.path("words"), words["recovery_words"].as_str().unwrap()).unwrap();
    mia.ok(&["change-password", "--words-file", "words", "--new-password-file", "pw"]);
    assert!(!first_password.exists());

    // A crash may have left the file.
    fs::copy(world.path("old"), &first_password).unwrap();
    assert!(alice.json(&["household", "remove", "mia", "--yes"])["recovery_words"].is_null());
}

#[test]
fn a_home_without_its_account_is_named_as_failing() {
    let world = World::on_one_computer();
    let alice = household(&world);
    fs::remove_file(world.path("alice/household/ben/account.json")).unwrap();

    let _up = alice.up(&[]);
    assert!(alice.ok(&["household"]).contains("has lost its account.json"));
    wait_for("the keeper's report", || alice.run(&["status"], "").out.contains("ben").then_some(()));

    let removal = alice.run(&["household", "remove", "ben", "--yes"], "");
    assert!(removal.code != 0 && removal.err.contains("has lost its account.json"), "{removal:?}");
}

fn vault_count(place: &Path) -> usize {
    fs::read_dir(place)
        .unwrap()
        .filter(|entry| entry.as_ref().unwrap().path().join("README.txt").exists())
        .count()
}

#[test]
fn a_vault_for_all_albums_covers_everybody_and_opens_by_their_own_words() {
    let world = World::on_one_computer();
    let alice = household(&world);

    assert_eq!(alice.json(&["add-vault", "vault", "--all-albums"])["household"], all_covered());
    assert_eq!(vault_count(&world.path("vault")), 3);

    let mia = home_of(&world, "alice", "mia");
    let words = mia.json(&["recovery-words", "--password-file", "alice/household/mia/first-password"]);
    fs::write(world.path("words"), words["recovery_words"].as_str().unwrap()).unwrap();
    let laptop = world.home("laptop");
    laptop.ok(&["recover", "mia", "--vault", "vault", "--words-file", "words", "--password-file", "pw"]);
    assert_has_own_photo(&world, &laptop, "mia");
    assert_eq!(laptop.json(&["list"])["albums"].as_array().unwrap().len(), 2);

    // Somebody who is added later gets the vault too. A stick that is away is not made anew.
    assert_eq!(alice.json(&["household", "add", "cy"])["vault_error"], Value::Null);
    take_photo(&world, "cy", 9);
    home_of(&world, "alice", "cy").ok(&["sync"]);
    assert_eq!(vault_count(&world.path("vault")), 4);

    fs::rename(world.path("vault"), world.path("away")).unwrap();
    assert!(alice.json(&["household", "add", "dee"])["vault_error"].is_string());
    assert!(!world.path("vault").exists());
    fs::rename(world.path("away"), world.path("vault")).unwrap();

    let removed = alice.ok(&["remove-vault", "folder", "--all-albums"]);
    assert!(removed.contains("ended for ben, cy, mia too"), "{removed}");
    assert_eq!(mia.json(&["vaults", "--album", "camera"])["vaults"], json!([]));
    assert_eq!(vault_count(&world.path("vault")), 4);
}

#[test]
fn an_export_has_everybody_and_the_setting_keeps_them_current() {
    let world = World::new();
    let alice = household(&world);

    let report = alice.json(&["export", "tree", "--all-albums"]);
    assert_eq!(report["household"], json!([{"name": "ben", "error": null}, {"name": "mia", "error": null}]));
    assert!(world.path("tree/trip/undated/shared.bmp").exists());
    for name in PEOPLE {
        let own = world.path(&format!("tree/household-{name}"));
        let exported = fs::read(own.join(format!("camera/undated/{name}.bmp"))).unwrap();
        assert_eq!(exported, fs::read(world.path(&format!("{name}.bmp"))).unwrap());
        assert!(!own.join("trip").exists(), "a shared album is written once");
    }

    alice.ok(&["config", "set", "export_folder", "tree"]);
    let up = alice.up(&[]);
    wait_for("a first round", || {
        let status = alice.json(&["status"]);
        let job = status["jobs"].as_array()?.iter().find(|job| job["kind"] == "export")?;
        (job["state"] == "fine" && status["household"][0]["error"].is_null()).then_some(())
    });
    world.image("new.bmp", 9);
    home_of(&world, "alice", "ben").ok(&["add-image", "new.bmp", "--no-sync"]);
    wait_for("the new photo", || {
        world.path("tree/household-ben/camera/undated/new.bmp").exists().then_some(())
    });
    assert_eq!(up.end(), 0);

    fs::rename(world.path("alice/household/mia"), world.path("elsewhere")).unwrap();
    assert!(partial(&alice, &["export", "tree", "--all-albums"]).contains("mia"));
}

#[test]
fn a_copy_without_hidden_files_still_has_its_people() {
    let world = World::new();
    let alice = household(&world);
    for entry in fs::read_dir(world.path("alice/household")).unwrap().map(Result::unwrap) {
        if entry.file_name().to_str().unwrap().starts_with('.') {
            fs::rename(entry.path(), world.path("").join(entry.file_name())).unwrap();
        }
    }

    let backup = alice.json(&["backup", "backup"]);
    assert_eq!(backup["household"].as_array().unwrap().len(), 2, "{backup}");
    assert_eq!(alice.json(&["status"])["household"].as_array().unwrap().len(), 2);
    assert_eq!(alice.json(&["vaults", "--all-albums"])["people_left_out"], json!(PEOPLE));

    let _up = alice.up(&[]);
    wait_for("the record of ben", || world.path("alice/household/.ben.person").exists().then_some(()));
}

#[test]
fn an_album_to_which_a_housemate_has_only_added_the_user_is_not_taken_from_the_vault() {
    let world = World::new();
    let alice = household(&world);
    alice.ok(&["add-vault", "stick", "--all-albums"]);
    let _up = alice.up(&[]);

    let ben = home_of(&world, "alice", "ben");
    ben.ok(&["add-user", "alice", "--album", "camera"]);
    ben.run(&["sync", "--album", "camera", "--timeout", "2s"], "");

    let vaults = alice.json(&["vaults", "--all-albums", "--check"]);
    assert_eq!(vaults["vaults"].as_array().unwrap().len(), 1, "{vaults}");
    assert!(vaults["missing_albums"].is_null(), "{vaults}");
}

#[test]
fn an_older_export_folder_does_not_get_the_private_albums_of_the_household() {
    let world = World::new();
    let alice = household(&world);

    // An older version wrote the setting without the file beside it.
    alice.ok(&["config", "set", "export_folder", "tree"]);
    fs::remove_file(world.path(".config/calotype/export_folder.json")).unwrap();

    let up = alice.up(&[]);
    wait_for("the report of who is left out", || {
        let status = alice.json(&["status"]).to_string();
        status.contains("does not get the albums of ben").then_some(())
    });
    assert!(world.path("tree/trip/undated/shared.bmp").exists());
    assert!(!world.path("tree/household-ben").exists());

    alice.ok(&["config", "set", "export_folder", "tree"]);
    wait_for("ben's photo", || {
        world.path("tree/household-ben/camera/undated/ben.bmp").exists().then_some(())
    });
    assert_eq!(up.end(), 0);
}
