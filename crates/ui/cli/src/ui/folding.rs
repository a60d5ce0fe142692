//! Folds lines for a narrow terminal without breaking the commands that they offer, so that these can be copied in one piece.
//!
//! In a line that is too wide, each command with arguments begins a line of its own. A command that is wider than the terminal is
//! left to the terminal, which wraps it without adding a line end.

use terminal::fold::fold;

use super::lanes::fold_beside_lanes;
use crate::cli::command_line;
use crate::cli::names::{Spelling, command_at_start};
use crate::cli::parse::parser_for;

/// Stands for the spaces within a command while the line is folded. Unicode reserves this code point for use within a program.
const UNBREAKABLE_SPACE: &str = "\u{fdd1}";

/// Nothing marks the end of a command's arguments. With one of these words, the sentence goes on.
const SENTENCE_WORDS: &[&str] = &[
    "adds", "after", "again", "allows", "and", "applies", "asks", "at", "before", "brings", "calls",
    "changes", "checks", "closes", "converts", "corrects", "deletes", "does", "draws", "ends", "enters",
    "explains", "fetches", "first", "follows", "for", "frees", "gets", "gives", "goes", "if", "in", "is",
    "it", "keeps", "lets", "lists", "looks", "makes", "moves", "names", "numbers", "of", "on", "only",
    "opens", "or", "passes", "puts", "removes", "replaces", "saves", "says", "sets", "shows", "shuts",
    "starts", "stops", "takes", "tells", "the", "then", "there", "to", "tries", "turns", "waits", "when",
    "will", "with", "writes",
];

pub(super) fn fold_around_commands(text: &str, columns: usize) -> String {
    let mut folded = String::with_capacity(text.len());

    let mut lines = text.split_inclusive('\n').peekable();
    while let Some(line) = lines.next() {
        let plainly_folded = fold(line, columns);
        if plainly_folded == line {
            folded.push_str(line);
        } else if let Some(rows) = fold_beside_lanes(line, lines.peek().copied(), columns) {
            folded.push_str(&rows);
        } else {
            folded.push_str(&fold(&protect_commands(line), columns).replace(UNBREAKABLE_SPACE, " "));
        }
    }
    folded
}

/// Makes one word of each command, and begins a new line before it.
fn protect_commands(line: &str) -> String {
    let words: Vec<&str> = line.split(' ').collect();
    let indent = " ".repeat(line.len() - line.trim_start_matches(' ').len() + 2);

    let mut protected = String::new();
    let mut position = 0;
    while position < words.len() {
        let name_length = name_length(&words[position..]);
        let length = command_length(&words[position..], name_length).max(1);

        // A label such as `hint:` does not get a line to itself.
        let follows_sentence = words[..position].iter().filter(|word| !word.is_empty()).count() > 1;
        if name_length > 0 && length > name_length && follows_sentence {
            protected.push('\n');
            protected.push_str(&indent);
        } else if position > 0 {
            protected.push(' ');
        }

        protected.push_str(&words[position..position + length].join(UNBREAKABLE_SPACE));
        position += length;
    }
    protected
}

/// The letters and hyphens with which a word begins, without the punctuation or the colour that follows them.
fn bare(word: &str) -> &str {
    word.split(|c: char| !c.is_ascii_alphabetic() && c != '-').next().unwrap_or_default()
}

/// How many of the first words are the name of a command: one for `/list`, two for `calotype list`, and else none.
fn name_length(words: &[&str]) -> usize {
    let first = words.first().map_or("", |word| word.trim_start_matches(['(', '`']));

    // `@reboot` begins a line for cron.
    if first == "@reboot" || first.strip_prefix('/').and_then(command_at_start).is_some() {
        return 1;
    }

    let is_shell_command = |word: &&str| parser_for(Spelling::Shell).find_subcommand(bare(word)).is_some();
    if first == "calotype" && words.get(1).is_some_and(is_shell_command) { 2 } else { 0 }
}

/// How many of the first words are a command with its arguments.
fn command_length(words: &[&str], name_length: usize) -> usize {
    if name_length == 0 {
        return 0;
    }

    for length in name_length..words.len() {
        let is_within_quotes = command_line::split(&words[..length].join(" ")).is_err();
        let ends_clause = words[length - 1].ends_with([',', ';', ':', '.', '?', ')', '`']);
        let next_word =
            words[length].trim_end().trim_end_matches("\x1b[0m").trim_end_matches([',', ';', ':', '.']);
        let sentence_goes_on =
            next_word.is_empty() || next_word.starts_with('(') || SENTENCE_WORDS.contains(&next_word);

        if !is_within_quotes && (ends_clause || sentence_goes_on) {
            return length;
        }
    }
    words.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_begins_a_line_and_is_never_broken() {
        let check = |text: &str, expected: &str| assert_eq!(fold_around_commands(text, 24), expected);

        check("see /info a.jpg\n", "see /info a.jpg\n");
        check(
            "hint: /restore 'it is on.jpg' brings it back\n",
            "hint:\n  /restore 'it is on.jpg'\n  brings it back\n",
        );
        check(
            "it comes last: calotype rate-image a.jpg 5\n",
            "it comes last:\n  calotype rate-image a.jpg 5\n",
        );
        check("you may try /list for the albums\n", "you may try /list for\n  the albums\n");
    }
}
