//! The blocks of the README, given to three peers: typed at their prompts, and piped in.

use std::collections::BTreeMap;

use super::tour::{Step, blocks, copy_samples, shape};
use crate::world::World;
use crate::world::terminal::Person;

const README: &str = include_str!("../../../README.md");
const THREE_PEERS: &str = "## Three peers on one machine";
const PARTITION: &str = "## A partition";
const PEOPLE: [&str; 3] = ["alice", "bob", "carol"];

/// The steps of a section. A `/register` is typed by the person whom it names.
fn steps(heading: &str) -> impl Iterator<Item = Step> {
    blocks(README, heading).into_iter().flatten().map(|step| match step {
        Step::Types(name, line) => {
            Step::Types(line.strip_prefix("/register ").unwrap_or(&name).to_owned(), line)
        }
        step => step,
    })
}

/// Waits for an empty prompt in this row or a later one.
fn wait_for_prompt(person: &mut Person, row: usize) {
    person.until("the prompt", |screen| screen.row >= row && screen.text(screen.row).ends_with(" >"));
}

/// Types a line, and returns the lines of its reply.
fn type_line(person: &mut Person, line: &str) -> Vec<String> {
    person.types(&format!("{line}\r"));
    if line.starts_with("/register ") {
        for question in ["Password of", "The same again:"] {
            person.until(question, |screen| screen.text(screen.row).starts_with(question));
            person.types("a password of tests\r");
        }
    }

    // News may have moved the prompt down, so the typed line is looked for.
    let typed = format!("> {line}");
    person.above(&typed);
    let row = (0..person.screen.row).rfind(|row| person.screen.text(*row).contains(&typed)).unwrap();
    wait_for_prompt(person, row + 1);
    (row + 1..person.screen.row).map(|row| person.screen.text(row)).collect()
}

/// A line without what differs from run to run. Dots such as `bob/9f86:2` have random digits, by which a clock is also sorted.
fn words_of(line: &str) -> Vec<String> {
    let shaped = shape(&line.replace('/', " 0").replace(',', " "));
    let mut words: Vec<String> = shaped.split(' ').map(str::to_owned).collect();
    words.sort();
    words
}

fn type_section(people: &mut BTreeMap<&str, Person>, heading: &str) {
    let mut reply = Vec::new();
    for step in steps(heading) {
        match step {
            Step::Starts(words) => {
                assert!(["", "--home ~/bob", "--home ~/carol"].contains(&&*words), "{words}")
            }
            Step::Types(name, line) => {
                reply = type_line(people.get_mut(&*name).unwrap(), &line);
                assert!(!reply.iter().any(|text| text.starts_with("error")), "{line}: {reply:#?}");
            }
            Step::Sees(line) => {
                let is_shown = reply.iter().any(|text| words_of(text) == words_of(&line));
                assert!(is_shown, "{line:?} is not in {reply:#?}");
            }
        }
    }
}

/// Checks that all three have the same album, with all photos, Bob's version and Carol's stars.
fn check_album(world: &World) {
    world.sync(&PEOPLE);

    for name in PEOPLE {
        let list = world.home(name).json(&["get-images"]);
        let images = list["images"].as_array().unwrap();
        let image = |name: &str| images.iter().find(|image| image["name"] == name).unwrap();

        assert_eq!(images.len(), 18, "{list}");
        assert!(images.iter().all(|image| image["local"] == true), "{list}");
        assert_eq!(image("tea-gardens.webp")["rating"]["mean"], 5.0);
        assert_eq!(image("tea-gardens.sepia.jpg")["version_of"], image("tea-gardens.webp")["hash"]);
    }
}

#[test]
fn typed_at_three_prompts_the_lines_converge_and_the_add_wins() {
    let world = World::on_one_computer();
    copy_samples(&world);
    let mut people = BTreeMap::new();
    for name in PEOPLE {
        let mut person = Person::start(&world.home(name).command(&[]), 140, 300);
        wait_for_prompt(&mut person, 0);
        people.insert(name, person);
    }

    type_section(&mut people, THREE_PEERS);
    check_album(&world);

    type_section(&mut people, PARTITION);
    check_album(&world);
    assert!(world.home("alice").ok(&["get-images", "--by", "bob"]).contains("casa-mila.webp"));
}

#[test]
fn piped_into_three_programs_the_lines_converge() {
    let world = &World::on_one_computer();
    copy_samples(world);
    let mut scripts = BTreeMap::<String, String>::new();
    for step in steps(THREE_PEERS) {
        if let Step::Types(name, line) = step {
            scripts.entry(name).or_default().push_str(&format!("{line}\n"));
        }
    }

    std::thread::scope(|threads| {
        for (name, script) in &scripts {
            threads.spawn(move || {
                let run = world.home(name).run(&[], script);
                assert_eq!(run.code, 0, "{name}: {run:?}");
            });
        }
    });

    // On a busy computer one script may have ended before another one's last change.
    let _peers = PEOPLE.map(|name| world.home(name).up(&[]));
    check_album(world);
}
