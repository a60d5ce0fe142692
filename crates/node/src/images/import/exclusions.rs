//! `--exclude`: which files an import leaves out by their names.
//!
//! A pattern is held against the name of a file and of each folder above it, up to where the named paths begin. One with a slash is
//! held against the end of their paths. Capitals never matter, since a file that is left in is shared with all members.

use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

use unicode_normalization::UnicodeNormalization as _;
use zip::ZipArchive;

use super::{FoundPath, find_files};
use crate::images::library::archives_at;
use crate::images::pattern::Pattern;

/// The reason that a report gives for these files.
pub const EXCLUDED: &str = "excluded";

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
        let mut names = path.strip_prefix(&self.base).unwrap_or(path).iter();
        names.any(|name| any_matches(&self.of_names, Path::new(name)))
            || path.ancestors().any(|above| any_matches(&self.of_paths, above))
    }
}

/// A sentence for each pattern that leaves nothing out of these files, folders and archives, since it may be mistyped. Blocks.
pub fn exclusion_doubts(patterns: &[String], named: &[PathBuf]) -> Vec<String> {
    // A wrong pattern is for the import to refuse.
    let read = |pattern: &String| {
        Some((pattern.clone(), Exclusions::new(std::slice::from_ref(pattern), named).ok()?))
    };
    let mut in_vain: Vec<(String, Exclusions)> = patterns.iter().filter_map(read).collect();
    if in_vain.is_empty() {
        return Vec::new();
    }
    let mut look_at = |path: &Path| in_vain.retain(|(_, exclusions)| !exclusions.excludes(path));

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

    let sentence =
        |(pattern, _)| format!("no photo or folder matches {pattern:?}, so excluding it leaves nothing out");
    in_vain.into_iter().map(sentence).collect()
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
}
