//! What `status` says of backups, exported trees and the vaults of the user's other computers, and how calm it is when all is well.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use serde_json::json;
use testkit::periods::DAY;
use testkit::periods::QUICK_NOTICES;

use crate::health::{listen_for_notices, verdict, wait_for_verdict};
use testkit::set_ups::other_disk;
use testkit::terminal::Person;
use testkit::vaults::{begin, files_in};
use testkit::{Home, World, bitmap, wait_for};

/// Another disk, which is reached by the link `stick`. Without the link, that path is on the homes' disk, as after an unmount.
struct Stick {
    disk: tempfile::TempDir,
    link: PathBuf,
}

impl Stick {
    fn new(world: &World) -> Self {
        let stick = Stick { disk: other_disk(), link: world.path("stick") };
        stick.plug_in();
        stick
    }

    fn plug_in(&self) {
        std::os::unix::fs::symlink(self.disk.path(), &self.link).unwrap();
    }

    fn pull_out(&self) {
        fs::remove_file(&self.link).unwrap();
    }

    /// The file on it that has the bytes of a photo.
    fn copy_of(&self, photo: &[u8]) -> PathBuf {
        files_in(self.disk.path()).into_iter().find(|path| fs::read(path).unwrap() == photo).unwrap()
    }
}

/// Adds a photo that is large enough to have a preview of its own, and returns its bytes.
fn add_photo(world: &World, home: &Home<'_>, name: &str, width: u32) -> Vec<u8> {
    let photo = bitmap(width, 400);
    fs::write(world.path(name), &photo).unwrap();
    home.ok(&["add-image", name]);
    photo
}

fn lose(world: &World, photo: &[u8]) {
    let hash = blake3::hash(photo).to_hex();
    fs::remove_file(world.path(&format!("alice/blobs/{}/{hash}", &hash[..2]))).unwrap();
}

