//! Tells whether two flags mean opposite things. Such flags are spelt alike, so clap would suggest the one for the other, and
//! `remove-image --min-rating 1` removes just the photos that `--max-rating 1` was to keep.

/// Words of flags that say from which side, or in which direction. Those on the left are opposed to those on the right.
const SIDES: &[(&[&str], &[&str])] = &[
    (
        &["min", "minimum", "least", "above", "over", "more"],
        &["max", "maximum", "most", "below", "under", "less"],
    ),
    (&["since", "after", "newer", "from"], &["until", "before", "older", "to"]),
    (&["first", "oldest"], &["last", "newest"]),
    (&["in", "on"], &["out", "off"]),
    (&["keep", "add"], &["strip", "remove", "delete", "drop"]),
];

/// Words that negate a flag.
const NEGATIONS: &[&str] = &["no", "not", "non", "without", "except", "exclude", "skip"];

pub(crate) fn are_opposite_flags(typed: &str, known: &str) -> bool {
    let (typed, known) = (words_of(typed), words_of(known));

    // A word may be joined to the next one, as in `--maxrating`.
    let has_any = |words: &[String], side: &[&str]| {
        let fits =
            |word: &String, listed: &str| word == listed || (listed.len() > 2 && word.starts_with(listed));
        words.iter().any(|word| side.iter().any(|listed| fits(word, listed)))
    };
    let are_on_two_sides = SIDES.iter().any(|(one, other)| {
        (has_any(&typed, one) && has_any(&known, other)) || (has_any(&typed, other) && has_any(&known, one))
    });

    are_on_two_sides || is_negated(&typed) != is_negated(&known)
}

fn words_of(flag: &str) -> Vec<String> {
    flag.split(['-', '_']).filter(|word| !word.is_empty()).map(str::to_lowercase).collect()
}

/// Also by a prefix, as in `--untagged` and `--nostacks`.
fn is_negated(words: &[String]) -> bool {
    words
        .iter()
        .any(|word| NEGATIONS.contains(&word.as_str()) || word.starts_with("no") || super::is_negated(word))
}
