//! Shortens the line `Next: …` that follows a reply, so that a session does not repeat its advice.
//!
//! A reply may suggest several commands. A *tip* is one that merely shows a beginner what else there is. Of its tips a reply gets at
//! most one, and each tip is shown once in a session. All other suggestions are always shown: the offer to undo, and steps that the
//! user has to take, such as `/verifyUser bob --yes`.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use super::offers::offers_in;

/// The commands whose suggestion is only a tip.
const TIPS: &[&str] = &[
    "add-image", "connections", "devices", "export", "filter", "get-images", "invite", "list", "members",
    "open", "rate-image", "save", "show", "status", "trash", "vaults",
];

/// The tips that this process has shown.
static SHOWN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// What is left of a reply's suggestions, whose commands are marked. `None` if nothing is.
pub(super) fn shorten(next: &str) -> Option<String> {
    choose(next, &mut SHOWN.lock())
}

fn choose(next: &str, shown: &mut BTreeSet<String>) -> Option<String> {
    let suggestions = split(next);

    let needed: Vec<&str> = suggestions.iter().copied().filter(|text| tip_key(text).is_none()).collect();
    if !needed.is_empty() {
        return Some(needed.join("; "));
    }

    let tip = suggestions.into_iter().find(|text| tip_key(text).is_some_and(|key| shown.insert(key)))?;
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
fn tip_key(suggestion: &str) -> Option<String> {
    let command = offers_in(suggestion).next().filter(|command| command.span.start == 0)?;
    let first_word = suggestion[command.span.end..].split(' ').nth(1).unwrap_or_default();
    let flag = first_word.strip_prefix("--").and_then(|flag| flag.split('=').next()).unwrap_or_default();

    // The reply is the only place where the number of a new code is offered for cancelling.
    let is_tip =
        flag != "cancel" && offers_in(suggestion).all(|command| TIPS.contains(&command.name.as_str()));
    is_tip.then(|| format!("{} {flag}", command.name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_tip_comes_once_and_everything_else_always() {
        let mut shown = BTreeSet::new();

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
            assert_eq!(choose(next, &mut shown).as_deref(), expected, "{next}");
        }
    }
}
