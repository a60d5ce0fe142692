//! `backup` and `restore-backup`: beside a running node, cut short, on a full disk, damaged.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::process::Signal;
use serde_json::{Value, json};

use super::full_disk::{fill, photos, with_small_disk};
use crate::world::output::Capture as _;
use crate::world::{Home, Up, World, bmp, wait_eagerly, wait_for};

fn blob(root: &Path, bytes: &[u8]) -> PathBuf {
    let hash = blake3::hash(bytes).to_hex();
    root.join("blobs").join(&hash[..2]).join(hash.as_str())
}

/// A file of the only state in the backup `stick`.
fn state_file(world: &World, name: &str) -> PathBuf {
    let entries = fs::read_dir(world.path("stick")).unwrap().map(Result::unwrap);
    let states: Vec<_> =
        entries.filter(|entry| entry.file_name().to_str().unwrap().starts_with("state-")).collect();
    assert_eq!(states.len(), 1);
    states[0].path().join(name)
}

fn flip(path: &Path, at: usize) {
    let mut bytes = fs::read(path).unwrap();
    bytes[at] ^= 1;
    fs::write(path, bytes).unwrap();
}

/// The JSON of a command that ends with this code.
fn ends_with(code: i32, home: &Home<'_>, args: &[&str]) -> Value {
    let run = home.run(&[args, &["--json"]].concat(), "");
    assert_eq!(run.code, code, "{args:?}: {run:?}");
    serde_json::from_str(&run.out).unwrap()
}

fn add(world: &World, home: &Home<'_>, seed: u8) {
    let name = format!("{seed}.bmp");
    world.image(&name, seed);
    home.ok(&["add-image", &name]);
}

/// Alice has an album with `1.bmp` and `2.bmp`, and no node runs.
fn alone(world: &World) -> Home<'_> {
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    add(world, &alice, 1);
    add(world, &alice, 2);
    alice
}

#[test]
fn a_restored_home_goes_on_with_the_others_although_the_old_one_wrote_more() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let bob = world.home("bob");
    add(&world, &bob, 1);
    let first = bob.run(&["backup", "stick"], "");
    assert!(
        first.code == 0 && first.out.contains("copied 2 files") && first.err.contains("keep it private"),
        "{first:?}"
    );
    add(&world, &bob, 2);
    let second = bob.json(&["backup", "stick"]);
    assert_eq!(
        [&second["copied"], &second["already"], &second["private"]],
        [&json!(2), &json!(2), &json!(true)]
    );
    add(&world, &bob, 3);
    let replica = || bob.json(&["get-or-set"])["replica"].clone();
    let old_replica = replica();
    world.sync(&["alice", "bob"]);
    assert_eq!(peers.pop().unwrap().end(), 0);

    // The new database is written into the file of the old one, as when a disk uses an inode again.
    fs::rename(world.path("bob/calotype.db"), world.path("old.db")).unwrap();
    fs::remove_dir_all(world.path("bob")).unwrap();
    let restored = bob.json(&["restore-backup", "stick"]);
    assert_eq!(
        [&restored["user"], &restored["albums"], &restored["files"]],
        [&json!("bob"), &json!(1), &json!(4)]
    );
    fs::write(world.path("old.db"), fs::read(world.path("bob/calotype.db")).unwrap()).unwrap();
    fs::rename(world.path("old.db"), world.path("bob/calotype.db")).unwrap();

    peers[0].signal(Signal::STOP);
    let _bob = world.up("bob", &[]);
    assert_eq!(bob.names(), ["1.bmp", "2.bmp"]);
    add(&world, &bob, 4);
    peers[0].signal(Signal::CONT);
    let alice = world.home("alice");
    wait_for("all images at both", || (alice.names().len() == 4 && bob.names().len() == 4).then_some(()));
    world.sync(&["alice", "bob"]);
    assert_eq!(fs::read(blob(&world.path("bob"), &bmp(3))).unwrap(), bmp(3));
    assert_ne!(replica(), old_replica, "it must not use the numbers of the old one's ops again");
}