/// The lines of a command on a terminal.
fn on_terminal(home: &Home<'_>, words: &[&str]) -> Vec<String> {
    let command = home.command(&[words, &["--color", "never"]].concat());
    let (screen, code) = Person::start(&command, 200, 60).last();
    assert_eq!(code, 0, "{screen}");
    screen.lines().map(str::trim).filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

#[test]
fn a_backup_on_another_disk_makes_photos_safe_until_it_is_emptied_and_permits_no_deletion() {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    add_photo(&world, &alice, "a.bmp", 400);

    alice.ok(&["backup", "same-disk"]);
    assert_eq!(verdict(&alice), "1 photo of holidays exists only here");
    assert!(alice.ok(&["status"]).contains("on this computer's own disk"));

    alice.ok(&["backup", "stick/calotype"]);
    assert_eq!(verdict(&alice), "1 photo: on 1 computer and in a backup");
    let place = alice.json(&["status"])["further_copies"]["places"][0].take();
    assert_eq!((&place["kind"], &place["counts"]), (&json!("backup"), &json!(true)));
    assert!(place["disk"].is_string() && place["date"].is_string(), "{place}");

    // The gallery reads these.
    let verdicts = json!([{"places": 2, "safe": true, "further_copy": "backup"}]);
    assert_eq!(alice.json(&["holders"])["verdicts"], verdicts);
    assert!(!alice.ok(&["holders", "--copies", "1"]).contains("a.bmp"));

    alice.run(&["free-space", "--yes"], "");
    assert_eq!(alice.json(&["get-images"])["images"][0]["local"], true);

    stick.pull_out();
    assert_eq!(verdict(&alice), "1 photo: on 1 computer and in a backup");
    add_photo(&world, &alice, "b.bmp", 404);
    let status = alice.ok(&["status"]);
    assert!(status.contains("1 photo of holidays exists only here"), "{status}");
    assert!(status.contains("connect the disk; then `calotype backup "), "{status}");

    stick.plug_in();
    fs::remove_dir_all(stick.link.join("calotype/blobs")).unwrap();
    assert_eq!(verdict(&alice), "2 photos of holidays exist only here");
    stick.pull_out();
    assert_eq!(verdict(&alice), "2 photos of holidays exist only here");
}

#[test]
fn a_backup_without_its_albums_or_with_empty_files_does_not_count() {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    let photo = add_photo(&world, &alice, "a.bmp", 400);

    alice.ok(&["backup", "stick/calotype"]);
    let database = files_in(stick.disk.path()).into_iter().find(|path| path.ends_with("calotype.db"));
    fs::remove_dir_all(database.unwrap().parent().unwrap()).unwrap();
    assert_eq!(verdict(&alice), "1 photo of holidays exists only here");

    alice.ok(&["backup", "stick/calotype"]);
    assert_eq!(verdict(&alice), "1 photo: on 1 computer and in a backup");
    fs::write(stick.copy_of(&photo), "").unwrap();
    assert_eq!(verdict(&alice), "1 photo of holidays exists only here");

    alice.ok(&["backup", "stick/calotype"]);
    assert_eq!(verdict(&alice), "1 photo: on 1 computer and in a backup");
}

#[test]
fn a_photo_is_not_lost_if_the_other_of_two_alternating_disks_has_it() {
    let world = World::new();
    let first = Stick::new(&world);
    let alice = begin(&world);
    let photo = add_photo(&world, &alice, "lake.bmp", 400);
    alice.ok(&["backup", "stick/copy"]);
    first.pull_out();

    lose(&world, &photo);
    let second = Stick::new(&world);
    assert_eq!(alice.run(&["backup", "stick/copy"], "").code, 7);
    second.pull_out();

    first.plug_in();
    let status = alice.ok(&["status"]);
    assert!(status.starts_with("MISSING") && status.contains("stick/copy has it"), "{status}");
    assert!(alice.ok(&["get-images"]).contains("stick/copy has it"));
}

/// Checks that no report calls the photo lost, and that none promises it either.
fn check_other_disk_is_offered(alice: &Home<'_>, folder: &str) {
    let status = alice.ok(&["status"]);
    assert!(status.starts_with("MISSING") && status.contains(&format!("{folder} had it on")), "{status}");
    assert!(status.contains("if that copy is on another disk") && !status.contains("lost"), "{status}");

    let place = alice.json(&["status"])["further_copies"]["missing"][0]["place"].take();
    assert_eq!((&place["may_be_deleted"], &place["counts"]), (&json!(true), &json!(false)));

    let run = alice.run(&["get-images"], "");
    let told = run.out + &run.err;
    assert!(told.contains(&format!("{folder} had it")) && !told.contains("lost"), "{told}");
}

/// Two disks take turns at one path, and `write` copies the photos to the one that is connected.
fn check_disks_that_take_turns(write: &[&str]) {
    let world = World::new();
    let first = Stick::new(&world);
    let alice = begin(&world);
    add_photo(&world, &alice, "old.bmp", 404);
    alice.ok(write);
    first.pull_out();

    // The photo is newer than the first disk, which has all other files.
    let second = Stick::new(&world);
    let photo = add_photo(&world, &alice, "lake.bmp", 400);
    alice.ok(write);
    second.pull_out();
    first.plug_in();
    assert!(verdict(&alice).starts_with("2 photos: all on 1 computer and in a"), "{}", verdict(&alice));

    lose(&world, &photo);
    let status = alice.ok(&["status"]);
    assert!(status.starts_with("MISSING") && status.contains("connect that disk"), "{status}");

    // Now the disk that was written last lacks the photo.
    assert_eq!(alice.run(write, "").code, 7);
    check_other_disk_is_offered(&alice, "stick/copy");
    assert_eq!(alice.json(&["status"])["further_copies"]["places"].as_array().unwrap().len(), 1);
    first.pull_out();
    check_other_disk_is_offered(&alice, "stick/copy");

    second.plug_in();
    assert!(alice.ok(&["status"]).contains("stick/copy has it"));
    alice.ok(write);
    assert!(verdict(&alice).starts_with("2 photos: all on 1 computer and in a"), "{}", verdict(&alice));

    // Both disks have the photo. It is lost only when each of them was found without it.
    second.pull_out();
    first.plug_in();
    alice.ok(write);
    lose(&world, &photo);
    fs::remove_file(first.copy_of(&photo)).unwrap();
    check_other_disk_is_offered(&alice, "stick/copy");

    first.pull_out();
    second.plug_in();
    fs::remove_file(second.copy_of(&photo)).unwrap();
    let status = alice.ok(&["status"]);
    assert!(status.starts_with("LOST"), "{status}");
}

#[test]
fn a_photo_is_not_lost_while_an_unplugged_disk_at_the_same_path_may_have_it_in_a_backup() {
    check_disks_that_take_turns(&["backup", "stick/copy"]);
}

#[test]
fn a_photo_is_not_lost_while_an_unplugged_disk_at_the_same_path_may_have_it_in_a_tree() {
    check_disks_that_take_turns(&["export", "stick/copy", "--all-albums"]);
}

#[test]
fn a_backup_whose_mount_point_another_disk_has_taken_is_still_named_after_two_months() {
    let world = World::new();
    let first = Stick::new(&world);
    let alice = begin(&world);
    let photo = add_photo(&world, &alice, "lake.bmp", 400);
    alice.ok(&["backup", "stick/january"]);
    first.pull_out();

    let _second = Stick::new(&world);
    assert_eq!(verdict(&alice), "1 photo of holidays exists only here");
    lose(&world, &photo);
    check_other_disk_is_offered(&alice, "stick/january");

    alice.later(60 * DAY).ok(&["status"]);

    assert_eq!(alice.json(&["status"])["further_copies"]["places"], json!([]));
    check_other_disk_is_offered(&alice, "stick/january");
}

#[test]
fn a_backup_that_was_copied_to_a_second_disk_does_not_pass_for_the_first() {
    let world = World::new();
    let first = Stick::new(&world);
    let alice = begin(&world);
    alice.ok(&["backup", "stick/copy"]);

    let second = Stick { disk: other_disk(), link: first.link.clone() };
    let copied = Command::new("cp").arg("-a").arg(first.link.join("copy")).arg(second.disk.path()).status();
    assert!(copied.unwrap().success());

    let photo = add_photo(&world, &alice, "lake.bmp", 400);
    alice.ok(&["backup", "stick/copy"]);
    first.pull_out();
    second.plug_in();
    lose(&world, &photo);
    check_other_disk_is_offered(&alice, "stick/copy");
}

#[test]
fn a_backup_that_was_written_by_two_paths_does_not_count_once_it_is_emptied() {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    add_photo(&world, &alice, "lake.bmp", 400);
    alice.ok(&["backup", "stick/copy"]);
    alice.ok(&["backup", stick.disk.path().join("copy").to_str().unwrap()]);

    fs::remove_dir_all(stick.link.join("copy/blobs")).unwrap();
    assert_eq!(verdict(&alice), "1 photo of holidays exists only here");
}

/// Loses a photo, and damages its copy without changing the copy's size or time, as a failing disk does.
fn lose_and_damage_copy(world: &World, stick: &Stick, photo: &[u8]) -> PathBuf {
    lose(world, photo);
    let copy = stick.copy_of(photo);
    let modified = copy.metadata().unwrap().modified().unwrap();

    fs::remove_file(&copy).unwrap();
    fs::write(&copy, vec![0; photo.len()]).unwrap();
    fs::File::open(&copy).unwrap().set_modified(modified).unwrap();
    copy
}

#[test]
fn a_copy_that_was_found_damaged_does_not_count_until_a_backup_has_replaced_it() {
    for finder in [&["status"][..], &["backup", "stick/copy"]] {
        let world = World::new();
        let stick = Stick::new(&world);
        let alice = begin(&world);
        let photo = add_photo(&world, &alice, "lake.bmp", 400);
        alice.ok(&["backup", "stick/copy"]);

        let copy = lose_and_damage_copy(&world, &stick, &photo);
        alice.run(finder, "");
        alice.ok(&["add-image", "lake.bmp"]);
        assert_eq!(verdict(&alice), "1 photo of holidays exists only here", "{finder:?}");

        alice.ok(&["backup", "stick/copy"]);
        assert!(fs::read(copy).unwrap() == photo, "{finder:?}");
        assert_eq!(verdict(&alice), "1 photo: on 1 computer and in a backup");
    }
}

#[test]
fn an_exported_copy_that_was_found_damaged_does_not_count_until_it_is_replaced() {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    let export = ["export", "stick/copy", "--all-albums"];
    let photo = add_photo(&world, &alice, "lake.bmp", 400);
    alice.ok(&export);

    let copy = lose_and_damage_copy(&world, &stick, &photo);
    assert!(alice.ok(&["status"]).starts_with("LOST"));
    alice.ok(&["add-image", "lake.bmp"]);
    for _ in 0..2 {
        alice.run(&export, "");
        assert_eq!(verdict(&alice), "1 photo of holidays exists only here");
    }

    fs::remove_file(copy).unwrap();
    alice.ok(&export);
    assert_eq!(verdict(&alice), "1 photo: on 1 computer and in an export");
}

#[test]
fn fsck_names_an_original_that_was_found_damaged_until_it_is_back() {
    let world = World::new();
    let alice = begin(&world);
    let photo = add_photo(&world, &alice, "lake.bmp", 400);
    alice.ok(&["backup", "copy"]);

    let hash = blake3::hash(&photo).to_hex();
    fs::write(world.path(&format!("alice/blobs/{}/{hash}", &hash[..2])), vec![0; photo.len()]).unwrap();
    for _ in 0..2 {
        let run = alice.run(&["fsck"], "");
        assert!(run.code == 1 && run.out.contains("gone from this disk: lake.bmp"), "{run:?}");
    }

    alice.ok(&["backup", "copy"]);
    alice.ok(&["fsck"]);
}

/// Loses a photo that `write` has copied to a stick, gets it back by that command, and then loses both copies.
fn check_way_back(write: &[&str], offered: &str) {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    let photo = add_photo(&world, &alice, "lake.bmp", 400);
    alice.ok(write);
    assert!(verdict(&alice).starts_with("1 photo: on 1 computer and in a"));

    lose(&world, &photo);
    let status = alice.ok(&["status"]);
    assert!(status.starts_with("MISSING") && status.contains("stick/copy has it"), "{status}");
    assert!(status.contains(offered) && !status.to_lowercase().contains("lost"), "{status}");
    assert_eq!(alice.json(&["status"])["further_copies"]["missing"][0]["names"], json!(["lake.bmp"]));

    let lists = [&["get-images"][..], &["info", "lake.bmp"], &["holders"]];
    let check_lists = |expected: &[&str]| {
        for command in lists {
            let run = alice.run(command, "");
            let told = run.out + &run.err;
            assert!(expected.iter().all(|words| told.contains(words)), "{command:?}: {told}");
            assert_eq!(told.contains("lost"), expected == ["lost"], "{command:?}: {told}");
        }
    };
    check_lists(&["stick/copy has it", offered]);
    let refusal = alice.run(&["save", "lake.bmp", "out.bmp"], "").err;
    assert!(refusal.contains("had it: ") && refusal.contains("status"), "{refusal}");
    assert!(!refusal.contains("lost") && !refusal.contains("stick"), "{refusal}");

    // The lists come first, so that they are the ones to notice that the disk is away.
    stick.pull_out();
    check_lists(&["stick/copy had it", "connect that disk", offered]);
    let status = alice.ok(&["status"]);
    assert!(status.contains("look in the") && status.contains("connect that disk"), "{status}");

    stick.plug_in();
    alice.ok(write);
    assert!(verdict(&alice).starts_with("1 photo: on 1 computer and in a"));

    lose(&world, &photo);
    let copy = stick.copy_of(&photo);
    fs::remove_file(&copy).unwrap();
    fs::write(&copy, vec![0; photo.len()]).unwrap();
    check_lists(&["lost"]);
    assert!(alice.ok(&["status"]).starts_with("LOST"));
    stick.pull_out();
    assert!(alice.ok(&["status"]).starts_with("LOST"));
}

#[test]
fn status_looks_in_a_backup_before_it_says_lost() {
    check_way_back(&["backup", "stick/copy"], "calotype backup ");
}

#[test]
fn status_looks_in_a_tree_before_it_says_lost() {
    check_way_back(&["export", "stick/copy", "--all-albums"], "calotype export ");
}

#[test]
fn a_laptop_with_previews_knows_the_vault_of_the_users_other_computer() {
    let world = World::new();
    let _stick = Stick::new(&world);
    let alice = begin(&world);
    let laptop = world.home("laptop");
    laptop.ok(&["recover", "alice", "--words-file", "words", "--password-file", "pw"]);

    let peers = [alice.up(&[]), laptop.up(&[])];
    laptop.ok(&["enter-album", "holidays"]);
    laptop.ok(&["storage", "keep", "previews"]);
    add_photo(&world, &alice, "a.bmp", 400);
    wait_for_verdict(&laptop, "1 photo of holidays exists only on one other computer");

    alice.ok(&["add-vault", "stick/vault", "--all-albums", "--name", "vault"]);
    wait_for_verdict(&laptop, "1 photo: on 1 computer and in a vault");
    wait_for("the laptop's answer", || alice.ok(&["status"]).contains("do not want 1 file").then_some(()));
    assert!(!on_terminal(&alice, &["status"]).concat().contains("to send"));

    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
    assert_eq!(verdict(&laptop), "1 photo: on 1 computer and in a vault");

    let _peers = [alice.up(&[]), laptop.up(&[])];
    alice.ok(&["remove-vault", "vault", "--all-albums", "--yes"]);
    wait_for_verdict(&laptop, "1 photo of holidays exists only on one other computer");
}

#[test]
fn a_stick_in_a_drawer_is_a_problem_only_when_it_lacks_a_photo_that_is_not_safe() {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    let status_in_three_days = || alice.later(3 * DAY).run(&["status"], "").out;
    add_photo(&world, &alice, "a.bmp", 400);
    alice.ok(&["add-vault", "stick/vault", "--all-albums"]);
    alice.ok(&["sync"]);

    stick.pull_out();
    alice.ok(&["rate-image", "a.bmp", "5"]);
    alice.run(&["sync"], "");
    let status = status_in_three_days();
    assert!(status.contains("behind") && !status.contains("PROBLEM"), "{status}");

    add_photo(&world, &alice, "b.bmp", 404);
    let status = status_in_three_days();
    assert!(status.contains("PROBLEM"), "{status}");

    // Offline, `sync` would only fail.
    alice.ok(&["offline"]);
    let status = alice.ok(&["status"]);
    assert!(status.contains("calotype online") && !status.contains("calotype sync"), "{status}");
}

#[test]
fn the_same_holds_for_the_disk_of_the_export_folder() {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    let wait_for_failing_job = |state: &str| {
        wait_for(state, || {
            let job = alice.json(&["status"])["jobs"][0].clone();
            (job["error"].is_object() && job["state"] == state).then_some(())
        });
    };
    add_photo(&world, &alice, "a.bmp", 400);
    alice.ok(&["config", "set", "export_folder", stick.link.join("tree").to_str().unwrap()]);

    let up = alice.up(&[]);
    wait_for_verdict(&alice, "1 photo: on 1 computer and in an export");
    stick.pull_out();
    alice.ok(&["rate-image", "a.bmp", "5"]);
    wait_for_failing_job("working");
    assert_eq!(up.end(), 0);

    let _up = alice.later(3 * DAY).up(&[]);
    wait_for_failing_job("working");

    add_photo(&world, &alice, "b.bmp", 404);
    wait_for_failing_job("attention");
}

#[test]
fn a_healthy_status_is_short_on_a_terminal_and_whole_with_the_flag_or_in_a_pipe() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    add_photo(&world, &alice, "a.bmp", 400);
    wait_for_verdict(&alice, "1 photo: on 2 computers");
    wait_for("the end of sending", || alice.ok(&["status"]).contains("you may switch off").then_some(()));

    let lines = on_terminal(&alice, &["status"]);
    let labels: Vec<&str> = lines.iter().filter_map(|line| line.split(' ').next()).collect();
    assert_eq!(labels, ["photos", "user", "album", "more"], "{lines:?}");

    assert!(on_terminal(&alice, &["status", "-v"]).iter().any(|line| line.starts_with("process")));
    assert!(alice.ok(&["status"]).contains("process"));
}

