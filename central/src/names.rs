//! Which names new accounts may have. A name may have no invisible characters, and must not read like the name of
//! another account (`registry/naming.rs` checks that, by [`caseless()`]). Letters of different scripts count as different,
//! even if they are drawn alike, as the Latin and the Cyrillic a. Existing accounts keep their names.
//!
//! Nothing that is computed here is stored. Unicode's tables grow, so the central server compares all names anew at each
//! start.

use std::sync::LazyLock;

use caseless::Caseless as _;
use crdt::name::{NameError, user_name};
use regex_syntax::hir::{Class, ClassUnicode, HirKind};
use unicode_normalization::UnicodeNormalization as _;

/// Why a new account cannot have a name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NewNameError {
    /// No account can have this name.
    #[error(transparent)]
    Name(#[from] NameError),
    /// The name has this invisible character, so it would read like another name.
    #[error("the name has the character {}, which does not show", .0.escape_unicode())]
    Unseen(char),
}

/// The name of a new account in normal form. Refuses what [`user_name`] refuses, and invisible characters.
pub fn new_name(text: &str) -> Result<String, NewNameError> {
    let name = user_name(text)?;
    match name.chars().find(|c| is_unseen(*c)) {
        Some(unseen) => Err(NewNameError::Unseen(unseen)),
        None => Ok(name),
    }
}

/// Whether a character is invisible. The invisible ones are Unicode's Default_Ignorable_Code_Point, and the marks of
/// interlinear annotations, which programs do not show either.
pub fn is_unseen(c: char) -> bool {
    !c.is_ascii() && (is_ignorable(c) || matches!(c, '\u{fff9}'..='\u{fffb}'))
}

fn is_ignorable(c: char) -> bool {
    static TABLE: LazyLock<ClassUnicode> = LazyLock::new(|| {
        // The crate `regex-syntax` brings Unicode's tables along.
        let property = regex_syntax::parse(r"\p{Default_Ignorable_Code_Point}");
        match property.map(|hir| hir.into_kind()) {
            Ok(HirKind::Class(Class::Unicode(class))) => class,
            other => unreachable!("the feature unicode-bool has this property: {other:?}"),
        }
    });
    // The ranges are sorted, so only the last one that starts at or before `c` can contain it.
    let ranges = TABLE.ranges();
    let count = ranges.partition_point(|range| range.start() <= c);
    count > 0 && c <= ranges[count - 1].end()
}

/// What a name looks like: without invisible characters, and with one form for the variants of a character, such as wide
/// letters and ligatures (NFKC, Unicode Standard Annex 15). By this, peers find users whose names look the same; letter
/// case stays, as people can see it. The central is stricter with new accounts, and compares their names by [`caseless()`].
pub fn visible_form(name: &str) -> String {
    if name.is_ascii() {
        return name.to_owned();
    }
    // Invisible characters go first, as they would keep a letter from its accent; and again after NFKC, which may bring some.
    name.chars().filter(|c| !is_unseen(*c)).nfkc().filter(|c| !is_unseen(*c)).nfc().collect()
}

/// A key for comparing names. Two names have the same key if they differ only by letter case, normal form or invisible
/// characters. This is the compatibility caseless match of the Unicode Standard, section 3.13 (D146).
pub fn caseless(name: &str) -> String {
    if name.is_ascii() {
        return name.to_ascii_lowercase();
    }
    let visible = name.chars().filter(|c| !is_unseen(*c));
    let folded = visible.nfd().default_case_fold().nfkd().default_case_fold().nfkd();
    folded.filter(|c| !is_unseen(*c)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Invisible characters of each kind: a soft hyphen, joiners, a filler, a variation selector, a tag, an
    /// annotation's mark.
    const UNSEEN: [char; 10] = [
        '\u{ad}', '\u{34f}', '\u{115f}', '\u{200b}', '\u{200d}', '\u{2060}', '\u{fe0f}', '\u{feff}',
        '\u{fff9}', '\u{e0061}',
    ];

    #[test]
    fn new_names_with_invisible_characters_are_refused() {
        for unseen in UNSEEN {
            assert!(is_unseen(unseen));
            let name = format!("al{unseen}ice");
            let refused = new_name(&name).unwrap_err();
            assert_eq!(refused, NewNameError::Unseen(unseen));
            assert!(refused.to_string().contains(&unseen.escape_unicode().to_string()), "{refused}");
            assert_eq!((visible_form(&name), caseless(&name)), ("alice".into(), "alice".into()));
        }
        for fine in ["alice", "zoë", "Ζωή", "写真", "🌅", "नमस्ते", "O'Neill"] {
            assert_eq!(new_name(fine).as_deref(), Ok(fine));
        }
        assert_eq!(new_name("al ice"), Err(NameError::Character(' ').into()));
    }

    #[test]
    fn names_that_differ_in_case_or_normal_form_have_the_same_key() {
        let alike = |a: &str, b: &str| assert_eq!(caseless(a), caseless(b), "{a} {b}");
        alike("Alice", "aLICE");
        alike("ZOË", "zoe\u{308}");
        alike("straße", "STRASSE");
        alike("ΝΊΚΟΣ", "νίκος");
        alike("ａｌｉｃｅ", "alice");
        alike("ﬁona", "Fiona");
        alike("\u{2163}", "iv");
        for (a, b) in [("alice", "alicf"), ("zoe", "zoë"), ("adı", "adi"), ("写真", "写")] {
            assert_ne!(caseless(a), caseless(b));
        }
    }

    #[test]
    fn the_look_of_a_name_keeps_its_letter_case() {
        assert_ne!(visible_form("Alice"), visible_form("alice"));
        assert_eq!(visible_form("ﬁona"), "fiona");
        assert_eq!(visible_form("zoe\u{308}"), "zoë");
    }
}