#[test]
fn a_backup_under_edits_has_all_that_was_acknowledged_before() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    let (control, is_done) = (peers[0].control(), AtomicBool::new(false));
    let backed_up = std::thread::scope(|scope| {
        let names = (0..2000).take_while(|_| !is_done.load(Ordering::Relaxed));
        scope.spawn(|| names.for_each(|n| control.add(&format!("{n}.jpg")).unwrap()));
        // The next is added only when the one before was acknowledged.
        wait_eagerly("edits", || (control.names().len() > 6).then_some(()));
        let backed_up = ends_with(7, &world.home("alice"), &["backup", "stick"]);
        is_done.store(true, Ordering::Relaxed);
        backed_up
    });
    assert!(backed_up["lacking"].as_array().unwrap().len() > 6, "nobody has the bytes of these entries");
    drop(peers);
    world.home("new").ok(&["restore-backup", "stick"]);
    let names = world.home("new").names();
    assert!(names.len() >= 6 && (0..names.len()).all(|n| names.contains(&format!("{n}.jpg"))), "{names:?}");
}

#[test]
fn a_backup_gives_back_what_was_lost_names_what_it_lacks_and_restores_nothing_deleted() {
    let world = World::new();
    let (alice, home) = (alone(&world), world.path("alice"));
    add(&world, &alice, 5);
    // No album names this file, like that of a purged photo.
    fs::create_dir_all(blob(&home, &bmp(6)).parent().unwrap()).unwrap();
    fs::write(blob(&home, &bmp(6)), bmp(6)).unwrap();
    alice.ok(&["backup", "stick"]);
    add(&world, &alice, 3);
    add(&world, &alice, 4);
    alice.ok(&["remove-image", "5.bmp"]);
    for seed in [1, 3, 5, 6] {
        fs::remove_file(blob(&home, &bmp(seed))).unwrap();
    }
    flip(&blob(&home, &bmp(4)), 60);
    // A file that was cut short here must not replace its good copy.
    fs::write(blob(&home, &bmp(2)), "BM").unwrap();
    let told = ends_with(7, &alice, &["backup", "stick"]);
    let lacking: Vec<_> =
        told["lacking"].as_array().unwrap().iter().map(|it| json!([it["name"], it["why"]])).collect();
    assert_eq!(
        lacking,
        [json!(["3.bmp", "not on this computer"]), json!(["4.bmp", "damaged on this computer"])]
    );
    assert_eq!(told["given_back"], json!(["1.bmp", "2.bmp"]));
    for seed in [1, 2, 5] {
        assert_eq!(fs::read(blob(&home, &bmp(seed))).unwrap(), bmp(seed));
    }
    let run = world.home("new").run(&["restore-backup", "stick"], "");
    assert!(run.code == 0 && run.err.contains("trip (not in the backup): 3.bmp and 4.bmp\n"), "{run:?}");
    let restored = [1, 2, 3, 4, 5, 6].map(|seed| fs::read(blob(&world.path("new"), &bmp(seed))).ok());
    assert_eq!(restored, [Some(bmp(1)), Some(bmp(2)), None, None, Some(bmp(5)), None]);
    assert!(blob(&world.path("stick"), &bmp(6)).exists());
}

#[test]
fn a_lacking_photo_of_two_albums_counts_as_one_original() {
    let world = World::new();
    let alice = alone(&world);
    add(&world, &alice, 3);
    alice.ok(&["create-album", "best"]);
    add(&world, &alice, 3);
    fs::remove_file(blob(&world.path("alice"), &bmp(3))).unwrap();

    let told = ends_with(7, &alice, &["backup", "stick"]);

    assert_eq!(told["lacking"].as_array().unwrap().len(), 2, "{told}");
    assert_eq!(told["error"]["message"], "the backup lacks 1 original");
}

