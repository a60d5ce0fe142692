//! Other forms of a folded word, and where it counts inside a longer one.
//!
//! Nothing tells the language of a query or a caption, so the rules of all languages apply at once. Most of what they make is no
//! word and finds nothing; what they find comes after all other hits.

use super::vocabulary::is_among;

/// Endings, what may stand in their place, and how many letters must be left. With three, "care" would find a car.
const ENDINGS: [(&str, &str, usize); 23] = [
    // English
    ("s| s", "", 3),
    ("ies", "y", 2),
    ("y", "ies", 2),
    ("ves", "f|fe", 2),
    ("f|fe", "ves", 3),
    ("xes", "x", 2),
    ("ses", "s", 2),
    ("ing", "|e", 4),
    // German; its umlauts are folded away
    ("e|n|en|er|ern|es", "", 4),
    // French, Spanish, Portuguese, Italian
    ("ux", "u|l", 2),
    ("al", "aux|ais", 3),
    ("ces", "z", 2),
    ("z", "ces", 2),
    ("oes|aes", "ao", 1),
    ("ao", "oes|aes", 1),
    ("is", "l", 4),
    ("ns", "m", 4),
    ("m", "ns", 4),
    ("i", "o|e", 4),
    // Russian
    ("а|я|ы|и|е|у|ю|ь|ов|ами", "|а|я|ы|и|е|у|ю|ь|ои", 3),
    // Hebrew, Arabic
    ("ים|ות", "|ה", 3),
    ("ات|ة|ه", "|ة|ه", 3),
    // Korean particles
    ("은|는|이|가|을|를|에|에서|의|와|과|들", "", 2),
];
const IRREGULAR: [&str; 8] = [
    "child|children", "man|men", "woman|women", "person|people", "mouse|mice", "goose|geese", "foot|feet",
    "tooth|teeth",
];
/// Articles, prepositions and conjunctions that Arabic and Hebrew write as one word with the next.
const PREFIXES: &str =
    "ال|وال|بال|كال|فال|لل|ولل|وبال|و|ب|ل|ف|ك|وب|ول|ה|ו|ב|ל|מ|כ|ש|וה|וב|ול|ומ|מה|שה|שב|של|כש|ומה";
const LETTERS_AFTER_PREFIX_MIN: usize = 3;

/// Without the word itself. Neither has a space before it.
pub(super) fn other_forms(word: &str) -> Vec<String> {
    let mut forms = vec![word.replace("ae", "a").replace("oe", "o").replace("ue", "u")];
    // That is how Germans type umlauts without the keys, but "does" is not "dos".
    forms.retain(|form| form.len() >= 5);
    for (endings, others, letters_min) in ENDINGS {
        let stems = endings.split('|').filter_map(|ending| word.strip_suffix(ending));
        for stem in stems.filter(|stem| stem.chars().count() >= letters_min && !stem.ends_with(' ')) {
            forms.extend(others.split('|').map(|ending| format!("{stem}{ending}")));
        }
    }
    forms.extend(
        IRREGULAR
            .iter()
            .filter(|both| is_among(word, both))
            .flat_map(|both| both.split('|'))
            .map(str::to_owned),
    );
    let bare = PREFIXES.split('|').filter_map(|prefix| word.strip_prefix(prefix));
    forms.extend(bare.filter(|bare| bare.chars().count() >= LETTERS_AFTER_PREFIX_MIN).map(str::to_owned));
    forms.sort();
    forms.dedup();
    forms.retain(|form| form != word);
    forms
}

/// The plurals that begin with a folded text. [`other_forms`] has the others.
pub(super) fn plurals(folded: &str) -> Vec<String> {
    // With three letters, "car" would be the singular of "care".
    let endings = if folded.trim_start().chars().count() > 3 { "s|es|e|n|en|er" } else { "s|es" };
    let is_word = folded.ends_with(|last: char| last.is_ascii_alphabetic());
    endings.split('|').filter(|_| is_word).map(|ending| format!("{folded}{ending}")).collect()
}

/// Whether a word counts between these letters of a longer one: `geburtstag` in `kindergeburtstag`, but not `each` in `beach`.
pub(super) fn is_part(before: &str, word: &str, after: &str) -> bool {
    let (letters_before, letters) = (before.chars().count(), word.chars().count());
    match word.chars().next() {
        // Hebrew and Arabic.
        Some('\u{590}'..='\u{6ff}') => is_among(before, PREFIXES),
        // Each character of Korean is a syllable.
        Some('\u{ac00}'..='\u{d7a3}') => letters >= 2 || after.is_empty(),
        Some(first) if first.is_alphabetic() => match letters {
            ..=2 => false,
            3 => letters_before >= 5 && after.is_empty(),
            4 | 5 => letters_before >= 3 && is_among(after, "|e|n|s|en|er|es"),
            _ => letters_before >= 3,
        },
        _ => false,
    }
}
