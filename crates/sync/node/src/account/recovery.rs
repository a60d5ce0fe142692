//! The 24 recovery words, with which a user gets an account back whose password or machines are lost. They are the 32
//! bytes of the user's root key as words of BIP-39's English list. The last word also contains a checksum.

use bip39::{Error, Language, Mnemonic};
use zeroize::Zeroizing;

use messages::{Code, Failure};

/// How many recovery words there are.
pub const WORDS: usize = 24;

/// The words for a seed, with a space between two.
pub fn words_of(seed: &[u8; 32]) -> Zeroizing<String> {
    let words = Mnemonic::from_entropy_in(Language::English, seed).expect("32 bytes are 24 words");
    Zeroizing::new(words.words().collect::<Vec<_>>().join(" "))
}

/// Reads the words of a text. People number them, put commas between them, and shorten them to four letters.
/// Fails: `usage` for a word that is not in the list, with the one that was probably meant.
pub fn words_in(text: &str) -> Result<Vec<&'static str>, Failure> {
    words_after(0, text)
}

/// As `words_in`, for a text that continues after `before` other words.
pub fn words_after(before: usize, text: &str) -> Result<Vec<&'static str>, Failure> {
    let parts = text.split(|c: char| !c.is_alphanumeric());
    // A number before a word is its position; a digit within a word is a typing error.
    let typed_words = parts.map(|part| part.trim_start_matches(char::is_numeric));
    let typed_words = typed_words.filter(|word| !word.is_empty());
    typed_words.zip(before + 1..).map(|(word, position)| read_word(position, word)).collect()
}

/// Whether a word in small letters is one of the list.
pub fn is_word(word: &str) -> bool {
    Language::English.find_word(word).is_some()
}

/// Whether a word in small letters is the first four letters of one of the list, as people write them down.
pub fn is_shortened_word(word: &str) -> bool {
    word.len() == 4 && Language::English.words_by_prefix_iter(word).next().is_some()
}

fn read_word(position: usize, typed: &str) -> Result<&'static str, Failure> {
    /// Longest part of a wrong word that is shown, in characters.
    const SHOWN_CHARS_MAX: usize = 32;
    let typed = typed.to_lowercase();
    let list = Language::English.word_list();
    let exact = list.iter().find(|word| **word == typed);
    // No two words of the list begin with the same four letters.
    let abbreviated = || list.iter().find(|word| typed.len() == 4 && word.starts_with(&typed));
    exact.or_else(abbreviated).copied().ok_or_else(|| {
        let all: Vec<String> = list.iter().map(|word| (*word).to_owned()).collect();
        let hint = terminal::did_you_mean(&typed, &all, "compare it with what you wrote down");
        let shown: String = typed.chars().take(SHOWN_CHARS_MAX).collect();
        Failure::new(Code::Usage, format!("word {position}, {shown:?}, is not a recovery word"), hint)
    })
}

/// The seed for which the words of a text stand.
/// Fails: `usage` for a misspelt word, too few or too many words, or words that do not fit together.
pub fn seed_of(text: &str) -> Result<Zeroizing<[u8; 32]>, Failure> {
    let words = words_in(text)?;
    if words.len() != WORDS {
        let message = format!("{WORDS} recovery words are needed, these are {}", words.len());
        return Err(Failure::new(Code::Usage, message, "type all of them, in their order"));
    }
    let joined = Zeroizing::new(words.join(" "));
    let mnemonic = Mnemonic::parse_in_normalized(Language::English, &joined).map_err(|error| {
        let message = match error {
            Error::InvalidChecksum => {
                "these words do not fit together: one is wrong, or two have changed places"
            }
            _ => "these are not recovery words",
        };
        Failure::new(Code::Usage, message, "compare them with what you wrote down")
    })?;
    let entropy = Zeroizing::new(mnemonic.to_entropy_array().0);
    Ok(Zeroizing::new(*entropy.first_chunk().expect("24 words are 32 bytes")))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A test vector from BIP-39.
    const SEED: [u8; 32] = [0x7f; 32];
    const TEXT: &str = "legal winner thank year wave sausage worth useful legal winner thank year wave sausage worth \
                        useful legal winner thank year wave sausage worth title";

    #[test]
    fn a_seed_is_read_back_from_its_words() {
        assert_eq!(*words_of(&SEED), TEXT);
        assert_eq!(*seed_of(TEXT).unwrap(), SEED);
        for seed in [[0; 32], [0xff; 32], *blake3::hash(b"x").as_bytes()] {
            assert_eq!(*seed_of(&words_of(&seed)).unwrap(), seed);
        }
    }

    #[test]
    fn numbered_and_abbreviated_words_are_read() {
        let numbered: String =
            TEXT.split(' ').zip(1..).map(|(word, n)| format!("{n}. {},\n", word.to_uppercase())).collect();
        assert_eq!(*seed_of(&numbered).unwrap(), SEED);
        let short: Vec<&str> = TEXT.split(' ').map(|word| &word[..4]).collect();
        assert_eq!(*seed_of(&short.join(" ")).unwrap(), SEED);
    }

    #[test]
    fn words_typed_line_by_line_are_counted_on() {
        assert_eq!(words_after(6, "7. legal 8winner").unwrap(), ["legal", "winner"]);
        let failure = words_after(6, "legal winnar").unwrap_err();
        assert!(failure.message.starts_with("word 8, \"winnar\""), "{failure}");
    }

    #[test]
    fn what_is_wrong_is_named() {
        let check = |text: String, message: &str, hint: &str| {
            let failure = seed_of(&text).unwrap_err();
            assert_eq!(failure.code, Code::Usage);
            assert!(failure.message.contains(message), "{}", failure.message);
            assert!(failure.hint.contains(hint), "{}", failure.hint);
        };
        check(TEXT.replacen("winner", "winnar", 1), "word 2, \"winnar\"", "did you mean winner?");
        check(TEXT.replacen("winner", "w1nner", 1), "word 2, \"w1nner\"", "did you mean winner?");
        check(String::new(), "these are 0", "all of them");
        check(TEXT.replacen("legal ", "", 1), "these are 23", "all of them");
        check(format!("{TEXT} title"), "these are 25", "all of them");
        check(TEXT.replacen("wave", "year", 1), "do not fit together", "compare");
        check("x".repeat(10_000), "is not a recovery word", "compare");
        check("\u{1b}[2J".to_owned(), "word 1, \"j\"", "");
    }
}
