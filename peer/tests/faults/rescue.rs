//! One computer whose database has lost edits: `fsck` and `backup` bring back what they can, and lose nothing more.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, SystemTime};

use serde_json::{Value, json};

use crate::world::namespace::is_in_namespace;
use crate::world::set_ups::refused;
use crate::world::{Home, World, bmp, wait_for};

const PHOTO_COUNT: u8 = 14;

fn name_of(seed: u8) -> String {
    format!("photo-{seed:02}.bmp")
}

fn all_names() -> Vec<String> {
    (1..=PHOTO_COUNT).map(name_of).collect()
}

fn stored(world: &World, root: &str, seed: u8) -> PathBuf {
    let hash = blake3::hash(&bmp(seed)).to_hex();
    world.path(root).join("blobs").join(&hash[..2]).join(hash.as_str())
}

/// Alice adds photos to an album one by one. No node runs afterwards.
fn album_of(world: &World, count: u8) -> Home<'_> {
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);

    for seed in 1..=count {
        world.image(&name_of(seed), seed);
        alice.ok(&["add-image", &name_of(seed)]);
    }
    alice
}

/// Calls `damage` with the database's bytes, for each place that has the name of a photo.
fn damage_edit_of(world: &World, seed: u8, damage: fn(&mut [u8], usize)) {
    let path = world.path("alice/calotype.db");
    let mut bytes = fs::read(&path).unwrap();
    let name = name_of(seed);

    let places: Vec<usize> =
        (0..bytes.len()).filter(|at| bytes[*at..].starts_with(name.as_bytes())).collect();
    assert!(!places.is_empty());
    for at in places {
        damage(&mut bytes, at);
    }
    fs::write(path, bytes).unwrap();
}

fn zero_page(bytes: &mut [u8], at: usize) {
    bytes[at / 4096 * 4096..][..4096].fill(0);
}

fn flip_bit(bytes: &mut [u8], at: usize) {
    bytes[at] ^= 1;
}

fn lose_checkpoints(world: &World) {
    fs::remove_dir_all(world.path("alice/checkpoints")).unwrap();
}

fn empty_database(world: &World) {
    fs::write(world.path("alice/calotype.db"), "").unwrap();
    let _ = fs::remove_file(world.path("alice/calotype.db-wal"));
}

/// The JSON of an `fsck` that finds damage.
fn failing_fsck(home: &Home<'_>) -> Value {
    let run = home.run(&["fsck", "--json"], "");
    assert_eq!(run.code, 1, "{run:?}");
    serde_json::from_str(&run.out).unwrap()
}

fn set_aside_files(world: &World) -> Vec<Vec<u8>> {
    let entries =
        fs::read_dir(world.path("alice/set-aside/files without a name")).unwrap().map(Result::unwrap);
    let visible = entries.filter(|entry| !entry.file_name().to_str().unwrap().starts_with('.'));
    visible.map(|entry| fs::read(entry.path()).unwrap()).collect()
}

#[test]
fn fsck_repairs_from_the_checkpoint_and_keeps_each_damaged_database() {
    let world = World::new();
    let alice = album_of(&world, PHOTO_COUNT);
    let mut damaged_databases = Vec::new();

    for damage in [zero_page, flip_bit] {
        damage_edit_of(&world, 6, damage);
        damaged_databases.push(fs::read(world.path("alice/calotype.db")).unwrap());

        let rescue = failing_fsck(&alice)["rescue"].clone();
        assert!(rescue["repaired_edits"].as_u64() >= Some(1) && rescue["lost_edits"] == 0, "{rescue}");

        // The database alone has the album again.
        lose_checkpoints(&world);
        assert_eq!(alice.names(), all_names());
        alice.ok(&["fsck"]);
    }

    let kept =
        ["calotype-1.db", "calotype.db"].map(|name| fs::read(world.path("alice/bad").join(name)).unwrap());
    assert!(kept[..] == damaged_databases[..]);
}

