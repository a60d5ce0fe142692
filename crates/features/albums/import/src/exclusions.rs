//! `--exclude`: which files an import leaves out by their names.
//!
//! A pattern is held against the name of a file and of each folder above it, up to where the named paths begin. One with a slash is
//! held against the end of their paths. Capitals never matter, since a file that is left in is shared with all members.

use std::ffi::OsStr;
use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

use terminal::is_typing_error;
use unicode_normalization::UnicodeNormalization as _;
use zip::ZipArchive;

use crate::library::archives_at;
use crate::{FoundPath, find_files};
use node::images::pattern::Pattern;

/// The reason that a report gives for these files.
pub const EXCLUDED: &str = "excluded";

/// A shorter word is near to too many others, so it has to be in a name exactly.
const NEAR_WORD_LETTERS_MIN: usize = 3;

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Exclusions {
    of_names: Vec<Pattern>,
    of_paths: Vec<Pattern>,
    /// The nearest folder above all named paths. Its name and those above it were not searched, so they exclude nothing.
    base: PathBuf,
}

impl Exclusions {
    /// `named` are the absolute paths that the import was given. Fails with a sentence that says how to write a pattern.
    pub fn new(patterns: &[String], named: &[PathBuf]) -> Result<Self, String> {
        let mut exclusions = Exclusions::default();
        for pattern in patterns {
            let pattern = plain_form(pattern);
            let pattern = pattern.trim_start_matches("./").trim_matches('/');
            match pattern.contains('/') {
                true => exclusions.of_paths.push(Pattern::new(&format!("**/{pattern}"))?),
                false => exclusions.of_names.push(Pattern::new(pattern)?),
            }
        }

        let mut above_first = named.first().into_iter().flat_map(|path| path.ancestors().skip(1));
        let base =
            above_first.find(|folder| named.iter().all(|path| path.starts_with(folder) && path != folder));
        exclusions.base = base.map(Path::to_owned).unwrap_or_default();
        Ok(exclusions)
    }

    /// Whether a file or folder is left out.
    pub fn excludes(&self, path: &Path) -> bool {
        let any_matches = |patterns: &[Pattern], text: &Path| {
            patterns.iter().any(|pattern| pattern.matches(&plain_form(&text.to_string_lossy())))
        };
        self.searched_names(path).any(|name| any_matches(&self.of_names, Path::new(name)))
            || path.ancestors().any(|above| any_matches(&self.of_paths, above))
    }

    /// The names in a path that a pattern can exclude.
    fn searched_names<'a>(&self, path: &'a Path) -> std::path::Iter<'a> {
        path.strip_prefix(&self.base).unwrap_or(path).iter()
    }
}

/// A sentence for each pattern that leaves nothing out of these files, folders and archives, but nearly matches a name that stays in.
/// Such a pattern may be mistyped. One that is far from all names is just not needed this time. Blocks.
pub fn exclusion_doubts(patterns: &[String], named: &[PathBuf]) -> Vec<String> {
    // A wrong pattern is for the import to refuse.
    let Ok(all) = Exclusions::new(patterns, named) else { return Vec::new() };
    let read = |pattern| {
        let alone = Exclusions::new(std::slice::from_ref(pattern), named).ok()?;
        Some(UnusedPattern { typed: pattern, alone, near_name: None })
    };
    let mut unused: Vec<UnusedPattern<'_>> = patterns.iter().filter_map(read).collect();

    let mut look_at = |path: &Path| {
        if all.excludes(path) {
            unused.retain(|pattern| !pattern.alone.excludes(path));
            return;
        }
        for pattern in unused.iter_mut().filter(|pattern| pattern.near_name.is_none()) {
            let mut names = all.searched_names(path).map(OsStr::to_string_lossy);
            // Other programs take a list of patterns in one word.
            let meant = || std::iter::once(pattern.typed).chain(pattern.typed.split([',', ';', '|']));
            let near_name = names.find(|name| meant().any(|meant| nearly_matches(meant, name)));
            pattern.near_name = near_name.map(String::from);
        }
    };

    find_files(named, &mut |found| match found {
        FoundPath::File(path) | FoundPath::Unsupported(path, _) | FoundPath::PassedOver(path, _) => {
            look_at(&path)
        }
        FoundPath::SideFile(path) => look_at(&path),
        FoundPath::Failed(failure) => look_at(failure.path.as_ref()),
        FoundPath::OtherFile => {}
    });
    for path in named.iter().flat_map(|path| archives_at(path)) {
        let archive = File::open(&path).ok().and_then(|file| ZipArchive::new(BufReader::new(file)).ok());
        archive
            .iter()
            .flat_map(ZipArchive::file_names)
            .flatten()
            .for_each(|name| look_at(&path.join(&*name)));
    }

    let sentence = |pattern: UnusedPattern<'_>| {
        Some(format!(
            "no photo or folder matches {:?}, so {:?} is not left out",
            pattern.typed, pattern.near_name?
        ))
    };
    unused.into_iter().filter_map(sentence).collect()
}

