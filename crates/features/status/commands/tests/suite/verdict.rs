//! Which places count for a photo, what the first home tells of its household, and who is told of a new computer.

use std::fs;

use serde_json::{Value, json};
use testkit::periods::DAY;
use testkit::periods::QUICK_NOTICES;

use crate::health::{listen_for_notices, verdict, wait_for_verdict};
use testkit::set_ups::other_disk;
use testkit::vaults::begin;
use testkit::{Home, World, bitmap, wait_for};

fn cautions(home: &Home<'_>, kind: &str) -> Vec<Value> {
    let all = home.json(&["status"])["cautions"].as_array().cloned().unwrap_or_default();
    all.into_iter().filter(|caution| caution["kind"] == kind).collect()
}

/// Writes a photo that is large enough to have a preview of its own, so that it can be freed.
fn large_photo(world: &World, name: &str, width: u32) {
    fs::write(world.path(name), bitmap(width, 400)).unwrap();
}

#[test]
fn a_computer_and_a_vault_stop_counting_after_180_silent_days_and_are_named() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    let disk = other_disk();

    // Without the link, the stick's path is on the homes' disk, as after an unmount.
    let (link, drawer) = (world.path("link"), world.path("drawer"));
    std::os::unix::fs::symlink(disk.path(), &link).unwrap();
    let stick = link.join("stick");
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    alice.ok(&["add-vault", stick.to_str().unwrap(), "--name", "stick"]);
    wait_for_verdict(&alice, "1 photo: on 2 computers and in a vault");

    // A second vault on the same stick is no further place.
    alice.ok(&["add-vault", disk.path().join("twin").to_str().unwrap(), "--name", "twin"]);
    alice.ok(&["sync"]);
    let holders = alice.json(&["holders"]);
    assert_eq!(holders["images"][0]["vaults"].as_array().unwrap().len(), 2);
    assert_eq!(holders["verdicts"], json!([{"places": 3, "safe": true}]));
    alice.ok(&["remove-vault", "twin", "--yes"]);

    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
    fs::rename(&link, &drawer).unwrap();
    let heard =
        alice.json(&["holders"])["images"][0]["holders"][0]["confirmed"].as_str().unwrap()[..10].to_owned();
    let later = |days: u32, words: &[&str]| alice.later(days * DAY).run(words, "").out;

    let status = later(179, &["status"]);
    assert!(status.contains("on 2 computers and in a vault") && !status.contains("do not count"), "{status}");

    let status = later(181, &["status"]);
    for part in
        ["exists only here", "bob on bob", &format!("last heard on {heard}"), "stick was last read on 2"]
    {
        assert!(status.contains(part), "{part}: {status}");
    }
    assert!(later(181, &["holders", "--copies", "1"]).contains("1 copy"));

    fs::rename(&drawer, &link).unwrap();
    later(181, &["sync"]);
    assert!(later(181, &["status"]).contains("on 1 computer and in a vault"));
}

#[test]
fn a_removed_member_is_told_that_waiting_sends_nothing() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));

    // A second album keeps the two linked.
    alice.ok(&["create-album", "pets"]);
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "pets"]);

    bob.ok(&["offline"]);
    world.image("late.bmp", 1);
    bob.ok(&["add-image", "late.bmp"]);
    alice.ok(&["remove-user", "bob", "--yes"]);
    bob.ok(&["online"]);

    wait_for("the remark", || bob.ok(&["status"]).contains("nothing is sent in an album").then_some(()));
}

#[test]
fn a_removed_member_counts_only_their_own_places_and_can_copy_what_is_here() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    let bob = world.home("bob");
    large_photo(&world, "kept.bmp", 400);
    large_photo(&world, "freed.bmp", 404);
    alice.ok(&["add-image", "kept.bmp", "freed.bmp"]);
    wait_for_verdict(&bob, "2 photos: all on 2 computers");
    bob.ok(&["free-space", "--yes", "freed.bmp"]);

    alice.ok(&["remove-user", "bob", "--yes"]);
    wait_for("the removal", || cautions(&bob, "removed").pop());
    let status = bob.ok(&["status"]);
    assert!(
        status.contains("1 photo of trip exists only here") && status.contains("no longer a member"),
        "{status}"
    );

    bob.ok(&["create-album", "mine"]);
    let copied = bob.run(&["copy-image", "*", "--to", "mine", "--album", "trip"], "");
    assert!(copied.code == 7 && copied.err.contains("not copied: freed.bmp"), "{copied:?}");
    assert!(bob.ok(&["get-images", "--album", "mine"]).contains("kept.bmp"));
}

