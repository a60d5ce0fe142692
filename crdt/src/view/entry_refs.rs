//! Passes over all entries of an album that read only what they need of each, and allocate nothing for it. An [`ImageView`] takes
//! several allocations, and a search for its namesakes.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::ImageView;
use super::passes::read_ahead;
use crate::album::{Album, FactId};
use crate::fact::{Image, Preview};
use crate::graph::FactPosition;
use crate::id::{BlobHash, UserId};
use crate::index::{key_prefix, mix};
use crate::note::Field;
use crate::note::table::note_keys;

/// Stands for a live entry.
#[derive(Clone, Copy)]
pub struct EntryRef<'a> {
    album: &'a Album,
    entry: FactPosition,
}

/// What totals and transfers need of an [`Image`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outline<'a> {
    /// Its file.
    pub file: BlobHash,
    /// In bytes.
    pub size: u64,
    /// When it was added, ms since 1970.
    pub at: u64,
    /// Its media type; `None` if it was added without a file.
    pub media: Option<Cow<'a, str>>,
    /// When it was taken.
    pub taken: Option<Cow<'a, str>>,
    /// Its preview.
    pub preview: Option<Preview>,
    /// Whether it was made of another image.
    pub is_version: bool,
}

impl From<Image> for Outline<'_> {
    fn from(Image { hash, size, at, shape, taken, preview, version, .. }: Image) -> Self {
        let (media, taken) = (shape.map(|shape| shape.media.into()), taken.map(Cow::Owned));
        Outline { file: hash, size, at, media, taken, preview, is_version: version.is_some() }
    }
}

impl<'a> EntryRef<'a> {
    /// Its identity.
    pub fn id(self) -> FactId {
        self.album.fact_id(self.entry)
    }

    /// Its file.
    pub fn file(self) -> BlobHash {
        self.album.graph.packed(self.entry).file()
    }

    /// The name that it has now, without digits that tell equal names apart.
    pub fn name(self) -> &'a str {
        self.album.name_now(self.entry)
    }

    /// Who wrote it.
    pub fn user(self) -> UserId {
        self.album.user_of(self.entry)
    }

    /// Who first added its image.
    pub fn added_by(self) -> UserId {
        self.album.first_adder(self.entry)
    }

    /// With the date and the preview that it has now.
    pub fn outline(self) -> Outline<'a> {
        let mut outline = self.album.graph.packed(self.entry).outline();
        if let Some(mended) = self.album.noted(&outline.file, Field::Taken) {
            outline.taken = Some(mended.into());
        }
        if outline.preview.is_none() && self.album.late_previews_of(&outline.file).next().is_some() {
            outline.preview = self.image().and_then(|image| image.preview);
        }
        outline
    }

    /// All of it, as it is now.
    pub fn image(self) -> Option<Image> {
        self.album.image_now(self.entry)
    }

    /// Searches for its namesakes. For many entries, [`ShownNames::view`] is quicker.
    pub fn view(self) -> Option<ImageView> {
        self.album.view_of(self.entry)
    }
}

/// The names under which the entries of an album are shown. Only those with digits are kept here.
pub struct ShownNames(BTreeMap<FactPosition, String>);

impl ShownNames {
    /// Takes a pass over the album.
    pub fn of(album: &Album) -> Self {
        // The index of names has namesakes side by side, but a walk in its order misses the cache twice for each entry. So names are
        // counted by their hashes, and only those that may be repeated are sorted.
        let mut counts = vec![0_u8; (8 * album.image_count()).next_power_of_two()];
        let place_of = |entry: EntryRef<'_>| {
            let hash =
                entry.name().as_bytes().chunks(8).fold(0, |hash, part| mix(mix(hash ^ key_prefix(part))));
            hash as usize & (counts.len() - 1)
        };
        let places: Vec<usize> = album.entry_refs().map(place_of).collect();
        places.iter().for_each(|place| counts[*place] = counts[*place].saturating_add(1));
        let repeated = album.entry_refs().zip(places).filter(|(_, place)| counts[*place] > 1);
        let mut repeated: Vec<_> = repeated.map(|(it, place)| ((place, it.name()), it.entry)).collect();
        repeated.sort_by_key(|(key, _)| *key);
        let groups = repeated.chunk_by(|one, other| one.0 == other.0).filter(|group| group.len() > 1);
        let with_digits = groups.flat_map(|group| {
            let entries: Vec<FactPosition> = group.iter().map(|(_, entry)| *entry).collect();
            let names = album.shown_names(&entries);
            entries.into_iter().zip(names).skip(1)
        });
        Self(with_digits.collect())
    }

    /// The name of an entry of that album.
    pub fn name<'a>(&'a self, entry: EntryRef<'a>) -> &'a str {
        self.with_digits(entry).unwrap_or_else(|| entry.name())
    }

    /// The same, unless that is [`EntryRef::name`].
    pub fn with_digits(&self, entry: EntryRef<'_>) -> Option<&str> {
        self.0.get(&entry.entry).map(String::as_str)
    }

    /// The names that several entries have, without digits. A name may come more than once.
    pub fn repeated<'a>(&'a self, album: &'a Album) -> impl Iterator<Item = &'a str> {
        self.0.keys().map(|entry| album.name_now(*entry))
    }

    /// As [`EntryRef::view`].
    pub fn view(&self, entry: EntryRef<'_>) -> Option<ImageView> {
        entry.album.image_view(entry.entry, self.name(entry).to_owned())
    }
}

