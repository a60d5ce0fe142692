//! A user's computers enter that user's albums by themselves, and the commands about all albums name what they lack.

use serde_json::Value;

use testkit::accounts::recover;
use testkit::vaults::assert_has;
use testkit::vaults::begin;
use testkit::{Home, World, wait_for};

/// The names of the albums that a home has.
fn albums_here(home: &Home<'_>) -> Vec<String> {
    let list = home.json(&["list"]);
    let here = list["albums"].as_array().unwrap().iter().filter(|album| album["here"] == true);
    here.map(|album| album["name"].as_str().unwrap().to_owned()).collect()
}

fn wait_for_album(home: &Home<'_>, name: &str) {
    wait_for(name, || albums_here(home).contains(&name.to_owned()).then_some(()));
}

fn add_album(home: &Home<'_>, album: &str, photo: &str) {
    home.ok(&["create-album", album]);
    home.ok(&["add-image", photo, "--album", album]);
}

fn missing_names(reply: &Value) -> Vec<&str> {
    let missing = reply["missing_albums"].as_array().into_iter().flatten();
    missing.map(|absent| absent["album"].as_str().unwrap_or("?")).collect()
}

#[test]
fn an_always_on_computer_fetches_a_new_album_into_its_vault() {
    let world = World::new();
    let laptop = begin(&world);
    let _laptop_up = laptop.up(&[]);
    let server = recover(&world, "server");
    let disk = testkit::set_ups::other_disk();
    server.ok(&["add-vault", disk.path().to_str().unwrap(), "--all-albums"]);
    let _server_up = server.up(&[]);

    add_album(&laptop, "later", "photo1.bmp");
    wait_for("the photo in the vault", || {
        server.ok(&["status"]).contains("1 photo: on 2 computers and in a vault").then_some(())
    });
    assert_has(&world, &server, "later", "photo1.bmp");
    assert_eq!(server.json(&["status"])["album"], "holidays", "the current album stays");

    // The storage settings hold for an album that comes by itself.
    server.ok(&["storage", "keep", "previews", "--all-albums"]);
    laptop.ok(&["create-album", "small"]);
    wait_for_album(&server, "small");
    let storage = server.json(&["storage"]);
    let small = storage["albums"].as_array().unwrap().iter().find(|album| album["album"] == "small");
    assert_eq!(small.unwrap()["keep"], "previews");
}

#[test]
fn an_invitation_is_fetched_only_once_it_is_entered_and_a_quit_album_stays_quit() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (laptop, bob) = (world.home("alice"), world.home("bob"));
    testkit::accounts::words(&world, &laptop);
    let server = recover(&world, "server");
    let server_up = server.up(&[]);

    // An album of Alice's own shows that the server has heard of all that came before it.
    bob.ok(&["create-album", "huge"]);
    bob.ok(&["add-user", "alice"]);
    laptop.ok(&["create-album", "first"]);
    wait_for_album(&server, "first");
    assert_eq!(albums_here(&server), ["first", "trip"]);
    assert!(missing_names(&server.json(&["status"])).is_empty());

    laptop.ok(&["enter-album", "huge"]);
    wait_for_album(&server, "huge");

    // An album that was given up while the server was off is neither fetched nor missed.
    server.ok(&["quit-album", "huge", "--yes"]);
    assert_eq!(server_up.end(), 0);
    laptop.ok(&["create-album", "mistake"]);
    laptop.ok(&["delete-album", "mistake", "--yes"]);
    laptop.ok(&["quit-album", "mistake", "--yes"]);
    laptop.ok(&["create-album", "second"]);

    let _server_up = server.up(&[]);
    wait_for_album(&server, "second");
    assert_eq!(albums_here(&server), ["first", "second", "trip"]);
    assert!(missing_names(&server.json(&["status"])).is_empty());
}

