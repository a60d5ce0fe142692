//! Picks the words that are no flags out of a line that clap did not accept.
//!
//! clap's error does not say which command was typed, nor what followed an unknown one. The help and the suggestions need both.

use super::aliases;

/// The words that are neither a flag nor its value: `stage` and `open` of `--album trip stage open --help`. `words` are those
/// after the program's name.
pub(crate) fn plain_words<'a>(words: &'a [String], parser: &clap::Command) -> Vec<&'a str> {
    let mut command = parser;
    let mut plain = Vec::new();
    let mut words = words.iter().take_while(|word| *word != "--");

    while let Some(word) = words.next() {
        if !word.starts_with('-') {
            command = command.find_subcommand(aliases::resolve(word)).unwrap_or(command);
            plain.push(word.as_str());
        } else if is_followed_by_value(command, word) {
            words.next();
        }
    }
    plain
}

/// Whether the next word is the value of this flag. It is not after `--album=trip` and `-atrip`.
fn is_followed_by_value(command: &clap::Command, word: &str) -> bool {
    let flags_with_value = || command.get_arguments().filter(|flag| flag.get_action().takes_values());
    if let Some(long) = word.strip_prefix("--") {
        return flags_with_value().any(|flag| flag.get_long() == Some(long));
    }

    // Several short flags may share a word, as in `-ya trip`. The first one with a value takes the rest of the word.
    let takes_value = |letter: char| flags_with_value().any(|flag| flag.get_short() == Some(letter));
    word.find(takes_value) == Some(word.len() - 1)
}
