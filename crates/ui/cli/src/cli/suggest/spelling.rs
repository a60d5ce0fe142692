//! Finds the command that a word is a typing error for. `terminal::nearest` is too generous for the names of commands: they are so
//! many and so short that it would take `edit` for `quit`, and `who` for `why`.

use terminal::is_typing_error;

/// Beginnings that turn a word into its opposite.
const NEGATIONS: [&str; 3] = ["un", "de", "dis"];

/// Fewest letters that count as the beginning of a name.
const BEGINNING_LETTERS_MIN: usize = 3;

pub(super) fn is_negated(word: &str) -> bool {
    word.starts_with("un") || word.starts_with("dis")
}

/// The known word that `typed` is the beginning of or a typing error for, unless it means the opposite.
pub(super) fn nearest_of_same_sense(typed: &str, known: &[String]) -> Option<String> {
    let is_near = |name: &&String| {
        let is_beginning = typed.len() >= BEGINNING_LETTERS_MIN && name.starts_with(typed);
        is_beginning || is_typing_error(typed, name)
    };
    let has_same_sense = |name: &&String| {
        // With a letter swapped or left out, as in `udno` or `dvices`, the first letter is still there.
        let lost_negation = name.starts_with("un") && !typed.chars().take(2).any(|letter| letter == 'u');
        !lost_negation
            && NEGATIONS.iter().all(|prefix| !typed.starts_with(prefix) || name.starts_with(prefix))
    };

    let candidates: Vec<String> = known.iter().filter(is_near).filter(has_same_sense).cloned().collect();
    terminal::nearest(typed, &candidates).map(str::to_owned)
}
