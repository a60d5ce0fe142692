//! Whether a command takes a stack (a photo with its RAW, its film and its versions) as one image, or each file by itself; and
//! how replies speak of stacks. `node::stacks` finds them.

use std::sync::Arc;

use crdt::ImageView;
use node::stacks::{self, Part, PartCounts, Reach, Stacks};

use super::SelectFlags;
use crate::prelude::*;
use crate::selection::image_choice::ImageChoice;

#[derive(Debug, Clone, Copy, Default, PartialEq, Args)]
#[command(next_help_heading = "Stacks")]
pub struct StackFlags {
    /// Treat a photo, its RAW file, its Live Photo video and its versions as one image (default, except in lists for scripts)
    #[arg(long)]
    stacks: bool,
    /// Treat each file as a separate image
    #[arg(long, conflicts_with = "stacks")]
    no_stacks: bool,
}

impl StackFlags {
    /// Whether stacks count, if that is `usual` without a flag.
    pub fn or(self, usual: bool) -> bool {
        self.stacks || (usual && !self.no_stacks)
    }

    /// For a command that removes, restores or writes files.
    pub fn are_taken(self) -> bool {
        self.or(true)
    }
}

/// For a command that takes stacks unless it is told not to.
#[derive(Debug, Clone, Copy, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(next_help_heading = "Stacks")]
pub struct NoStacksFlag {
    /// Treat each file separately, without the photo's RAW file, Live Photo video or versions
    #[arg(long)]
    no_stacks: bool,
}

impl NoStacksFlag {
    /// These flags, with stacks counting unless this one is given.
    pub fn apply(self, select: SelectFlags) -> SelectFlags {
        SelectFlags { stacks: !self.no_stacks, ..select }
    }
}

impl SelectFlags {
    /// The album's stacks; none if each file counts by itself.
    pub fn stacks_that_count(&self, node: &Snapshot, album: &Album) -> Arc<Stacks> {
        if self.stacks { stacks::current(node, album) } else { Arc::default() }
    }

    /// The chosen images, and after them what goes with them if stacks count.
    pub fn add_stacked(
        &self,
        node: &Snapshot,
        album: &Album,
        views: Vec<ImageView>,
        reach: Reach,
    ) -> Vec<ImageView> {
        let mut views = self.stacks_that_count(node, album).extend(album, views, self.limit_reach(reach));
        self.fold_twins(album, &mut views);
        views
    }

    /// `--filter` says by itself which versions are meant.
    pub fn limit_reach(&self, reach: Reach) -> Reach {
        match reach {
            Reach::Beneath if self.filter.is_some() => Reach::PairBeneath,
            Reach::Whole if self.filter.is_some() => Reach::Pair,
            reach => reach,
        }
    }

    /// Leaves out the images whose top is among them.
    pub(crate) fn keep_tops(node: &Snapshot, album: &Album, views: &mut Vec<ImageView>) {
        let stacks = stacks::current_with(node, album, views);
        if stacks.entries_beneath() > 0 {
            let files: BTreeSet<BlobHash> = views.iter().map(|view| view.image.hash).collect();
            views.retain(|view| stacks.top_above(&view.image.hash).is_none_or(|top| !files.contains(&top)));
        }
    }
}

impl ImageChoice {
    pub fn with_stacks(mut self, stacks: bool) -> Self {
        self.select.stacks = stacks;
        self
    }

    /// As `find`, with what goes with the images if stacks count.
    pub fn find_stacked(&self, node: &Snapshot, album: &Album, reach: Reach) -> Result<Vec<ImageView>> {
        Ok(self.select.add_stacked(node, album, self.find_chosen(node, album)?, reach))
    }

    /// As `find`. `--limit` and `--offset` count what a list shows; without them no file that matches is left out.
    pub fn find_chosen(&self, node: &Snapshot, album: &Album) -> Result<Vec<ImageView>> {
        let counts_images = self.select.limit.is_some() || self.select.offset > 0;
        self.clone().with_stacks(self.select.stacks && counts_images).find(node, album)
    }
}

/// Makes entries for a list, each with its place in its stack, and with a name that works when it is typed.
pub fn placed_entries(node: &Snapshot, album: &Album, mut views: Vec<ImageView>) -> Vec<ImageEntry> {
    if views.is_empty() {
        return Vec::new();
    }
    let stacks = stacks::current_with(node, album, &views);
    crate::selection::name_suffixes::add_to_namesakes(album, &mut views);
    if stacks.entries_beneath() == 0 {
        return node.image_entries(album, views);
    }
    let places: Vec<_> =
        views.iter().map(|view| stacks.place_in(album, &view.image.hash).map(Box::new)).collect();
    let mut entries = node.image_entries(album, views);
    for (entry, place) in entries.iter_mut().zip(places) {
        entry.stack = place;
        if let Some(top) = stacks.top_above(&entry.hash.0) {
            entry.chapter = album.chapter_of(&top).map(str::to_owned);
        }
    }
    entries
}

/// For a top, what lies beneath it, and what its edit does: `+ RAW, 2 versions, golden, cropped`.
pub fn stack_remark(image: &ImageEntry) -> Option<String> {
    let place = image.stack.as_ref().filter(|place| place.part == Part::Top)?;
    let PartCounts { raws, films, versions } = place.beneath;
    let versions = versions.saturating_sub(u32::from(place.shows.is_some()));
    let parts = [(raws, "RAW", "RAWs"), (films, "video", "videos"), (versions, "1 version", "versions")];
    let texts = parts.into_iter().filter(|(count, ..)| *count > 0).map(|(count, one, many)| match count {
        1 => one.to_owned(),
        _ => human::count(count.into(), one, many),
    });
    let beneath = Some(texts.collect::<Vec<_>>().join(", ")).filter(|text| !text.is_empty());

    let edit = place.shows.as_ref().map(|edit| shorten(&edit.summary, RECIPE_COLUMNS));
    Some(beneath.map(|text| format!("+ {text}")).into_iter().chain(edit).collect::<Vec<_>>().join(", "))
}
