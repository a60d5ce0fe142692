//! Dates, captions, tags, comments, new names and turns, with real processes.

use std::process::Command;

use serde_json::{Value, json};

use crate::readers::{are_installed, output_of};
use testkit::terminal::Person;
use testkit::{Home, World, bitmap};

/// Alice's home, without a running node, with `a.bmp` to `d.bmp` in the album `trip`.
fn alone(world: &World) -> Home<'_> {
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    add_four(world, &alice);
    alice
}

fn add_four(world: &World, home: &Home<'_>) {
    let names = ["a.bmp", "b.bmp", "c.bmp", "d.bmp"];
    names.iter().zip(1..).for_each(|(name, seed)| world.image(name, seed));
    home.ok(&[&["add-image"], &names[..]].concat());
}

/// One key of each image that the flags select.
fn each(home: &Home<'_>, key: &str, flags: &[&str]) -> Value {
    let list = home.json(&[&["get-metadata"], flags].concat());
    list["images"].as_array().unwrap().iter().map(|image| image.get(key).unwrap().clone()).collect()
}

fn fails(home: &Home<'_>, args: &[&str], code: i32) -> String {
    let run = home.run(args, "");
    assert_eq!(run.code, code, "{args:?}: {run:?}");
    run.err
}

#[test]
fn dates_are_mended_counted_and_select() {
    let world = World::new();
    let alice = alone(&world);
    alice.ok(&["set-date", "a.bmp", "--to", "2024-08-01 03:00"]);
    alice.ok(&["set-date", "b.bmp", "--to", "2024-08-31 23:59:59"]);
    alice.ok(&["set-date", "c.bmp", "--to", "1965"]);
    let shifted = alice.json(&["set-date", "a.bmp", "d.bmp", "--shift", "-7h"]);
    assert_eq!((&shifted["album"], &shifted["undated"]), (&json!("trip"), &json!(["d.bmp"])));
    let dates = json!(["2024-07-31T20:00:00", "2024-08-31T23:59:59", "1965-01-01T04:44:42", null]);
    assert_eq!(each(&alice, "taken", &[]), dates);
    assert_eq!(each(&alice, "name", &["--taken", "2024-07..2024-08"]), json!(["a.bmp", "b.bmp"]));
    assert_eq!(each(&alice, "name", &["--taken", "2024", "-r", "-n", "1"]), json!(["b.bmp"]));
    assert_eq!(each(&alice, "name", &["--taken", "..2024-07", "--sort", "taken"]), json!(["c.bmp", "a.bmp"]));
    assert_eq!(alice.json(&["rate-image", "--taken", "none", "3"])["rated"][0]["name"], "d.bmp");

    let list = alice.ok(&["get-images"]);
    assert!(list.lines().next().unwrap().ends_with("alice  2024-07-31"), "{list}");
    let timeline = alice.json(&["timeline"]);
    let year = json!({"year": 2024, "images": 2, "months": [0, 0, 0, 0, 0, 0, 1, 1, 0, 0, 0, 0]});
    assert_eq!((&timeline["years"][1], &timeline["undated"]), (&year, &json!(1)));

    alice.ok(&["set-date", "--taken", "2024", "--to", "17.8.1974"]);
    assert_eq!(
        each(&alice, "taken", &["--taken", "1974"]),
        json!(["1974-08-17T20:00:00", "1974-08-17T23:59:59"])
    );
    alice.ok(&["undo"]);
    assert_eq!(each(&alice, "taken", &[]), dates);
    assert!(fails(&alice, &["set-date", "*", "--shift", "-1500y"], 2).contains("out of the years"));
    assert!(fails(&alice, &["set-date", "--shift", "1h"], 2).contains("no image is named"));
    alice.ok(&["set-date", "*", "--clear"]);
    assert_eq!(alice.json(&["timeline"])["undated"], 4);
}

