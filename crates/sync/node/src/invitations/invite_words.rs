//! Codes in the form in which people say and type them, such as `7-carpet-monkey-lamp`: the number of a mailbox at the
//! central server, and three words that only the two people know.

use std::fmt;

use central::words::WordsError;
use messages::{Code, Failure};
use terminal::nearest;

/// Number of words in a code. Three have 33 bits, and a code allows only one guess for each person that it is for.
pub const WORDS: usize = 3;
/// Number of random bytes from which the words are made: enough for their 33 bits.
pub const RANDOM_BYTES: usize = 5;
/// Longest text that is read as a code, in bytes.
const TEXT_BYTES_MAX: usize = 256;

/// The number of a mailbox and three words.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpokenCode {
    pub number: u32,
    words: String,
}

/// What is wrong with a typed code. This is found before anything is sent.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CodeError {
    #[error("a code is a number and three words, like 7-carpet-monkey-lamp")]
    Malformed,
    #[error("no code has the word {word:?}")]
    UnknownWord {
        word: String,
        /// The most similar word of the list, if any.
        similar: Option<String>,
    },
}

/// A number for a code in the local network. Each computer may have a central server of its own, and two of these must not give out
/// the same one. So it is drawn at random, below those for the internet.
pub fn draw_local_number() -> u32 {
    rand::Rng::gen_range(&mut rand::thread_rng(), 1_000..10_000)
}

/// Three words, with hyphens between, from random bytes.
pub fn make_words(random: &[u8; RANDOM_BYTES]) -> String {
    central::words::spell(random, WORDS).replace(' ', "-")
}

impl SpokenCode {
    /// A code of the words that [`make_words`] made.
    pub fn new(number: u32, words: &str) -> Self {
        Self { number, words: words.to_owned() }
    }

    /// Reads what a person typed: in any case, with spaces or hyphens. The first four letters of a word are enough.
    pub fn parse(typed: &str) -> Result<Self, CodeError> {
        if typed.len() > TEXT_BYTES_MAX {
            return Err(CodeError::Malformed);
        }
        let mut parts = typed.split(|c: char| c.is_whitespace() || c == '-').filter(|part| !part.is_empty());
        let number = parts.next().ok_or(CodeError::Malformed)?;
        let is_number = number.bytes().all(|byte| byte.is_ascii_digit());
        let number: u32 = number.parse().ok().filter(|_| is_number).ok_or(CodeError::Malformed)?;
        let parts: Vec<&str> = parts.collect();
        if parts.len() != WORDS {
            return Err(CodeError::Malformed);
        }
        let words = central::words::read(&parts.join(" ")).map_err(|error| match error {
            WordsError::TooLong => CodeError::Malformed,
            WordsError::Unknown(word) => CodeError::UnknownWord { similar: similar_word(&word), word },
        })?;
        Ok(Self { number, words: words.replace(' ', "-") })
    }
}

impl fmt::Display for SpokenCode {
    /// Writes the canonical spelling, which is the password of the exchange.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.number, self.words)
    }
}

/// Brings a typed code into its normal form.
/// Fails: `usage`; if a word is not in the list, with the one that was probably meant.
pub fn normalize_code(typed: &str) -> Result<String, Failure> {
    SpokenCode::parse(typed).map(|code| code.to_string()).map_err(|error| {
        let hint = match &error {
            CodeError::UnknownWord { similar: Some(similar), .. } => {
                format!("did you mean {similar}? Nothing was sent")
            }
            _ => "type it as you were told, for example \0/join 7-carpet-monkey-lamp".to_owned(),
        };
        let failure = Failure::new(Code::Usage, error.to_string(), hint);
        if error == CodeError::Malformed { failure.because(messages::Reason::MalformedCode) } else { failure }
    })
}

/// The word of the list that is most similar to a typed one, if any.
fn similar_word(typed: &str) -> Option<String> {
    let list = bip39::Language::English.word_list();
    let words: Vec<String> = list.iter().map(|word| (*word).to_owned()).collect();
    nearest(&typed.to_lowercase(), &words).map(Into::into)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thirty_three_bits_become_three_words() {
        assert_eq!(make_words(&[0; 5]), "abandon-abandon-abandon");
        assert_eq!(make_words(&[0xff; 5]), "zoo-zoo-zoo");
        // The seven bits after them are not used.
        assert_eq!(make_words(&[0, 0, 0, 0, 0xff]), "abandon-abandon-ability");
        assert_eq!(make_words(&[0, 0, 0, 0, 0x7f]), make_words(&[0; 5]));
    }

    #[test]
    fn all_ways_to_type_a_code_are_read_as_the_same_code() {
        let code = SpokenCode::new(7, "carpet-monkey-lamp");
        assert_eq!(code.to_string(), "7-carpet-monkey-lamp");
        for typed in [
            "7-carpet-monkey-lamp", "7 carpet monkey lamp", " 7  CARPET-Monkey   lamp\n", "7-carp-monk-lamp",
            "07-carp-MONK-lamp-",
        ] {
            assert_eq!(SpokenCode::parse(typed), Ok(code.clone()), "{typed:?}");
        }
        for typed in [
            "",
            "7",
            "carpet-monkey-lamp",
            "7-carpet-monkey",
            "7-carpet-monkey-lamp-lamp",
            "+7-carpet-monkey-lamp",
            "4294967296-carpet-monkey-lamp",
            "7-carpet-monkey-lamp@host",
        ] {
            assert!(SpokenCode::parse(typed).is_err(), "{typed:?}");
        }
        assert!(
            SpokenCode::parse(&format!("7-carpet-monkey-lamp{}", " ".repeat(TEXT_BYTES_MAX - 20))).is_ok()
        );
        assert_eq!(
            SpokenCode::parse(&format!("7-carpet-monkey-lamp{}", " ".repeat(TEXT_BYTES_MAX - 19))),
            Err(CodeError::Malformed)
        );
    }

    #[test]
    fn a_misspelt_word_is_reported_with_the_similar_one() {
        let unknown_word = |typed: &str| match SpokenCode::parse(typed) {
            Err(CodeError::UnknownWord { word, similar }) => (word, similar),
            other => panic!("{other:?}"),
        };
        assert_eq!(unknown_word("7-carpet-monkey-lampe"), ("lampe".to_owned(), Some("lamp".to_owned())));
        assert_eq!(unknown_word("7-carpett-monkey-lamp").1.as_deref(), Some("carpet"));
        assert_eq!(unknown_word("7-carpet-monkey-\u{1b}[2J").1, None);
    }
}
