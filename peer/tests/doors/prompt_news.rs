//! What a person at the prompt is told of other members' work, and what a name means once two photos have it.

use std::fs;

use crate::world::terminal::Person;
use crate::world::{Up, World, bmp};

const PHOTO: &str = "IMG_0001.bmp";

/// Alice and Bob each add a photo of one name while apart. Returns the peers, and for each of the two the name with the digits.
fn two_cameras(world: &World) -> (Vec<Up>, [String; 2]) {
    let peers = world.trip(&["alice", "bob"]);
    world.home("bob").ok(&["offline"]);

    let long_names = [("alice", 1), ("bob", 2)].map(|(user, seed)| {
        fs::create_dir(world.path(&format!("camera-{user}"))).unwrap();
        let path = format!("camera-{user}/{PHOTO}");
        world.image(&path, seed);
        world.home(user).ok(&["add-image", &path]);

        format!("{PHOTO}~{}", &blake3::hash(&bmp(seed)).to_hex()[..6])
    });
    (peers, long_names)
}

/// Opens the prompt, and waits until it takes a line.
fn sit(world: &World, user: &str) -> Person {
    let mut person = Person::sit(world, user);
    wait_for_prompt(&mut person, user);
    person
}

fn wait_for_prompt(person: &mut Person, prompt: &str) {
    person.until("the prompt", |screen| {
        let line = screen.text(screen.row);
        line.starts_with(prompt) && line.ends_with(" >")
    });
}

/// The lines between the last one that has `start` and the cursor.
fn lines_after(person: &Person, start: &str) -> Vec<String> {
    let lines: Vec<String> = (0..person.screen.row).map(|row| person.screen.text(row)).collect();
    let position = lines.iter().rposition(|line| line.contains(start)).unwrap();
    lines[position + 1..].to_vec()
}

/// A script that adds photos, rates each of them, and chats.
fn busy_day(world: &World, photo_count: u8) -> String {
    let mut script = String::new();
    for number in 0..photo_count {
        world.image(&format!("{number}.bmp"), number);
        script += &format!("/addImage {number}.bmp\n/rateImage {number}.bmp 4\nremark {number}\n");
    }
    script
}

#[test]
fn a_shared_name_is_refused_at_the_prompt_and_each_photo_can_be_named() {
    let world = World::new();
    let (_peers, [hers, his]) = two_cameras(&world);
    world.home("bob").ok(&["online"]);
    world.sync(&["alice", "bob"]);
    let alice = world.home("alice");
    let digest = alice.digest();

    let mut person = sit(&world, "alice");
    let lines =
        ["/removeImage NAME", "/rateImage NAME 5", "/caption NAME mine", "/purge NAME", "/freeSpace NAME"];
    for line in lines {
        person.blank();
        person.does(&line.replace("NAME", PHOTO), "so nothing was done");
        assert!(person.screen.has(&format!("{hers} (alice,")) && person.screen.has(&format!("{his} (bob,")));
    }
    assert_eq!(alice.digest(), digest);

    // Whichever of the two has the plain name, a removal that is typed twice takes only one.
    person.does(&format!("/removeImage {his}"), "removed IMG_0001.bmp");
    person.does(&format!("/removeImage {his}"), "you removed it");
    assert!(alice.ok(&["trash"]).contains(&his));
    person.does(&format!("/rateImage {hers} 5"), "rated IMG_0001.bmp 5 stars");

    let log = alice.ok(&["log"]);
    assert!(log.contains(&format!("removed {his}")), "{log}");
    assert_eq!(alice.json(&["get-images"])["images"][0]["author"], "alice");
    alice.ok(&["restore", &his]);
    assert_eq!(alice.names().len(), 2);

    // Bob's photo gets the plain name when hers is removed, and that name must not take it too.
    person.blank();
    person.does(&format!("/removeImage {hers}"), "removed IMG_0001.bmp");
    person.does(&format!("/removeImage {PHOTO}"), "in the trash");
    assert_eq!(alice.names().len(), 1);
}

#[test]
fn a_script_cannot_change_a_photo_by_a_shared_name() {
    let world = World::new();
    let (_peers, _) = two_cameras(&world);
    world.home("bob").ok(&["online"]);
    world.sync(&["alice", "bob"]);
    let alice = world.home("alice");

    let digest = alice.digest();

    let lines = [&["rate-image", PHOTO, "3", "--json"][..], &["purge", PHOTO, "--yes"], &[]];
    for words in lines {
        let run = alice.run(words, &format!("/removeImage {PHOTO}\n"));
        assert!(run.code != 0 && (run.out + &run.err).contains("2 files are named"), "{words:?}");
    }
    assert_eq!(alice.digest(), digest);
}