#[test]
fn words_written_apart_merge_and_why_shows_who_lost() {
    let world = World::with_processes();
    let all = ["alice", "bob", "carol"];
    let peers = world.trip(&all);
    let [alice, bob, carol] = all.map(|name| world.home(name));
    add_four(&world, &alice);
    alice.ok(&["set-role", "carol", "viewer"]);
    alice.ok(&["tag", "Beach", "a.bmp", "b.bmp"]);
    world.sync(&all);
    peers.into_iter().for_each(|peer| peer.kill());

    alice.ok(&["caption", "a.bmp", "by", "Alice"]);
    alice.ok(&["untag", "beach", "*"]);
    bob.ok(&["caption", "a.bmp", "by Bob"]);
    bob.ok(&["tag", "BEACH", "b.bmp", "c.bmp"]);
    carol.ok(&["comment", "a.bmp", "<b>who</b>\n\u{202e}is that?"]);
    assert!(fails(&carol, &["caption", "a.bmp", "mine"], 5).contains("contributor"));
    let _peers = all.map(|name| world.up(name, &[]));
    world.sync(&all);

    let winner = each(&alice, "caption", &[])[0].clone();
    let loser = if winner == "by Alice" { "by Bob" } else { "by Alice" };
    for home in [&alice, &bob, &carol] {
        assert_eq!(each(home, "caption", &[]), json!([winner, null, null, null]));
        assert_eq!(each(home, "tags", &[]), json!([[], ["Beach"], ["Beach"], []]));
        assert_eq!(each(home, "comments", &[])[0][0]["text"], "<b>who</b>\n\u{202e}is that?");
        let why = home.ok(&["why", "a.bmp"]);
        assert!(why.contains(&format!("\"{loser}\", but what another wrote meanwhile counts")), "{why}");
    }
    assert_eq!(each(&carol, "name", &["--tag", "beach"]), json!(["b.bmp", "c.bmp"]));
    assert_eq!(carol.json(&["tags"])["tags"], json!([{"tag": "Beach", "images": 2, "photos": 2}]));
    assert!(bob.ok(&["comments", "a.bmp"]).ends_with("   <b>who</b>\n   is that?\n"));
    assert!(bob.ok(&["log", "--image", "c.bmp"]).contains("bob put the tag Beach on b.bmp and c.bmp"));
    assert_eq!(bob.json(&["chat"])["lines"], json!([]));
    assert!(fails(&bob, &["comments", "a.bmp", "--remove", "1"], 5).contains("curator"));
    assert_eq!(alice.json(&["comments", "a.bmp", "--remove", "1"])["comments"], json!([]));
}

#[test]
fn words_past_their_limits_are_refused_and_a_shell_may_expand_the_names() {
    let world = World::new();
    let alice = alone(&world);
    alice.ok(&["caption", "a.bmp", "b.bmp", &"x".repeat(2_000)]);
    assert_eq!(each(&alice, "caption", &[])[1].as_str().unwrap().len(), 2_000);
    alice.ok(&["tag", &"x".repeat(200), "a.bmp"]);
    let (digest, long) = (alice.digest(), "x".repeat(2_001));
    for args in [["caption", "a.bmp", &long], ["comment", "a.bmp", &long], ["tag", &long[..201], "a.bmp"]] {
        let refusal: Value =
            serde_json::from_str(&alice.run(&[&args[..], &["--json"]].concat(), "").out).unwrap();
        assert!(
            refusal.to_string().contains("too_large") && refusal.to_string().contains("at most 2"),
            "{refusal}"
        );
    }
    assert!(fails(&alice, &["caption", "a.bmp", "\u{1b}[2J"], 2).contains("control character"));
    assert!(fails(&alice, &["caption", "a.bmp", " "], 2).contains("--clear"));
    assert_eq!(alice.digest(), digest);
}

