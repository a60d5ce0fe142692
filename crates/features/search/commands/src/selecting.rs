//! Looks up the flags `--match` and `--place`, by which every command can select.

use std::collections::HashSet;
use std::sync::Arc;

use node::feature::BoxFuture;
use node::photos::pool::Pool;
use search_index::camera_facts;
use search_index::index;
use search_index::index::{Coverage, Kind};
use search_index::places;
use search_index::places::Atlas;
use search_index::words;
use search_index::words::{Field, Found};

use commands_core::prelude::*;
use commands_core::selection::all_albums::{Meant, Shelf};
use commands_core::selection::by_words::Matches;
use commands_core::selection::finder::FindsPhotos;
use commands_core::selection::image_choice::view_of_removed;

pub(crate) struct ByIndex;

impl FindsPhotos for ByIndex {
    fn matching<'a>(
        &self,
        node: &'a Handle,
        meant: &'a Meant,
        search: &'a str,
        progress_sender: &'a ProgressSender,
    ) -> BoxFuture<'a, Result<Matches>> {
        Box::pin(find_matches(node, meant, search, progress_sender))
    }

    fn matching_in_trash(&self, trash: &Pool<'_>, search: &str) -> Result<HashSet<BlobHash>> {
        let found = words::search_removed(trash, words::parse(search)?);
        Ok(found.hits.into_iter().map(|hit| hit.file).collect())
    }

    fn taken_at<'a>(
        &self,
        node: &'a Handle,
        meant: &'a Meant,
        place: String,
        progress_sender: &'a ProgressSender,
    ) -> BoxFuture<'a, Result<BTreeSet<BlobHash>>> {
        Box::pin(async move {
            let (atlas, _) = read_atlas(node, meant, progress_sender).await?;
            blocking(move || atlas.files_at(&place)).await
        })
    }

    fn have_positions<'a>(
        &self,
        node: &'a Handle,
        album: AlbumId,
        photos: &'a [ImageEntry],
        progress_sender: &'a ProgressSender,
    ) -> BoxFuture<'a, Vec<bool>> {
        Box::pin(async move {
            let facts = camera_facts::read(node, album, photos, progress_sender).await;
            facts.iter().map(|facts| facts.position.is_some()).collect()
        })
    }
}

/// Brings the index up to date as far as the words need it, and searches by them. Also returns how many cameras and places are
/// known, unless they cannot be stored, as on a full disk. The other words are found all the same.
pub async fn search_words(
    node: &Handle,
    meant: &Meant,
    text: &str,
    progress_sender: &ProgressSender,
) -> Result<(Found, Option<Coverage>)> {
    let query = words::parse(text)?;

    let coverage = index::update_scope(node, &meant.scope, Kind::Camera, progress_sender).await.ok();
    let mut found = words::search(node, meant.scope.clone(), query.clone()).await?;

    // Lenses are read with the cameras, so they are lacking only where an earlier program has read those.
    if words::may_need_lenses(&query, &found) {
        let before = index::of(node).lenses.mark();
        let _ = index::update_scope(node, &meant.scope, Kind::Lens, progress_sender).await;
        if index::of(node).lenses.mark() != before {
            found = words::search(node, meant.scope.clone(), query).await?;
        }
    }
    Ok((found, coverage))
}

async fn find_matches(
    node: &Handle,
    meant: &Meant,
    search: &str,
    progress_sender: &ProgressSender,
) -> Result<Matches> {
    let query = words::parse(search)?;
    let (found, coverage) = search_words(node, meant, search, progress_sender).await?;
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
            names_member: found.hits.iter().any(|hit| hit.matched.iter().any(|field| field == Field::Member)),
            emptied_by: found.explanation.emptied_by.filter(|_| files.is_empty()),
            files,
            excluded: found.unwanted,
            in_vain,
            unread,
            has_lone_dash: query.has_lone_dash(),
        })
    };
    meant.read(node, examine).await
}

/// Where an album's files are, once all positions have been read that can be; and of how many files that is not known.
/// Errors: `partial` if the user stops it, so that no command acts on a part of a place.
pub async fn read_atlas(
    node: &Handle,
    meant: &Meant,
    progress_sender: &ProgressSender,
) -> Result<(Arc<Atlas>, u64)> {
    let coverage = index::update_scope(node, &meant.scope, Kind::Camera, progress_sender).await?;
    if coverage.stopped {
        let hint = "run it again; it goes on where it was";
        return Err(Failure::new(Code::Partial, "stopped while the photos' places were read", hint));
    }
    Ok((places::atlas(node, meant.scope.clone()).await?, coverage.waiting()))
}
