//! *Stacks*: files that belong together, and that people see as one image. A stack's *top* is a photo. Beneath it lie the other
//! files of its *pair* (its RAW, or the film of a Live Photo; `pairs`), and the versions that were made of any of them.
//!
//! No fact states a stack. They follow from the entries, so every member finds the same ones, whichever program added the files.
//! Finding them takes one pass over the album; [`current`] keeps the result until its entries change.
//!
//! Members may choose a version to be shown in the top's place (`shown`). Whoever is named in one of its files is in the
//! photo (`people`). What an edit hides counts in all albums (`boxes`).

pub mod boxes;
mod pairs;
mod parted;
mod people;
mod shown;

use crdt::FactId;
use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use crate::ids::Hex;
use crdt::fact::{Fact, Image};
use crdt::id::{AlbumId, BlobHash, UserId};
use crdt::note::Field;
use crdt::{Album, ImageView};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use self::pairs::PairFinder;
pub use self::pairs::may_be_one_shot;
pub use self::pairs::{is_raw, may_lie_beneath, stem};
use self::parted::Parted;
pub use self::people::PhotoPeople;
pub use self::shown::{ShownVersion, best_covering};
use crate::run::Snapshot;

/// What a file is in its stack.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Part {
    Top,
    Raw,
    Film,
    Version,
}

/// Which files of its stack go with a chosen one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    /// With the top all; with any other file only the versions made of it. So `*.NEF` never means a JPEG.
    Beneath,
    /// As `Beneath`, without versions.
    PairBeneath,
    /// The other files of its pair.
    Pair,
    /// All.
    Whole,
}

/// A file's place in its stack, as replies tell it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StackPlace {
    /// Hash of the top, hex. It is the same for all files of a stack.
    pub top: Hex<BlobHash>,
    pub part: Part,
    /// What the stack has besides its top.
    #[serde(flatten)]
    pub beneath: PartCounts,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shows: Option<ShownVersion>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct PartCounts {
    pub raws: u32,
    pub films: u32,
    pub versions: u32,
}

/// The stacks among some entries. A file that belongs with no other is in none.
#[derive(Debug, Default)]
pub struct Stacks {
    /// Stack after stack. Each file is followed by all that lie beneath it.
    members: Vec<Member>,
    positions: HashMap<BlobHash, usize>,
    entries_beneath: usize,
    parted: Parted,
    /// Kept for [`Stacks::photos_in`].
    file_count: std::sync::OnceLock<usize>,
}

#[derive(Debug)]
struct Member {
    file: BlobHash,
    part: Part,
    /// Position of its stack's top.
    top: usize,
    /// Position after the last file beneath it.
    end: usize,
    /// Counted only for a top.
    beneath: PartCounts,
}

