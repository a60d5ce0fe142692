//! The everyday lists, made without a view of each image: by age or by name, narrowed by name, date, tags or people. They equal
//! what [`SelectFlags::select_from`] gives for all images.

use std::cell::LazyCell;
use std::cmp::Ordering;
use std::collections::HashSet;

use crdt::{EntryRef, ShownNames};
use node::stacks::{PhotoPeople, Stacks};

use super::find::SelectedImages;
use super::{SelectFlags, Sort};
use crate::prelude::*;

/// Up to this many images, it is quicker to look for the namesakes of each than for all of the album.
const SHORT_PAGE: usize = 1000;

impl SelectFlags {
    /// `None` if these flags ask for more.
    pub(super) fn quick_page(
        &self,
        node: &Snapshot,
        album: &Album,
        stacks: &Stacks,
    ) -> Result<Option<SelectedImages>> {
        let Self {
            reverse, limit, offset, stacks: folds_stacks, twins, taken, tags, people, name, sort, ..
        } = self.clone();
        let sort = sort.filter(|sort| *sort == Sort::Name);
        let known = Self {
            reverse,
            limit,
            offset,
            stacks: folds_stacks,
            twins,
            taken,
            tags,
            people,
            name,
            sort,
            ..Self::default()
        };
        let (hidden, pattern) = (self.hidden_twins(album), self.pattern()?);
        let names = LazyCell::new(|| ShownNames::of(album));
        // Such a flag may select a later twin without the first.
        let parts_twins = |twin: &crdt::ImageView| {
            self.taken.is_some()
                || pattern.as_ref().is_some_and(|it| it.matches(&twin.name) && !it.matches(&twin.image.name))
        };
        if *self != known || hidden.views().any(parts_twins) {
            return Ok(None);
        }
        let has_name = |entry: EntryRef<'_>| {
            pattern.as_ref().is_none_or(|it| {
                it.matches(entry.name()) || names.with_digits(entry).is_some_and(|name| it.matches(name))
            })
        };
        let mut rest = known;
        let mut entries = match rest.tags.pop() {
            Some(wanted) => album.entries_tagged(&|tag| crdt::note::is_same_tag(tag, &wanted)),
            None => album.entry_refs().collect(),
        };
        if let Some(files) = self.files_with_people(album, || PhotoPeople::of(node, album)) {
            entries.retain(|entry| files.contains(&entry.file()));
        }
        entries.retain(|it| !hidden.hides(*it) && rest.fits_date_and_tags(album, *it) && has_name(*it));
        if stacks.entries_beneath() > 0 {
            let is_narrowed = pattern.is_some() || self.asks_date_or_tags();
            let files: Option<HashSet<BlobHash>> =
                is_narrowed.then(|| entries.iter().map(|it| it.file()).collect());
            let is_selected = |top| files.as_ref().is_none_or(|files| files.contains(&top));
            entries.retain(|entry| !stacks.top_above(&entry.file()).is_some_and(is_selected));
        }
        let (total, end) = (entries.len() as u64, offset.saturating_add(limit.unwrap_or(usize::MAX)));
        if sort.is_some() {
            entries = first_by_name(&entries, &names, reverse, end);
        } else if reverse {
            entries.reverse();
        }
        let page = entries.into_iter().take(end).skip(offset);
        let is_short = page.len() <= SHORT_PAGE;
        let views =
            page.filter_map(|entry| if is_short { entry.view() } else { names.view(entry) }).collect();
        Ok(Some(SelectedImages { views, total, offset: offset as u64 }))
    }

    pub(super) fn fits_date_and_tags(&self, album: &Album, entry: EntryRef<'_>) -> bool {
        let taken = self.taken.as_ref().and_then(|_| entry.outline().taken);
        !self.asks_date_or_tags() || self.has_date_and_tags(album, &entry.file(), taken.as_deref())
    }
}

/// At least the first `count` of these entries, which come by age, in the order of [`Sort::Name`].
fn first_by_name<'a>(
    entries: &[EntryRef<'a>],
    names: &ShownNames,
    reverse: bool,
    count: usize,
) -> Vec<EntryRef<'a>> {
    let compare = |(name, age): &(&str, usize), (other, other_age): &(&str, usize)| {
        let order = compare_lowercase(name, other).then_with(|| name.cmp(other));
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

fn compare_lowercase(one: &str, other: &str) -> Ordering {
    if !(one.is_ascii() && other.is_ascii()) {
        return one.to_lowercase().cmp(&other.to_lowercase());
    }
    one.bytes().map(|byte| byte.to_ascii_lowercase()).cmp(other.bytes().map(|byte| byte.to_ascii_lowercase()))
}