#[test]
fn wrong_folders_are_refused_and_not_changed() {
    let world = World::new();
    let alice = alone(&world);
    let code = |code, home: &Home<'_>, args: &[&str]| ends_with(code, home, args)["error"]["code"].clone();
    fs::create_dir_all(world.path("papers/tmp")).unwrap();
    assert_eq!(code(1, &alice, &["backup", "papers"]), "exists");
    assert_eq!(fs::read_dir(world.path("papers")).unwrap().count(), 1);
    assert_eq!(code(2, &alice, &["backup", "alice/inside"]), "usage");
    assert_eq!(code(2, &alice, &["backup", "pw"]), "usage");
    assert_eq!(code(4, &alice, &["backup", "unplugged/stick"]), "not_found");
    assert_eq!(code(4, &world.home("typo"), &["backup", "stick"]), "not_found");
    assert_eq!(code(4, &world.home("typo"), &["restore-backup", "papers"]), "not_found");
    assert!(!world.path("typo").exists());
    alice.ok(&["backup", "stick"]);
    let bob = world.home("bob");
    bob.ok(&["register", "bob", "--password-file", "pw"]);
    assert_eq!(code(1, &bob, &["backup", "stick"]), "exists");
    assert_eq!(code(1, &bob, &["restore-backup", "stick"]), "exists");
    assert_eq!(code(1, &world.home("papers"), &["restore-backup", "stick"]), "exists");
    assert_eq!(bob.json(&["status"])["user"], "bob");
}

#[test]
fn damage_in_a_backup_is_replaced_or_named() {
    let world = World::new();
    let (alice, stick) = (alone(&world), world.path("stick"));
    alice.ok(&["say", "rotten"]);
    alice.ok(&["backup", "stick"]);
    flip(&blob(&stick, &bmp(1)), 60);
    let told = alice.json(&["backup", "stick", "--verify"]);
    assert_eq!([&told["damaged"], &told["copied"]], [1, 1]);
    assert_eq!(fs::read(blob(&stick, &bmp(1))).unwrap(), bmp(1));

    flip(&blob(&stick, &bmp(1)), 60);
    let database = state_file(&world, "calotype.db");
    flip(&database, fs::read(&database).unwrap().windows(6).position(|text| text == b"rotten").unwrap());
    let told = ends_with(7, &world.home("new"), &["restore-backup", "stick"]);
    assert_eq!(told["damaged"], json!(["calotype.db", blake3::hash(&bmp(1)).to_hex().as_str()]));
    assert_eq!(world.home("new").names(), ["1.bmp", "2.bmp"]);
    assert!(!blob(&world.path("new"), &bmp(1)).exists());

    flip(&state_file(&world, "account.json"), 0);
    fs::write(state_file(&world, "checksums.txt"), "").unwrap();
    let told = ends_with(7, &world.home("other"), &["restore-backup", "stick"]);
    assert_eq!([&told["user"], &told["files"]], [&Value::Null, &json!(3)]);
}

#[test]
fn a_home_that_has_lost_its_database_does_not_replace_the_backup() {
    let world = World::new();
    let alice = alone(&world);
    alice.ok(&["say", "rotten"]);
    alice.ok(&["create-album", "given-up"]);
    alice.ok(&["backup", "stick"]);

    // An album that was quit is not lost.
    alice.ok(&["delete-album", "given-up", "--yes"]);
    assert_ne!(alice.json(&["quit-album", "given-up", "--yes"])["pending"], true);
    alice.ok(&["backup", "stick"]);

    for name in ["calotype.db", "calotype.db-wal", "calotype.db-shm"] {
        let _ = fs::remove_file(world.path("alice").join(name));
    }
    alice.ok(&["create-album", "afterwards"]);
    let refusal = alice.run(&["backup", "stick"], "");
    assert!(refusal.code != 0 && refusal.err.contains("1 album that this home has lost"), "{refusal:?}");
    alice.ok(&["backup", "another-stick"]);

    let restored = world.home("new");
    restored.ok(&["restore-backup", "stick"]);
    restored.ok(&["save", "1.bmp", "saved.bmp", "--album", "trip"]);

    // A backup with one damaged row still has nearly all of the album.
    let database = state_file(&world, "calotype.db");
    flip(&database, fs::read(&database).unwrap().windows(6).position(|text| text == b"rotten").unwrap());
    assert!(alice.run(&["backup", "stick"], "").err.contains("that this home has lost"));
}

const FILM_BYTES: u64 = 200 << 20;

