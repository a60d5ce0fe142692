//! The images of an album as commands and the gallery ask for them: all, one by its name, those with one file.
//!
//! An *entry* puts a file into the album under a name; one file may have several. It is *live* while it is in the
//! album. Files are also called *blobs*, and are known by their hash. If entries have the same name, all but the first
//! are shown with digits behind it, such as `cat~1a2b3c` (`shown_names`). The *total order* is the order of edits on
//! which all devices agree; it puts older ones first.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::album::{Album, FactId};
use crate::fact::{Fact, Image};
use crate::graph::FactPosition;
use crate::id::{BlobHash, UserId};
use crate::limits::HASH_DIGITS_MIN;
use crate::live;
use crate::note::Field;

/// A live entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImageView {
    /// Its identity.
    pub id: FactId,
    /// The name it is shown under: `NAME~6hex` where another entry has the same name.
    pub name: String,
    /// The entry, with the name, the date and the preview that it has now. [`Album::fact`] has it as it was written.
    pub image: Image,
    /// Who wrote this entry, by adding the image or by bringing it back. Rights go by this.
    pub user: UserId,
    /// Who first added the image. People are shown this.
    pub added_by: UserId,
    /// The Lamport clock of the edit that added it.
    pub lamport: u64,
}

/// What is known of a live entry without reading all of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Glance<'a> {
    /// Its file.
    pub file: BlobHash,
    /// When it was taken, mended or as its entry says.
    pub taken: Option<Cow<'a, str>>,
}

/// Outcome of a search for one entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Found<T> {
    /// Exactly one fits.
    One(T),
    /// Several fit.
    Ambiguous(Vec<T>),
    /// Nothing fits.
    None,
}

