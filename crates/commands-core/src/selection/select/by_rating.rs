//! Finds the entries that `--rating` selects.
//!
//! The flag is there to remove poor photos, and people rate only the top of a stack. So the RAW file or the original of a good
//! photo must not count as unrated or poor: a file is selected only if nothing in its stack has more stars than the flag allows.

use std::collections::{HashMap, HashSet};

use crdt::{FactId, ImageView};
use node::stacks::Stacks;

use super::find::sum_ratings;
use super::rating_flag::RatingChoice;
use crate::prelude::*;
use crate::selection::image_choice::view_of_removed;

/// The entries of an album and of its trash that have this rating, each by its file and its id.
pub(super) fn entries_with_rating(
    node: &Snapshot,
    album: &Album,
    choice: RatingChoice,
) -> HashSet<(BlobHash, FactId)> {
    let shown: Vec<ImageView> = album.images().collect();
    let stacks = node::stacks::current_with(node, album, &shown);
    let mut entries = entries_rated(album, &shown, &stacks, choice);

    // `restore` and `purge` also select in the trash, which has stacks of its own.
    let removed: Vec<ImageView> = album.gone().iter().map(view_of_removed).collect();
    let stacks = Stacks::within(album, &removed);
    entries.extend(entries_rated(album, &removed, &stacks, choice));
    entries
}

fn entries_rated(
    album: &Album,
    views: &[ImageView],
    stacks: &Stacks,
    choice: RatingChoice,
) -> HashSet<(BlobHash, FactId)> {
    let top_of = |view: &ImageView| stacks.top_above(&view.image.hash).unwrap_or(view.image.hash);

    let mut best_by_top: HashMap<BlobHash, f64> = HashMap::new();
    for view in views {
        if let Some(stars) = sum_ratings(album, view).mean() {
            let best = best_by_top.entry(top_of(view)).or_default();
            *best = best.max(stars);
        }
    }

    let is_selected = |view: &&ImageView| {
        let best_in_stack = best_by_top.get(&top_of(view));
        match choice {
            RatingChoice::None => best_in_stack.is_none(),
            RatingChoice::Between { lowest, highest } => {
                let has_enough = sum_ratings(album, view).mean().is_some_and(|stars| stars >= lowest);
                has_enough && best_in_stack.is_some_and(|best| *best <= highest)
            }
        }
    };
    views.iter().filter(is_selected).map(|view| (view.image.hash, view.id)).collect()
}
