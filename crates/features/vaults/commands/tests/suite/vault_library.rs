//! One place for all albums: `add-vault --all-albums`, and one `recover` for everything there.

use std::path::Path;

use serde_json::json;

use testkit::share::Share;
use testkit::vaults::{assert_fails, begin, files_in};
use testkit::vaults::{assert_has, recover_from};
use testkit::{Home, World, wait_for};

fn add_album(home: &Home<'_>, album: &str, photo: &str) {
    home.ok(&["create-album", album]);
    home.ok(&["add-image", photo, "--album", album]);
}

fn packs_in(folder: &Path) -> Vec<std::path::PathBuf> {
    let mut files = files_in(folder);
    files.retain(|path| path.components().any(|part| part.as_os_str() == "packs"));
    files.sort();
    files
}

#[test]
fn damage_in_one_album_starts_the_check_of_all_in_that_place() {
    let world = World::new();
    let alice = begin(&world);
    let stick = world.path("stick");
    std::fs::create_dir(&stick).unwrap();
    alice.ok(&["add-image", "photo1.bmp"]);
    add_album(&alice, "private", "photo2.bmp");
    alice.ok(&["add-vault", "stick", "--all-albums"]);

    let check = || alice.json(&["vaults", "--check", "--album", "holidays"])["vaults"].take();
    assert_eq!(check().as_array().unwrap().len(), 1);

    // The files keep their lengths, so only a check that reads them finds this.
    for pack in packs_in(&stick) {
        let length = pack.metadata().unwrap().len() as usize;
        std::fs::write(pack, vec![0; length]).unwrap();
    }
    let vaults = check();
    assert_eq!(vaults[1]["album"], "private", "{vaults}");
    assert!(vaults[1]["damaged"].as_u64() > Some(0), "{vaults}");

    let new = world.home("new");
    new.ok(&recover_from("stick"));
    assert_has(&world, &new, "private", "photo2.bmp");
}

#[test]
fn earlier_later_and_single_albums_come_back_by_one_command() {
    let world = World::new();
    let alice = begin(&world);
    let stick = world.path("stick");
    std::fs::create_dir_all(stick.join("old")).unwrap();

    alice.ok(&["add-image", "photo1.bmp"]);
    alice.ok(&["add-vault", "stick/old/holidays"]);
    let packs_of_holidays = packs_in(&stick);
    add_album(&alice, "private", "photo2.bmp");
    add_album(&alice, "gone", "photo4.bmp");

    let added = alice.json(&["add-vault", "stick", "--all-albums"]);
    assert_eq!(added["albums"], 3);
    assert_eq!(packs_in(&stick.join("old")), packs_of_holidays);
    assert_eq!(
        std::fs::read_dir(&stick).unwrap().count(),
        5,
        "the marker, accounts, old, and two new folders"
    );
    assert_fails(&alice, &["add-vault", "stick"], "--all-albums");
    alice.ok(&["delete-album", "gone", "--yes"]);

    // An album that is made while the stick is away.
    std::fs::rename(&stick, world.path("drawer")).unwrap();
    add_album(&alice, "later", "photo3.bmp");
    assert!(!stick.exists());
    std::fs::rename(world.path("drawer"), &stick).unwrap();
    alice.ok(&["sync", "--album", "holidays"]);

    let new = world.home("new");
    let mut misspelt = recover_from("stick");
    misspelt[1] = "alcie";
    assert_fails(&new, &misspelt, "the words of \"alice\"");

    let recovered = new.json(&recover_from("stick"));
    assert_eq!(recovered["albums"], json!(["holidays", "later", "private"]));
    assert_eq!(recovered["vault"]["photos"], 3);
    for (album, photo) in [("holidays", "photo1.bmp"), ("private", "photo2.bmp"), ("later", "photo3.bmp")] {
        assert_has(&world, &new, album, photo);
    }

    // The new computer goes on protecting all albums. A second recovery sets the password that it is given.
    add_album(&new, "newest", "photo4.bmp");
    new.ok(&["add-image", "photo1.bmp", "--album", "newest"]);
    std::fs::write(world.path("other"), "another password\n").unwrap();
    let mut again = recover_from("stick");
    again[7] = "other";
    let recovered = alice.json(&again);
    assert_eq!(recovered["albums"].as_array().unwrap().len(), 4);

    // People are told of four photos, though one of them is in two albums.
    assert_eq!(recovered["vault"]["photos"], 5);
    assert_eq!(recovered["distinct_photos"], 4);
    let told = alice.run(&again, "");
    assert!(told.err.contains("4 files came from the vault"), "{told:?}");

    alice.ok(&["recovery-words", "--password-file", "other"]);
    assert_has(&world, &alice, "newest", "photo4.bmp");
}

