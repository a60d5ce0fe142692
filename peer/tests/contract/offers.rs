//! The commands that replies and hints offer work as they are printed, in the album and the home that they spoke of.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use cli::command_line;
use cli::names::Spelling;
use cli::ui::offers::Scope;

use crate::world::terminal::Person;
use crate::world::{Home, World};

/// With one of these words, a sentence goes on after a command.
const PROSE: &str = "adds again allows alone and asks brings calls cancels checks closes deletes does draws ends fetches follows frees goes if it keeps \
    lets lists makes names numbers of on or out passes puts removes replaces saves sets show shows shuts stops takes tells tests the those \
    tries turns waits what with within";

/// These open a port or a window, download a model, or need a password, a prompt or another computer. They are only parsed.
const NOT_RUN: &str = "approve-device change-password connect escrow gallery guest-link index invite join link login more open publish \
    confirm-words recover recovery-words register tv";

/// Stands for the hostile text of the samples, which no image or album can have as its name.
const HOSTILE: &str = "e[2Jvgpj. il";

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

/// The words of each command that a text offers in the shell's spelling. Those with a placeholder are left out.
fn offers_in(text: &str) -> Vec<Vec<String>> {
    let is_placeholder = |word: &String| {
        let letters = word.trim_end_matches('…');
        letters.len() > 1 && letters.chars().all(|c| c.is_ascii_uppercase())
    };

    let mut offers = Vec::new();
    for rest in text.split("calotype ").skip(1) {
        let clause = rest.split([',', ';', ')', '`', '?', '\r', '\n']).next().unwrap();

        // `show` is both a command and a word of a sentence.
        let mut words = clause.split(' ');
        let name = words.next();
        let typed: Vec<&str> = name.into_iter().chain(words.take_while(|word| !is_in(PROSE, word))).collect();

        // The program's name also stands in sentences, and before the commands that only the shell has.
        if typed.first().is_some_and(|name| cli::prompt_command(name).is_some()) {
            offers.push(command_line::split(&typed.join(" ")).unwrap());
        }
    }

    offers.retain(|words| !words.iter().any(is_placeholder));
    offers
}

/// Makes an album with two images, a version, a tag and a person, and one image in its trash. Then no album is entered, so a
/// command fails unless it names one.
fn fill_album(home: &Home<'_>, name: &str) {
    let script = format!(
        "/createAlbum {name}\n/addImage sunset.jpg a.bmp gone.bmp\n/filter a.bmp invert --as dark.png\n/removeImage gone.bmp\n\
         /tag beach a.bmp\n/namePerson Grandma a.bmp\n/leaveAlbum\n"
    );
    let run = home.run(&[], &script);
    assert_eq!(run.code, 0, "{run:?}");
}

fn world_with_images() -> World {
    let world = World::new();
    for (name, seed) in ["sunset.jpg", "a.bmp", "gone.bmp", "new.bmp"].into_iter().zip(1..) {
        world.image(name, seed);
    }
    world
}

/// The samples of all replies, news and failures, and the hint of each command's golden failure, with their commands marked.
fn recorded_texts() -> String {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let read_all = |folder: &str| -> String {
        let files = std::fs::read_dir(package.join(folder)).unwrap();
        files.map(|file| std::fs::read_to_string(file.unwrap().path()).unwrap()).collect()
    };
    let (samples, goldens) =
        (read_all("../crates/ui/cli/src/ui/snapshots"), read_all("tests/contract/goldens"));

    let texts = samples.lines().filter(|line| !line.trim_start().starts_with(['{', '"']));
    let hints = goldens.lines().filter(|line| line.starts_with("hint: ") && !line.contains("usage: "));
    let mut text = texts.chain(hints).collect::<Vec<_>>().join("\n").replace(HOSTILE, "trip");

    // The longest first, as `invite` is the beginning of `invites`.
    let mut names = cli::names::prompt_command_names().to_vec();
    names.sort_by_key(|name| std::cmp::Reverse(name.len()));
    for name in names {
        let at_prompt = format!("/{}", cli::names::to_camel_case(&name));
        text = text.replace(&format!("calotype {name}"), &at_prompt);
    }

    let is_command = |word: &str| {
        let name = word.trim_start_matches('(').trim_end_matches([',', ';', ':', '.', '?', ')']);
        name.strip_prefix('/').and_then(cli::prompt_command).is_some()
    };
    let mark =
        |word: &str| if is_command(word.trim_end()) { word.replacen('/', "\0/", 1) } else { word.to_owned() };
    text.split_inclusive([' ', '\n']).map(mark).collect()
}

/// The samples have made-up ids and names, so a command may answer that it does not find them. But it must be understood, and find
/// its album.
#[test]
fn the_offers_of_all_recorded_replies_run() {
    let world = world_with_images();
    let _peer = world.up("alice", &["--register"]);
    let alice = world.home("alice");
    fill_album(&alice, "trip");

    let scope = Scope { album: Some("trip".into()), home: None };
    let printed = scope.spell(&recorded_texts(), Spelling::Shell);
    let mut offers = Vec::from_iter(BTreeSet::from_iter(offers_in(&printed)));
    offers.sort_by_key(|words| words[0].ends_with("-album"));

    let (mut worked_count, mut faults) = (0, Vec::new());
    for offer in &offers {
        let words: Vec<&str> = offer.iter().map(String::as_str).collect();

        // A sentence may name a command without its arguments, as in "/restore brings it back".
        let is_only_named = matches!(words[1..], [] | ["--album", "trip"] | [.., "accept"]);
        match cli::parse_line(&words) {
            Err(_) if is_only_named => continue,
            Ok(_) if is_in(NOT_RUN, words[0]) => continue,
            _ => {}
        }

        if let ["restore", .., "sunset.jpg"] = words[..] {
            alice.ok(&["remove-image", "--album", "trip", "sunset.jpg"]);
        }

        let run = alice.run(&[&["--yes"], &words[..]].concat(), "");
        let is_misunderstood = run.code == 2 && !is_only_named;
        if is_misunderstood || run.code == 1 || run.err.contains("no album is entered") {
            faults.push(format!("{}\n{}", words.join(" "), run.err));
        }
        worked_count += usize::from(run.code == 0);
    }

    assert!(faults.is_empty(), "{}", faults.join("\n"));
    assert!(worked_count >= 40, "only {worked_count} of {} have worked", offers.len());
}

