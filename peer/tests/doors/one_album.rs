//! A command without a running node loads only its album, and nobody can tell that from the answers.

use std::io::Read as _;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::world::set_ups::{album, files_in};
use crate::world::{Home, World, wait_for};

/// A command that leaves out other albums however small they are, and logs what it loads.
fn quick(home: &Home<'_>, line: &str) -> Command {
    let mut command = home.command(&line.split(' ').collect::<Vec<_>>());
    command.env("CALOTYPE_TEST_LEAVE_OUT_SMALL_ALBUMS", "1").env("CALOTYPE_LOG", "node::loading=debug");
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// Returns the output, and whether the node started with one album.
fn run(home: &Home<'_>, line: &str) -> (String, bool) {
    let output = quick(home, line).output().unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{line}: {log}");

    // Only the node's own time limit may have loaded the rest, on a slow computer.
    assert!(!log.contains("was_needed=true"), "{line}: {log}");
    (String::from_utf8(output.stdout).unwrap(), log.contains("only one album is loaded"))
}

fn with_one_album(home: &Home<'_>, line: &str) -> String {
    let (output, had_one_album) = run(home, line);
    assert!(had_one_album, "{line} has loaded all albums");
    output
}

fn with_all_albums(home: &Home<'_>, line: &str) -> String {
    let (output, had_one_album) = run(home, line);
    assert!(!had_one_album, "{line} has loaded only one album");
    output
}

/// Alice's home with three pictures in `trip`, and the current album `small` with `x.bmp`.
fn two_albums(world: &World) -> Home<'_> {
    let alice = album(world);
    world.image("x.bmp", 101);
    with_all_albums(&alice, "create-album small");
    with_one_album(&alice, "add-image x.bmp");
    alice
}

#[test]
fn everyday_commands_load_one_album_and_answer_as_with_all() {
    let world = World::new();
    let alice = two_albums(&world);
    world.image("y.bmp", 102);

    for line in [
        "add-image y.bmp", "rate-image x.bmp 4", "rate-image * 5", "tag sea *", "untag sea y.bmp",
        "chapter Sea x.bmp", "arrange y.bmp --first", "comment x.bmp nice", "set-cover x.bmp",
        "describe-album summer", "say hello", "rename-image y.bmp z.bmp", "remove-image z.bmp",
        "save x.bmp saved.bmp", "export out",
    ] {
        with_one_album(&alice, line);
    }
    let read = |name: &str| std::fs::read(world.path(name)).unwrap();
    assert_eq!(read("out/x.bmp"), read("x.bmp"));

    // Such a change has to count against those in the photo's other albums.
    for line in [
        "caption x.bmp dawn",
        "turn x.bmp right",
        "set-date x.bmp --to 2024-07-01",
        "set-place x.bmp --to 48.1,11.6",
    ] {
        with_all_albums(&alice, line);
    }

    let looks = [
        "get-images", "get-images --album TRIP", "get-images --rating 5", "get-metadata", "get-or-set",
        "timeline", "tags", "comments x.bmp", "people", "members", "chat", "log", "why z.bmp", "diff now",
        "info x.bmp", "show x.bmp",
    ];
    let answers = looks.map(|line| with_one_album(&alice, &format!("{line} --json")));

    for line in ["status", "get-images --all-albums", "get-images --copies 1", "trash", "sync"] {
        with_all_albums(&alice, line);
    }

    let _up = alice.up(&[]);
    for (line, answer) in looks.iter().zip(answers) {
        assert_eq!(answer, with_all_albums(&alice, &format!("{line} --json")), "{line}");
    }
}