#[test]
fn a_place_is_left_by_one_album_or_by_all_and_a_copy_of_it_is_a_second_place() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);
    add_album(&alice, "private", "photo2.bmp");
    alice.ok(&["add-vault", "stick", "--all-albums", "--name", "stick"]);
    let count_vaults = || alice.json(&["vaults", "--all-albums"])["vaults"].as_array().unwrap().len();

    alice.ok(&["remove-vault", "stick", "--album", "private", "--delete", "--yes"]);
    alice.ok(&["sync"]);
    assert_eq!(count_vaults(), 1);
    alice.ok(&["add-vault", "stick", "--all-albums"]);
    assert_eq!(count_vaults(), 2);

    testkit::copy(&world.path("stick"), &world.path("second"));
    let packs = packs_in(&world.path("second"));
    alice.ok(&["add-vault", "second", "--all-albums"]);
    assert_eq!(packs_in(&world.path("second")), packs, "nothing is sent twice");
    assert_eq!(count_vaults(), 4);

    alice.ok(&["add-image", "photo3.bmp", "--album", "holidays"]);
    alice.ok(&["vaults", "--all-albums", "--check"]);
    let new = world.home("new");
    new.ok(&recover_from("stick"));
    assert_has(&world, &new, "holidays", "photo3.bmp");
    assert_has(&world, &new, "private", "photo2.bmp");

    alice.ok(&["remove-vault", "stick", "--all-albums", "--delete", "--yes"]);
    assert_eq!(files_in(&world.path("stick")), Vec::<std::path::PathBuf>::new());
    assert_eq!(count_vaults(), 2);
}

#[test]
fn members_get_the_secret_only_for_an_album_that_is_shared_and_then_its_successor() {
    let world = World::new();
    let Some(share) = Share::start(&world.path("share")) else { return };
    let alice = begin(&world);
    let bob = world.home("bob");

    // Bob meets Alice through a stick.
    alice.ok(&["add-vault", "stick"]);
    let link = alice.ok(&["invite", "--link"]);
    bob.ok(&["join", link.trim(), "--user", "bob", "--password-file", "pw", "--vault", "stick"]);
    alice.ok(&["sync"]);
    add_album(&alice, "private", "photo2.bmp");

    let bob_knows = |secret: &str| {
        bob.ok(&["sync"]);
        let files = files_in(&world.path("bob")).into_iter().filter_map(|path| std::fs::read(path).ok());
        files.into_iter().any(|bytes| bytes.windows(secret.len()).any(|window| window == secret.as_bytes()))
    };
    let use_secret = |secret: &str| {
        std::fs::write(world.path("login"), format!("alice:{secret}")).unwrap();
        alice.json(&["add-vault", &share.address, "--all-albums", "--secret-file", "login"])
    };

    use_secret("first-secret");
    let own_folder = alice.json(&["vaults", "--album", "holidays"])["vaults"][1]["place"].clone();
    let added = alice.json(&["add-vault", own_folder.as_str().unwrap(), "--album", "holidays"]);
    assert_eq!(added["shared"], false);
    assert!(!bob_knows("first-secret"));

    assert_eq!(use_secret("second-secret")["albums_with_old_secret"], json!([]));
    assert!(!bob_knows("second-secret"));

    alice.ok(&["add-vault", &share.address, "--share", "--album", "holidays"]);
    assert!(bob_knows("second-secret"));

    assert_eq!(use_secret("third-secret")["albums_with_old_secret"], json!(["holidays"]));
    assert!(!bob_knows("third-secret"));
    alice.ok(&["add-vault", &share.address, "--share", "--album", "holidays"]);
    assert!(bob_knows("third-secret"));

    // With all of the storage in his hands, he still reads only the album that he is in.
    let words = bob.json(&["recovery-words", "--password-file", "pw"]);
    std::fs::write(world.path("words"), words["recovery_words"].as_str().unwrap()).unwrap();
    let mut as_bob = recover_from("share");
    as_bob[1] = "bob";
    let recovered = world.home("new").json(&as_bob);
    assert_eq!(recovered["albums"], json!(["holidays"]));
    assert_eq!(recovered["vault"]["unopened"], 1);
    assert_eq!(recovered["vault"]["libraries"], json!([]), "the place is not his");
}

#[test]
fn a_place_that_was_emptied_on_its_server_is_not_called_a_copy() {
    let world = World::new();
    let Some(share) = Share::start(&world.path("share")) else { return };
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);
    alice.ok(&["add-vault", &share.address, "--all-albums"]);
    assert_eq!(alice.json(&["status"])["safety"]["in_vault"], 1);

    // All files go, and the folders stay, as in a bucket.
    for path in files_in(&world.path("share")) {
        std::fs::remove_file(path).unwrap();
    }
    wait_for("rclone to notice", || alice.run(&["sync"], "").err.contains("there is no vault").then_some(()));

    let status = alice.json(&["status"]);
    assert_eq!(status["safety"]["in_vault"], 0);
    assert_eq!(status["jobs"][0]["state"], "attention");

    alice.ok(&["add-vault", &share.address, "--all-albums"]);
    alice.ok(&["sync"]);
    assert_eq!(alice.json(&["status"])["safety"]["in_vault"], 1);
}