#[test]
fn a_vault_has_a_warning_until_the_right_words_are_typed() {
    let world = World::new();
    let alice = begin(&world);
    assert!(cautions(&alice, "words_unconfirmed").is_empty());

    let added = alice.run(&["add-vault", "stick", "--all-albums"], "");
    assert!(added.code == 0 && added.err.contains("calotype confirm-words"), "{added:?}");

    fs::write(world.path("others"), node::account::recovery::words_of(&[7; 32]).as_bytes()).unwrap();
    assert_eq!(alice.run(&["confirm-words", "--words-file", "others"], "").code, 3);
    assert_eq!(cautions(&alice, "words_unconfirmed").len(), 1);

    alice.ok(&["confirm-words", "--words-file", "words"]);
    assert!(cautions(&alice, "words_unconfirmed").is_empty());
}

#[test]
fn each_computer_that_comes_by_the_words_is_announced_once_to_those_before_it() {
    let world = World::new();
    let alice = begin(&world);
    let notices = listen_for_notices(&world, 0);

    // Revoking the first does not end the words.
    for name in ["second", "third"] {
        let new = world.home(name);
        new.ok(&["recover", "alice", "--words-file", "words", "--password-file", "pw"]);
        assert!(cautions(&new, "new_device").is_empty());

        let caution = wait_for("the new computer", || cautions(&alice, "new_device").pop());
        assert!(caution["name"].as_str().unwrap().starts_with(name), "{caution}");
        assert!(alice.ok(&["status"]).contains("calotype revoke-device"));

        alice.ok(&["revoke-device", name, "--yes", "--password-file", "pw"]);
        assert!(cautions(&alice, "new_device").is_empty());
        let told: Vec<String> = notices.try_iter().collect();
        assert!(told.len() == 1 && told[0].contains(name), "{told:?}");
    }
}

#[test]
fn the_first_home_speaks_for_the_household() {
    // Each home states another computer here, as it seems to after a restore.
    let world = World::with_processes();
    let alice = begin(&world);
    let mia = world.home("alice/household/mia");
    let notices = listen_for_notices(&world, 0);
    large_photo(&world, "shared.bmp", 400);
    large_photo(&world, "own.bmp", 404);
    alice.ok(&["add-image", "shared.bmp"]);
    alice.ok(&["household", "add", "mia", "--album", "holidays"]);

    let peers = [mia.up(&[]), alice.up(&[])];
    wait_for_verdict(&alice, "1 photo of holidays exists only here (homes on one computer count as one)");
    assert_eq!(alice.json(&["status"])["safe_images"], 0);
    mia.ok(&["create-album", "camera"]);
    mia.ok(&["add-image", "own.bmp"]);
    peers.into_iter().rev().for_each(|peer| assert_eq!(peer.end(), 0));

    let status = alice.ok(&["status"]);
    assert!(status.contains("mia: 2 photos of camera and holidays exist only here"), "{status}");
    assert!(alice.run(&[], "/status\n").out.contains("mia: 2 photos"), "also in a script");
    let own = fs::read(world.path("own.bmp")).unwrap();
    assert!(alice.json(&["storage"])["household"][0]["bytes"].as_u64().unwrap() > own.len() as u64);
    assert!(alice.ok(&["fsck"]).contains("mia: checked"));

    let hash = blake3::hash(&own).to_hex();
    let stored = world.path("alice/household/mia/blobs").join(&hash[..2]).join(hash.as_str());
    fs::remove_file(&stored).unwrap();
    fs::write(&stored, vec![0; own.len()]).unwrap();
    let checked = alice.run(&["fsck"], "");
    assert!(checked.code == 1 && checked.err.contains("mia: this home had damage"), "{checked:?}");

    assert!(alice.ok(&["status"]).contains("mia: 1 photo of camera is lost"));
    let doctor = alice.run(&["doctor"], "");
    assert!(doctor.code == 7 && doctor.out.contains("the home of mia needs attention"), "{doctor:?}");

    let up = alice.with_periods(QUICK_NOTICES).up(&[]);
    let notice = wait_for("a notice", || notices.try_recv().ok());
    assert!(notice.starts_with("In the home of mia, camera has lost 1 file: own.bmp"), "{notice}");
    assert_eq!(up.end(), 0);

    // A home that has gone without a word is no copy.
    fs::rename(world.path("alice/household/mia"), world.path("gone")).unwrap();
    assert_eq!(verdict(&alice), "1 photo of holidays exists only here");
    assert_eq!(alice.json(&["holders"])["images"][0]["holders"], json!([]));
}
