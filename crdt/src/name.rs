//! Which names images, albums and users may have (docs/internals/protocol.md §2). Each name has one normal form (NFC, UAX #15),
//! so that equal names are equal bytes. Characters that break a path, a terminal line or the reading direction are
//! refused (Unicode TR #36, "Trojan Source", CVE-2021-42574).

use unicode_normalization::UnicodeNormalization as _;

use crate::fail_if;
use crate::limits::{IMAGE_NAME_BYTES_MAX, NAME_BYTES_MAX};

/// Why a text is no name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    /// Nothing there.
    #[error("the name is empty")]
    Empty,
    /// Longer than the limit once in normal form.
    #[error("the name has {bytes} bytes, at most {limit} are allowed")]
    TooLong {
        /// Its length.
        bytes: usize,
        /// The limit.
        limit: usize,
    },
    /// A character that is not allowed.
    #[error("the name has the character {}, which is not allowed", .0.escape_unicode())]
    Character(char),
    /// A space at one end.
    #[error("the name has a space at one end")]
    Spaces,
    /// `.` or `..`.
    #[error("the name is . or ..")]
    Dots,
}

/// An image's name in normal form.
pub fn image_name(text: &str) -> Result<String, NameError> {
    normal_form(text, IMAGE_NAME_BYTES_MAX)
}

/// An album's name in normal form.
pub fn album_name(text: &str) -> Result<String, NameError> {
    normal_form(text, NAME_BYTES_MAX)
}

/// A user's name in normal form. Besides the rule for albums, it has no white space and none of `@ ~ : ,`, which
/// separate names.
pub fn user_name(text: &str) -> Result<String, NameError> {
    let name = normal_form(text, NAME_BYTES_MAX)?;
    match name.chars().find(|c| c.is_whitespace() || matches!(c, '@' | '~' | ':' | ',')) {
        Some(bad) => Err(NameError::Character(bad)),
        None => Ok(name),
    }
}

/// The rule for all names. `limit` is the greatest length in bytes.
fn normal_form(text: &str, limit: usize) -> Result<String, NameError> {
    // In normal form a character can be 3.5 times shorter, never 4 times. So this text would stay over the limit, and
    // is not worth the work.
    fail_if(text.len() > limit.saturating_mul(4), NameError::TooLong { bytes: text.len(), limit })?;
    // ASCII is its own normal form.
    let name: String = if text.is_ascii() { text.to_owned() } else { text.nfc().collect() };
    fail_if(name.is_empty(), NameError::Empty)?;
    fail_if(name.len() > limit, NameError::TooLong { bytes: name.len(), limit })?;
    if let Some(bad) = name.chars().find(|c| matches!(c, '/' | '\\') || is_invisible(*c)) {
        return Err(NameError::Character(bad));
    }
    fail_if(name.trim() != name, NameError::Spaces)?;
    fail_if(name == "." || name == "..", NameError::Dots)?;
    Ok(name)
}

/// Control characters (C0, DEL, C1), line and paragraph separators, bidirectional formatting characters (UAX #9).
fn is_invisible(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{061c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Makes a text of others safe for a terminal: each character that [`image_name`] refuses because it does not show
/// becomes U+FFFD.
pub fn clean_for_display(text: &str) -> String {
    text.chars().map(|c| if is_invisible(c) { '\u{fffd}' } else { c }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn image_names_have_no_paths_or_control_characters() {
        fn check(text: &str, expect: Result<&str, NameError>) {
            assert_eq!(image_name(text), expect.map(str::to_owned), "{text:?}");
        }
        check("sunset.jpg", Ok("sunset.jpg"));
        check("e\u{301}.png", Ok("\u{e9}.png"));
        check("two words.jpg", Ok("two words.jpg"));
        check("a~b@c:d,e", Ok("a~b@c:d,e"));
        check("", Err(NameError::Empty));
        check("a/b", Err(NameError::Character('/')));
        check("a\\b", Err(NameError::Character('\\')));
        check("a\0b", Err(NameError::Character('\0')));
        check("a\u{1b}[2J", Err(NameError::Character('\u{1b}')));
        check("a\u{85}b", Err(NameError::Character('\u{85}')));
        check("gpj.\u{202e}exe", Err(NameError::Character('\u{202e}')));
        check("a\u{2066}b", Err(NameError::Character('\u{2066}')));
        check("a\u{2028}b", Err(NameError::Character('\u{2028}')));
        check(" a", Err(NameError::Spaces));
        check("a\u{3000}", Err(NameError::Spaces));
        check(".", Err(NameError::Dots));
        check("..", Err(NameError::Dots));
        check("...", Ok("..."));
    }

    #[test]
    fn lengths_at_the_limit_and_one_past() {
        assert!(image_name(&"a".repeat(IMAGE_NAME_BYTES_MAX)).is_ok());
        assert_eq!(
            image_name(&"a".repeat(IMAGE_NAME_BYTES_MAX + 1)),
            Err(NameError::TooLong { bytes: 256, limit: 255 })
        );
        assert!(album_name(&"a".repeat(NAME_BYTES_MAX)).is_ok());
        assert!(album_name(&"a".repeat(NAME_BYTES_MAX + 1)).is_err());
        assert!(user_name(&"a".repeat(NAME_BYTES_MAX)).is_ok());
        assert!(user_name(&"a".repeat(NAME_BYTES_MAX + 1)).is_err());
        // As typed each is 3 bytes; in normal form it is one character of 2 bytes.
        assert!(user_name(&"e\u{301}".repeat(32)).is_ok());
        assert!(image_name(&"a".repeat(10_000_000)).is_err());
    }

    #[test]
    fn user_names_have_no_separators() {
        assert_eq!(user_name("zo\u{eb}").unwrap(), "zo\u{eb}");
        for bad in ["a b", "a@b", "a~b", "a:b", "a,b", "a\tb", "a\u{a0}b"] {
            assert!(user_name(bad).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn shown_text_cannot_move_the_cursor() {
        assert_eq!(clean_for_display("a\u{1b}[2J\u{202e}b\n"), "a\u{fffd}[2J\u{fffd}b\u{fffd}");
        assert_eq!(clean_for_display("schön 🌅"), "schön 🌅");
    }
}