impl Stacks {
    pub fn of(album: &Album) -> Self {
        // Most entries belong with no other. So a first pass finds those that may, and only these are read in full.
        let (mut files, mut stems) = (HashSet::new(), HashSet::new());
        for entry in album.entry_refs() {
            let outline = entry.outline();
            if outline.is_version {
                files.insert(outline.file);
                files.extend(entry.image().and_then(|image| image.version).map(|version| version.source));
            } else if outline.media.is_some_and(|media| pairs::may_lie_beneath(&media)) {
                stems.insert(stem(entry.name()));
            }
        }
        if files.is_empty() && stems.is_empty() {
            return Self::default();
        }

        let may_be_stacked = |entry: &crdt::EntryRef<'_>| {
            files.contains(&entry.file()) || (!stems.is_empty() && stems.contains(&stem(entry.name())))
        };
        Self::of_entries(Some(album), |take| {
            for entry in album.entry_refs().filter(may_be_stacked) {
                let Some(image) = entry.image() else { continue };
                take(&image, entry.added_by(), unmended_date(album, &entry.id(), &image));
            }
        })
    }

    /// The stacks among these entries, which may be removed or purged ones, and the files of those that are no versions.
    pub(crate) fn of_ids(album: &Album, entries: &[FactId]) -> (Self, BTreeSet<BlobHash>) {
        let mut originals = BTreeSet::new();
        let stacks = Self::of_entries(Some(album), |take| {
            for id in entries {
                let Some((image, added_by)) = album.entry_now(id).zip(album.added_by(id)) else { continue };
                originals.extend(image.version.is_none().then_some(image.hash));
                take(&image, added_by, unmended_date(album, id, &image));
            }
        });
        (stacks, originals)
    }

    /// The stacks among these entries of an album, which may be removed ones. Their order does not matter.
    pub fn within(album: &Album, views: impl IntoIterator<Item = impl Borrow<ImageView>>) -> Self {
        Self::of_entries(Some(album), |take| {
            for view in views {
                let ImageView { id, image, added_by, .. } = view.borrow();
                take(image, *added_by, unmended_date(album, id, image));
            }
        })
    }

    /// As [`Stacks::within`], for entries whose dates nobody has mended.
    pub fn among(views: impl IntoIterator<Item = impl Borrow<ImageView>>) -> Self {
        Self::of_entries(None, |take| {
            views.into_iter().for_each(|view| take(&view.borrow().image, view.borrow().added_by, None))
        })
    }

    /// `hand_over` calls its argument with each entry, who first added it, and the camera's date if that was mended. The album
    /// tells which of them guests have sent.
    fn of_entries(
        album: Option<&Album>,
        hand_over: impl FnOnce(&mut dyn FnMut(&Image, UserId, Option<String>)),
    ) -> Self {
        let (mut files, mut pair_finder) = (Vec::new(), PairFinder::default());
        // A file, its part, and the file that it lies beneath.
        let mut links = Vec::new();
        hand_over(&mut |image, added_by, unmended| {
            files.push(image.hash);
            match &image.version {
                Some(version) => links.push((image.hash, Part::Version, version.source)),
                None => pair_finder.add(image, added_by, unmended.as_deref()),
            }
        });
        if !links.is_empty() {
            let present: HashSet<&BlobHash> = files.iter().collect();
            links.retain(|(file, _, source)| file != source && present.contains(source));
        }
        links.extend(pair_finder.finish(album));
        // Several entries may say different things about one file.
        links.sort_unstable();
        links.dedup_by_key(|(file, ..)| *file);
        let mut beneath: BTreeMap<BlobHash, Vec<(BlobHash, Part)>> = BTreeMap::new();
        for (file, part, above) in &links {
            beneath.entry(*above).or_default().push((*file, *part));
        }
        let mut stacks = Self::default();
        // Versions that claim to be made of each other have no top, and so stay single.
        for top in beneath.keys().filter(|top| links.binary_search_by_key(top, |(file, ..)| file).is_err()) {
            stacks.add_stack(*top, &beneath);
        }
        if !links.is_empty() {
            stacks.entries_beneath = files.iter().filter(|file| stacks.is_beneath(file)).count();
        }
        stacks
    }

    /// Does not recurse, since a member may make a chain of versions of any length.
    fn add_stack(&mut self, top_file: BlobHash, beneath: &BTreeMap<BlobHash, Vec<(BlobHash, Part)>>) {
        let (top, mut counts) = (self.members.len(), PartCounts::default());
        let (mut waiting, mut positions_above) = (vec![(top_file, Part::Top, top)], Vec::new());
        while let Some((file, part, above)) = waiting.pop() {
            let position = self.members.len();
            self.members.push(Member { file, part, top, end: position + 1, beneath: PartCounts::default() });
            self.positions.insert(file, position);
            positions_above.push(above);
            waiting.extend(
                beneath.get(&file).into_iter().flatten().map(|(file, part)| (*file, *part, position)),
            );
            counts.raws += u32::from(part == Part::Raw);
            counts.films += u32::from(part == Part::Film);
            counts.versions += u32::from(part == Part::Version);
        }
        for (offset, above) in positions_above.into_iter().enumerate().rev() {
            self.members[above].end = self.members[above].end.max(self.members[top + offset].end);
        }
        self.members[top].beneath = counts;
    }

    fn member(&self, file: &BlobHash) -> Option<&Member> {
        self.positions.get(file).map(|position| &self.members[*position])
    }

    /// The top of the stack in which a file lies, unless it is that top.
    pub fn top_above(&self, file: &BlobHash) -> Option<BlobHash> {
        let member = self.member(file).filter(|member| member.part != Part::Top)?;
        Some(self.members[member.top].file)
    }

    pub fn is_beneath(&self, file: &BlobHash) -> bool {
        self.top_above(file).is_some()
    }

    /// How many entries lie beneath a top.
    pub fn entries_beneath(&self) -> usize {
        self.entries_beneath
    }

    /// How many files lie beneath no other. These must be the stacks of the whole album.
    pub(crate) fn photos_in(&self, album: &Album) -> usize {
        let beneath = self.members.iter().filter(|member| member.part != Part::Top).count();
        self.file_count.get_or_init(|| album.files().count()) - beneath
    }

    /// For each file of a pair, the pair's photo.
    pub fn photo_of_pair(&self, file: &BlobHash) -> Option<BlobHash> {
        let top = &self.members[self.member(file).filter(|member| member.part != Part::Version)?.top];
        (top.beneath.raws + top.beneath.films > 0).then_some(top.file)
    }

    pub fn place(&self, file: &BlobHash) -> Option<StackPlace> {
        let member = self.member(file)?;
        let top = &self.members[member.top];
        Some(StackPlace { top: top.file.into(), part: member.part, beneath: top.beneath, shows: None })
    }

    /// The files that go with the chosen ones, and are not among them.
    pub fn others(&self, chosen: impl IntoIterator<Item = BlobHash>, reach: Reach) -> Vec<BlobHash> {
        let chosen: BTreeSet<usize> =
            chosen.into_iter().filter_map(|file| self.positions.get(&file).copied()).collect();
        let start_of = |position: &usize| match (reach, &self.members[*position]) {
            (Reach::Beneath | Reach::PairBeneath, _) => *position,
            (Reach::Pair, Member { part: Part::Version, .. }) => *position,
            (_, member) => member.top,
        };
        let takes_versions = !matches!(reach, Reach::Pair | Reach::PairBeneath);
        let (mut others, mut done) = (Vec::new(), 0);
        for start in chosen.iter().map(start_of).collect::<BTreeSet<_>>() {
            let end = self.members[start].end;
            let unchosen = (start.max(done)..end).filter(|position| !chosen.contains(position));
            let members = unchosen.map(|position| &self.members[position]);
            others.extend(members.filter(|it| takes_versions || it.part != Part::Version).map(|it| it.file));
            done = done.max(end);
        }
        others
    }

    /// The chosen images, and after them the entries of the files that go with them.
    pub fn extend(&self, album: &Album, mut views: Vec<ImageView>, reach: Reach) -> Vec<ImageView> {
        let others = self.others(views.iter().map(|view| view.image.hash), reach);
        views.extend(others.iter().flat_map(|file| album.images_of_blob(file)));
        views
    }
}