#[test]
fn no_copy_counts_on_the_disk_to_which_the_originals_are_linked() {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    add_photo(&world, &alice, "a.bmp", 400);

    let originals = stick.disk.path().join("originals");
    assert!(Command::new("mv").arg(world.path("alice/blobs")).arg(&originals).status().unwrap().success());
    std::os::unix::fs::symlink(&originals, world.path("alice/blobs")).unwrap();

    alice.ok(&["backup", "stick/backup"]);
    alice.ok(&["add-vault", "stick/vault", "--all-albums"]);
    alice.ok(&["sync"]);
    assert!(verdict(&alice).starts_with("1 photo of holidays exists only here"), "{}", verdict(&alice));
}

#[test]
fn a_restored_home_counts_the_backup_that_it_came_from_without_its_damaged_files() {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    let photo = add_photo(&world, &alice, "a.bmp", 400);
    alice.ok(&["backup", "stick/calotype"]);

    let restored = world.home("restored");
    restored.ok(&["restore-backup", "stick/calotype"]);
    assert_eq!(verdict(&restored), "1 photo: on 1 computer and in a backup");

    let copy = stick.copy_of(&photo);
    fs::remove_file(&copy).unwrap();
    fs::write(&copy, vec![0; photo.len()]).unwrap();
    let second = world.home("second");
    assert_eq!(second.run(&["restore-backup", "stick/calotype"], "").code, 7);

    second.ok(&["add-image", "a.bmp"]);
    assert_eq!(verdict(&second), "1 photo of holidays exists only here");
}

