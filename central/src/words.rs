//! Spells keys as words that people can read aloud. Each word stands for eleven bits, and comes from the English list
//! of BIP-39. In that list the first four letters are different for each word.
//!
//! The central server prints the words of its key ([`fingerprint`]), so that people can check that they have reached the right
//! one. [`read`] takes such words as a person types them.

use bip39::Language;

use crate::tls::Fingerprint;

/// Number of words for a central's key. They stand for 66 bits of its fingerprint, so an attacker must make some 2^66
/// keys to find another with the same words.
pub const FINGERPRINT_WORDS: usize = 6;
/// Bits that a word stands for.
const BITS: usize = 11;
/// Longest text that is read as words, in bytes: 24 words of eight letters, and room for extra spaces.
pub const WORDS_BYTES_MAX: usize = 512;

/// Why a text cannot be read as words.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WordsError {
    /// The text is longer than [`WORDS_BYTES_MAX`].
    #[error("that is too long for words of a key")]
    TooLong,
    /// This word is not in the list.
    #[error("{0:?} is not in the list of words")]
    Unknown(String),
}

/// Spells the first bits of `bytes` as `count` words, with single spaces in between.
///
/// # Panics
/// If `bytes` has fewer bits than `count` words stand for.
pub fn spell(bytes: &[u8], count: usize) -> String {
    let list = Language::English.word_list();
    // Bits are counted from the highest bit of the first byte. Word 0 has the bits 0 to 10 as its index in the list, word 1 the
    // bits 11 to 21, and so on.
    let bit = |at: usize| usize::from(bytes[at / 8] >> (7 - at % 8) & 1);
    let word = |n: usize| {
        let bits = (n * BITS)..((n + 1) * BITS);
        list[bits.fold(0, |sum, at| sum * 2 + bit(at))]
    };
    (0..count).map(word).collect::<Vec<_>>().join(" ")
}

/// The words of a central's key.
pub fn fingerprint(key: &Fingerprint) -> String {
    spell(key, FINGERPRINT_WORDS)
}

/// Reads words that a person typed, and returns them in the spelling of [`spell`]. Letter case does not matter, words
/// may be separated by spaces or hyphens, and the first four letters of a word are enough.
pub fn read(text: &str) -> Result<String, WordsError> {
    if text.len() > WORDS_BYTES_MAX {
        return Err(WordsError::TooLong);
    }
    let typed = text.split(|c: char| c.is_whitespace() || c == '-').filter(|word| !word.is_empty());
    let words: Result<Vec<&str>, WordsError> = typed.map(find_word).collect();
    Ok(words?.join(" "))
}

/// The word of the list that somebody typed, perhaps only its first four letters.
fn find_word(typed: &str) -> Result<&'static str, WordsError> {
    let lower = typed.to_lowercase();
    let list = Language::English.word_list();
    let found = list.iter().find(|word| **word == lower).or_else(|| match lower.len() {
        4 => list.iter().find(|word| word.starts_with(&lower)),
        _ => None,
    });
    found.copied().ok_or_else(|| WordsError::Unknown(typed.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The list and the order of bits are those of BIP-39. Its first test vector is all zeros, its second 7f….
    #[test]
    fn bits_become_words_as_in_bip_39() {
        assert_eq!(spell(&[0; 32], 3), "abandon abandon abandon");
        assert_eq!(spell(&[0x7f; 32], 6), "legal winner thank year wave sausage");
        assert_eq!(spell(&[0xff; 32], 2), "zoo zoo");
        assert_eq!(fingerprint(&[0x80; 32]), "letter advice cage absurd amount doctor");
    }

    #[test]
    fn words_are_read_in_any_case_and_by_their_first_four_letters() {
        let words = "legal winner thank year wave sausage";
        for typed in [words, "  Legal-WINNER thank\tyear   wave sausage\n", "lega winn than year wave saus"] {
            assert_eq!(read(typed).unwrap(), words, "{typed:?}");
        }
        // Three letters are not enough. With five letters, the whole word must be right.
        for (typed, wrong) in [("legal sau", "sau"), ("legas", "legas"), ("legal \u{1b}[2J", "\u{1b}[2J")] {
            assert_eq!(read(typed), Err(WordsError::Unknown(wrong.to_owned())), "{typed:?}");
        }
        assert_eq!(read(""), Ok(String::new()));
    }

    #[test]
    fn a_text_of_512_bytes_is_read_and_one_more_is_not() {
        let text = "zoo ".repeat(WORDS_BYTES_MAX / 4);
        assert_eq!(text.len(), WORDS_BYTES_MAX);
        assert!(read(&text).is_ok());
        assert_eq!(read(&format!("{text} ")), Err(WordsError::TooLong));
    }

    /// A key that differs in the last of the 66 bits has other words. Later bits make no difference.
    #[test]
    fn the_words_of_a_key_stand_for_66_bits() {
        let key = [0; 32];
        let (mut inside, mut after) = (key, key);
        inside[8] = 0b0100_0000;
        after[8] = 0b0010_0000;
        assert_ne!(fingerprint(&inside), fingerprint(&key));
        assert_eq!(fingerprint(&after), fingerprint(&key));
    }
}