impl Album {
    /// The live entries, by name, and within a name by the total order.
    pub fn images(&self) -> impl Iterator<Item = ImageView> + '_ {
        let mut entries = self.live.images.by_name.iter().peekable();
        let groups_by_name = std::iter::from_fn(move || {
            let first = entries.next()?;
            let name = self.name_now(first);
            let mut same_name = vec![first];
            while let Some(entry) = entries.next_if(|entry| self.name_now(*entry) == name) {
                same_name.push(entry);
            }
            Some(same_name)
        });
        groups_by_name.flat_map(|same_name| {
            let shown_names = self.shown_names(&same_name);
            let entries = same_name.into_iter().zip(shown_names);
            entries.filter_map(|(entry, name)| self.image_view(entry, name))
        })
    }

    /// Number of live entries.
    pub fn image_count(&self) -> usize {
        self.live.images.by_name.len()
    }

    /// A glance at each live entry, the oldest first.
    pub fn glances(&self) -> impl Iterator<Item = Glance<'_>> {
        self.live.images.by_age.iter().map(|entry| self.glance(entry))
    }

    /// A glance at each live entry with this file.
    pub fn glances_of(&self, file: &BlobHash) -> impl Iterator<Item = Glance<'_>> + use<'_> {
        self.live.images.of_file(&self.graph, file).into_iter().map(|entry| self.glance(entry))
    }

    /// A glance at each live entry, its name and who first added it, in the order of the files' hashes. Digits that tell equal
    /// names apart are no part of the name.
    pub fn named_glances(&self) -> impl Iterator<Item = (Glance<'_>, &str, UserId)> {
        let entries = super::passes::read_ahead(&self.graph, self.live.images.by_file.iter());
        entries.map(|entry| (self.glance(entry), self.name_now(entry), self.first_adder(entry)))
    }

    /// Each live entry as it is now and who first added it, in the order of [`Album::glances`]. Quicker than [`Album::images`].
    pub fn entries(&self) -> impl Iterator<Item = (Image, UserId)> + '_ {
        let read = |entry| Some((self.image_now(entry)?, self.first_adder(entry)));
        self.live.images.by_age.iter().filter_map(read)
    }

    /// A number that changes with the live entries, their names, dates and places, and with nothing else. It tells whether what
    /// was derived from them still holds, and means nothing to another device.
    pub fn entries_mark(&self) -> u64 {
        let notes =
            [Field::Name, Field::Taken, Field::Place].map(|field| self.live.notes.totals[field as usize]);
        let files = self.live.images.by_file.total().mark.wrapping_add(self.false_claim_count() as u64);
        notes.iter().fold(files, |mark, total| mark.wrapping_add(total.mark))
    }

    /// As [`Album::entries_mark`], and it also changes with every note, such as a tag. Ratings and chat lines leave it as it is.
    pub fn notes_mark(&self) -> u64 {
        let notes = self.live.notes.totals.iter().fold(0, |mark: u64, total| mark.wrapping_add(total.mark));
        notes ^ self.entries_mark().rotate_left(32)
    }

    pub(crate) fn glance(&self, entry: FactPosition) -> Glance<'_> {
        let file = self.graph.packed(entry).file();
        let mended = self.noted(&file, Field::Taken).map(Cow::Borrowed);
        Glance { file, taken: mended.or_else(|| self.graph.packed(entry).taken()) }
    }

    /// Finds a live entry by the name it is shown under, or else by the first digits (6 or more) of its blob hash.
    pub fn image_named(&self, text: &str) -> Found<ImageView> {
        if let Some(view) = self.image_shown_as(text) {
            return Found::One(view);
        }
        let digits = text.to_ascii_lowercase();
        // The lowest hash that begins with these digits.
        let lowest = BlobHash::from_hex(&format!("{digits:0<64}"));
        let Some(lowest) = lowest.filter(|_| digits.len() >= HASH_DIGITS_MIN) else { return Found::None };
        let has_digits =
            |entry: &FactPosition| live::image_keys(&self.graph, *entry).hash.hex().starts_with(&digits);
        let entries = self.live.images.files_from(&self.graph, lowest).take_while(has_digits);
        let mut views: Vec<ImageView> = entries.filter_map(|entry| self.view_of(entry)).collect();
        match views.len() {
            0 => Found::None,
            1 => views.pop().map_or(Found::None, Found::One),
            _ => Found::Ambiguous(views),
        }
    }

    /// Finds a live entry by the name it is shown under. An entry that has this very name goes before one that is
    /// shown under it with digits added.
    fn image_shown_as(&self, text: &str) -> Option<ImageView> {
        if let Some(first) = self.live.images.named(&self.graph, text).first() {
            return self.image_view(*first, text.to_owned());
        }
        // The digits stand behind a `~`, which a name may have too. So each `~` is tried.
        let tildes = text.char_indices().filter(|(_, c)| *c == '~');
        let names = tildes.map(|(offset, _)| &text[..offset]);
        let entries = names.flat_map(|name| {
            let same_name = self.live.images.named(&self.graph, name);
            let shown_names = self.shown_names(&same_name);
            same_name.into_iter().zip(shown_names)
        });
        let mut shown_as_text = entries.filter(|(_, shown_name)| shown_name == text);
        if let Some((entry, name)) = shown_as_text.next() {
            return self.image_view(entry, name);
        }

        // The first entry of a name is shown without its digits, but they find it too.
        let (name, _) = text.rsplit_once('~')?;
        let first = *self.live.images.named(&self.graph, name).first()?;
        let has_digits = super::name_with_digits(name, &self.graph.packed(first).file()) == text;
        self.image_view(first, name.to_owned()).filter(|_| has_digits)
    }

    /// A live entry by its identity.
    pub fn image(&self, id: &FactId) -> Option<ImageView> {
        self.find_fact(id).filter(|fact| self.is_live(*fact)).and_then(|fact| self.view_of(fact))
    }

    /// The live entries with this file, the first added first.
    pub fn images_of_blob(&self, blob: &BlobHash) -> Vec<ImageView> {
        let entries = self.live.images.of_file(&self.graph, blob).into_iter();
        entries.filter_map(|entry| self.view_of(entry)).collect()
    }

    /// The live entries in the order of their files' hashes, from `hash` on: identity, content and who wrote each.
    /// The names they are shown under are left out, as finding them costs more.
    pub fn entries_from(&self, hash: &BlobHash) -> impl Iterator<Item = (FactId, Image, UserId)> + '_ {
        let entries = self.live.images.files_from(&self.graph, *hash);
        entries.filter_map(|entry| match self.graph.read_fact(entry) {
            Fact::Image(image) => {
                Some((self.fact_id(entry), self.with_late_preview(image), self.user_of(entry)))
            }
            _ => None,
        })
    }

    /// Whether a live entry names this file, as image or as preview.
    pub fn names_blob(&self, blob: &BlobHash) -> bool {
        self.live.images.has_file(&self.graph, blob)
            || self.live.images.has_preview(&self.graph, blob)
            || self.is_late_preview(blob)
    }

    /// The files of live entries: each image once, then each preview once. A file that is both comes twice. The size of
    /// each is the one stated in its first entry.
    pub fn blobs(&self) -> impl Iterator<Item = (BlobHash, u64)> + '_ {
        let read_image = |entry: FactPosition| match self.graph.read_fact(entry) {
            Fact::Image(image) => Some(image),
            _ => None,
        };
        let images =
            self.live.images.by_file.iter().filter_map(read_image).map(|image| (image.hash, image.size));
        let previews = self.live.images.by_preview.iter().filter_map(move |entry| read_image(entry)?.preview);
        let previews = previews.map(|preview| (preview.hash, preview.size));
        let late = self.late_previews().filter(|it| !self.live.images.has_preview(&self.graph, &it.hash));
        let late: BTreeMap<BlobHash, u64> = late.map(|preview| (preview.hash, preview.size)).collect();
        images.filter(is_first_of_file()).chain(previews.filter(is_first_of_file())).chain(late)
    }

    /// An entry under the name that it is shown under.
    pub(super) fn view_of(&self, entry: FactPosition) -> Option<ImageView> {
        let same_name = self.live.images.named(&self.graph, self.name_now(entry));
        let index = same_name.iter().position(|other| *other == entry)?;
        let shown_name = self.shown_names(&same_name).into_iter().nth(index)?;
        self.image_view(entry, shown_name)
    }

    /// A received entry, live or not, with the name and the date that it has now.
    pub fn entry_now(&self, id: &FactId) -> Option<Image> {
        self.image_now(self.find_fact(id)?)
    }

    pub(crate) fn image_now(&self, entry: FactPosition) -> Option<Image> {
        let Fact::Image(mut image) = self.graph.read_fact(entry) else { return None };
        if self.live.notes.index.len() > 0 {
            self.name_now(entry).clone_into(&mut image.name);
            image.taken = self.noted(&image.hash, Field::Taken).map(str::to_owned).or(image.taken);
        }
        Some(self.with_late_preview(image))
    }

    pub(super) fn image_view(&self, entry: FactPosition, shown_name: String) -> Option<ImageView> {
        let image = self.image_now(entry)?;
        Some(ImageView {
            id: self.fact_id(entry),
            name: shown_name,
            image,
            user: self.user_of(entry),
            added_by: self.first_adder(entry),
            lamport: self.graph.node(entry.op).lamport,
        })
    }
}

/// A filter for a list that is sorted by file: of neighbours with the same file it passes the first.
fn is_first_of_file() -> impl FnMut(&(BlobHash, u64)) -> bool {
    let mut last_file: Option<BlobHash> = None;
    move |(hash, _): &(BlobHash, u64)| last_file.replace(*hash) != Some(*hash)
}
