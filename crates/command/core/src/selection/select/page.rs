//! The everyday lists, made without a view of each image: by age, by rank or by name. They equal what [`SelectFlags::select_from`]
//! gives for the same images.

use std::collections::HashSet;

use crdt::{EntryRef, ImageView, ShownNames};
use terminal::order::compare_names;

use super::SelectFlags;
use super::find::SelectedImages;
use crate::prelude::*;
use crate::selection::twins::LaterTwins;

/// Up to this many images, it is quicker to look for the namesakes of each than for all of the album.
pub(crate) const SHORT_PAGE: usize = 1000;

impl SelectFlags {
    /// The page of these accepted entries, in their order or by name. With each twin in `hidden`, its first twin is accepted too.
    pub(super) fn quick_page(
        &self,
        node: &Snapshot,
        album: &Album,
        mut entries: Vec<EntryRef<'_>>,
        hidden: &LaterTwins,
    ) -> SelectedImages {
        let is_whole_album = entries.len() == album.image_count();
        if hidden.count() > 0 {
            entries.retain(|entry| !hidden.hides(*entry));
        }

        let stacks = self.stacks_that_count(node, album);
        if stacks.entries_beneath() > 0 {
            let files: Option<HashSet<BlobHash>> =
                (!is_whole_album).then(|| entries.iter().map(|entry| entry.file()).collect());
            let is_selected = |top| files.as_ref().is_none_or(|files| files.contains(&top));
            entries.retain(|entry| !stacks.top_above(&entry.file()).is_some_and(is_selected));
        }

        let total = entries.len() as u64;
        if self.sort.is_some() {
            let end = self.offset.saturating_add(self.limit.unwrap_or(usize::MAX));
            entries = first_by_name(&entries, &ShownNames::of(album), self.reverse, end);
        } else if self.reverse {
            entries.reverse();
        }
        let views = views_of(album, self.page_of(entries).collect());
        SelectedImages { views, total, offset: self.offset as u64 }
    }
}

pub(super) fn views_of(album: &Album, entries: Vec<EntryRef<'_>>) -> Vec<ImageView> {
    if entries.len() <= SHORT_PAGE {
        return entries.into_iter().filter_map(EntryRef::view).collect();
    }
    let names = ShownNames::of(album);
    entries.into_iter().filter_map(|entry| names.view(entry)).collect()
}

/// At least the first `count` of these entries, which come by age, in the order of [`Sort::Name`].
fn first_by_name<'a>(
    entries: &[EntryRef<'a>],
    names: &ShownNames,
    reverse: bool,
    count: usize,
) -> Vec<EntryRef<'a>> {
    let compare = |(name, age): &(&str, usize), (other, other_age): &(&str, usize)| {
        let order = compare_names(name, other);
        if reverse { order.reverse() } else { order }.then(age.cmp(other_age))
    };
    // Whenever enough have gathered, the worse ones go. Most later entries then lose against `bound` at once.
    let (mut best, mut bound) = (Vec::new(), None);
    for named in entries.iter().map(|entry| names.name(*entry)).zip(0..) {
        if bound.is_none_or(|bound| compare(&named, &bound).is_lt()) {
            best.push(named);
        }
        if best.len() / 4 > count {
            bound = Some(*best.select_nth_unstable_by(count, compare).1);
            best.truncate(count);
        }
    }
    best.sort_unstable_by(compare);
    best.into_iter().map(|(_, age)| entries[age]).collect()
}
