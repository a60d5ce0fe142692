//! Applies the flags that select images to several albums. A file has the details that it has among all of them, so its tag may be of
//! one album, and its stars of another.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use crdt::ImageView;
use node::photos::stars::MergedRatings;

use super::page::views_of;
use super::{SelectFlags, Sort};
use crate::prelude::*;
use crate::selection::all_albums::{Shelf, Shelved};
use crate::selection::image_choice::ImageChoice;

impl SelectFlags {
    /// The page that the flags ask for, with each file once, and how many files match. With `ranked` only these files count, in
    /// their order unless `--sort` asks for another.
    pub fn find_across(&self, shelf: &Shelf<'_>, ranked: Option<&[BlobHash]>) -> Result<(Vec<Shelved>, u64)> {
        if !self.typed_names.is_empty() {
            let files = files_named(shelf, &self.typed_names)?;
            return Self { typed_names: Vec::new(), ..self.clone() }.find_across(shelf, Some(&files));
        }

        let is_only_cut = self.sort.is_none() && self.per.is_none() && !self.unpaged().narrows();
        if let Some(files) = ranked.filter(|_| is_only_cut) {
            return Ok(self.page_of_ranked(shelf, files));
        }
        let dates = shelf.corrected_dates();
        self.select_across(shelf, ranked, &|unpaged, album| {
            let mut views = match ranked {
                Some(files) => files.iter().flat_map(|file| album.images_of_blob(file)).collect(),
                None => views_of(album, unpaged.accepted_in(shelf.node, album)?),
            };

            // A photo is selected and sorted by its newest date, of which this album may not know.
            if ranked.is_none() && self.taken.is_some() {
                views.retain(|view| !dates.contains_key(&view.image.hash));
                views.extend(dates.keys().flat_map(|file| album.images_of_blob(file)));
                views.sort_by_key(|view| (view.lamport, view.id.seq));
            }
            for view in &mut views {
                if let Some(taken) = dates.get(&view.image.hash) {
                    view.image.taken.clone_from(taken);
                }
            }
            Ok(views)
        })
    }

    /// As `find_across`, among the images that `candidates` gives of each album. They may have been removed.
    pub fn select_across(
        &self,
        shelf: &Shelf<'_>,
        ranked: Option<&[BlobHash]>,
        candidates: &dyn Fn(&Self, &Album) -> Result<Vec<ImageView>>,
    ) -> Result<(Vec<Shelved>, u64)> {
        let needs_stars =
            self.sort == Some(Sort::Rating) || self.min_rating.is_some() || self.rating.is_some();
        let merged_ratings = needs_stars.then(|| Arc::new(MergedRatings::of(shelf)));
        let flags = Self { merged_ratings, ..self.clone() };

        let find = |flags: &Self| {
            shelf.find_in_each(&|album| {
                Ok(flags.select_from(shelf.node, album, candidates(flags, album)?)?.views)
            })
        };

        // One album may know a tag, and another a person. So each but one is looked for by itself.
        let mut unpaged = flags.unpaged();
        let is_about_entry = unpaged.by.is_some() || unpaged.name.is_some() || unpaged.since.is_some();
        let kept_tags = usize::from(!is_about_entry).min(unpaged.tags.len());
        let tags = unpaged
            .tags
            .split_off(kept_tags)
            .into_iter()
            .map(|tag| Self { tags: vec![tag], ..Self::default() });
        let people = std::mem::take(&mut unpaged.people)
            .into_iter()
            .map(|name| Self { people: vec![name], ..Self::default() });

        let mut found = find(&unpaged)?;
        for flags in tags.chain(people) {
            let files: HashSet<BlobHash> = find(&flags)?.iter().map(|(_, view)| view.image.hash).collect();
            found.retain(|(_, view)| files.contains(&view.image.hash));
        }
        // Lamport times of two albums cannot be compared, so age goes by the clocks.
        let ranks: HashMap<&BlobHash, usize> = ranked.into_iter().flatten().zip(0..).collect();
        found.sort_by_cached_key(|(_, view)| (ranks.get(&view.image.hash).copied(), view.image.at));
        let mut seen = HashSet::new();
        let (albums, views): (Vec<_>, Vec<_>) =
            found.into_iter().filter(|(_, view)| seen.insert(view.image.hash)).unzip();
        let order = flags.sort(
            shelf.node,
            &|position| shelf.albums[albums[position]],
            &views,
            (0..views.len()).collect(),
        );
        let order = self.limit_groups(shelf.node, &views, order);
        let total = order.len() as u64;
        let page = self.page_of(order).map(|position| (albums[position], views[position].clone()));
        Ok((page.collect(), total))
    }

    fn unpaged(&self) -> Self {
        Self {
            sort: None,
            reverse: false,
            limit: None,
            per: None,
            offset: 0,
            ignores_arrangement: true,
            ..self.clone()
        }
    }

    /// Reads no entry beyond the page.
    fn page_of_ranked(&self, shelf: &Shelf<'_>, files: &[BlobHash]) -> (Vec<Shelved>, u64) {
        let mut shown = files.to_vec();
        if self.stacks {
            let hits: HashSet<&BlobHash> = files.iter().collect();
            shown.retain(|file| {
                let top = shelf.top_of(*file);
                top == *file || !hits.contains(&top)
            });
        }
        if self.reverse {
            shown.reverse();
        }
        let total = shown.len() as u64;
        (self.page_of(shown).filter_map(|file| shelf.entry_of(&file)).collect(), total)
    }

    /// What `--offset` and `--limit` leave. With `--per`, the groups must have been limited before.
    pub fn page_of<T>(&self, all: Vec<T>) -> impl Iterator<Item = T> + use<T> {
        let limit = self.limit.filter(|_| self.per.is_none());
        all.into_iter().skip(self.offset).take(limit.unwrap_or(usize::MAX))
    }
}

/// The files that these names and patterns mean, each once and in the typed order. Each name may be of another album.
pub fn files_named(shelf: &Shelf<'_>, names: &[String]) -> Result<Vec<BlobHash>> {
    let mut files = Vec::new();
    for name in names {
        let choice = ImageChoice::from_names(vec![name.clone()]);
        let entries = shelf.find_in_each(&|album| choice.find(shelf.node, album))?;
        files.extend(entries.iter().map(|(_, view)| view.image.hash));
    }

    let mut seen: HashSet<BlobHash> = HashSet::new();
    files.retain(|file| seen.insert(*file));
    Ok(files)
}
