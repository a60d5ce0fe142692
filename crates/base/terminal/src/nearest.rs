//! Finds the known name that is nearest to a misspelt one, for hints such as "did you mean …?".

use std::cmp::Reverse;

use messages::{Cause, Hint};

/// Fewest characters that count as the beginning of a name.
const BEGINNING_MIN: usize = 3;
/// Fewest letters of a word in which one may be replaced. In a shorter word that usually gives another word.
const ONE_REPLACED_LETTERS_MIN: usize = 5;
/// Fewest letters of a word that may have two errors.
const TWO_ERRORS_LETTERS_MIN: usize = 8;

/// Whether `typed` looks like `word` with a slip of the fingers. This is stricter than [`nearest`].
pub fn is_typing_error(typed: &str, word: &str) -> bool {
    let letter_count = typed.chars().count();

    match strsim::damerau_levenshtein(typed, word) {
        0 => true,
        1 if letter_count >= ONE_REPLACED_LETTERS_MIN => true,
        // A short word may have a letter too few or too many, or two letters swapped.
        1 => strsim::hamming(typed, word) != Ok(1) && letter_count > 1,
        2 => letter_count >= TWO_ERRORS_LETTERS_MIN,
        _ => false,
    }
}

/// The known name that is nearest to what was typed, if one is near. A name that begins with it wins over all others: a
/// word that was not typed to its end is more likely than one with a few wrong letters.
pub fn nearest<'a>(typed: &str, known: &'a [String]) -> Option<&'a str> {
    let typed = typed.to_lowercase();
    let candidates = known.iter().filter_map(|name| Some((rank(&typed, name)?, name)));
    candidates.min_by_key(|(rank, _)| *rank).map(|(_, name)| name.as_str())
}

/// How well a name fits what was typed. The least rank is the best; each field decides only where those before it are equal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// `false` if the name begins with what was typed.
    is_misspelt: bool,
    /// How many letters must be inserted, removed, replaced or swapped.
    distance: usize,
    common_beginning: Reverse<usize>,
    name_bytes: usize,
}

/// `None` if the name is not near. `typed` is in lower case.
fn rank(typed: &str, name: &str) -> Option<Rank> {
    let lowercase_name = name.to_lowercase();
    let is_completion = typed.chars().count() >= BEGINNING_MIN && lowercase_name.starts_with(typed);
    let distance = strsim::damerau_levenshtein(typed, &lowercase_name);
    // At most one letter in four may be wrong, and one more.
    let is_near = is_completion || distance <= 1 + lowercase_name.chars().count() / 4;
    is_near.then_some(Rank {
        is_misspelt: !is_completion,
        distance,
        common_beginning: Reverse(common_prefix_len(typed, &lowercase_name)),
        name_bytes: name.len(),
    })
}

/// Number of characters at the beginning that both have in common.
fn common_prefix_len(a: &str, b: &str) -> usize {
    a.chars().zip(b.chars()).take_while(|(a, b)| a == b).count()
}

/// A hint with the nearest known name, or `otherwise` if none is near.
pub fn did_you_mean(typed: &str, known: &[String], otherwise: &str) -> Hint {
    let Some(near) = nearest(typed, known) else { return otherwise.into() };

    let cause = Cause::Misspelt { typed: typed.to_owned(), meant: near.to_owned() };
    Hint { text: format!("did you mean {near}?"), cause: Some(cause) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_two_equally_near_names_the_one_with_the_same_beginning_wins() {
        assert_eq!(nearest("jay", &["day", "joy"].map(String::from)), Some("joy"));
    }

    /// Each of these letters has three bytes.
    #[test]
    fn a_name_without_a_common_letter_is_not_near() {
        assert_eq!(nearest("abcd", &["写真写真".to_owned()]), None);
    }

    #[test]
    fn a_name_that_begins_with_the_typed_text_wins() {
        let known = ["save", "rate-image", "trash", "remove-image", "Sunset.jpg"].map(String::from);
        let check = |typed: &str, near: Option<&str>| assert_eq!(nearest(typed, &known), near, "{typed}");
        check("rate", Some("rate-image"));
        check("sve", Some("save"));
        check("sun", Some("Sunset.jpg"));
        check("RATE-IMG", Some("rate-image"));
        check("trish", Some("trash"));
        check("ra", None);
        check("xyzzy", None);
    }
}