#[test]
fn what_fsck_cannot_repair_is_named_and_set_aside_and_a_backup_gives_it_back() {
    let world = World::new();
    let alice = album_of(&world, PHOTO_COUNT);
    alice.ok(&["backup", "stick"]);
    damage_edit_of(&world, 6, flip_bit);
    lose_checkpoints(&world);

    let rescue = failing_fsck(&alice)["rescue"].clone();
    assert_eq!(rescue["lost_edits"], 1, "{rescue}");
    assert_eq!(rescue["incomplete_albums"][0]["photos"], json!(all_names()[6..]), "{rescue}");
    assert_eq!(rescue["previews_set_aside"], 9, "{rescue}");

    let set_aside = set_aside_files(&world);
    assert!(set_aside.len() == 9 && (6..=PHOTO_COUNT).all(|seed| set_aside.contains(&bmp(seed))));
    assert!(alice.json(&["status"])["set_aside"].as_u64() >= Some(9));

    let again = alice.run(&["fsck"], "");
    assert!(again.code == 1 && again.out.contains("no longer in trip: photo-07.bmp"), "{again:?}");

    // An edit that was made after the damage stays too.
    alice.ok(&["rate-image", &name_of(1), "5"]);
    let backed_up = alice.json(&["backup", "stick"]);
    assert_eq!(backed_up["edits_given_back"], 9, "{backed_up}");
    assert!(PathBuf::from(backed_up["kept_states"][0].as_str().unwrap()).join("calotype.db").exists());
    assert!(set_aside_files(&world).is_empty());
    alice.ok(&["fsck"]);
    assert!(alice.json(&["backup", "stick"]).get("kept_states").is_none());

    let restored = world.home("new");
    restored.ok(&["restore-backup", "stick"]);
    for (home, folder) in [(&alice, "alice"), (&restored, "new")] {
        assert_eq!(home.names(), all_names());
        assert!((1..=PHOTO_COUNT).all(|seed| fs::read(stored(&world, folder, seed)).unwrap() == bmp(seed)));
    }
    assert_eq!(alice.digest(), restored.digest());
}

#[test]
fn a_home_that_was_restored_from_an_older_backup_gets_the_rest_from_a_newer_one() {
    let world = World::new();
    let alice = album_of(&world, 1);
    alice.ok(&["backup", "older"]);
    world.image(&name_of(2), 2);
    alice.ok(&["add-image", &name_of(2)]);
    alice.ok(&["backup", "newer"]);

    fs::remove_dir_all(world.path("alice")).unwrap();
    alice.ok(&["restore-backup", "older"]);
    let told = alice.ok(&["backup", "newer"]);

    assert!(told.contains("got 1 edit back") && told.contains("had lost them: photo-02.bmp"), "{told}");
    assert_eq!(fs::read(stored(&world, "alice", 2)).unwrap(), bmp(2));
}

#[test]
fn an_emptied_database_is_reported_and_filled_from_the_checkpoints() {
    let world = World::new();
    let alice = album_of(&world, 3);
    alice.ok(&["create-album", "given-up"]);
    alice.ok(&["delete-album", "given-up", "--yes"]);
    alice.ok(&["quit-album", "given-up", "--yes"]);
    assert!(alice.json(&["status"]).get("unlisted_files").is_none());
    empty_database(&world);

    // Each of these starts a node, which must not clear the checkpoint or the files away.
    for command in ["status", "storage"] {
        assert_eq!(alice.json(&[command])["unlisted_files"], 6);
        let run = alice.run(&[command], "");
        assert!(format!("{}{}", run.out, run.err).contains("6 stored files are in no album"), "{run:?}");
    }

    assert_eq!(alice.json(&["backup", "stick"])["unlisted_files"], 6);
    assert!(alice.run(&["backup", "stick"], "").err.contains("the backup is incomplete"));

    let up = world.up("alice", &[]);
    assert_eq!(failing_fsck(&alice)["rescue"]["unlisted_files"], 6);
    assert_eq!(up.end(), 0);

    assert_eq!(failing_fsck(&alice)["rescue"]["set_aside"], json!([]));
    assert_eq!(alice.json(&["get-images", "--all-albums"])["total"], 3);
    alice.ok(&["enter-album", "trip"]);
    assert_eq!(alice.names(), all_names()[..3]);
    assert!(!alice.ok(&["storage"]).contains("given-up"));
    assert!(alice.json(&["status"]).get("unlisted_files").is_none());
    alice.ok(&["fsck"]);
}