#[test]
fn the_member_whose_photo_loses_its_name_is_told() {
    let world = World::new();
    let (_peers, long_names) = two_cameras(&world);
    let mut people = [sit(&world, "alice"), sit(&world, "bob")];

    world.home("bob").ok(&["online"]);
    world.sync(&["alice", "bob"]);

    // The list has the earlier photo first, and that one keeps its name.
    let names = world.home("alice").names();
    let loser = long_names.iter().position(|name| *name == names[1]).unwrap();
    people[loser].above(&format!("your {PHOTO} is now shown as {}", long_names[loser]));
}

#[test]
fn a_first_download_prints_no_news_and_later_changes_get_one_line_each() {
    let world = World::new();
    let _peers = [world.trip(&["alice"]), vec![world.up("bob", &["--register"])]];
    let alice = world.home("alice");
    assert_eq!(alice.run(&[], &busy_day(&world, 40)).code, 0);
    alice.ok(&["add-user", "bob"]);

    let mut bob = sit(&world, "bob");
    bob.types("/enterAlbum trip\r");
    wait_for_prompt(&mut bob, "bob@trip");
    world.sync(&["alice", "bob"]);

    world.image("late.bmp", 200);
    alice.ok(&["add-image", "late.bmp"]);
    bob.above("alice added late.bmp");
    world.sync(&["alice", "bob"]);
    alice.ok(&["say", "that is all"]);
    bob.above("alice: that is all");

    let mut lines = lines_after(&bob, "entered trip of alice");
    lines.retain(|line| !line.starts_with("Next:") && line != "alice is online");
    assert_eq!(lines, ["alice added late.bmp", "alice: that is all"]);
}

#[test]
fn catching_up_takes_a_line_for_the_member_and_the_last_chat_lines() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    assert_eq!(peers.remove(0).end(), 0);
    assert_eq!(world.home("bob").run(&[], &busy_day(&world, 40)).code, 0);

    // Alice's prompt is her node, so all of it arrives while she looks on.
    assert_eq!(peers.remove(0).end(), 0);
    let mut alice = sit(&world, "alice");
    let _bob = world.home("bob").up(&[]);
    alice.above("/log shows each change");

    let mut lines = lines_after(&alice, "/help lists the commands");
    lines.retain(|line| line != "bob is online");
    let expected = [
        "bob added 40 photos, gave 40 ratings and sent 40 chat lines",
        "bob: remark 37",
        "bob: remark 38",
        "bob: remark 39",
        "/log shows each change, and /chat the whole chat",
    ];
    assert_eq!(lines, expected);
}

#[test]
fn going_online_takes_few_lines_whatever_has_happened() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let mut alice = sit(&world, "alice");
    alice.types("/offline\r");
    wait_for_prompt(&mut alice, "alice@trip (offline)");
    for user in ["alice", "bob"] {
        assert_eq!(world.home(user).run(&[], &busy_day(&world, 20)).code, 0);
    }

    alice.types("/online\r");
    alice.above("/chat shows the whole chat");

    let lines = lines_after(&alice, "> /online");
    assert!(
        lines.iter().any(|line| line.contains("came  bob added 20 photos, gave 20 ratings")),
        "{lines:#?}"
    );
    assert!(lines.len() <= 15, "{lines:#?}");
}

#[test]
fn a_guess_is_answered_only_if_it_reads() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    world.image("a.bmp", 1);
    world.home("alice").ok(&["add-image", "a.bmp"]);

    let mut alice = sit(&world, "alice");
    for (guess, command, answer) in [("/whoami", "/status", "album"), ("/who", "/members", "owner")] {
        alice.blank();
        alice.does(guess, &format!("taken as {command}"));
        assert!(alice.screen.has(answer) && !alice.screen.has("error"), "{guess}");
    }

    alice.does("/msg bob secret", "did you mean /say TEXT-FOR-ALL-MEMBERS?");
    alice.types("/star a.bmp 5\r");
    alice.line("/rateImage a.bmp 5");
    assert_eq!(world.home("alice").json(&["get-images"])["images"][0]["rating"]["count"], 0);
    assert_eq!(world.home("alice").run(&[], "/who\n").code, 2, "a script has to spell its commands");
}
