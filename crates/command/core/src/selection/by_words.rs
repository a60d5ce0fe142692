//! The search by words, as `search` and the flag `--match` run it.
//!
//! `--match` stops there, and never asks the content model, whose guesses depend on what a computer has indexed. Like `--place`, it is
//! looked up before the command runs. An image that is added after that is not selected.

use std::collections::HashSet;
use std::sync::Arc;

use node::find::index::{self, Coverage, Kind};
use node::find::pool::Pool;
use node::find::words::{self, Field, Found};

use super::all_albums::{Meant, Shelf};
use super::image_choice::view_of_removed;
use super::select::SelectFlags;
use crate::prelude::*;

/// Brings the index up to date as far as the words need it, and searches by them. Also returns how many cameras and places are
/// known, unless they cannot be stored, as on a full disk. The other words are found all the same.
pub async fn search_words(
    node: &Handle,
    meant: &Meant,
    text: &str,
    progress_sender: &ProgressSender,
) -> Result<(Found, Option<Coverage>)> {
    let query = words::parse(text)?;

    let coverage = meant.scope.update_index(node, Kind::Camera, progress_sender).await.ok();
    let mut found = words::search(node, meant.scope.clone(), query.clone()).await?;

    // Lenses are read with the cameras, so they are lacking only where an earlier program has read those.
    if words::may_need_lenses(&query, &found) {
        let before = index::of(node).lenses.mark();
        let _ = meant.scope.update_index(node, Kind::Lens, progress_sender).await;
        if index::of(node).lenses.mark() != before {
            found = words::search(node, meant.scope.clone(), query).await?;
        }
    }
    Ok((found, coverage))
}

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
pub(crate) struct Matches {
    /// Those in the album, sorted.
    pub(crate) files: Vec<BlobHash>,
    /// What the search excludes, as it was typed but without the negation.
    excluded: Vec<String>,
    /// The excluding words that no photo has, not even in the trash.
    in_vain: Vec<String>,
    /// Those of `files` whose camera and place are not known on this computer, if an excluding word may name one. Sorted.
    unread: Vec<BlobHash>,
    has_lone_dash: bool,
    /// Whether a word has matched the member who added a file.
    names_member: bool,
}

impl MatchChoice {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        words::parse(text).map_err(|failure| failure.message)?;
        Ok(MatchChoice { search: text.to_owned(), found: None })
    }

    /// Errors: `partial` if the user stops it, so that no command acts on a part of what matches.
    pub(super) async fn look_up(
        &mut self,
        node: &Handle,
        meant: &Meant,
        progress_sender: &ProgressSender,
    ) -> Result<()> {
        let query = words::parse(&self.search)?;
        let (found, coverage) = search_words(node, meant, &self.search, progress_sender).await?;
        if coverage.is_some_and(|coverage| coverage.stopped) {
            let hint = "run it again; it goes on where it was";
            return Err(Failure::new(Code::Partial, "stopped while the photos' places were read", hint));
        }

        let lacks_cameras = coverage.is_none_or(|coverage| coverage.waiting() > 0);
        let index = index::of(node);
        let examine = move |shelf: &Shelf<'_>| {
            let mut files: Vec<BlobHash> = found.hits.iter().map(|hit| hit.file).collect();
            files.sort_unstable();

            // A word that matches nothing so far may be the place of a photo that is not read yet.
            let mut in_vain = found.unwanted_in_vain();
            let is_from_file = |field| matches!(field, Field::Camera | Field::Place);
            let mut unread = Vec::new();
            if lacks_cameras && (!in_vain.is_empty() || found.left_out_by.iter().any(is_from_file)) {
                let rows = index.cameras.get(&files);
                unread.extend(files.iter().zip(rows).filter(|(_, row)| row.is_none()).map(|(file, _)| *file));
            }

            for album in &shelf.albums {
                if !in_vain.is_empty() {
                    let trash: Vec<_> = album.gone().iter().map(view_of_removed).collect();
                    let pool = Pool::of_removed(shelf.node, album, &trash);
                    let in_trash = words::search_removed(&pool, query.clone());
                    let is_matched = |words: &String| {
                        in_trash.unwanted.contains(words) && !in_trash.explanation.unmatched.contains(words)
                    };
                    in_vain.retain(|words| !is_matched(words));
                }
            }
            Ok(Matches {
                names_member: found
                    .hits
                    .iter()
                    .any(|hit| hit.matched.iter().any(|field| field == Field::Member)),
                files,
                excluded: found.unwanted,
                in_vain,
                unread,
                has_lone_dash: query.has_lone_dash(),
            })
        };
        self.found = Some(Arc::new(meant.read(node, examine).await?));
        Ok(())
    }

    pub(crate) fn files_in_trash(&self, trash: &Pool<'_>) -> Result<HashSet<BlobHash>> {
        let found = words::search_removed(trash, words::parse(&self.search)?);
        Ok(found.hits.into_iter().map(|hit| hit.file).collect())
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
            let images = human::count(found.unread.len() as u64, "matching image", "matching images");
            doubts.push(format!("this computer does not know the camera and place of {images} yet"));
        }
        doubts
    }
}