#[test]
fn fsck_repairs_a_database_that_was_emptied_after_a_crash_and_keeps_its_log() {
    let world = World::new();
    let alice = album_of(&world, 3);
    empty_database(&world);
    fs::write(world.path("alice/calotype.db-wal"), "frames").unwrap();

    let refused = alice.run(&["get-images"], "");
    assert!(refused.code == 5 && refused.err.contains("`calotype fsck`"), "{refused:?}");

    assert_eq!(failing_fsck(&alice)["rebuilt"], true);
    assert_eq!(fs::read(world.path("alice/bad/orphaned-1.db-wal")).unwrap(), b"frames");
    alice.ok(&["enter-album", "trip"]);
    assert_eq!(alice.names(), all_names()[..3]);
    alice.ok(&["fsck"]);
}

#[test]
fn an_emptied_database_gets_back_the_vaults_in_use_and_none_that_was_removed() {
    let world = World::new();
    let alice = album_of(&world, 1);
    alice.ok(&["add-vault", "removed", "--all-albums", "--name", "removed"]);
    alice.ok(&["add-vault", "kept", "--name", "kept"]);
    alice.ok(&["remove-vault", "removed", "--all-albums", "--yes"]);
    alice.ok(&["sync"]);

    empty_database(&world);
    alice.run(&["status"], "");
    let recovered = failing_fsck(&alice)["rescue"]["recovered_vaults"].take();
    assert_eq!(recovered.as_array().map(Vec::len), Some(1), "{recovered}");
    assert!(recovered[0].as_str().unwrap().ends_with("kept"), "{recovered}");

    alice.ok(&["enter-album", "trip"]);
    assert!(alice.ok(&["sync"]).contains("in sync with its vault"));
}

#[test]
fn a_vault_that_was_forgotten_with_the_database_may_have_the_last_copy() {
    let world = World::new();
    let alice = album_of(&world, 1);
    let add_vault = ["add-vault", "stick", "--name", "stick"];
    alice.ok(&add_vault);
    alice.ok(&["vaults", "--check"]);

    fs::remove_file(stored(&world, "alice", 1)).unwrap();
    fs::remove_file(world.path("alice/vault-settings.json")).unwrap();
    empty_database(&world);
    failing_fsck(&alice);
    alice.ok(&["enter-album", "trip"]);

    let status = alice.run(&["status"], "").out;
    assert!(!status.contains("LOST") && status.contains("not used here"), "{status}");
    assert!(refused(&alice, &["remove-vault", "stick"], "usage").contains(&name_of(1)));

    alice.ok(&add_vault);
    alice.ok(&["save", &name_of(1), "back.bmp"]);
    assert_eq!(fs::read(world.path("back.bmp")).unwrap(), bmp(1));
}

#[test]
fn a_repaired_home_uses_the_same_album_of_a_succession_as_before() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let [alice, bob] = ["alice", "bob"].map(|user| world.home(user));
    bob.ok(&["continue-album"]);

    // Alice's computer fetches the successor, but she does not follow.
    wait_for("the offer", || {
        alice.json(&["status"])["successions"].to_string().contains("bob").then_some(())
    });
    for peer in peers {
        assert_eq!(peer.end(), 0);
    }

    for user in ["alice", "bob"] {
        let home = world.home(user);
        fs::write(world.path(&format!("{user}/calotype.db")), "").unwrap();
        failing_fsck(&home);

        let list = home.json(&["list", "--no-sync"]);
        let here = list["albums"].as_array().unwrap().iter().filter(|album| album["here"] == true);
        let owners: Vec<Value> = here.map(|album| album["owner"].clone()).collect();
        assert_eq!(owners, [user]);
    }
}

#[test]
fn without_checkpoints_the_originals_of_an_emptied_database_can_be_added_again() {
    let world = World::new();
    let alice = album_of(&world, 3);
    empty_database(&world);
    lose_checkpoints(&world);

    // Nothing that makes disk space takes the files.
    alice.ok(&["create-album", "afterwards"]);
    alice.ok(&["storage", "keep", "previews"]);
    alice.run(&["free-space", "--yes"], "");
    alice.ok(&["delete-album", "afterwards", "--yes"]);
    alice.ok(&["quit-album", "afterwards", "--yes"]);

    assert_eq!(failing_fsck(&alice)["rescue"]["set_aside"].as_array().unwrap().len(), 3);
    alice.ok(&["create-album", "again"]);
    alice.ok(&["add-image", "alice/set-aside/files without a name"]);
    assert_eq!(alice.names().len(), 3);
    assert!((1..=3).all(|seed| stored(&world, "alice", seed).exists()));
    alice.ok(&["fsck"]);
}

