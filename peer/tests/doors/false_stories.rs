//! The built-in stories and those of the manual hold, and none would if one of its expected lines were false.
//!
//! Each story is played once. Its lines are then falsified in turn, and the program's own rule judges them against the recorded
//! replies and news.

#[path = "../../src/doors/demo/story/judging.rs"]
mod judging;
#[path = "../../src/doors/demo/story/matching.rs"]
mod matching;

use std::path::Path;

use serde_json::Value;

use self::judging::{Expectation, NewsLine, Observed};
use self::matching::{normal_form, without_what_varies};
use crate::world::World;
use crate::world::stories::{played_steps, sessions};

const PEOPLE: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// The ways to make a line false: by a negation, by another name, and by another number.
fn falsified(line: &str) -> Vec<String> {
    if let Expectation::NotInReply(text) = Expectation::read(line) {
        return vec![text.to_owned()];
    }

    let mut false_lines = match Expectation::read(line) {
        Expectation::News { peer, text } => vec![format!("{peer} sees: not {text}")],
        _ => vec![format!("! {line}")],
    };

    let words: Vec<&str> = line.split_whitespace().collect();
    for (position, word) in words.iter().enumerate() {
        let is_file = [".jpg", ".JPG", ".webp"].iter().any(|ending| word.contains(ending));
        let is_name = is_file || PEOPLE.iter().any(|name| word.starts_with(name));

        let mut other_words = Vec::new();
        if is_name {
            other_words.extend([format!("x{word}"), word[1..].to_owned()]);
        }
        if let Some(last_digit) = word.rfind(|c: char| c.is_ascii_digit()) {
            other_words.push(format!("{}97{}", &word[..last_digit], &word[last_digit + 1..]));
        }
        if word.len() > 1 && word.starts_with(|c: char| c.is_ascii_digit()) {
            other_words.push(word[1..].to_owned());
        }

        for other_word in other_words {
            false_lines.push([&words[..position], &[&other_word], &words[position + 1..]].concat().join(" "));
        }
    }
    false_lines
}

/// The lines below a step that the story checks.
fn expected_lines<'a>(story: &'a str, step: &Value, next_step: Option<&Value>) -> Vec<&'a str> {
    let line_of = |step: &Value| step["line"].as_u64().unwrap() as usize;
    let lines: Vec<&str> = story.lines().map(str::trim).collect();
    if lines[line_of(step) - 1].starts_with("calotype >") {
        return Vec::new();
    }

    let below = &lines[line_of(step)..next_step.map_or(lines.len(), |next| line_of(next) - 1)];
    let before_next_start = below.iter().copied().take_while(|line| !line.starts_with("$ "));
    before_next_start.filter(|line| !line.is_empty() && !line.starts_with('#')).collect()
}

/// Plays a story, and checks that each falsification fails. Returns how many there were.
fn falsify(story: &str) -> usize {
    let steps = played_steps(&World::new(), story);
    let news_of = |step: &Value| serde_json::from_value::<Vec<NewsLine>>(step["news"].clone()).unwrap();

    // The program allows a pasted line to be only some of this news, so it is stricter still.
    let all_news: Vec<NewsLine> = steps.iter().flat_map(news_of).collect();
    let is_pasted = story.contains(") > ");

    let mut count = 0;
    for (index, step) in steps.iter().enumerate() {
        let observed = Observed {
            typed: step["typed"].as_str().unwrap().split_once('>').unwrap().1,
            reply: step["reply"].as_str().unwrap(),
            has_failed: step["failed"] == true,
            news: &news_of(step),
            pasted_news: is_pasted.then_some(&all_news[..]),
        };

        for line in expected_lines(story, step, steps.get(index + 1)) {
            // These lines claim nothing. One that is not in the record was true of a list as a terminal shows it.
            let is_free = normal_form(line) == "…" || is_pasted && line.starts_with("Next: ");
            let observed = match observed.judge(&[line, "..."]) {
                _ if is_free => continue,
                Ok(()) => Observed { ..observed },
                Err(_) if is_pasted && observed.typed.contains("/getImages") => {
                    Observed { reply: line, ..observed }
                }
                Err(mismatch) => panic!("{line:?} is not true of {step}: {mismatch:?}"),
            };

            for false_line in falsified(line) {
                // The negation of news in a terminal is no statement about the reply.
                let denies_news =
                    false_line.starts_with('!') && all_news.iter().any(|news| news.text == line);
                let is_same_in_paste = without_what_varies(&false_line) == without_what_varies(line);
                if is_pasted && (denies_news || is_same_in_paste) {
                    continue;
                }

                assert!(observed.judge(&[&false_line, "..."]).is_err(), "{false_line:?} holds after {step}");
                count += 1;
            }
        }
    }
    count
}

#[test]
fn no_falsified_built_in_story_holds() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scripts/demos");

    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let count = falsify(&std::fs::read_to_string(&path).unwrap());

        println!("{}: {count} falsified stories fail", path.display());
        assert!(count > 0);
    }
}

#[test]
fn no_falsified_story_of_the_manual_holds() {
    let pages = [
        include_str!("../../../docs/reference/stories.md"),
        include_str!("../../../docs/start/how-albums-merge.md"),
    ];
    let stories: Vec<&str> = pages.into_iter().flat_map(sessions).collect();
    assert!(stories.len() >= 7);

    let count: usize = stories.into_iter().map(falsify).sum();
    println!("{count} falsified stories fail");
    assert!(count > 30);
}

#[test]
fn the_tutorial_and_the_readme_are_stories_that_can_fail() {
    // An invitation code is another one in every run, so `contract/tour.rs` types that part. Here Bob is added by name.
    let tutorial = sessions(include_str!("../../../docs/start/first-album.md")).concat();
    let (before, rest) = tutorial.split_once("alice@trip (0 peers) > /invite\n").unwrap();
    let after = &rest[rest.find("bob@trip").unwrap()..];
    let tutorial = format!("{before}alice > /addUser bob\nbob > /enterAlbum trip\n{after}");

    let readme = sessions(include_str!("../../../README.md"));
    assert_eq!(readme.len(), 2);

    let counts = [falsify(&tutorial), falsify(&readme.concat())];
    println!("{counts:?} falsified stories fail");
    assert!(counts.iter().all(|count| *count > 20));
}
