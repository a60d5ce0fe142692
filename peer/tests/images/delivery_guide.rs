//! Plays the lines of the guide's page about a photo club, with four members and their cameras.

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use crate::readers::{are_installed, output_of};
use crate::world::terminal::Person;
use crate::world::{World, wait_for};
use testkit::places::{COLOSSEUM, listed, photo};

const PAGE: &str = include_str!("../../../docs/guide/deliver.md");
const MEMBERS: [&str; 4] = ["alice", "ben", "cleo", "dan"];
const COMMANDS_MAX: usize = 12;

/// A member's two photos. The first is poor and the second good.
struct Card {
    camera: &'static str,
    prefix: &'static str,
    times: [&'static str; 2],
}

/// Ben's second photo shows the same moment as Alice's.
const CARDS: [Card; 4] = [
    Card { camera: "Nikon Z6", prefix: "DSC", times: ["2026:09:12 09:00:00", "2026:09:12 09:20:00"] },
    Card { camera: "Canon R6", prefix: "IMG", times: ["2000:01:01 03:05:00", "2000:01:01 03:15:00"] },
    Card { camera: "Canon R8", prefix: "IMG", times: ["2026:09:12 08:00:00", "2026:09:12 08:30:00"] },
    Card { camera: "iPhone 15", prefix: "IMG", times: ["2026:09:12 10:00:00", "2026:09:12 10:30:00"] },
];

fn fill_cards(world: &World) {
    for (member, Card { camera, prefix, times }) in MEMBERS.into_iter().zip(CARDS) {
        fs::create_dir(world.path(&format!("{member}-card"))).unwrap();
        for (number, time) in (1..).zip(times) {
            let tags = [
                &format!("-Model={camera}"),
                &format!("-DateTimeOriginal={time}"),
                COLOSSEUM[0],
                COLOSSEUM[1],
            ];
            photo(world, &format!("{member}-card/{prefix}_000{number}.JPG"), &tags);
        }
    }
    // The command would fail on this file if it were not excluded.
    fs::write(world.path("ben-card/MVI_0003.MOV"), "no video").unwrap();
}

/// Gives each photo that the line shows two or five stars.
fn rate_in_browser(world: &World, member: &str, line: &str) {
    let home = world.home(member);
    let words = cli::command_line::split(&line[1..]).unwrap();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let mut person = Person::start(home.command(&words).env("CALOTYPE_GRAPHICS", "blocks"), 100, 24);

    // The browser begins with the photo that was taken last.
    let list = ["get-images", "--match", "unrated by me", "--sort", "taken", "--reverse"];
    let names = listed(&home, &list);
    assert_eq!(names.len(), 8, "{member} has rated none of them");
    for name in &names {
        person.until(name, |screen| screen.has(&format!("{name} · ")));
        person.types(if name.contains("_0002") { "5" } else { "2" });
    }
    wait_for("the ratings", || listed(&home, &list).is_empty().then_some(()));
    person.types("q");
    assert_eq!(person.ends(), 0);
}

#[test]
fn a_club_gets_from_its_cards_to_the_newspaper() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&MEMBERS);
    fill_cards(&world);

    let lines: Vec<(&str, &str)> = PAGE.lines().filter_map(|line| line.split_once("@trip > ")).collect();
    assert!(lines.len() <= COMMANDS_MAX);
    let mut replies = BTreeMap::new();
    for (member, line) in lines {
        let line = line.replace("/media/card", &format!("{member}-card")).replace("~/paper", "paper");
        if line.starts_with("/browse") {
            rate_in_browser(&world, member, &line);
        } else {
            let home = world.home(member);
            if line.starts_with("/addImage") {
                let before = home.digest();
                assert!(home.run(&[], &format!("{line} --dry-run")).out.contains("_0002.JPG"));
                assert_eq!(home.digest(), before);
            }
            let run = home.run(&[], &line);
            assert_eq!(run.code, 0, "{line}: {run:?}");
            replies.insert(line.split(' ').next().unwrap().to_owned(), run.out);
        }
        world.sync(&MEMBERS);
    }
    assert!(replies["/getImages"].contains("2000-01-01 03:15:00"), "{replies:?}");

    let mut exiftool = Command::new("exiftool");
    exiftool.args(["-q", "-j", "-fileOrder", "FileName", "-FileName", "-XMP:Description", "-XMP:Creator"]);
    exiftool.args(["-DateTimeOriginal", "-GPSLatitude"]).arg(world.path("paper"));
    let files: Vec<Value> = serde_json::from_slice(output_of(&mut exiftool).as_ref()).unwrap();
    let facts = |file: &Value| {
        assert!(file["Description"] == "Harbour weekend" && file["GPSLatitude"].is_null(), "{file}");
        json!([file["FileName"], file["Creator"], file["DateTimeOriginal"]])
    };
    let expected = json!([
        ["weekend-01.jpg", "cleo", "2026:09:12 08:30:00"],
        ["weekend-02.jpg", "alice", "2026:09:12 09:20:00"],
        ["weekend-03.jpg", "ben", "2026:09:12 09:20:00"],
    ]);
    assert_eq!(files.iter().map(facts).collect::<Value>(), expected);
}