#[test]
fn the_first_home_of_a_household_reports_the_emptied_database_of_a_person() {
    let world = World::new();
    let alice = album_of(&world, 0);
    alice.ok(&["household", "add", "mia"]);
    let mia = world.home("alice/household/mia");
    mia.ok(&["create-album", "camera"]);
    world.image(&name_of(1), 1);
    mia.ok(&["add-image", &name_of(1)]);

    fs::write(world.path("alice/household/mia/calotype.db"), "").unwrap();
    let _ = fs::remove_file(world.path("alice/household/mia/calotype.db-wal"));

    let status = alice.ok(&["status"]);
    assert!(status.contains("mia: 2 stored files are in no album"), "{status}");
    assert!(failing_fsck(&alice)["household"][0]["rescue"]["repaired_edits"].as_u64() >= Some(2));
    assert!(!alice.ok(&["status"]).contains("in no album"));
}

#[test]
fn the_leftover_of_an_import_is_set_aside_without_an_alarm() {
    let world = World::new();
    let alice = album_of(&world, 1);
    let leftover = stored(&world, "alice", 2);
    fs::create_dir_all(leftover.parent().unwrap()).unwrap();
    fs::write(leftover, bmp(2)).unwrap();

    assert!(alice.json(&["status"]).get("unlisted_files").is_none());
    assert!(alice.ok(&["fsck"]).contains("in no album, and set aside"));
    assert_eq!(set_aside_files(&world), [bmp(2)]);
}

#[test]
fn a_damaged_account_does_not_replace_the_good_one_in_a_backup() {
    let world = World::new();
    let alice = album_of(&world, 1);
    alice.ok(&["backup", "stick"]);

    let _up = world.up("alice", &[]);
    fs::write(world.path("alice/account.json"), "{").unwrap();
    let refused = alice.run(&["backup", "stick"], "");

    assert!(refused.code == 1 && refused.err.contains("account.json is damaged"), "{refused:?}");
    assert_eq!(world.home("new").json(&["restore-backup", "stick"])["user"], "alice");
}

#[test]
fn a_backup_with_nothing_new_reads_no_photo() {
    let world = World::new();
    let alice = album_of(&world, 2);
    alice.ok(&["backup", "stick"]);

    // A backup verifies whatever it reads, so it would report these bytes.
    let wrong_bytes = vec![0; bmp(1).len()];
    let files = [stored(&world, "alice", 1), stored(&world, "stick", 2)];
    files.iter().for_each(|file| fs::write(file, &wrong_bytes).unwrap());

    let report = alice.json(&["backup", "stick"]);
    assert_eq!([&report["copied"], &report["already"], &report["damaged"]], [0, 4, 0]);
    assert!(files.iter().all(|file| fs::read(file).unwrap() == wrong_bytes));
    assert_eq!(fs::read(stored(&world, "stick", 1)).unwrap(), bmp(1));
}

#[test]
fn fsck_tells_a_lost_photo_from_a_freed_one_under_a_limit() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    world.image(&name_of(1), 1);
    alice.ok(&["add-image", &name_of(1)]);
    world.sync(&["alice", "bob"]);

    alice.ok(&["storage", "copies", "1"]);
    alice.ok(&["storage", "keep", "previews"]);
    crate::world::wait_for("the original to be freed", || {
        (!stored(&world, "alice", 1).exists()).then_some(())
    });
    assert!(alice.json(&["fsck"]).get("missing_originals").is_none());

    assert_eq!(peers.pop().unwrap().end(), 0);
    alice.ok(&["storage", "limit", "1GB"]);
    world.image(&name_of(2), 2);
    alice.ok(&["add-image", &name_of(2)]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    fs::remove_file(stored(&world, "alice", 2)).unwrap();

    let expected = json!([{"album": "trip", "name": name_of(2), "vanished": true}]);
    assert_eq!(failing_fsck(&alice)["missing_originals"], expected);
}

