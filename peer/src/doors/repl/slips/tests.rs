//! Which lines the prompt holds back, and which stay chat.

use super::*;

/// Lines that people might write in an album's chat, written by a language model. Many begin with a command's name on purpose.
const ORDINARY_LINES: &str = include_str!("ordinary_lines.txt");

fn slip_of(line: &str) -> Option<Slip> {
    let is_name = |word: &str| ["sunset", "trip"].contains(&word);
    examine(line, &is_name).remove(0).slip
}

/// The recovery words of an account, which differ with `number`.
fn words_of_account(number: u32) -> Vec<String> {
    let seed = blake3::hash(&number.to_le_bytes());
    node::account::recovery::words_of(seed.as_bytes()).split(' ').map(str::to_owned).collect()
}

fn is_secret(text: &str) -> bool {
    let lines = examine(text, &|_| false);
    lines.iter().all(|line| line.slip.as_ref().is_some_and(|slip| slip.is_secret))
}

#[test]
fn ordinary_lines_stay_chat() {
    assert!(ORDINARY_LINES.lines().count() >= 300);
    let held: Vec<&str> = ORDINARY_LINES.lines().filter(|line| slip_of(line).is_some()).collect();
    assert!(held.is_empty(), "{held:#?}");
}

#[test]
fn a_line_that_was_meant_as_a_command_says_what_to_type() {
    for (line, advice) in [
        ("ls", "/getImages"),
        ("ls -la", "/getImages"),
        ("$ ls", "/getImages"),
        ("anna@laptop:~$ ls photos", "/getImages"),
        ("clear", "Ctrl-L clears the screen"),
        ("q", "/quit"),
        (":q", "/quit"),
        (":wq", "/quit"),
        ("exit", "/quit"),
        ("?", "/help"),
        ("Help", "/help"),
        ("--help", "/help"),
        ("help images", "/help images"),
        ("pwd", "/status"),
        ("cd trip", "/enterAlbum trip"),
        ("git status", "/help lists its commands"),
        ("cat notes.txt", "/help lists its commands"),
        ("~/Pictures/x.jpg", "/addImage PATH adds its pictures"),
        ("albums", "/list"),
        ("add ~/Pictures/x.jpg", "/addImage ~/Pictures/x.jpg"),
        ("add ~/Pictures/a day at the beach", "/addImage ~/Pictures/a day at the beach"),
        ("add *.jpg", "/addImage *.jpg"),
        ("rm lake.jpg", "/removeImage lake.jpg"),
        ("rate sunset.jpg 5", "/rateImage sunset.jpg 5"),
        ("rate lake 5", "/rateImage lake 5"),
        ("rate 'harbour at night.jpg' 5", "/rateImage 'harbour at night.jpg' 5"),
        ("rotate sunset right", "/turn sunset right"),
        ("show sunset", "/show sunset"),
        ("invite trip", "/invite trip"),
        ("undo 3f2a9c1b", "/undo 3f2a9c1b"),
        ("search red boat", "/search red boat"),
        ("config show", "/config show"),
        ("notices off", "/notices off"),
        ("caption a.jpg The best of all days", "/caption a.jpg The best of all days"),
        ("getImages of the day", "/getImages of the day"),
        ("login alice my secret", "/login alice"),
        ("fsck", "calotype fsck"),
        ("calotype list", "/list"),
        ("$ calotype add lake.jpg", "/addImage lake.jpg"),
        ("./target/debug/calotype get-images", "/getImages"),
        ("calotype --home bob", "/help lists its commands"),
        ("alice@trip (1 peer) > /rateImage lake.jpg 5", "type only: /rateImage lake.jpg 5"),
        ("alice@Summer in Rome (0 peers) > hello", "type only: hello"),
        ("calotype > /register alice", "type only: /register alice"),
        ("alice > /createAlbum trip", "type only: /createAlbum trip"),
        ("> /list", "type only: /list"),
    ] {
        let slip = slip_of(line).unwrap_or_else(|| panic!("{line} is chat"));
        assert!(slip.failure.message.ends_with(advice), "{line}: {}", slip.failure.message);
    }
}

#[test]
fn recovery_words_are_found_in_every_form() {
    for number in 0..200 {
        let words = words_of_account(number);
        let numbered: Vec<String> =
            words.iter().zip(1..).map(|(word, n)| format!("{n:>2} {word:<9}")).collect();
        let shown: Vec<String> = numbered.chunks(6).map(|line| line.join(" ")).collect();
        let shortened: Vec<&str> = words.iter().map(|word| &word[..word.len().min(4)]).collect();

        let mut forms = vec![
            words.join(" "),
            words.join(", ").to_uppercase(),
            words.join("\n"),
            words[..12].join(" "),
            words.join(" ").replacen(&words[9], "xyzzy", 1),
            shortened.join(" "),
            format!("here are my words: {}. Is that right?", words.join(" ")),
            format!("/say {}", words.join(" ")),
            format!("{}\n\n{}", cli::RECOVERY_WORDS_HEADING, shown.join("\n")),
            numbered[6..8].join(" "),
        ];
        forms.extend(shown);
        for form in forms {
            assert!(is_secret(&form), "{form}");
        }
    }
}

/// Without their numbers, a few words can by chance be those of a sentence.
#[test]
fn nearly_every_line_of_six_recovery_words_is_found_without_its_numbers() {
    let accounts = (0..500).map(words_of_account);
    let lines: Vec<String> =
        accounts.flat_map(|words| words.chunks(6).map(|line| line.join(" ")).collect::<Vec<_>>()).collect();

    let missed: Vec<&String> = lines.iter().filter(|line| !is_secret(line)).collect();
    assert!(missed.len() * 200 <= lines.len(), "{missed:?}");
}

#[test]
fn codes_and_passwords_are_secrets() {
    for line in [
        "7-carpet-monkey-lamp",
        "7 carpet monkey lamp",
        "7-CARP-MONK-LAMP",
        "7-carpet-monkey-lanp",
        "7-carpet-monkey-lamp@192.0.2.1:7400",
        "join 7-carpet-monkey-lamp",
        "your guest types: calotype join 7-carpet-monkey-lamp",
        "the code is 7-carpet-monkey-lamp.",
        "s3://key:secret@photos/trip",
    ] {
        assert!(is_secret(line), "{line}");
    }

    let lines = examine("/login alice\nhunter2", &|_| false);
    assert!(lines[1].slip.as_ref().is_some_and(|slip| slip.is_secret));
    assert!(examine("/login alice --password-file pw\nhello", &|_| false)[1].is_chat());
    assert!(slip_of("/say 7 carpet monkey lamp").is_none());
}