/// The program with these words alone, as in a shell that has not heard of Alice's home.
fn pasted(world: &World, words: &[String]) -> Command {
    let usual = world.home("alice").command(&[]);

    let mut command = Command::new(usual.get_program());
    command.env_clear().envs(usual.get_envs().filter_map(|(name, value)| Some((name, value?))));
    command.current_dir(world.path("")).args(["--no-lan", "--no-mdns"]).args(words);
    command
}

/// Each offer gets an album of its own, since one may take back what the next needs.
#[test]
fn what_the_shell_offers_for_another_album_works_there() {
    const LINES: &[&str] = &[
        "delete-album ALBUM",
        "rename-album -a ALBUM ALBUM-renamed",
        "describe-album -a ALBUM by train",
        "add -a ALBUM new.bmp",
        "add -a ALBUM x.jpg abc 100",
        "rate-image -a ALBUM 3 a.bmp",
        "rm -a ALBUM a.bmp sunset.jpg",
        "rate-image -a ALBUM * 4",
        "caption -a ALBUM a.bmp hello",
        "filter -a ALBUM sunset.jpg sepia",
        "move-image -a ALBUM sunset.jpg --to spare",
        "trash -a ALBUM",
        "why -a ALBUM gone.bmp",
        "restore -a ALBUM gone.bmp",
        "undo -a ALBUM",
        "tags -a ALBUM",
        "people -a ALBUM",
        "restore -a ALBUM nowhere.jpg",
        "info -a ALBUM gone.bmp",
        "rm -a ALBUM sunset",
        "tag -a ALBUM Summer in Rome a.bmp",
        "name-person -a ALBUM sunset.jpg Anna",
        "set-date -a ALBUM sunset.jpg 2024-07-01",
        "filter -a ALBUM sunset.jpg sepai",
        "filter -a ALBUM sunset.jpg sepia out.png",
        "add -a ALBUM new.bmp abc 100",
    ];
    let world = world_with_images();
    let _peer = world.up("alice", &["--register"]);
    let alice = world.home("alice");
    alice.ok(&["create-album", "spare"]);

    // Otherwise only the first album would have photos that are in no other, and so a further offer when it is deleted.
    fill_album(&alice, "library");

    for (line_number, line) in LINES.iter().enumerate() {
        for index in 0.. {
            let album = format!("'old {line_number} {index}'");
            fill_album(&alice, &album);

            // A home shows each tip only once.
            std::fs::write(world.path("alice").join("tips"), "").unwrap();

            let typed = format!("--home alice --color never {}", line.replace("ALBUM", &album));
            let (shown, _) =
                Person::start(&pasted(&world, &command_line::split(&typed).unwrap()), 400, 40).last();
            let mut offers = offers_in(&shown);
            offers.retain(|words| !is_in(NOT_RUN, &words[0]));

            let offer = offers.get(index).unwrap_or_else(|| panic!("{line} offers nothing: {shown}"));
            let output = pasted(&world, offer).arg("--yes").output().unwrap();
            assert!(
                output.status.success(),
                "{shown}\n{offer:?}: {}",
                String::from_utf8_lossy(&output.stderr)
            );

            if index + 1 == offers.len() {
                break;
            }
        }
    }
}

#[test]
fn undo_at_the_prompt_takes_back_its_last_change_in_any_album() {
    let world = world_with_images();
    let _peer = world.up("alice", &["--register"]);
    let home = world.home("alice");
    fill_album(&home, "old");
    home.ok(&["create-album", "trip"]);

    let mut alice = Person::sit(&world, "alice");
    alice.line("");
    for (line, reply) in [
        ("/addImage a.bmp new.bmp", "Next: /getImages"),
        ("/deleteAlbum old", "takes the deletion back; /quitAlbum --album old"),
        ("/undo", "undid in old: deleted the album"),
        ("/renameAlbum -v --album old older", "/undo --album older"),
        ("/rateImage a.bmp 3", "rated a.bmp"),
        ("/describeAlbum --album older --clear", "nothing changed"),
        ("/say --album older oops", "oops"),
        ("/undo", "removed \"oops\" from the chat of older"),
        ("/undo", "undid in trip: rated"),
        ("/undo", "undid in old"),
        // What was taken back in the offered way is not taken back twice.
        ("/rateImage new.bmp 2", "rated new.bmp"),
        ("/caption --album old a.bmp hello", "old: captioned"),
        ("/undo --album old", "undid in old: captioned"),
        ("/undo", "undid in trip: rated"),
    ] {
        alice.blank();
        alice.does(line, reply);
    }

    assert_eq!(home.names(), ["a.bmp", "new.bmp"]);
}
