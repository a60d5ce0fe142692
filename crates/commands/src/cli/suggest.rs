//! Finds the commands that somebody may have meant by an unknown one: by the words that other programs use, and by spelling.
//!
//! Opposites are often spelt alike (`import` and `export`, `unrate` and `rate`), and people type what is offered. So a verb is
//! compared only with verbs, and a word that negates is never taken for one that does not.

use terminal::nearest;

use crate::names;

/// Words that other programs use, and our commands for them. Those that do not exist at a door are not offered there.
const OTHER_WORDS: [(&str, &[&str]); 21] = [
    ("delete del remove rm erase", &["remove-image", "delete-album"]),
    ("find search grep", &["get-images --name PATTERN"]),
    ("ls dir ll images photos pictures", &["get-images", "list"]),
    ("albums", &["list"]),
    ("cd use switch enter", &["enter-album"]),
    ("mkdir new create", &["create-album"]),
    ("rmdir", &["delete-album"]),
    ("add import upload put", &["add-image"]),
    ("download", &["save", "export"]),
    ("cp copy", &["copy-image"]),
    ("mv move", &["move-image", "rename-image"]),
    ("rename", &["rename-image", "rename-album"]),
    ("leave close part unjoin unsubscribe", &["leave-album", "quit-album"]),
    ("share", &["invite"]),
    ("uninvite unshare kick", &["remove-user", "invite --cancel NUMBER"]),
    ("unlink", &["revoke-device"]),
    ("unrate unstar", &["rate-image NAME none"]),
    ("logoff signout signoff", &["logout"]),
    ("logon signin", &["login"]),
    ("undelete unremove", &["restore"]),
    ("history redo", &["log"]),
];

/// What commands of two words act on, with other words for it.
const NOUNS: [(&str, &str); 4] = [
    ("album", "album albums"),
    ("image", "image images photo photos picture pictures"),
    ("user", "user users member members"),
    ("device", "device devices"),
];

/// Verbs that mean the same. A noun's command has one of each group at most.
const LIKE_VERBS: [&str; 5] = [
    "delete remove revoke del rm erase drop destroy kick",
    "create add approve new make import upload",
    "enter open use switch",
    "leave close exit",
    "quit unjoin",
];

/// Beginnings that turn a word into its opposite.
const NEGATIONS: [&str; 3] = ["un", "de", "dis"];

/// The commands among `known` that `typed` may mean, in kebab-case. Some have arguments after their names.
pub(super) fn commands_meant(typed: &str, known: &[String]) -> Vec<String> {
    // In `deleteAlbum` a capital begins a word; in `DELETE` it does not.
    let has_small_letters = typed.chars().any(char::is_lowercase);
    let name = if has_small_letters { names::to_kebab_case(typed) } else { typed.to_lowercase() };
    let name = name.replace('_', "-");
    let name = name.trim_matches('-');
    let word = name.replace('-', "");
    if let Some((_, commands)) = OTHER_WORDS.iter().find(|(words, _)| has_word(words, &word)) {
        let is_known = |command: &&&str| known.iter().any(|name| command.split(' ').next() == Some(name));
        return commands.iter().filter(is_known).map(|command| (*command).to_owned()).collect();
    }
    let is_same = |command: &&String| command.replace('-', "") == word;
    let meant = match (known.iter().find(is_same), verb_and_noun(name)) {
        (Some(command), _) => Some(command.clone()),
        (None, Some((verb, noun))) => command_for(verb, noun, known),
        (None, None) => nearest_of_same_sense(name, known),
    };
    meant.into_iter().collect()
}

fn has_word(words: &str, word: &str) -> bool {
    words.split(' ').any(|other| other == word)
}

/// Splits `delete-album`, `deletealbum` or `delete-albun` into its verb and one of the [`NOUNS`].
fn verb_and_noun(name: &str) -> Option<(&str, &'static str)> {
    let exact = NOUNS.iter().find_map(|(noun, spellings)| {
        let verb = spellings.split(' ').find_map(|spelling| name.strip_suffix(spelling))?;
        Some((verb.trim_end_matches('-'), *noun))
    });
    let misspelt = || {
        let (verb, rest) = name.split_once('-')?;
        let (noun, _) = NOUNS.iter().find(|(noun, _)| nearest(rest, &[(*noun).to_owned()]).is_some())?;
        Some((verb, *noun))
    };
    exact.or_else(misspelt).filter(|(verb, _)| !verb.is_empty())
}

/// The command for a noun whose verb means the same as `verb`, or is spelt nearly so.
fn command_for(verb: &str, noun: &str, known: &[String]) -> Option<String> {
    let commands = known.iter().filter_map(|name| Some((name.split_once('-')?, name)));
    let commands = commands.filter(|((_, rest), _)| rest.trim_end_matches('s') == noun);
    let (verbs, commands): (Vec<String>, Vec<&String>) =
        commands.map(|((verb, _), name)| (verb.to_owned(), name)).unzip();
    let meant = match LIKE_VERBS.iter().find(|group| has_word(group, verb)) {
        Some(group) => verbs.iter().find(|verb| has_word(group, verb)).cloned(),
        None => nearest_of_same_sense(verb, &verbs),
    };
    let position = verbs.iter().position(|verb| Some(verb) == meant.as_ref())?;
    Some(commands[position].clone())
}

fn nearest_of_same_sense(typed: &str, known: &[String]) -> Option<String> {
    let has_same_sense = |name: &&String| {
        // With a letter swapped or left out, as in `udno` or `dvices`, the first letter is still there.
        let lost_negation = name.starts_with("un") && !typed.chars().take(2).any(|letter| letter == 'u');
        !lost_negation
            && NEGATIONS.iter().all(|prefix| !typed.starts_with(prefix) || name.starts_with(prefix))
    };
    let candidates: Vec<String> = known.iter().filter(has_same_sense).cloned().collect();
    nearest(typed, &candidates).map(str::to_owned)
}