#[test]
fn an_album_that_cannot_come_is_named_and_the_photos_are_not_called_safe() {
    let world = World::new();
    let _bob_up = world.up("bob", &["--register"]);
    let laptop = begin(&world);
    laptop.ok(&["add-image", "photo1.bmp"]);
    let laptop_up = laptop.up(&[]);
    let server = recover(&world, "server");
    server.ok(&["sync"]);
    assert!(server.ok(&["status"]).contains("1 photo: on 2 computers"));

    add_album(&laptop, "later", "photo2.bmp");
    assert_eq!(laptop_up.end(), 0);

    let server_up = server.up(&[]);
    wait_for("the warning", || (missing_names(&server.json(&["status"])) == ["later"]).then_some(()));
    let status = server.ok(&["status"]);
    assert!(status.contains("your album later") && !status.contains("on 2 computers"), "{status}");

    let commands: [&[&str]; 3] =
        [&["backup", "backup"], &["export", "tree", "--all-albums"], &["vaults", "--all-albums"]];
    for command in commands {
        assert_eq!(missing_names(&server.json(command)), ["later"], "{command:?}");
        let run = server.run(command, "");
        assert!(run.err.contains("left out: your album later"), "{run:?}");
    }

    let _laptop_up = laptop.up(&[]);
    wait_for("both photos", || server.ok(&["status"]).contains("2 photos: all on 2 computers").then_some(()));
    assert_eq!(server_up.end(), 0);
}

#[test]
fn a_restored_home_gets_newer_albums_from_its_vault_but_not_a_quit_one() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);
    alice.ok(&["add-vault", "stick", "--all-albums"]);
    alice.ok(&["backup", "backup"]);

    add_album(&alice, "later", "photo2.bmp");
    add_album(&alice, "mistake", "photo3.bmp");
    alice.ok(&["delete-album", "mistake", "--yes"]);
    alice.ok(&["quit-album", "mistake", "--yes"]);
    alice.ok(&["sync", "--album", "later"]);

    std::fs::rename(world.path("stick"), world.path("drawer")).unwrap();
    let new = world.home("new");
    new.ok(&["restore-backup", "backup"]);
    assert!(new.run(&["sync", "--timeout", "1s"], "").err.contains("may have newer albums"));
    let status = new.ok(&["status"]);
    assert!(status.contains("may have newer albums"), "{status}");

    std::fs::rename(world.path("drawer"), world.path("stick")).unwrap();
    new.ok(&["sync"]);
    assert_eq!(albums_here(&new), ["holidays", "later"]);

    let status = new.json(&["status"]);
    assert_eq!(missing_names(&status), [""; 0]);
    assert_eq!(status["safety"]["photos"], 2);

    // `sync` has fetched the photo, so the vault is not needed for it.
    std::fs::rename(world.path("stick"), world.path("drawer")).unwrap();
    assert_has(&world, &new, "later", "photo2.bmp");
}

#[test]
fn the_password_opens_an_album_in_the_vault_that_was_written_for_another_computer() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-vault", "stick", "--all-albums"]);
    alice.ok(&["sync"]);

    // The two computers share no central server and never meet, so the first does not know the key of the second.
    testkit::copy(&world.path("stick"), &world.path("old-stick"));
    std::fs::rename(world.path("central"), world.path("first-central")).unwrap();
    let second = world.home("second");
    second.ok(&testkit::vaults::recover_from("old-stick"));
    std::fs::rename(world.path("central"), world.path("second-central")).unwrap();
    std::fs::rename(world.path("first-central"), world.path("central")).unwrap();
    add_album(&alice, "later", "photo1.bmp");
    std::fs::rename(world.path("central"), world.path("first-central")).unwrap();
    std::fs::rename(world.path("second-central"), world.path("central")).unwrap();
    std::fs::rename(world.path("old-stick"), world.path("drawer")).unwrap();
    std::fs::rename(world.path("stick"), world.path("old-stick")).unwrap();

    let status = second.ok(&["status"]);
    assert!(status.contains("that this computer cannot open"), "{status}");
    second.ok(&["add-vault", "old-stick", "--all-albums", "--password-file", "pw"]);
    assert_has(&world, &second, "later", "photo1.bmp");
    assert!(missing_names(&second.json(&["status"])).is_empty());
}

#[test]
fn a_deleted_album_is_exported() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);
    alice.ok(&["delete-album", "holidays", "--yes"]);

    alice.ok(&["export", "tree", "--all-albums"]);
    let exported = std::fs::read(world.path("tree/holidays/undated/photo1.bmp")).unwrap();
    assert_eq!(exported, std::fs::read(world.path("photo1.bmp")).unwrap());
}