/// The date with which an entry was added, if a member has mended it since.
fn unmended_date(album: &Album, id: &FactId, image: &Image) -> Option<String> {
    album.noted(&image.hash, Field::Taken)?;
    if let Fact::Image(added) = album.fact(id)?.fact { added.taken } else { None }
}

/// The stacks that were found last in each album, with the mark of its entries at that time. Lists over all albums need them all.
#[derive(Default)]
pub(crate) struct LastStacks(Mutex<BTreeMap<AlbumId, (u64, Arc<Stacks>)>>);

impl LastStacks {
    fn get_or(&self, album: &Album, find: impl FnOnce() -> Stacks) -> Arc<Stacks> {
        let mark = album.entries_mark();
        // It is not locked during the search, since the loop may ask too.
        let last = || self.0.lock();
        let known =
            last().get(&album.id()).filter(|(last_mark, _)| *last_mark == mark).map(|it| it.1.clone());
        known.unwrap_or_else(|| {
            let stacks = Arc::new(find());
            last().insert(album.id(), (mark, stacks.clone()));
            stacks
        })
    }
}

/// The stacks of an album as it is now.
pub fn current(node: &Snapshot, album: &Album) -> Arc<Stacks> {
    node.last_stacks.get_or(album, || Stacks::of(album))
}

/// As [`current`], for a caller who has read some of the album's entries, each once. If these are all, they are not read again.
pub fn current_with(node: &Snapshot, album: &Album, views: &[ImageView]) -> Arc<Stacks> {
    match views.len() == album.image_count() {
        true => node.last_stacks.get_or(album, || Stacks::within(album, views)),
        false => current(node, album),
    }
}
