//! Finds the one line that a wrong line can mean. The prompt carries that out if it is harmless, and else puts it into the input.

use super::Suggester;
use super::arguments::with_arguments;
use crate::cli::names::{Spelling, to_camel_case};
use crate::cli::parse::{parse_line, parser_for, prompt_command};
use crate::cli::properties::commands_asking_for_password;
use crate::cli::{aliases, command_line};
use commands_core::selection::image_choice::looks_like_pattern;

/// The words that were meant by those of a refused line, without the slash. `None` if there is no guess, or more than one.
pub fn sole_guess(words: &[String]) -> Option<Vec<String>> {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let (first, arguments) = words.split_first()?;

    let parser = parser_for(Spelling::Slash);
    let suggester = Suggester::new(parser);
    let command = parser.find_subcommand(aliases::resolve(first)).map(clap::Command::get_name);

    // Suggestions have no flags, and nothing that might be a password. In such a line only the name is corrected.
    let has_flags = arguments.iter().any(|word| word.starts_with('-'));
    if command.is_none()
        && let [name] = &suggester.for_word(first)[..]
        && (has_flags || commands_asking_for_password().contains(name))
    {
        let mut guess = vec![to_camel_case(name)];
        guess.extend(arguments.iter().map(|word| (*word).to_owned()));
        return (arguments.is_empty() || parse_line(&guess).is_ok()).then_some(guess);
    }
    if has_flags {
        return None;
    }

    let of_two_words = arguments.first().and_then(|second| suggester.for_two_words(first, second));

    let (suggestions, arguments) = match (command, of_two_words, arguments) {
        (Some("list"), _, [word]) if looks_like_pattern(word) => (vec!["get-images".to_owned()], arguments),
        (_, Some(suggestions), _) => (suggestions, &arguments[1..]),
        (None, None, _) => (suggester.for_word(first), arguments),
        (Some(_), None, _) => return None,
    };
    let [line] = &with_arguments(suggestions, arguments)[..] else { return None };
    let mut guess = command_line::split(line).ok()?;

    // A line that drops a typed word, or still has a placeholder such as NAME, is not what was asked for.
    let is_kept = |typed: &&str| guess.iter().any(|word| word.ends_with(*typed));
    let is_placeholder = |word: &String| {
        word.chars().all(|letter| letter.is_ascii_uppercase() || letter == '-')
            && !arguments.contains(&word.as_str())
    };
    if !arguments.iter().all(is_kept) || guess.iter().any(is_placeholder) {
        return None;
    }

    let name = guess.first_mut()?;
    *name = to_camel_case(name);
    Some(guess)
}

/// Whether a guess is carried out although it does more than read, as that for `/create trip`, `/enter trip` and `/q`. These commands
/// neither delete nor share anything. Only the beginning of their name counts, since `/stop` or `/new` may mean something else.
pub fn is_harmless_short_form(words: &[String], guess: &[String]) -> bool {
    let (Some(typed), Some(name)) = (words.first(), guess.first()) else { return false };
    let is_harmless = matches!(name.as_str(), "createAlbum" | "enterAlbum" | "quit");

    // `/create link` does not ask for an album of that name.
    let names_other_command = guess.get(1).is_some_and(|word| prompt_command(word).is_some());
    is_harmless && name.starts_with(&typed.to_lowercase()) && !names_other_command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_guess_with_one_whole_meaning_counts() {
        let guess = |line: &str| sole_guess(&command_line::split(line).unwrap()).map(|words| words.join(" "));

        for (typed, meant) in [
            ("whoami", "status"),
            ("who", "members"),
            ("?", "help"),
            ("revert cat", "setTop cat"),
            ("unfilter cat.jpg", "setTop cat.jpg"),
            ("copy beach best", "copyImage beach --to best"),
            ("clock", "getOrSet"),
            ("list *.jpg", "getImages *.jpg"),
            ("list members", "members"),
            ("create trip", "createAlbum trip"),
            ("getimges --sort name", "getImages --sort name"),
            ("regsiter alice", "register alice"),
        ] {
            assert_eq!(guess(typed).as_deref(), Some(meant));
        }
        for typed in
            ["photos", "xyzzy", "whoami really", "star", "msg", "redo", "ls trip", "regsiter alice secret"]
        {
            assert_eq!(guess(typed), None, "{typed}");
        }
    }

    #[test]
    fn only_the_beginning_of_a_harmless_command_is_a_short_form() {
        let is_short_form = |line: &str| {
            let words = command_line::split(line).unwrap();
            sole_guess(&words).is_some_and(|guess| is_harmless_short_form(&words, &guess))
        };

        for line in ["q", "create trip", "create album trip", "enter trip"] {
            assert!(is_short_form(line), "{line}");
        }
        for line in ["stop", "new trip", "create link", "create tag best", "purg a.jpg"] {
            assert!(!is_short_form(line), "{line}");
        }
    }
}
