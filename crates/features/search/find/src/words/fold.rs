//! *Folding* makes texts equal that people take for the same: it drops letter case, accents, width and punctuation.

use caseless::Caseless as _;
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// The words of a text, folded, each with a space before it: `Café_No5.jpg` is ` cafe no 5 jpg`. So a folded query is found in a
/// folded text just where words begin. In scripts that have no spaces each character counts as a word, and so does an emoji.
pub fn fold(text: &str) -> String {
    let mut folded = String::with_capacity(text.len() + 1);
    fold_into(text, &mut folded);
    folded
}

/// Most words are ASCII even in texts that are not, and these are folded many times quicker.
pub(super) fn fold_into(text: &str, folded: &mut String) {
    match text.is_ascii() {
        true => fold_ascii(text, folded),
        false => text.split(' ').for_each(|piece| match piece.is_ascii() {
            true => fold_ascii(piece, folded),
            false => fold_piece(piece, folded),
        }),
    }
}

fn fold_ascii(text: &str, folded: &mut String) {
    let mut last = Kind::Gap;
    for byte in text.bytes().map(|byte| byte.to_ascii_lowercase()) {
        let kind = match byte {
            b'a'..=b'z' => Kind::Letter,
            b'0'..=b'9' => Kind::Digit,
            _ => Kind::Gap,
        };
        if kind != Kind::Gap {
            if kind != last {
                folded.push(' ');
            }
            // The mask tells the compiler that this is a single byte.
            folded.push(char::from(byte & 0x7f));
        }
        last = kind;
    }
}

fn fold_piece(text: &str, folded: &mut String) {
    let mut last = Kind::Gap;
    let push = |character: char| {
        let kind = Kind::of(character, last);
        if kind != Kind::Gap {
            if kind != last || kind == Kind::Word {
                folded.push(' ');
            }
            match plain_letters(character) {
                Some(letters) => folded.push_str(letters),
                None => folded.push(character),
            }
        }
        last = kind;
    };
    text.nfkd().default_case_fold().nfkd().filter(|character| !is_dropped(*character)).nfc().for_each(push);
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Gap,
    Letter,
    Digit,
    /// A word by itself.
    Word,
}

impl Kind {
    fn of(character: char, last: Kind) -> Kind {
        match character {
            'a'..='z' => Kind::Letter,
            '0'..='9' => Kind::Digit,
            '\0'..='\x7f' | '・' => Kind::Gap,
            // Thai and Lao, Tibetan and Burmese, Khmer, kana, Han.
            '\u{e00}'..='\u{109f}'
            | '\u{1780}'..='\u{17ff}'
            | '\u{3040}'..='\u{30ff}'
            | '\u{3400}'..='\u{9fff}' => Kind::Word,
            // Symbols and emoji, rare Han.
            '\u{2600}'..='\u{27bf}'
            | '\u{2b00}'..='\u{2bff}'
            | '\u{1f000}'..='\u{1faff}'
            | '\u{20000}'..='\u{3ffff}' => Kind::Word,
            _ if character.is_numeric() => Kind::Digit,
            _ if character.is_alphabetic() || last == Kind::Letter && is_combining_mark(character) => {
                Kind::Letter
            }
            _ => Kind::Gap,
        }
    }
}

/// Marks that people leave out when they type. Other marks, such as the vowels of Indian scripts, make another word.
fn is_dropped(character: char) -> bool {
    match character {
        // Accents; letters that stand for a glottal stop, as in Hawaiʻi; the stroke that stretches Arabic words.
        '\u{300}'..='\u{36f}' | '\u{2b9}'..='\u{2bf}' | '\u{640}' => true,
        // The vowel points of Hebrew and Arabic.
        '\u{591}'..='\u{6ff}' => is_combining_mark(character),
        // The soft hyphen, joiners, selectors of variants, skin tones.
        '\u{ad}' | '\u{200c}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}' | '\u{1f3fb}'..='\u{1f3ff}' => true,
        _ => false,
    }
}

/// What people type for letters that Unicode does not take apart.
fn plain_letters(letter: char) -> Option<&'static str> {
    Some(match letter {
        'æ' => "ae",
        'ð' | 'đ' => "d",
        'ħ' => "h",
        'ı' => "i",
        'ł' => "l",
        'ø' => "o",
        'œ' => "oe",
        'þ' => "th",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn case_accents_and_width_do_not_matter() {
        for (one, other) in [
            ("CAFÉ", "cafe"),
            ("Cafe\u{301}", "café"),
            ("Straße", "STRASSE"),
            ("ＲＯＭＥ２０１９", "rome 2019"),
            ("Łódź Tromsø Œuvre", "lodz tromso oeuvre"),
            ("İSTANBUL Diyarbakır", "istanbul diyarbakir"),
            ("ΟΔΌΣ", "οδος"),
            ("Ёлка", "елка"),
            ("ｶﾞｲﾄﾞ", "ガイド"),
            ("مُحَمَّد", "محمد"),
            ("שָׁלוֹם", "שלום"),
            ("Hawaiʻi", "hawaii"),
            ("❤️👍🏽", "❤ 👍"),
        ] {
            assert_eq!(fold(one), fold(other), "{one}");
        }
        for (one, other) in [("ガ", "カ"), ("कुल", "कल"), ("바다", "받")] {
            assert!(!fold(one).contains(&fold(other)), "{one}");
        }
    }

    #[test]
    fn ascii_is_folded_as_any_text() {
        let text =
            String::from_iter((0..128_u8).flat_map(|byte| [byte, b'A', byte, b'1', byte]).map(char::from));
        let mut folded = String::new();
        fold_piece(&text, &mut folded);
        assert_eq!(fold(&text), folded);
    }

    #[test]
    fn texts_are_split_into_words() {
        for (text, words) in [
            ("IMG_2041.JPG", " img 2041 jpg"),
            ("DSC0042", " dsc 0042"),
            ("beach-day, Anna’s", " beach day anna s"),
            ("東京の夜2019", " 東 京 の 夜 2019"),
            ("नमस्ते दुनिया", " नमस्ते दुनिया"),
            ("dog🐶", " dog 🐶"),
            (" \n?! — \u{1b}", ""),
        ] {
            assert_eq!(fold(text), words);
        }
    }
}