#[test]
fn an_old_copy_for_a_viewer_replaces_a_lost_original_but_not_one_that_was_given_up() {
    let world = World::new();
    let home = store::Home::open(&world.path("alice"), Duration::ZERO).unwrap();
    let blobs = store::Blobs::open(&home);
    let hashes = [1, 2, 3, 4].map(|seed| blobs.import(&bmp(seed)).unwrap().hash);
    let copies = hashes.map(|hash| blobs.lend(&hash, "lake.bmp").unwrap());

    fs::remove_file(stored(&world, "alice", 1)).unwrap();
    fs::write(stored(&world, "alice", 2), vec![0; bmp(2).len()]).unwrap();
    let permit = platform::deleting::Permit::because(platform::deleting::Reason::Proved);
    blobs.remove_with(permit, &hashes[2]).unwrap();

    // An unchanged copy is exactly an hour older than its folder.
    let hour = Duration::from_secs(60 * 60);
    let handed_out = SystemTime::now() - 25 * hour;
    for copy in &copies {
        platform::disk::set_modified(copy, handed_out - hour).unwrap();
        platform::disk::set_modified(copy.parent().unwrap(), handed_out).unwrap();
    }
    blobs.remove_old_copies();

    assert_eq!(hashes.map(|hash| blobs.read(&hash).is_ok()), [true, true, false, true]);
    assert_eq!(fs::read_dir(world.path("alice/opened")).unwrap().count(), 0);
}

/// Mounts an empty disk at the folder `disk`, which only this test sees.
fn mount_disk(world: &World) {
    fs::create_dir_all(world.path("disk")).unwrap();
    let mounted = Command::new("mount").args(["-t", "tmpfs", "stick"]).arg(world.path("disk")).status();
    assert!(mounted.unwrap().success());
}

fn unmount_disk(world: &World) {
    assert!(Command::new("umount").arg(world.path("disk")).status().unwrap().success());
}

#[test]
fn a_backup_notices_an_unmounted_disk() {
    if !is_in_namespace(&["--map-root-user", "--mount"]) {
        return;
    }
    let world = World::new();
    let alice = album_of(&world, 1);
    mount_disk(&world);
    alice.ok(&["backup", "disk/calotype"]);
    unmount_disk(&world);

    let refused = alice.run(&["backup", "disk/calotype/"], "");
    assert!(refused.code != 0 && refused.err.contains("is not connected at"), "{refused:?}");
    assert_eq!(fs::read_dir(world.path("disk")).unwrap().count(), 0);

    // Another stick at the same place takes a backup too.
    mount_disk(&world);
    alice.ok(&["backup", "disk/calotype"]);
    unmount_disk(&world);
}

#[test]
fn fsck_puts_back_the_vault_that_a_damaged_page_has_taken_with_it() {
    let world = World::new();
    let alice = album_of(&world, 1);
    let vault = world.path("vault-in-the-attic").display().to_string();
    alice.ok(&["add-vault", &vault, "--all-albums"]);
    alice.ok(&["sync"]);

    let path = world.path("alice/calotype.db");
    let mut bytes = fs::read(&path).unwrap();
    let places: Vec<usize> =
        (0..bytes.len()).filter(|at| bytes[*at..].starts_with(b"vault-in-the-attic")).collect();
    assert!(!places.is_empty());
    for at in places {
        zero_page(&mut bytes, at);
    }
    fs::write(path, bytes).unwrap();

    // A start with the damaged database must not empty the spare copy.
    alice.run(&["status"], "");
    let repaired = alice.run(&["fsck"], "");
    assert!(repaired.code == 1 && repaired.out.contains("settings may be lost"), "{repaired:?}");
    assert!(repaired.out.contains("vaults that are in use again"), "{repaired:?}");

    alice.ok(&["enter-album", "trip"]);
    assert!(alice.ok(&["sync"]).contains("in sync with its vault"));
    assert!(!alice.ok(&["fsck"]).contains("settings may be lost"));
}

#[test]
fn the_hint_of_fsck_leads_to_the_backup_that_has_a_damaged_original() {
    let world = World::new();
    let alice = album_of(&world, 1);
    alice.ok(&["backup", "stick"]);
    let original = stored(&world, "alice", 1);
    platform::scratch::remove_file(&original).unwrap();
    fs::write(&original, "damaged").unwrap();

    let checked = alice.run(&["fsck"], "");
    assert!(checked.code == 1 && checked.err.contains("folder of your last backup"), "{checked:?}");

    alice.ok(&["backup", "stick"]);
    assert_eq!(fs::read(&original).unwrap(), bmp(1));
}

