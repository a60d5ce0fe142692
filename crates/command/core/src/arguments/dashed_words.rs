//! Lets `search beach -dog` pass the parser, which would read `-dog` as the flags `-d`, `-o` and `-g`. Such a word gets a minus sign
//! in place of its hyphen before it is parsed, and the hyphen again afterwards.

use std::ffi::OsString;

const MINUS: char = '−';
const COMMAND: &str = "search";

/// Marks the words of a `search` that are meant to be left out. `parser` makes the parser of these words, which knows the flags.
pub fn protect(words: &mut [OsString], parser: fn() -> clap::Command) {
    let has_one_dash = |word: &OsString| word.to_str().is_some_and(|word| short_flags(word).is_some());
    if !words.iter().any(|word| word == COMMAND) || !words.iter().any(has_one_dash) {
        return;
    }

    let parser = parser();
    let Some(search) = parser.find_subcommand(COMMAND) else { return };
    let flags: Vec<&clap::Arg> = parser.get_arguments().chain(search.get_arguments()).collect();
    let mut is_in_search = false;
    let mut is_value = false;

    for word in words {
        let text = word.to_str().unwrap_or_default().to_owned();
        if std::mem::take(&mut is_value) {
            continue;
        }

        if let Some(long) = text.strip_prefix("--") {
            if long.is_empty() {
                return;
            }
            is_value =
                flags.iter().any(|flag| flag.get_long() == Some(long) && flag.get_action().takes_values());
        } else if let Some(letters) = short_flags(&text) {
            match read_short_flags(letters, &flags) {
                Some(wants_value) => is_value = wants_value,
                None if is_in_search => *word = format!("{MINUS}{letters}").into(),
                None => {}
            }
        } else if text == COMMAND {
            is_in_search = true;
        } else if !is_in_search {
            // It is another command.
            return;
        }
    }
}

/// The words as they were typed. The shell has taken the quotes off `-"red car"`, so they are put on again.
pub fn restore(words: Vec<String>) -> Vec<String> {
    // A single word with spaces is a whole search in quotes.
    let may_be_phrase = words.len() > 1;
    let restore_one = |word: String| match word.strip_prefix(MINUS) {
        Some(rest) if may_be_phrase && rest.contains(' ') && !rest.contains('"') => format!("-\"{rest}\""),
        Some(rest) => format!("-{rest}"),
        None => word,
    };
    words.into_iter().map(restore_one).collect()
}

/// What follows a single dash.
fn short_flags(word: &str) -> Option<&str> {
    word.strip_prefix('-').filter(|rest| !rest.is_empty() && !rest.starts_with('-'))
}

/// Whether the next word is the value of these flags. `None` if they are no flags. A value may stand in the same word only if it is
/// a number or follows `=`: `-n5` is a limit, but `-night` is a word.
fn read_short_flags(letters: &str, flags: &[&clap::Arg]) -> Option<bool> {
    for (position, letter) in letters.char_indices() {
        // The parser adds the flag for help only later.
        if letter == 'h' {
            continue;
        }

        let flag = flags.iter().find(|flag| flag.get_short() == Some(letter))?;
        if flag.get_action().takes_values() {
            let value = &letters[position + letter.len_utf8()..];
            let is_value = value.starts_with('=') || value.bytes().all(|byte| byte.is_ascii_digit());
            return is_value.then_some(value.is_empty());
        }
    }
    Some(false)
}
