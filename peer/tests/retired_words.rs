//! The words that neither the help nor a message may use. Both test programs include this file.

/// Words that the manual does not use, each with what to write instead.
const RETIRED_WORDS: [(&str, &str); 17] = [
    ("machine", "computer"),
    ("machines", "computers"),
    ("film", "video"),
    ("films", "videos"),
    ("room", "disk space"),
    ("stick", "USB drive"),
    ("for good", "permanently"),
    ("by itself", "automatically"),
    ("by themselves", "automatically"),
    ("anew", "again"),
    ("overruled", "lost a conflict"),
    ("call back", "cancel"),
    ("let out", "approve"),
    ("mended", "corrected"),
    ("so already", "unchanged"),
    ("made apart", "concurrent"),
    ("shut out", "removed, or revoked"),
];

/// The words of a text in lower case, each with one space on either side. A flag such as `--overruled` stays one word.
fn spaced_words(text: &str) -> String {
    let words: Vec<&str> =
        text.split(|c: char| !c.is_alphanumeric() && c != '-').filter(|word| !word.is_empty()).collect();
    format!(" {} ", words.join(" ").to_lowercase())
}

/// What to write instead, for each retired word in a text.
pub(crate) fn corrections(text: &str) -> Vec<String> {
    let words = spaced_words(text);

    let found = RETIRED_WORDS.iter().filter(|(retired, _)| words.contains(&format!(" {retired} ")));
    found.map(|(retired, replacement)| format!("write '{replacement}' for '{retired}'")).collect()
}
