//! Patterns for the names of images, such as `IMG_*.jpg` in `/getImages --name IMG_*.jpg`. `*`, `?` and `[…]` have their
//! usual meaning, and the pattern has to match the whole name.

use unicode_normalization::UnicodeNormalization as _;

/// Largest number of characters in a pattern: no name is that long.
pub(crate) const PATTERN_CHARS_MAX: usize = 512;

#[derive(Debug, Clone, PartialEq)]
pub struct Pattern {
    glob: glob::Pattern,
    /// Whether capital and small letters differ. They do if the pattern has a capital letter, as in fd and in ripgrep's
    /// smart case.
    is_case_sensitive: bool,
}

impl Pattern {
    pub fn new(text: &str) -> Result<Self, String> {
        if text.chars().count() > PATTERN_CHARS_MAX {
            return Err(format!("at most {PATTERN_CHARS_MAX} characters are allowed"));
        }
        // The names of images are stored in this normal form.
        let text: String = text.nfc().collect();
        let glob = glob::Pattern::new(&text).map_err(|_| {
            "* stands for any characters, ? for one, [ab] for one of these, [*] for a star itself".to_owned()
        })?;
        Ok(Pattern { glob, is_case_sensitive: text.chars().any(char::is_uppercase) })
    }

    /// Whether the pattern matches the whole name.
    pub fn matches(&self, name: &str) -> bool {
        if self.is_case_sensitive { self.glob.matches(name) } else { self.glob.matches(&name.to_lowercase()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_whole_names_and_capitals_matter_if_it_has_one() {
        let check = |pattern: &str, name: &str, matches: bool| {
            assert_eq!(Pattern::new(pattern).unwrap().matches(name), matches, "{pattern} {name}");
        };
        check("IMG*", "IMG_1.jpg", true);
        check("IMG*", "img_1.jpg", false);
        check("img*", "IMG_1.jpg", true);
        check("img*", "img_1.jpg", true);
        check("sunset", "sunset.jpg", false);
        check("*set*", "sunset.jpg", true);
        check("?.jpg", "a.jpg", true);
        check("?.jpg", "ab.jpg", false);
        check("[ab].jpg", "b.jpg", true);
        check("[!ab].jpg", "b.jpg", false);
        check("über*", "ÜBER.jpg", true);
        check("e\u{301}t*", "\u{e9}t\u{e9}.jpg", true);
        check("*", ".hidden", true);
        check("[*].jpg", "*.jpg", true);
        check("", "a", false);
    }

    #[test]
    fn a_wrong_pattern_is_refused_with_an_explanation() {
        for wrong in ["[", "a***", "***"] {
            assert!(Pattern::new(wrong).unwrap_err().contains("stands for"), "{wrong}");
        }
        let many_stars = |len: usize| "*a".repeat(len / 2);
        assert!(Pattern::new(&many_stars(PATTERN_CHARS_MAX)).is_ok());
        assert!(Pattern::new(&many_stars(PATTERN_CHARS_MAX + 2)).unwrap_err().contains("512"));
        // Even the most expensive pattern is done at once.
        assert!(!Pattern::new(&many_stars(PATTERN_CHARS_MAX)).unwrap().matches(&"a".repeat(255)));
    }
}