#[test]
fn a_notice_tells_of_a_backup_without_its_path_and_a_second_one_tells_when_that_has_lost_the_photo() {
    let world = World::new();
    let stick = Stick::new(&world);
    let alice = begin(&world);
    let notices = listen_for_notices(&world, 0);
    let photo = add_photo(&world, &alice, "lake.bmp", 400);
    alice.ok(&["backup", "stick/copy"]);
    lose(&world, &photo);

    let _up = alice.with_periods(QUICK_NOTICES).up(&[]);
    let next_notice = || {
        alice.ok(&["status"]);
        wait_for("a notice", || notices.try_recv().ok())
    };
    let notice = next_notice();
    assert!(notice.contains("a vault had it") && !notice.contains("lost"), "{notice}");
    assert!(!notice.contains("stick"), "{notice}");

    let copy = stick.copy_of(&photo);
    fs::remove_file(&copy).unwrap();
    fs::write(&copy, vec![0; photo.len()]).unwrap();
    let notice = next_notice();
    assert!(notice.contains("holidays has lost 1 file: lake.bmp"), "{notice}");
}

#[test]
#[cfg(target_os = "linux")]
fn repeated_reports_read_the_copy_of_a_missing_photo_only_once() {
    let world = World::with_processes();
    let _stick = Stick::new(&world);
    let alice = begin(&world);
    let photo = add_photo(&world, &alice, "lake.bmp", 2000);
    alice.ok(&["backup", "stick/copy"]);
    lose(&world, &photo);

    let up = alice.up(&[]);
    let bytes_read = || -> usize {
        let counts = fs::read_to_string(format!("/proc/{}/io", up.pid())).unwrap();
        counts.split_whitespace().nth(1).unwrap().parse().unwrap()
    };
    let report = || assert!(alice.ok(&["status"]).contains("stick/copy has it"));

    report();
    let before = bytes_read();
    assert!(before > photo.len());
    report();
    assert!(bytes_read() - before < photo.len());
}
