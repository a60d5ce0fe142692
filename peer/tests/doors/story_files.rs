//! `calotype demo FILE` and `demo -i`, as a person uses them. `scripts/e2e/stories.sh` plays the stories of `scripts/demos`.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::world::stories::{assert_nothing_is_left, demo, play, played_steps, sessions};
use crate::world::terminal::Person;
use crate::world::{World, wait_for};

const ADD_WINS: &str = "\
alice > /createAlbum trip
alice > /addImage cat.jpg
alice > /addUser bob
bob > /enterAlbum trip
bob > /offline
alice > /removeImage cat.jpg
bob@trip (offline) > /addImage cat.jpg
bob > /online
alice > /why cat.jpg
cat.jpg is in trip
";

/// Two members who share a photo, and cannot reach each other.
const TWO_MEMBERS: &str = "\
alice > /createAlbum trip
alice > /addImage cat.jpg
alice > /addUser bob
bob > /enterAlbum trip
demo > /split alice | bob";

fn replies(world: &World, story: &str) -> Vec<String> {
    played_steps(world, story).iter().map(|step| step["reply"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn the_graph_the_set_and_the_log_show_why_the_add_has_won() {
    let looks = "alice > /log --graph --json\nalice > /getOrSet cat.jpg --json\nbob > /why cat.jpg --json\n";
    let replies = replies(&World::new(), &format!("{ADD_WINS}{looks}"));
    let [log, or_set, why] = [9, 10, 11].map(|step| serde_json::from_str::<Value>(&replies[step]).unwrap());

    // The removal and the second addition are the newest changes, in either order, and build on the same one.
    let nodes = log["graph"]["nodes"].as_array().unwrap();
    assert_eq!(nodes[0]["parents"], Value::from(vec![nodes[2]["id"].clone()]), "{log}");
    assert_eq!(nodes[1]["parents"], nodes[0]["parents"], "{log}");

    let of_bob = usize::from(log["entries"][1]["user"] == "bob");
    let (addition, removal) = (&nodes[of_bob], &nodes[1 - of_bob]);
    assert_eq!(or_set["elements"].as_array().unwrap().len(), 1, "{or_set}");
    assert_eq!(or_set["elements"][0]["dot"], addition["dot"], "{or_set}");
    assert_eq!(or_set["removed"].as_array().unwrap().len(), 1, "{or_set}");
    assert_eq!(or_set["removed"][0]["dot"], removal["removes"][0], "{or_set}");

    // Bob's entry is a copy of Alice's, and must not be dated with her time.
    let events = why["events"].as_array().unwrap();
    let bobs_event = events.iter().find(|event| event["user"] == "bob").unwrap();
    for second_addition in [&log["entries"][of_bob], bobs_event] {
        assert!(second_addition["at"].is_null() && second_addition["seen"].is_string(), "{second_addition}");
    }
    assert!(events[0]["at"].is_string(), "{why}");
}

#[test]
fn a_failure_names_the_line_what_was_expected_and_what_came() {
    let world = World::new();
    for (story, parts) in [
        ("alice > /createAlbum trip\n\ncreated tour\n", ["line 3:", "\"created tour\"", "created trip"]),
        ("# A comment.\nalice > /enterAlbum trip\n", ["line 2:", "to succeed", "error: "]),
        ("alice > /createAlbum trip\nalice > /info dog.jpg\ndog.jpg\n", ["line 2:", "to succeed", "error: "]),
        ("alice > /createAlbum trip\n! trip\n", ["line 2:", "expected no \"trip\"", "created trip"]),
        ("alice > /kill\nalice > /list\n", ["line 2:", "alice was killed", "/restart alice"]),
        ("alice > /createAlbum trip\nalice@tour > /log\n", ["line 2:", "names tour", "is in trip"]),
    ] {
        let output = play(&world, story, &[]);
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success() && parts.iter().all(|part| error.contains(part)), "{error}");
    }
}

#[test]
fn own_photos_are_found_beside_the_story_and_exports_are_removed() {
    let world = World::new();
    std::fs::create_dir_all(world.path("my stories/photos")).unwrap();
    world.image("my stories/photos/a.bmp", 1);
    world.image("my stories/photos/b.bmp", 2);

    let story = "ann > /createAlbum trip\nann > /addImage photos/*.bmp casa-mila.webp\nadded 3 photos\nann > /export out\n";
    std::fs::write(world.path("my stories/own.story"), story).unwrap();
    let output = demo(&world, &["my stories/own.story"]).output().unwrap();

    let text = String::from_utf8_lossy(&output.stdout);
    assert!(
        output.status.success() && text.contains("3 intact files") && !text.contains("made up"),
        "{output:?}"
    );
    assert!(!world.path("out").exists() && !world.path("my stories/out").exists());
}

#[test]
fn ctrl_c_leaves_no_file_and_no_process() {
    // The story is longer than the test waits.
    let world = World::new();
    let story = format!("alice > /status --json\n{}", "alice > /list\n".repeat(50_000));
    std::fs::write(world.path("my.story"), story).unwrap();
    let mut child = demo(&world, &["my.story"]).stdout(Stdio::piped()).spawn().unwrap();

    let status = BufReader::new(child.stdout.take().unwrap()).lines().nth(1).unwrap().unwrap();
    let peer = serde_json::from_str::<Value>(&status).unwrap()["pid"].as_i64().unwrap();
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();

    assert_eq!(wait_for("the demo's end", || child.try_wait().unwrap()).code(), Some(130));
    assert_nothing_is_left(&world);
    assert!(rustix::process::test_kill_process(Pid::from_raw(peer as i32).unwrap()).is_err());
}

#[test]
fn a_session_at_one_prompt_is_saved_and_plays_again() {
    let world = World::new();
    let mut person = Person::start(&demo(&world, &["-i", "--color", "never"]), 120, 100);

    let mut type_at = |prompt: &str, line: &str, reply: &str| {
        person.until(prompt, |screen| screen.text(screen.row) == prompt);
        person.types(&format!("{line}\r"));
        person.above(reply);
    };
    type_at("alice >", "/createAlbum trip", "created trip");
    type_at("alice@trip (0 peers) >", "/addUser bob", "bob sees: alice added you to trip");
    type_at("alice@trip (0 peers) >", "bob > /enterAlbum trip", "entered trip");
    type_at("bob@trip (1 peer) >", "/split bob", "bob | alice and carol");
    type_at("bob@trip (0 peers) >", "/addImage cat.jpg", "added 1 photo");
    type_at("bob@trip (0 peers) >", "alice > /why cat.jpg", "never had");
    type_at("alice@trip (0 peers) >", "/saveStory saved.story", "saved; to play it");
    type_at("alice@trip (0 peers) >", "/quit", "/quit");
    assert_eq!(person.ends(), 0);

    let saved = std::fs::read_to_string(world.path("saved.story")).unwrap();
    let replies = replies(&world, &format!("{saved}demo > /heal\nalice > /why cat.jpg\n"));
    assert!(
        replies[8].contains("never had") && replies[10].starts_with("cat.jpg is in trip"),
        "{replies:#?}"
    );
}

#[test]
fn a_line_of_a_story_that_is_piped_in_never_goes_to_the_chat() {
    let world = World::new();
    let alice = crate::world::set_ups::album(&world);

    let script =
        "bob@trip (2 peers) > /offline\nalice>/list\ndemo > /heal\nbob@trip > hi\ncarol >\ncats > dogs\n";
    let run = alice.run(&["--keep-going"], script);
    assert_eq!((run.code, run.err.matches("it was not sent as chat").count()), (2, 5), "{run:?}");

    let chat = alice.json(&["chat"]);
    assert_eq!(chat["lines"].as_array().unwrap().len(), 1, "{chat}");
    assert_eq!(chat["lines"][0]["text"], "cats > dogs");
}

#[test]
fn the_sessions_of_the_readme_are_one_story() {
    let sessions = sessions(include_str!("../../../README.md"));
    assert_eq!(sessions.len(), 2);
    replies(&World::new(), &sessions.concat());
}

#[test]
fn the_examples_of_the_manual_and_of_the_help_play() {
    let world = World::new();
    let help = world.home("unused").ok(&["help", "demo"]);
    let in_help = help.split_once("A story:").unwrap().1.split("\n\n").next().unwrap();

    let examples = [sessions(include_str!("../../../docs/reference/stories.md")), vec![in_help]].concat();
    assert_eq!(examples.len(), 3);
    for example in examples {
        assert!(replies(&world, example).len() > 5, "{example}");
    }
}

#[test]
fn a_session_from_three_terminals_holds() {
    replies(&World::new(), include_str!("pasted_session.story"));
}

#[test]
fn a_line_means_what_it_means_at_the_prompt_and_namesakes_stay_apart() {
    let story = format!(
        "{TWO_MEMBERS}
        alice > /addImage a/IMG_1.JPG
        bob > /addImage b/IMG_1.JPG
        demo > /heal
        alice > /removeImage IMG_1.JPG
        error: 2 files are named
        alice > /whoami
        taken as /status
        alice@trip > ls
        error:
        alice > /filter cat.jpg sepia
        look:sepia of cat.jpg
        alice > /removeImage IMG_1*
        alice > /log --limit 1 --json"
    );
    let steps = played_steps(&World::new(), &story);
    let [.., removal, log] = &steps[..] else { panic!("{steps:?}") };

    let log: Value = serde_json::from_str(log["reply"].as_str().unwrap()).unwrap();
    let images = log["entries"][0]["did"][0]["images"].as_array().unwrap();
    assert!(images.len() == 2 && images[0]["name"] != images[1]["name"], "{log}");

    for image in images {
        let news =
            json!({ "peer": "bob", "text": format!("alice removed {}", image["name"].as_str().unwrap()) });
        assert!(removal["news"].as_array().unwrap().contains(&news), "{removal}");
    }
}

#[test]
fn every_name_that_a_photo_had_finds_it() {
    // Bob's name wins, because more changes lie below it.
    let story = format!(
        "{TWO_MEMBERS}
        alice > /renameImage cat.jpg tom.jpg
        bob > /renameImage cat.jpg kitty.jpg
        bob > /renameImage kitty.jpg felix.jpg
        demo > /heal
        alice > /why tom.jpg
        felix.jpg is in trip
        alice > /why cat.jpg
        felix.jpg is in trip
        alice > /log --image kitty.jpg
        alice added felix.jpg
        alice > /removeImage felix.jpg
        alice > /why kitty.jpg
        felix.jpg is not in trip
        alice > /restore tom.jpg
        restored felix.jpg
        alice > /removeImage felix.jpg
        alice > /addImage other/cat.jpg
        alice > /restore cat.jpg
        error: cat.jpg is not in the trash
        alice > /renameImage cat.jpg tom.jpg
        alice > /restore cat.jpg
        restored felix.jpg"
    );
    played_steps(&World::new(), &story);
}

#[test]
fn a_version_whose_original_was_removed_meanwhile_is_not_lost() {
    let story = format!(
        "{TWO_MEMBERS}
        alice > /removeImage cat.jpg
        bob > /filter cat.jpg sepia
        demo > /heal
        alice > /getImages
        cat.sepia.jpg
        bob > /log --graph
        ○ ... cat.sepia.jpg ... (meanwhile alice removed the original)
        ! lost a conflict
        bob > /conflicts
        no conflicts
        bob > /status
        ! of your changes
        alice > /trash
        cat.jpg ... meanwhile bob made the version"
    );
    played_steps(&World::new(), &story);
}

#[test]
fn an_edit_of_a_photo_that_was_removed_meanwhile_follows_it_into_the_trash() {
    let story = format!(
        "{TWO_MEMBERS}
        alice > /removeImage cat.jpg
        bob > /filter cat.jpg sepia
        bob > /filter cat.jpg invert --show
        demo > /heal
        bob > /log --overruled
        bob chose to show a version; meanwhile alice removed or moved the photo
        ! cat.sepia.jpg
        bob > /status
        1 of your changes
        alice > /trash
        cat.invert.jpg"
    );
    played_steps(&World::new(), &story);
}

#[test]
fn the_graph_keeps_its_lanes_at_any_width() {
    let world = World::new();
    let story = format!(
        "{TWO_MEMBERS}
        alice > /caption cat.jpg Dawn
        bob > /caption cat.jpg Dusk
        bob > /addImage a-name-that-is-wider-than-a-narrow-terminal.jpg
        demo > /heal
        alice > /log --graph"
    );
    std::fs::write(world.path("my.story"), story).unwrap();

    for columns in [30, 80] {
        let mut person = Person::start(&demo(&world, &["my.story"]), columns, 300);
        person.until("the end", |screen| screen.has("the story held"));

        let rows: Vec<String> = (0..person.screen.row).map(|row| person.screen.text(row)).collect();
        let first_row = rows.iter().position(|row| row.starts_with('○')).unwrap();
        let last_change = rows.iter().rposition(|row| row.starts_with('○')).unwrap();

        // The first lane runs from the newest change down to the album's first, and ends there.
        let graph = &rows[first_row..last_change];
        assert!(
            graph.len() > 10 && graph.iter().all(|row| row.starts_with(['○', '×', '│', '├'])),
            "{rows:#?}"
        );
        assert!(rows[last_change + 1].starts_with(' '), "{rows:#?}");
        assert_eq!(person.ends(), 0);
    }
}