#[test]
fn a_new_folder_on_a_known_disk_is_refused_while_the_disk_is_away() {
    if !is_in_namespace(&["--map-root-user", "--mount"]) {
        return;
    }
    let world = World::new();
    let alice = album_of(&world, 1);
    mount_disk(&world);
    alice.ok(&["backup", "disk/january"]);
    unmount_disk(&world);

    let commands: [&[&str]; 2] = [&["backup", "disk/february"], &["export", "disk/photos", "--all-albums"]];
    for command in commands {
        let refused = alice.run(command, "");
        assert!(refused.code != 0 && refused.err.contains("is not connected at"), "{refused:?}");
        assert_eq!(fs::read_dir(world.path("disk")).unwrap().count(), 0);
    }

    // The disk is no longer used, and its place has become an ordinary folder.
    fs::write(world.path("disk/notes.txt"), "").unwrap();
    for command in commands {
        alice.ok(command);
    }
}

#[test]
fn with_blobs_linked_to_another_disk_the_errors_name_the_way_out() {
    if !is_in_namespace(&["--map-root-user", "--mount"]) {
        return;
    }
    let world = World::new();
    let alice = album_of(&world, 0);
    mount_disk(&world);
    fs::create_dir(world.path("disk/blobs")).unwrap();
    fs::remove_dir_all(world.path("alice/blobs")).unwrap();
    std::os::unix::fs::symlink(world.path("disk/blobs"), world.path("alice/blobs")).unwrap();

    world.image(&name_of(1), 1);
    let refused = alice.run(&["add-image", &name_of(1)], "");
    assert!(refused.code != 0 && refused.err.contains("move the whole home"), "{refused:?}");

    unmount_disk(&world);
    let refused = alice.run(&["status"], "");
    assert!(refused.code != 0 && refused.err.contains("connect its disk"), "{refused:?}");
}

#[test]
fn fsck_misses_a_fetched_photo_and_the_photos_of_the_trash() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    for seed in 1..=2 {
        world.image(&name_of(seed), seed);
        alice.ok(&["add-image", &name_of(seed)]);
    }
    world.sync(&["alice", "bob"]);
    alice.ok(&["remove-image", &name_of(2)]);
    world.sync(&["alice", "bob"]);
    for peer in peers {
        assert_eq!(peer.end(), 0);
    }
    assert!(bob.json(&["fsck"]).get("missing_originals").is_none());

    fs::remove_file(stored(&world, "bob", 1)).unwrap();
    let expected = json!([{"album": "trip", "name": name_of(1), "vanished": true}]);
    assert_eq!(failing_fsck(&bob)["missing_originals"], expected);

    fs::write(stored(&world, "bob", 1), bmp(1)).unwrap();
    fs::remove_file(stored(&world, "bob", 2)).unwrap();
    let expected = json!([{"album": "trip", "name": name_of(2), "vanished": true, "in_trash": true}]);
    assert_eq!(failing_fsck(&bob)["missing_originals"], expected);
}

#[test]
fn fsck_misses_the_only_copy_in_the_trash_until_it_is_purged() {
    let world = World::new();
    let alice = album_of(&world, 1);
    alice.ok(&["remove-image", &name_of(1)]);
    fs::remove_file(stored(&world, "alice", 1)).unwrap();

    let run = alice.run(&["fsck"], "");
    let line = "gone from this disk: photo-01.bmp in the trash of trip";
    assert!(run.code == 1 && run.out.contains(line) && run.err.contains("purge"), "{run:?}");

    alice.ok(&["purge", &name_of(1), "--yes"]);
    assert!(alice.json(&["fsck"]).get("missing_originals").is_none());
}

#[test]
fn an_emptied_database_does_not_forget_the_backup_that_has_a_missing_photo() {
    let world = World::new();
    let alice = album_of(&world, 2);
    alice.ok(&["backup", "stick"]);

    fs::remove_file(stored(&world, "alice", 1)).unwrap();
    empty_database(&world);
    failing_fsck(&alice);
    alice.ok(&["enter-album", "trip"]);

    let status = alice.run(&["status"], "").out;
    assert!(!status.contains("LOST") && status.contains("stick has it"), "{status}");

    fs::remove_file(stored(&world, "stick", 1)).unwrap();
    assert!(alice.run(&["status"], "").out.contains("LOST"));
}

#[test]
fn an_export_of_all_albums_fails_while_the_database_has_lost_photos() {
    let world = World::new();
    let alice = album_of(&world, 2);
    empty_database(&world);
    alice.ok(&["create-album", "later"]);

    let run = alice.run(&["export", "tree", "--all-albums"], "");
    assert!(run.code == 7 && run.err.contains("that no album lists"), "{run:?}");

    failing_fsck(&alice);
    alice.ok(&["export", "tree", "--all-albums"]);
}
