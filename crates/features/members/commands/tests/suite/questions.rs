//! Pins the questions of ordinary flows. Needless ones teach people to say yes unread.

use std::fs;

use testkit::{Home, World};

/// The lines of each flow, then what it asks in an album that nobody else sees, and in one with a member and a guest link.
/// `mine`, `archive` and `third` are private albums, and `mine` has a box on `kid.bmp`.
const FLOWS: [(&str, &str, &str); 20] = [
    ("add-image a.bmp b.bmp c.bmp", "", ""),
    ("add-image card --exclude *.CR3", "", ""),
    ("add-image d.bmp --strip-gps; undo", "", ""),
    ("caption a.bmp Arrival; tag sea a.bmp; rate-image a.bmp 5; comment a.bmp Lovely", "", ""),
    ("turn a.bmp 90; set-date a.bmp --to 2024-07-14; rename-image a.bmp first.bmp", "", ""),
    ("filter b.bmp sepia --show; undo", "", ""),
    ("filter b.bmp straighten:2 --show; undo", "", "this would show what"),
    ("filter b.bmp crop:0,0,8,8 --show; set-top b.bmp", "", "this would show what"),
    ("remove-image c.bmp; undo", "", ""),
    ("remove-image c.bmp; restore c.bmp", "", ""),
    ("remove-image c.bmp --all-albums; restore c.bmp --all-albums", "", ""),
    ("copy-image plain.bmp --album mine --to album", "", ""),
    ("move-image other.bmp --album mine --to album; undo", "", ""),
    ("copy-image kid.bmp --album mine --to album", "", "this would show what"),
    (
        "copy-image c.bmp --to archive; add-image kid.bmp --album archive; copy-image kid.bmp --album archive --to third",
        "",
        "",
    ),
    ("export prints --shown; export prints --shown", "", ""),
    ("export small --size 16; export --web page; save c.bmp saved.bmp", "", ""),
    ("config set strip_gps true; remove-image c.bmp; undo; config unset strip_gps", "", ""),
    ("add-image immich", "", "album would also get the photos that are hidden"),
    ("config set watch_folder card --album album", "", "all that appears in"),
];

/// Plays the flows in `album`, and answers each question with yes. Returns the questions of each flow.
fn questions_of_flows(world: &World, alice: &Home<'_>) -> Vec<Vec<String>> {
    fs::create_dir_all(world.path("immich/library")).unwrap();
    fs::write(world.path("immich/library/.immich"), "").unwrap();
    fs::create_dir(world.path("card")).unwrap();
    for (seed, name) in (1_u8..).zip("a b c d plain other kid card/e immich/library/f".split(' ')) {
        let mut picture = testkit::bitmap(32, 32);
        picture[1000..2000].fill(seed * 25);
        fs::write(world.path(&format!("{name}.bmp")), picture).unwrap();
    }

    alice.ok(&["create-album", "archive"]);
    alice.ok(&["create-album", "third"]);
    alice.ok(&["create-album", "mine"]);
    alice.ok(&["add-image", "plain.bmp", "other.bmp", "kid.bmp"]);
    alice.ok(&["filter", "kid.bmp", "hide:4,4,16,16", "--show"]);
    alice.ok(&["enter-album", "album"]);

    let question_of = |line: &str| {
        let words: Vec<&str> = line.split(' ').collect();
        let run = alice.run(&words, "");
        if run.code == 0 {
            return None;
        }

        assert!(run.err.contains("nobody can be asked"), "{line}: {run:?}");
        alice.ok(&[&words[..], &["--yes"]].concat());
        Some(run.err)
    };
    FLOWS.iter().map(|(lines, ..)| lines.split("; ").filter_map(question_of).collect()).collect()
}

fn check(lines: &str, questions: &[String], expected: &str) {
    match questions {
        [] => assert_eq!(expected, "", "{lines} has not asked"),
        [question] => assert!(!expected.is_empty() && question.contains(expected), "{lines}: {question}"),
        _ => panic!("{lines} has asked more than once: {questions:?}"),
    }
}

#[test]
fn twenty_ordinary_flows_ask_nothing_in_a_private_album() {
    let world = World::new();
    let _up = world.up("alice", &["--register"]);
    let alice = world.home("alice");
    alice.ok(&["create-album", "album"]);

    for ((lines, expected, _), questions) in FLOWS.iter().zip(questions_of_flows(&world, &alice)) {
        check(lines, &questions, expected);
    }
}

#[test]
fn in_a_shared_album_they_ask_only_where_somebody_would_see_more() {
    let world = World::new();
    let _peers = ["alice", "bob"].map(|user| world.up(user, &["--register"]));
    let alice = world.home("alice");
    alice.ok(&["create-album", "album"]);
    alice.ok(&["add-user", "bob"]);
    alice.ok(&["guest-link"]);

    for ((lines, _, expected), questions) in FLOWS.iter().zip(questions_of_flows(&world, &alice)) {
        check(lines, &questions, expected);
    }
}