/// Starts a command, and ends it by a signal while it writes the first half of the film in `tmp`. Returns `None` if the command
/// was past that before the test could stop it.
fn cut_short(world: &World, home: &Home<'_>, args: &[&str], tmp: &str, signal: Signal) -> Option<()> {
    let is_in_first_half = || {
        let files = fs::read_dir(world.path(tmp)).into_iter().flatten().flatten();
        files.flat_map(|file| file.metadata()).any(|about| (1 << 20..FILM_BYTES / 2).contains(&about.len()))
    };

    let mut process = Up::not_ready(home.command(args).capture_output().spawn().unwrap());
    wait_eagerly("the large file", || (is_in_first_half() || !process.is_alive()).then_some(()));
    if !process.is_alive() {
        return None;
    }

    // While it is stopped, what the test sees stays true until the signal arrives.
    process.signal(Signal::STOP);
    if !is_in_first_half() {
        return None;
    }

    process.signal(signal);
    process.signal(Signal::CONT);
    wait_for("its end", || (!process.is_alive()).then_some(()));
    Some(())
}

#[test]
fn a_backup_or_a_restore_that_is_cut_short_harms_nothing_and_can_be_run_again() {
    wait_for("a run in which each command is cut short", cut_backups_and_restores_short);
}

fn cut_backups_and_restores_short() -> Option<()> {
    let world = World::new();
    let alice = alone(&world);
    alice.ok(&["backup", "stick"]);
    let earlier = state_file(&world, "");
    add(&world, &alice, 3);
    let film = vec![0; FILM_BYTES as usize];
    let stored = blob(&world.path("alice"), &film);
    fs::create_dir_all(stored.parent().unwrap()).unwrap();
    fs::File::create(&stored).unwrap().set_len(film.len() as u64).unwrap();
    for signal in [Signal::INT, Signal::KILL] {
        cut_short(&world, &alice, &["backup", "stick"], "stick/tmp", signal)?;
        assert_eq!(state_file(&world, ""), earlier);
    }
    world.home("early").ok(&["restore-backup", "stick"]);
    assert_eq!(world.home("early").names(), ["1.bmp", "2.bmp"]);
    alice.ok(&["backup", "stick"]);
    assert!(!world.path("stick/tmp").exists());

    let new = world.home("new");
    for signal in [Signal::INT, Signal::KILL] {
        cut_short(&world, &new, &["restore-backup", "stick"], "new/tmp", signal)?;
        assert!(new.run(&["status"], "").err.contains("is not finished"));
    }
    assert_eq!(new.json(&["restore-backup", "stick"])["files"], 7);
    assert_eq!(new.names(), ["1.bmp", "2.bmp", "3.bmp"]);
    assert_eq!(new.json(&["fsck"])["images"], 7);
    Some(())
}

/// The small disk is the folder `bob`.
#[test]
fn a_full_disk_leaves_the_earlier_backup_whole_and_a_restore_to_be_run_again() {
    with_small_disk(|world| {
        let alice = alone(world);
        alice.ok(&["backup", "bob/stick"]);
        photos(world, 4);
        alice.ok(&["add-image", "photos"]);
        // There is no room for the database, or only for that.
        for left in [8_192, 1_000_000] {
            fill(world, left);
            assert_eq!(ends_with(1, &alice, &["backup", "bob/stick"])["error"]["code"], "disk_full");
        }
        world.home("early").ok(&["restore-backup", "bob/stick"]);
        assert_eq!(world.home("early").names(), ["1.bmp", "2.bmp"]);

        alice.ok(&["backup", "stick"]);
        let new = world.home("bob/new");
        for left in [20_000, 1_000_000] {
            fill(world, left);
            assert_eq!(ends_with(1, &new, &["restore-backup", "stick"])["error"]["code"], "disk_full");
        }
        fs::remove_file(world.path("bob/filler")).unwrap();
        new.ok(&["restore-backup", "stick"]);
        assert_eq!(new.json(&["export", "out"])["written"], 6);
    });
}