/// A pattern that has left nothing out so far.
struct UnusedPattern<'a> {
    typed: &'a str,
    alone: Exclusions,
    near_name: Option<String>,
}

/// Whether the name has each word of the pattern's last part, perhaps misspelt or within a longer word.
fn nearly_matches(pattern: &str, name: &str) -> bool {
    let (pattern, name) = (plain_form(pattern), plain_form(name));
    let (pattern, name) = (Path::new(&pattern), Path::new(&name));

    // An extension is compared only with an extension, since `*.mov` does not mean the folder `Movies`.
    let (mut typed, mut found) = (words(pattern.file_name()), words(name.file_name()));
    if let [extension] = words(pattern.extension())[..] {
        if !words(name.extension()).iter().any(|found| is_typing_error(extension, found)) {
            return false;
        }
        (typed, found) = (words(pattern.file_stem()), words(name.file_stem()));
    } else if typed.is_empty() {
        return false;
    }

    let joined = found.concat();
    typed.iter().all(|word| match word.chars().count() {
        ..NEAR_WORD_LETTERS_MIN => found.contains(word),
        _ => joined.contains(word) || found.iter().any(|found| is_typing_error(word, found)),
    })
}

/// The runs of letters and digits in a part of a path.
fn words(part: Option<&OsStr>) -> Vec<&str> {
    let text = part.and_then(OsStr::to_str).unwrap_or_default();
    text.split(|sign: char| !sign.is_alphanumeric()).filter(|word| !word.is_empty()).collect()
}

/// In small letters, with the accents as a keyboard types them, and with the slashes of Unix.
fn plain_form(text: &str) -> String {
    text.to_lowercase().replace(std::path::MAIN_SEPARATOR, "/").nfc().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_excludes_files_and_folders_below_where_the_search_begins() {
        let named = ["/home/ann/card", "/home/ann/more/b.jpg"].map(PathBuf::from);
        for (pattern, path, is_excluded) in [
            ("*.CR2", "/home/ann/card/x/a.cr2", true),
            ("*.cr2", "/home/ann/card/x/a.jpg", false),
            ("private", "/home/ann/card/Private/x/a.jpg", true),
            ("private/", "/home/ann/card/private/a.jpg", true),
            ("private", "/home/ann/card/private.jpg", false),
            ("more", "/home/ann/more/b.jpg", true),
            ("ann", "/home/ann/card/a.jpg", false),
            ("./card/x", "/home/ann/card/x/a.jpg", true),
            ("card/x", "/home/ann/card/xy/a.jpg", false),
            ("/home/ann/card/x", "/home/ann/card/x/a.jpg", true),
            ("\u{e9}t\u{e9}", "/home/ann/card/e\u{301}te\u{301}/a.jpg", true),
        ] {
            let exclusions = Exclusions::new(&[pattern.to_owned()], &named).unwrap();
            assert_eq!(exclusions.excludes(Path::new(path)), is_excluded, "{pattern} {path}");
        }
        assert!(Exclusions::new(&["[".to_owned()], &named).is_err());
    }

    #[test]
    fn a_pattern_nearly_matches_a_name_that_it_may_have_meant() {
        for (pattern, name) in [
            ("privat", "Private"),
            ("priavte/", "private"),
            ("private", "My private photos"),
            ("private", "private.jpg"),
            ("/home/ann/crad/private", "private"),
            ("CR3", "a.CR3"),
            (".CR3", "a.CR3"),
            ("*.jpeg", "a.JPG"),
            ("Screenshot*", "Screen Shot 2019-01-02.png"),
            ("Screnshot*.png", "Screenshot_1.png"),
            ("IMG_042.jpg", "IMG_0042.jpg"),
        ] {
            assert!(nearly_matches(pattern, name), "{pattern} {name}");
        }
    }

    #[test]
    fn usual_patterns_are_far_from_usual_names() {
        let patterns =
            ["*.CR3", "*.mov", "*.png", "*.NEF", "Screenshot*", "IMG_E*", "* (1).jpg", "._*", "private"];
        let names =
            ["DCIM", "100CANON", "IMG_0001.JPG", "IMG_0002.CR2", "Movies", "nefertiti.jpg", "clip.mp4"];
        for pattern in patterns {
            for name in names {
                assert!(!nearly_matches(pattern, name), "{pattern} {name}");
            }
        }
    }
}
