//! Reads the 24 recovery words, with which the command `recover` brings an account back: from a file, from standard input, or line
//! by line at the terminal.

use std::fs::File;
use std::io::Read;

use super::tty::{Echo, ask_line, print_line};
use super::{BYTES_MAX, NoPassword};
use crate::doors::encoding;
use commands::RecoveryWordsSource;
use commands::api::{Code, Failure, Secret};
use node::recovery;

/// Reads the 24 recovery words. They are checked here, so that a misspelt one is reported before anything else is asked.
pub fn read_recovery_words(source: &RecoveryWordsSource) -> Result<Secret, NoPassword> {
    let words = match source {
        RecoveryWordsSource::File(path) => {
            let name = path.display().to_string();
            let mut file = File::open(path).map_err(|error| unreadable_words(&name, &error))?;
            read_recovery_text(&mut file, &name)?
        }
        RecoveryWordsSource::Stdin => read_recovery_text(&mut std::io::stdin().lock(), "standard input")?,
        RecoveryWordsSource::Terminal => ask_recovery_words()?,
    };
    recovery::seed_of(&words.0)?;
    Ok(words)
}

/// Reads the text with the recovery words from a file. `name` is that of the file, for error messages.
fn read_recovery_text(file: &mut dyn Read, name: &str) -> Result<Secret, NoPassword> {
    let mut bytes = Vec::new();
    file.take(BYTES_MAX).read_to_end(&mut bytes).map_err(|error| unreadable_words(name, &error))?;
    // A byte-order mark needs no care: it is no letter, so it is ignored when the words are read.
    if encoding::is_utf_16(&bytes) || bytes.contains(&0) {
        return Err(encoding::utf_16_failure(Code::Usage, name).into());
    }
    String::from_utf8(bytes).map(Secret).map_err(|_| {
        Failure::new(Code::Usage, format!("{name} is not UTF-8"), encoding::SAVE_AS_UTF_8).into()
    })
}

fn unreadable_words(name: &str, error: &std::io::Error) -> Failure {
    let message = format!("cannot read the recovery words from {name}: {error}");
    Failure::new(Code::NotFound, message, "name a file that holds the 24 words")
}

/// Asks for the recovery words at the terminal, until there are 24.
fn ask_recovery_words() -> Result<Secret, NoPassword> {
    let mut words = Secret(String::new());
    loop {
        let known_words = recovery::words_in(&words.0)?.len();
        if known_words >= recovery::WORDS {
            return Ok(words);
        }
        let next = known_words + 1;
        let line = ask_line(&format!("Recovery words, from word {next} on: "), Echo::On)?;
        // If a word is misspelt, the whole line is asked for again.
        match recovery::words_after(known_words, &line.0) {
            Ok(_) => words.0.extend([" ", line.0.as_str()]),
            Err(failure) => print_line(&format!("{}; {}", failure.message, failure.hint)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
        for bytes in [[&b"\xff\xfe"[..], &little].concat(), [&b"\xfe\xff"[..], &big].concat(), little] {
            let failure = read(&bytes).unwrap_err();
            assert!(failure.message.ends_with("words is UTF-16, not UTF-8"), "{failure}");
            assert_eq!(failure.hint, "save it as UTF-8");
        }
        assert!(read(b"caf\xe9").unwrap_err().message.ends_with("words is not UTF-8"));
    }
}
