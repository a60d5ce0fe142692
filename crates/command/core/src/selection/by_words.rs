//! The flag `--match`.
//!
//! It searches by words, and never asks the content model, whose guesses depend on what a computer has indexed. Like `--place`, it is
//! looked up before the command runs. An image that is added after that is not selected.

use std::sync::Arc;

use super::select::SelectFlags;
use crate::prelude::*;

/// What `--match` selects.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct MatchChoice {
    pub search: String,
    /// `None` until it is looked up.
    #[serde(skip)]
    pub(crate) found: Option<Arc<Matches>>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Matches {
    /// Those in the album, sorted.
    pub files: Vec<BlobHash>,
    /// What the search excludes, as it was typed but without the negation.
    pub excluded: Vec<String>,
    /// The excluding words that no photo has, not even in the trash.
    pub in_vain: Vec<String>,
    /// Those of `files` whose camera and place are not known on this computer, if an excluding word may name one. Sorted.
    pub unread: Vec<BlobHash>,
    /// If there are no `files`: the words at which the last ones dropped out.
    pub emptied_by: Option<String>,
    pub has_lone_dash: bool,
    /// Whether a word has matched the member who added a file.
    pub names_member: bool,
}

impl MatchChoice {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        find::words::Query::parse(text).map_err(|error| error.to_string())?;
        Ok(MatchChoice { search: text.to_owned(), found: None })
    }

    /// What the search excludes. It is known once the search is looked up.
    pub fn excluded(&self) -> &[String] {
        self.found.as_ref().map_or(&[], |found| &found.excluded)
    }

    /// Leaves out the files that an excluding word may turn out to match, once they are read. This is for a selection that is applied
    /// when nobody can be asked.
    pub fn leave_out_unread(&mut self) {
        if let Some(found) = self.found.as_mut().filter(|found| !found.unread.is_empty()) {
            let Matches { files, unread, .. } = Arc::make_mut(found);
            files.retain(|file| unread.binary_search(file).is_err());
        }
    }
}

impl SelectFlags {
    /// Whether the flags select images by who has added them. They must have been looked up.
    pub fn asks_for_author(&self) -> bool {
        let found = self.matching.as_ref().and_then(|it| it.found.as_ref());
        self.by.is_some() || found.is_some_and(|found| found.names_member)
    }

    /// Why `--match` may select more than was meant, as sentences. The flags must have been looked up.
    pub fn doubts(&self) -> Vec<String> {
        let Some(found) = self.matching.as_ref().and_then(|it| it.found.as_ref()) else {
            return Vec::new();
        };

        let in_vain = |words: &String| {
            format!("no image has \"{}\", so excluding it leaves nothing out", shorten(words, 60))
        };
        let mut doubts: Vec<String> = found.in_vain.iter().map(in_vain).collect();
        if found.has_lone_dash {
            doubts.push("a dash leaves a word out only if it stands directly before it".to_owned());
        }
        if !found.unread.is_empty() {
            let images = human::count(found.unread.len() as u64, "matching file", "matching files");
            doubts.push(format!("this computer does not know the camera and place of {images} yet"));
        }
        doubts
    }
}
