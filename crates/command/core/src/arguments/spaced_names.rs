//! Notices a name with spaces that was typed without quotes, before a command takes one of its words for another name.
//!
//! `/addImage Photos 2024` must not add the folder `Photos` if there is a folder `Photos 2024`. The command only refuses such a
//! line. The door then gives the line to `resolver`, which finds out what was meant.

use messages::{Code, Failure};

/// Most words that are tried as one name.
pub const NAME_WORDS_MAX: usize = 16;

/// The texts of two or more words with which these words begin, the shortest first.
pub(crate) fn joined_beginnings(words: &[String]) -> impl Iterator<Item = String> {
    (2..=words.len().min(NAME_WORDS_MAX)).map(|count| words[..count].join(" "))
}

/// Finds neighbouring words that together are a name, although at least one of them names nothing by itself.
pub(crate) fn find_spaced_name(words: &[String], is_name: impl Fn(&str) -> bool) -> Option<String> {
    let names_something: Vec<bool> = words.iter().map(|word| is_name(word)).collect();

    for start in 0..words.len() {
        for end in start + 2..=words.len().min(start + NAME_WORDS_MAX) {
            if !names_something[start..end].contains(&false) {
                continue;
            }

            let joined = words[start..end].join(" ");
            if is_name(&joined) {
                return Some(joined);
            }
        }
    }
    None
}

/// The failure for a line in which this name stands without quotes.
pub(crate) fn spaced_name_failure(name: &str) -> Failure {
    let message = format!("{name:?} may be meant as one name, so nothing was done");
    Failure::new(Code::NotFound, message, "put the name in quotes, and check the other words")
}

/// The file extension with which a word ends, without its dot. The digits of a time such as `18.03.22` are none.
pub fn file_extension(word: &str) -> Option<&str> {
    let (_, extension) = word.rsplit_once('.')?;

    let is_extension = (2..=5).contains(&extension.len())
        && extension.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && extension.bytes().any(|byte| byte.is_ascii_alphabetic());
    is_extension.then_some(extension)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_that_each_name_something_are_not_joined() {
        let found = |line: &str| {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            find_spaced_name(&words, |text| ["a", "b", "a b", "a c"].contains(&text))
        };

        assert_eq!(found("a b"), None);
        assert_eq!(found("a b missing"), None);
        assert_eq!(found("b a c").as_deref(), Some("a c"));
    }

    #[test]
    fn a_name_may_have_as_many_words_as_the_limit() {
        for (count, is_found) in [(NAME_WORDS_MAX, true), (NAME_WORDS_MAX + 1, false)] {
            let words = vec!["word".to_owned(); count];
            let name = words.join(" ");
            assert_eq!(find_spaced_name(&words, |text| text == name).is_some(), is_found);
        }
    }
}