#[test]
fn settings_and_the_built_in_central_come_back_but_replace_nothing() {
    let world = World::new();
    let (settings, key) = (world.path(".config/calotype/config.toml"), world.path("central/identity.key"));
    fs::create_dir_all(settings.parent().unwrap()).unwrap();
    fs::write(&settings, "strip_gps = true\n").unwrap();
    world.home("bob").ok(&["register", "bob", "--password-file", "pw"]);
    alone(&world).ok(&["backup", "stick"]);
    let old_key = fs::read(&key).unwrap();
    let lose_the_machine = || {
        fs::remove_dir_all(world.path("central")).unwrap();
        fs::remove_dir_all(world.path(".config")).unwrap();
    };

    lose_the_machine();
    let new = world.home("new");
    // Somebody tries the program on the new machine first.
    new.run(&["login", "alice", "--password-file", "pw"], "");
    new.ok(&["restore-backup", "stick"]);
    assert_eq!(
        (fs::read(&key).unwrap(), fs::read_to_string(&settings).unwrap().as_str()),
        (old_key, "strip_gps = true\n")
    );
    new.ok(&["add-user", "bob"]);

    lose_the_machine();
    fs::create_dir_all(settings.parent().unwrap()).unwrap();
    fs::write(&settings, "verify = false\nstrip_gps = false\n").unwrap();
    world.home("carol").ok(&["register", "carol", "--password-file", "pw"]);
    let carols_key = fs::read(&key).unwrap();
    let told = world.home("other").json(&["restore-backup", "stick"]);
    assert!(told["other_central"].is_string() && fs::read(&key).unwrap() == carols_key);
    assert_eq!(fs::read_to_string(told["unused_settings"].as_str().unwrap()).unwrap(), "strip_gps = true\n");
    assert_eq!(fs::read_to_string(&settings).unwrap(), "verify = false\nstrip_gps = true\n");
    assert_eq!(told["protections_added"][0], "strip_gps true");
    assert!(told["protections_off"].is_null());
}

#[test]
fn a_watched_folder_does_not_keep_the_other_settings_from_being_restored() {
    let world = World::new();
    let alice = crate::world::set_ups::album(&world);
    let settings = world.path(".config/calotype/config.toml");
    fs::create_dir_all(settings.parent().unwrap()).unwrap();
    fs::write(&settings, "strip_gps = true\nwatch_folder = '/media/card'\n").unwrap();
    alice.ok(&["backup", "stick"]);
    fs::remove_file(&settings).unwrap();

    let told = world.home("new").json(&["restore-backup", "stick"]);

    assert_eq!(fs::read_to_string(&settings).unwrap().trim(), "strip_gps = true");
    assert_eq!(told["settings_left_out"][0], "watch_folder");
    assert!(told["protections_off"].is_null());
}

#[cfg(target_os = "linux")]
#[test]
fn a_backup_needs_no_links_and_has_the_checksums_that_b3sum_would_write() {
    // The filter cannot be taken off again, so it gets a thread that runs no other test.
    let test = || {
        let world = World::new();
        let alice = alone(&world);
        crate::images::exfat::imitate_exfat();
        alice.ok(&["backup", "stick"]);
        alice.ok(&["backup", "stick"]);
        let checksums = fs::read_to_string(state_file(&world, "checksums.txt")).unwrap();
        assert!(checksums.lines().count() >= 8, "{checksums}");
        for (hash, path) in checksums.lines().map(|line| line.split_once("  ").unwrap()) {
            assert!(
                path.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b"/.-".contains(&b))
            );
            assert_eq!(
                blake3::hash(&fs::read(world.path("stick").join(path)).unwrap()).to_hex().as_str(),
                hash
            );
        }
        world.home("new").ok(&["restore-backup", "stick"]);
    };
    std::thread::spawn(test).join().unwrap();
}

#[test]
fn a_restored_backup_undoes_the_purge_of_an_only_copy() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let bob = world.home("bob");
    world.home("alice").ok(&["storage", "copies", "1"]);
    world.home("alice").ok(&["storage", "keep", "previews"]);
    add(&world, &bob, 1);
    bob.ok(&["backup", "stick"]);
    bob.ok(&["purge", "1.bmp", "--yes"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    fs::remove_dir_all(world.path("bob")).unwrap();

    bob.ok(&["restore-backup", "stick"]);
    let restored = world.up("bob", &[]);
    wait_for("the purge to arrive", || bob.names().is_empty().then_some(()));
    // A start deletes all that is due.
    assert_eq!(restored.end(), 0);
    assert_eq!(bob.json(&["purges"])["purges"][0]["devices"][0]["state"], "hidden");
    assert_eq!(bob.json(&["restore", "1.bmp"])["restored"][0]["local"], true);
    assert_eq!(fs::read(blob(&world.path("bob"), &bmp(1))).unwrap(), bmp(1));
}