#[test]
fn renaming_and_turning_leave_the_file_as_it_is() {
    let world = World::new();
    let alice = alone(&world);
    let mut hashes = each(&alice, "hash", &[]);
    alice.ok(&["rate-image", "a.bmp", "5"]);
    alice.ok(&["rename-image", "a.bmp", "St.Peter"]);
    assert!(fails(&alice, &["rename-image", "b.bmp", "St.Peter.bmp"], 1).contains("already"));
    assert!(fails(&alice, &["rename-image", "b.bmp", "b.png"], 2).contains("leave out the file extension"));
    assert!(fails(&alice, &["info", "a.bmp"], 4).contains("is here as St.Peter.bmp"));
    alice.ok(&["set-date", "d.bmp", "--to", "1965"]);
    alice.ok(&["rename-image", "[b-d].bmp", "rome ###.bmp"]);
    assert_eq!(alice.names(), ["St.Peter.bmp", "rome 002.bmp", "rome 003.bmp", "rome 001.bmp"]);
    alice.ok(&["undo"]);
    assert_eq!(alice.names(), ["St.Peter.bmp", "b.bmp", "c.bmp", "d.bmp"]);

    // A single match gets its number too. Only an image that is named keeps a `#`.
    alice.ok(&["rename-image", "--taken", "1965", "rome ###"]);
    alice.ok(&["rename-image", "rome 001.bmp", "Room #5"]);
    assert_eq!(alice.names(), ["St.Peter.bmp", "b.bmp", "c.bmp", "Room #5.bmp"]);
    alice.ok(&["rename-image", "Room*", "d"]);
    assert!(fails(&alice, &["rename-image", "--taken", "1966", "x"], 4).contains("none of 4 "));
    assert!(fails(&alice, &["rename-image", "--taken", "1966", "d*", "x"], 4).contains("some of the flags"));

    // Adding the file again does not bring the old name back. It makes the image the newest.
    alice.ok(&["add-image", "a.bmp"]);
    hashes.as_array_mut().unwrap().rotate_left(1);
    assert!(alice.ok(&["why", "St.Peter.bmp"]).contains("alice added it as a.bmp"));

    alice.ok(&["turn", "St.Peter.bmp", "-90"]);
    alice.ok(&["turn", "St*", "b.bmp", "180"]);
    let info = alice.json(&["info", "St.Peter.bmp"]);
    assert_eq!(
        [&info["image"]["turn"], &info["added_as"], &info["ratings"][0]["stars"]],
        [&json!(90), &json!("a.bmp"), &json!(5)]
    );
    assert_eq!(each(&alice, "hash", &[]), hashes);
    alice.ok(&["export", "out"]);
    assert_eq!(
        std::fs::read(world.path("out/St.Peter.bmp")).unwrap(),
        std::fs::read(world.path("a.bmp")).unwrap()
    );
}

#[test]
fn the_camera_that_exiftool_wrote_is_shown() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    std::fs::write(world.path("in.bmp"), bitmap(64, 48)).unwrap();
    let fields = "-Make=NIKON CORPORATION|-Model=NIKON D750|-LensModel=35mm f/1.8|-ExposureTime=1/250|-FNumber=2.8|-ISO=400|-FocalLength=35";
    for (name, byte_order) in [("e.jpg", "II"), ("f.png", "MM"), ("g.webp", "II")] {
        alice.ok(&["apply", "in.bmp", name, "invert"]);
        let mut exiftool = Command::new("exiftool");
        output_of(
            exiftool
                .args(fields.split('|'))
                .arg(format!("-ExifByteOrder={byte_order}"))
                .arg(world.path(name)),
        );
        alice.ok(&["add-image", name]);
        let info = alice.ok(&["info", name]);
        let camera =
            "  camera    NIKON D750\n  lens      35mm f/1.8\n  exposure  1/250 s, f/2.8, ISO 400, 35 mm\n";
        assert!(info.contains(camera), "{info}");
    }
}

#[test]
fn at_the_prompt_words_need_no_quotes_and_others_hear_of_them() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    add_four(&world, &world.home("alice"));
    world.sync(&["alice", "bob"]);
    let (mut alice, mut bob) = (Person::sit(&world, "alice"), Person::sit(&world, "bob"));
    alice.does("/comment a.bmp That's Anna's", "trip: commented on a.bmp: \"That's Anna's\"");
    bob.above("alice commented on a.bmp: \"That's Anna's\"");
    alice.does("/tag beach *", "put the tag beach on 4 photos");
    bob.above("alice changed 4 tags");
    alice.does("/getImages", "name   stars  by");
    alice.does("/getImages -v", "name   stars  size  by     taken");
    alice.does("/setDate a.bmp --to 2001-02-03", "2001-02-03");
    alice.does("/getImages --sort name", "name   stars  by     taken");
    alice.tab("/getImages --tag be", "/getImages --tag beach");
}