impl Album {
    /// The live entries in the total order, the oldest first. That is mostly the order in which they lie in memory.
    pub fn entry_refs(&self) -> impl DoubleEndedIterator<Item = EntryRef<'_>> {
        self.live.images.by_age.iter().map(|entry| EntryRef { album: self, entry })
    }

    /// Those of [`Album::entry_refs`] whose files have a tag that is wanted. A search for each file's tags would miss the cache
    /// several times, so the indices of files and notes are walked side by side.
    pub fn entries_tagged(&self, is_wanted: &dyn Fn(&str) -> bool) -> Vec<EntryRef<'_>> {
        let (graph, mut notes) = (&self.graph, self.live.notes.of_fields(&[Field::Tag]).peekable());
        let (mut pairs, mut tagged, mut last_start) = (Vec::new(), Vec::new(), None);
        // The prefix of a note has seven bytes of its file.
        for (start, entry) in self.live.images.by_file.slots().map(|(prefix, entry)| (prefix >> 8, entry)) {
            if last_start.replace(start) == Some(start) {
                tagged.extend(self.tags(&graph.packed(entry).file()).any(is_wanted).then_some(entry));
            }
            while let Some((prefix, note)) = notes.next_if(|(prefix, _)| prefix >> 8 <= start) {
                pairs.extend((prefix >> 8 == start).then_some((entry, note)));
            }
        }
        // In this order both mostly lie in memory.
        pairs.sort_by_key(|(entry, _)| u64::from(entry.op) << 16 | u64::from(entry.index));
        for of_entry in pairs.chunk_by(|one, other| one.0 == other.0) {
            let (entry, file) = (of_entry[0].0, graph.packed(of_entry[0].0).file());
            let notes = of_entry.iter().map(|(_, note)| (*note, note_keys(graph, *note)));
            tagged.extend(
                self.words_of(notes).any(|(of, _, tag)| of == file && is_wanted(tag)).then_some(entry),
            );
        }
        self.by_age(tagged)
    }

    /// The live entries with this file, the first added first.
    pub fn entry_refs_of(&self, file: &BlobHash) -> impl Iterator<Item = EntryRef<'_>> + use<'_> {
        self.live.images.of_file(&self.graph, file).into_iter().map(|entry| EntryRef { album: self, entry })
    }

    /// Those of [`Album::entry_refs`] that have one of these files. No file may be given twice.
    pub fn entries_of_files(&self, files: &mut dyn Iterator<Item = &BlobHash>) -> Vec<EntryRef<'_>> {
        let mut entries: Vec<FactPosition> =
            files.flat_map(|file| self.live.images.of_file(&self.graph, file)).collect();
        // This is nearly the order of age, and needs no look at any op.
        entries.sort_by_key(|entry| u64::from(entry.op) << 16 | u64::from(entry.index));
        self.by_age(entries)
    }

    fn by_age(&self, mut entries: Vec<FactPosition>) -> Vec<EntryRef<'_>> {
        let graph = &self.graph;
        let lamport = |entry: &FactPosition| graph.node(entry.op).lamport;
        entries.sort_by(|one, other| {
            lamport(one).cmp(&lamport(other)).then_with(|| graph.order(*one).cmp(&graph.order(*other)))
        });
        entries.into_iter().map(|entry| EntryRef { album: self, entry }).collect()
    }

    /// The live entries that were added with this preview.
    pub fn entries_with_preview(&self, preview: &BlobHash) -> impl Iterator<Item = EntryRef<'_>> {
        self.live.images.with_preview(&self.graph, *preview).map(|entry| EntryRef { album: self, entry })
    }

    /// Whether a live entry has this file.
    pub fn has_file(&self, file: &BlobHash) -> bool {
        self.live.images.has_file(&self.graph, file)
    }

    /// The files whose hashes begin with one of these bytes, then such previews; each with every live entry that was added with it.
    pub fn entries_by_blob(
        &self,
        first_bytes: Range<usize>,
    ) -> impl Iterator<Item = (BlobHash, EntryRef<'_>)> {
        let (graph, images) = (&self.graph, &self.live.images);
        let [files, previews] = [&images.by_file, &images.by_preview].map(|index| {
            let entries = read_ahead(graph, index.with_first_bytes(first_bytes.clone()));
            entries.map(|entry| EntryRef { album: self, entry })
        });
        let previews =
            previews.filter_map(|it| Some((crate::live::image_keys(graph, it.entry).preview?, it)));
        files.map(|it| (it.file(), it)).chain(previews)
    }

    /// The files that have several live entries.
    pub fn repeated_files(&self) -> BTreeSet<BlobHash> {
        let slots = || self.live.images.by_file.slots();
        let alike = slots().zip(slots().skip(1)).filter(|(one, next)| one.0 == next.0);
        let files = alike.map(|(one, next)| [one.1, next.1].map(|entry| self.graph.packed(entry).file()));
        files.filter(|[file, next]| file == next).map(|[file, _]| file).collect()
    }
}
