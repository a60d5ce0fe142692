//! Reads the 24 recovery words, with which the command `recover` brings an account back: from a file, from standard input, or line
//! by line at the terminal.

use std::fs::File;
use std::io::Read;

use super::tty::{ask_lines, print_line};
use super::{BYTES_MAX, NoPassword};
use crate::doors::encoding;
use cli::api::{Code, Failure, Secret};
use cli::{RECOVERY_WORDS_HEADING, RecoveryWordsSource};
use node::account::recovery;

/// Reads the 24 recovery words. They are checked here, so that a misspelt one is reported before anything else is asked.
pub(crate) fn read_recovery_words(source: &RecoveryWordsSource) -> Result<Secret, NoPassword> {
    let words = match source {
        RecoveryWordsSource::File(path) => {
            let name = path.display().to_string();
            let mut file = File::open(path).map_err(|error| unreadable_words(&name, &error))?;
            read_recovery_text(&mut file, &name)?
        }
        RecoveryWordsSource::Stdin => read_recovery_text(&mut std::io::stdin().lock(), "standard input")?,
        RecoveryWordsSource::Terminal => ask_recovery_words()?,
    };
    let words = printed_words(&words.0).unwrap_or(words);
    recovery::seed_of(&words.0)?;
    Ok(words)
}

/// The numbered words without the sentences around them, if the text is what `recovery-words` or `register` has printed.
fn printed_words(text: &str) -> Option<Secret> {
    let (first_sentence, _) = RECOVERY_WORDS_HEADING.split_once('.')?;
    let (_, rest) = text.split_once(first_sentence)?;

    let is_row = |line: &&str| line.starts_with(char::is_numeric);
    let lines = rest.lines().map(str::trim).skip_while(|line| !is_row(line));
    let rows: Vec<&str> = lines.take_while(is_row).collect();
    Some(Secret(rows.join(" ")))
}

/// Reads the text with the recovery words from a file. `name` is that of the file, for error messages.
fn read_recovery_text(file: &mut dyn Read, name: &str) -> Result<Secret, NoPassword> {
    let mut bytes = Vec::new();
    // UTF-16 takes two bytes for a letter.
    file.take(2 * BYTES_MAX).read_to_end(&mut bytes).map_err(|error| unreadable_words(name, &error))?;
    Ok(Secret(encoding::decode(&bytes, name)?))
}

fn unreadable_words(name: &str, error: &std::io::Error) -> Failure {
    let message = format!("cannot read the recovery words from {name}: {error}");
    Failure::new(Code::NotFound, message, "name a file that holds the 24 words")
}

/// Asks for the recovery words at the terminal, until there are 24. They may be pasted as they were shown.
fn ask_recovery_words() -> Result<Secret, NoPassword> {
    let mut words = Vec::new();
    while words.len() < recovery::WORDS {
        // After a wrong line the rest of a paste is thrown away, since its words would take the wrong places.
        let mistake = ask_lines(|ask_line| {
            while words.len() < recovery::WORDS {
                let line = ask_line(&format!("Recovery words, from word {} on: ", words.len() + 1))?;
                if let Err(failure) = add_line(&mut words, &line.0) {
                    return Ok(Some(failure));
                }
            }
            Ok(None)
        })?;

        if let Some(failure) = mistake {
            print_line(&format!("{}; {}", failure.message, failure.hint));
        }
    }
    Ok(Secret(words.join(" ")))
}

/// Adds the words of a line, or none if one is misspelt. A line that begins with a number goes to that place, so that all lines
/// can be pasted once more.
fn add_line(words: &mut Vec<&'static str>, line: &str) -> Result<(), Failure> {
    let line = line.trim();

    // People have saved the heading with their words, also when its sentences were longer and had a line each.
    let is_heading = line.starts_with("These 24 words") || line.starts_with("Write them down");
    if line.is_empty() || is_heading {
        return Ok(());
    }

    let digits: String = line.chars().take_while(char::is_ascii_digit).collect();
    let words_before = digits.parse().map_or(words.len(), |number: usize| number.saturating_sub(1));
    if words_before > words.len() {
        let message = format!("this line begins with word {digits}");
        return Err(Failure::new(Code::Usage, message, format!("word {} comes first", words.len() + 1)));
    }

    let new_words = recovery::words_after(words_before, line)?;
    words.truncate(words_before);
    words.extend(new_words);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_words_are_found_below_a_heading_that_goes_on_in_any_way() {
        let text = "These 24 words bring your account back when all is lost.\nWrite them down.\n\n 1 a\n 2 b\n\nThe end";

        assert_eq!(printed_words(text).unwrap().0, "1 a 2 b");
    }

    #[test]
    fn a_heading_may_be_pasted_with_the_words() {
        let longer_heading =
            "These 24 words bring your account back when all is lost.\nWrite them down on paper.";

        for heading in [RECOVERY_WORDS_HEADING, longer_heading] {
            let mut words = Vec::new();
            for line in heading.lines().chain(["1 abandon"]) {
                add_line(&mut words, line).unwrap();
            }
            assert_eq!(words, ["abandon"]);
        }
    }

    #[test]
    fn words_from_any_editor() {
        let dir = tempfile::tempdir().unwrap();
        let words = ["abandon"; 23].join(" ") + " art";
        let read = |bytes: &[u8]| {
            std::fs::write(dir.path().join("words"), bytes).unwrap();
            match read_recovery_words(&RecoveryWordsSource::File(dir.path().join("words"))) {
                Ok(words) => Ok(words.0.clone()),
                Err(NoPassword::Failure(failure)) => Err(failure),
                Err(NoPassword::Cancelled) => panic!("nobody is asked"),
            }
        };
        let marked = read(format!("\u{feff}{words}").as_bytes()).unwrap();
        assert_eq!(*recovery::seed_of(&marked).unwrap(), [0; 32]);
        let units = |of: fn(u16) -> [u8; 2]| words.encode_utf16().flat_map(of).collect::<Vec<u8>>();
        let (little, big) = (units(u16::to_le_bytes), units(u16::to_be_bytes));
        for bytes in [[&b"\xff\xfe"[..], &little].concat(), [&b"\xfe\xff"[..], &big].concat()] {
            assert_eq!(read(&bytes).unwrap(), words);
        }
        for bytes in [&little[..], b"caf\xe9"] {
            let failure = read(bytes).unwrap_err();
            assert!(failure.message.ends_with("words is not UTF-8"), "{failure}");
            assert_eq!(failure.hint, "save it as UTF-8");
        }
    }
}
