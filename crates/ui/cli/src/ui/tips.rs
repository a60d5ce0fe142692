//! Decides what is shown of the line `Next: …` that follows a reply.
//!
//! A reply may suggest several commands. A *tip* is one that merely shows a beginner what else there is. Of its tips a reply gets at
//! most one, and each tip is shown once in a home. `/undo` is a tip too, except after a removal or a change of many photos. Steps that
//! the user has to take, such as `/verifyUser bob --yes`, are always shown.

use std::io::Write as _;
use std::path::Path;

use super::offers::offers_in;

/// The commands whose suggestion is only a tip.
const TIPS: &[&str] = &[
    "add-image", "connections", "devices", "export", "filter", "get-images", "invite", "list", "members",
    "open", "rate-image", "restore", "save", "show", "trash", "vaults", "why",
];

/// A change of so many photos is hard to take back by hand.
const MANY_PHOTOS: u64 = 5;

/// The file in the home that has a line for each tip that was shown. In the shell, each command is a new process.
const SHOWN_FILE: &str = "tips";

/// What is left of a reply's suggestions, whose commands are marked. `None` if nothing is.
pub(super) fn shorten(next: &str, changed_photo_count: Option<u64>, home: Option<&Path>) -> Option<String> {
    let is_small_change = changed_photo_count.is_some_and(|count| count < MANY_PHOTOS);
    let key_of = |text: &str| tip_key(text, is_small_change);
    let suggestions = split(next);

    let needed: Vec<&str> = suggestions.iter().copied().filter(|text| key_of(text).is_none()).collect();
    if !needed.is_empty() {
        return Some(needed.join("; "));
    }

    // A folder that is no home yet has to stay empty.
    let home = home.filter(|home| home.join(store::backup::DATABASE).exists());
    let path = home.map(|home| home.join(SHOWN_FILE));
    let shown_keys = path.as_ref().and_then(|path| std::fs::read_to_string(path).ok()).unwrap_or_default();

    let mut tips = suggestions.into_iter().filter_map(|text| Some((text, key_of(text)?)));
    let (tip, key) = tips.find(|(_, key)| !shown_keys.lines().any(|line| line == key.as_str()))?;

    if let Some(path) = path {
        // If this fails, the tip only comes again.
        let file = std::fs::File::options().create(true).append(true).open(path);
        let _ = file.and_then(|mut file| file.write_all(format!("{key}\n").as_bytes()));
    }
    Some(tip.to_owned())
}

/// Cuts the line before each tip and each `/undo` that follows a comma or a semicolon.
fn split(next: &str) -> Vec<&str> {
    let mut suggestions = Vec::new();
    let mut start = 0;

    for command in offers_in(next) {
        let before = &next[start..command.span.start];
        let stands_alone = command.name == "undo" || TIPS.contains(&command.name.as_str());

        if let Some(suggestion) =
            before.strip_suffix(", ").or(before.strip_suffix("; ")).filter(|_| stands_alone)
        {
            suggestions.push(suggestion);
            start = command.span.start;
        }
    }

    suggestions.push(&next[start..]);
    suggestions
}

/// What tells a tip from others: its command and its first flag, but not the image that it names. `None` if the text is no tip.
fn tip_key(suggestion: &str, is_small_change: bool) -> Option<String> {
    let command = offers_in(suggestion).next().filter(|command| command.span.start == 0)?;
    let first_word = suggestion[command.span.end..].split(' ').nth(1).unwrap_or_default();
    let flag = first_word.strip_prefix("--").and_then(|flag| flag.split('=').next()).unwrap_or_default();

    let only_teaches = |name: &str| TIPS.contains(&name) || (name == "undo" && is_small_change);

    // The reply is the only place where the number of a new code is offered for cancelling.
    let is_tip = flag != "cancel" && offers_in(suggestion).all(|command| only_teaches(&command.name));
    is_tip.then(|| format!("{} {flag}", command.name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn new_home() -> tempfile::TempDir {
        let home = tempfile::tempdir().unwrap();
        std::fs::write(home.path().join(store::backup::DATABASE), "").unwrap();
        home
    }

    #[test]
    fn each_tip_comes_once_and_everything_else_always() {
        let home = new_home();

        for (next, expected) in [
            ("\0/getImages, \0/filter a.jpg sepia", Some("\0/getImages")),
            ("\0/getImages", None),
            ("\0/getImages, \0/filter b.jpg sepia", Some("\0/filter b.jpg sepia")),
            ("\0/getImages, \0/filter c.jpg sepia", None),
            ("\0/getImages --taken 2024", Some("\0/getImages --taken 2024")),
            ("\0/list, \0/undo", Some("\0/undo")),
            ("\0/undo takes it all back, \0/trash", Some("\0/undo takes it all back")),
            ("\0/undo takes it all back, \0/trash", Some("\0/undo takes it all back")),
            ("\0/held accept bob, \0/held drop bob", Some("\0/held accept bob, \0/held drop bob")),
            ("\0/invites; \0/invite --cancel 7 ends it", Some("\0/invites; \0/invite --cancel 7 ends it")),
            (
                "\0/devices lists all; \0/revokeDevice ends one",
                Some("\0/devices lists all; \0/revokeDevice ends one"),
            ),
            (
                "\0/devices lists all; \0/revokeDevice ends one",
                Some("\0/devices lists all; \0/revokeDevice ends one"),
            ),
            ("bob enters it with \0/enterAlbum trip", Some("bob enters it with \0/enterAlbum trip")),
        ] {
            assert_eq!(shorten(next, None, Some(home.path())).as_deref(), expected, "{next}");
        }
    }

    #[test]
    fn undo_is_a_tip_only_after_a_small_change() {
        let home = new_home();
        let is_offered = |count: Option<u64>| shorten("\0/undo", count, Some(home.path())).is_some();

        assert_eq!([Some(1), Some(4), Some(5), None].map(is_offered), [true, false, true, true]);
    }

    #[test]
    fn a_folder_that_is_no_home_stays_empty() {
        let folder = tempfile::tempdir().unwrap();

        assert!(shorten("\0/list", None, Some(folder.path())).is_some());
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
    }
}