#[test]
fn all_albums_are_loaded_after_doubtful_stubs_for_a_missing_file_and_for_a_vault() {
    let world = World::new();
    let alice = two_albums(&world);
    let path = world.path("alice/checkpoints").join("0".repeat(64));

    let outdated = std::fs::read(&path).unwrap();
    with_one_album(&alice, "say hello --album trip");
    let mut damaged = std::fs::read(&path).unwrap();
    let name_at = damaged.windows(4).position(|bytes| bytes == b"trip").unwrap();
    damaged[name_at] = b'd';

    for stubs in [outdated, damaged, Vec::new()] {
        std::fs::write(&path, stubs).unwrap();
        with_all_albums(&alice, "get-images");
        with_one_album(&alice, "get-images");
    }

    alice.up(&[]).kill();
    with_all_albums(&alice, "get-images");

    // This comes before the vault, since nothing is called lost while a vault is unread.
    let listed: Value = serde_json::from_str(&with_one_album(&alice, "get-images --json")).unwrap();
    let hash = listed["images"][0]["hash"].as_str().unwrap();
    std::fs::rename(world.path("alice/blobs").join(&hash[..2]), world.path("gone")).unwrap();
    assert!(with_all_albums(&alice, "get-images --json").contains(r#""lost":true"#));
    std::fs::rename(world.path("gone"), world.path("alice/blobs").join(&hash[..2])).unwrap();

    std::fs::create_dir(world.path("stick")).unwrap();
    with_all_albums(&alice, "add-vault stick --album trip");
    let in_vault = files_in(&world.path("stick"));
    with_one_album(&alice, "say hello");
    with_one_album(&alice, "get-images --album trip");
    with_all_albums(&alice, "say again --album trip");
    assert!(files_in(&world.path("stick")) > in_vault);
}

#[test]
fn a_second_command_gets_the_whole_home_and_a_purge_spares_the_other_albums_file() {
    let world = World::new();
    let alice = two_albums(&world);
    let lines: String =
        (1..=600).map(|number| format!("/addImage {number}.jpg {number:064x} 1000\n")).collect();
    assert_eq!(alice.run(&[], &lines).code, 0);
    with_all_albums(&alice, "add-image x.bmp --album trip");

    // Its node runs for as long as nobody reads the rest of the list.
    let mut first = quick(&alice, "get-images --json").spawn().unwrap();
    first.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();

    alice.ok(&["purge", "x.bmp", "--yes"]);
    let status = alice.json(&["status"]);
    assert_eq!((&status["pid"], &status["safety"]["photos"]), (&first.id().into(), &4.into()));
    alice.ok(&["save", "x.bmp", "saved.bmp", "--album", "trip"]);

    let output = first.wait_with_output().unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && log.contains("only one album is loaded"), "{log}");
}

#[test]
fn a_member_gets_the_edit_and_goes_on_counting_the_copies_of_the_album_left_out() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let copies = || bob.json(&["get-images", "--album", "trip"])["images"][0]["copies"].clone();

    world.image("x.bmp", 1);
    bob.ok(&["add-image", "x.bmp"]);
    wait_for("alice's copy", || (copies() == 2).then_some(()));
    bob.ok(&["create-album", "small"]);
    bob.ok(&["add-user", "alice"]);
    alice.ok(&["enter-album", "small"]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    with_all_albums(&alice, "list");

    // A command waits only a moment for the members.
    wait_for("the chat line", || {
        with_one_album(&alice, "say hello");
        bob.ok(&["chat"]).contains("hello").then_some(())
    });
    assert_eq!(copies(), 2);
    assert_eq!(bob.json(&["status"])["refused"], serde_json::json!({}));

    // A successor needs its archive, and the other albums need neither.
    with_all_albums(&alice, "continue-album");
    assert!(with_all_albums(&alice, "log").contains("in the album that this one continues"));
    with_one_album(&alice, "get-images --album trip");
}

/// How many rows of the database a start for `get-images` reads.
fn scanned_rows(home: &Home<'_>) -> usize {
    let log = String::from_utf8(quick(home, "get-images").output().unwrap().stderr).unwrap();
    assert!(log.contains("only one album is loaded"), "{log}");

    let (_, rest) = log.split_once("scanned_values=").unwrap();
    rest.split_whitespace().next().unwrap().parse().unwrap()
}

/// Each single add stores its time of arrival, so these rows grow with an album's history.
#[test]
fn a_start_reads_no_more_rows_when_an_album_that_it_leaves_out_has_grown() {
    let world = World::new();
    let alice = two_albums(&world);
    let before = scanned_rows(&alice);

    for seed in 110..115 {
        world.image("more.bmp", seed);
        with_one_album(&alice, "add-image more.bmp --album trip");
    }
    assert_eq!(scanned_rows(&alice), before);
}

/// A member's receipts grow with the files that they hold.
#[test]
fn a_start_reads_only_the_receipts_of_its_album_and_keeps_the_others() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));

    let share = |album: &str, seeds: std::ops::Range<u8>| {
        for seed in seeds {
            world.image(&format!("{seed}.bmp"), seed);
            alice.ok(&["add-image", &format!("{seed}.bmp"), "--album", album]);
        }
        wait_for("bob's copies", || {
            has_two_copies_of_each(&alice.ok(&["get-images", "--json", "--album", album])).then_some(())
        });
    };
    alice.ok(&["create-album", "small"]);
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "small"]);
    share("small", 1..2);
    share("trip", 2..3);
    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
    with_all_albums(&alice, "list");
    let before = scanned_rows(&alice);

    let peers = [alice.up(&[]), bob.up(&[])];
    share("trip", 3..13);
    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
    with_all_albums(&alice, "list");
    assert_eq!(scanned_rows(&alice), before);
    assert!(has_two_copies_of_each(&with_one_album(&alice, "get-images --json")));

    // Bob's receipt for a new photo is stored beside those that were not read at the start.
    let bobs_peer = bob.up(&[]);
    world.image("new.bmp", 20);
    with_one_album(&alice, "add-image new.bmp");
    wait_for("bob's copy", || {
        has_two_copies_of_each(&with_one_album(&alice, "get-images --json")).then_some(())
    });
    assert_eq!(bobs_peer.end(), 0);
    assert!(has_two_copies_of_each(&with_one_album(&alice, "get-images --json --album trip")));
}

fn has_two_copies_of_each(listing: &str) -> bool {
    let listing: Value = serde_json::from_str(listing).unwrap();
    listing["images"].as_array().unwrap().iter().all(|image| image["copies"] == 2)
}
