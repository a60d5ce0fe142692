//! An album's trash: the images that were removed and can be brought back.
//!
//! An album forgets no *op* (signed edit), so the trash is not stored but computed from them. An *entry* is the
//! statement by which an op adds an image. One image, meaning one name with one file, may have several entries, for
//! instance if it was removed, restored and removed again. The trash shows it once, with its newest entry and its last
//! removal. If the author of a removal saw the image stay, as after the undo of a repeated add, then that entry and that author are
//! passed over in favour of the removal by which the image really left.
//!
//! "Newest" and "last" follow `Graph::order`, on which all devices agree. Only *valid* ops count: those whose authors
//! had the right.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use crate::album::{Album, FactId};
use crate::fact::Image;
use crate::graph::{FactPosition, OpNumber};
use crate::id::{BlobHash, HeaderHash, UserId};
use crate::limits::HASH_DIGITS_MIN;
use crate::live;
use crate::packed::Class;
use crate::undo::Removals;
use crate::view::Found;

/// An image in the trash: it was removed, and the album has no other entry with its file and name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GoneView {
    /// The newest of the entries with which the image left the album.
    pub id: FactId,
    /// The name it is shown under in the trash: `NAME~6hex` where another image there has the same name.
    pub name: String,
    /// What it said, with the name and the date that it has now.
    pub image: Image,
    /// Who wrote that entry.
    pub user: UserId,
    /// Who first added the image.
    pub added_by: UserId,
    /// The op that removed it; of several the last.
    pub removal: HeaderHash,
    /// Who removed it. That is not the author of `removal` if that op only took back a repeated add.
    pub removed_by: UserId,
    /// The lamport clock of the op that removed it.
    pub lamport: u64,
    /// Whether it is here only because the member who added it has undone that.
    pub is_taken_back: bool,
}

/// Whether taking back the command that added an image counts as removing it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Undos {
    /// It does.
    Count,
    /// It is as if the image had never been added.
    Ignore,
}

/// All removed entries with one name and one file.
struct GoneImage {
    /// The newest of the entries.
    newest: FactPosition,
    /// The last op that removed one of them; `None` until it is found.
    removal: Option<OpNumber>,
    /// Whether there is more than one entry.
    has_several_entries: bool,
    /// Whether each removal was an undo by the author of the entry.
    is_taken_back: bool,
}

/// One line of the trash.
#[derive(Clone, Copy)]
struct TrashItem {
    entry: FactPosition,
    /// The last removal. The image may have been in the album until then, so the expiry of the trash counts from it.
    removal: OpNumber,
    /// The removal whose author saw the image leave.
    real_removal: OpNumber,
    is_taken_back: bool,
}

impl Album {
    /// The trash: removed images that can be brought back, the last removed first. Entries of ops without effect are
    /// left out, and so are purged ones and what the album has again under the same name.
    pub fn gone(&self) -> Vec<GoneView> {
        let mut named_items: Vec<(TrashItem, String)> = Vec::new();
        // Different files with one name get digits behind it, as they do in the album.
        for mut same_name in self.trash_by_name().into_values() {
            same_name.sort_unstable_by_key(|item| self.graph.order(item.entry));
            let entries: Vec<FactPosition> = same_name.iter().map(|item| item.entry).collect();
            named_items.extend(same_name.into_iter().zip(self.shown_names(&entries)));
        }
        named_items.sort_by_cached_key(|(item, _)| {
            (Reverse(self.graph.op_order(item.removal)), self.graph.order(item.entry))
        });
        named_items.into_iter().filter_map(|(item, name)| self.gone_view(item, name)).collect()
    }

    /// The files of the images that were removed or purged, and that the album does not have under any name.
    pub fn removed_files(&self, undos: Undos) -> BTreeSet<BlobHash> {
        let removals = self.graph.numbers().filter(|op| {
            let node = self.graph.node(*op);
            node.valid
                && self.taken_out_by(*op).next().is_some()
                && (undos == Undos::Count || !self.is_undo_or_restore(*op))
        });
        let facts = removals.flat_map(|op| self.taken_out_by(op));
        let entries = facts.filter(|fact| self.is_removed_image(*fact));
        let files =
            entries.chain(self.purges.covered()).map(|entry| live::image_keys(&self.graph, entry).hash);
        files.filter(|file| !self.live.images.has_file(&self.graph, file)).collect()
    }

    /// The removed images that the album does not have again, by their names.
    fn trash_by_name(&self) -> BTreeMap<&str, Vec<TrashItem>> {
        let mut by_name: BTreeMap<&str, Vec<TrashItem>> = BTreeMap::new();
        let removals = Removals::of(self);

        for GoneImage { newest, removal, has_several_entries, is_taken_back } in self.gone_images() {
            let Some(removal) = removal.filter(|_| !self.is_in_album_again(newest)) else { continue };
            let (entry, real_removal) = if has_several_entries {
                removals.real_departure(newest, removal)
            } else {
                (newest, removal)
            };

            by_name.entry(self.name_now(entry)).or_default().push(TrashItem {
                entry,
                removal,
                real_removal,
                is_taken_back,
            });
        }
        by_name
    }

    /// The removed entries, grouped by name and file, whether the album has the image again or not.
    fn gone_images(&self) -> Vec<GoneImage> {
        let mut gone_images: Vec<GoneImage> = Vec::new();
        // Both give an index in `gone_images`.
        let mut by_name_and_file: BTreeMap<(&str, BlobHash), usize> = BTreeMap::new();
        let mut by_entry: BTreeMap<FactPosition, usize> = BTreeMap::new();
        // First the groups, and the newest entry of each.
        for entry in self.all_facts().filter(|fact| self.is_removed_image(*fact)) {
            let keys = live::image_keys(&self.graph, entry);
            let index = *by_name_and_file.entry((keys.name, keys.hash)).or_insert_with(|| {
                gone_images.push(GoneImage {
                    newest: entry,
                    removal: None,
                    has_several_entries: false,
                    is_taken_back: true,
                });
                gone_images.len() - 1
            });
            let GoneImage { newest, has_several_entries, .. } = &mut gone_images[index];
            *has_several_entries |= *newest != entry;
            if self.graph.order(*newest) < self.graph.order(entry) {
                *newest = entry;
            }
            by_entry.insert(entry, index);
        }
        // Then the last removal of each group. An entry does not know who removed it, so all ops are asked.
        let mut undos: BTreeMap<OpNumber, bool> = BTreeMap::new();
        for (op, fact) in self.all_removals() {
            let Some(index) = by_entry.get(&fact) else { continue };
            let is_undo = *undos.entry(op).or_insert_with(|| self.is_undo_or_restore(op));
            gone_images[*index].is_taken_back &=
                is_undo && self.graph.user_of(op) == self.graph.user_of(fact.op);

            let last_removal = &mut gone_images[*index].removal;
            if last_removal.is_none_or(|last| self.graph.op_order(last) < self.graph.op_order(op)) {
                *last_removal = Some(op);
            }
        }
        gone_images
    }

    /// Whether a valid op added this as an image, and it is no longer in the album, but not purged.
    fn is_removed_image(&self, fact: FactPosition) -> bool {
        self.graph.packed(fact).class() == Class::Image
            && self.graph.node(fact.op).valid
            && !self.is_live(fact)
            && !self.purges.covers(fact)
    }

    /// Whether the album now has an entry with the name and the file of this one.
    fn is_in_album_again(&self, image: FactPosition) -> bool {
        let keys = live::image_keys(&self.graph, image);
        let same_file = self.live.images.of_file(&self.graph, &keys.hash).into_iter();
        same_file.map(|other| live::image_keys(&self.graph, other).name).any(|name| name == keys.name)
    }

    fn gone_view(&self, item: TrashItem, name: String) -> Option<GoneView> {
        let TrashItem { entry, removal, real_removal, is_taken_back } = item;
        let image = self.image_now(entry)?;
        Some(GoneView {
            id: self.fact_id(entry),
            name,
            image,
            user: self.user_of(entry),
            added_by: self.first_adder(entry),
            removal: self.graph.node(removal).hash,
            removed_by: self.graph.author(real_removal),
            lamport: self.graph.node(removal).lamport,
            is_taken_back,
        })
    }
}

/// Finds an image in the trash by the name it is shown under there, or by the first digits (6 or more) of its file's
/// hash.
pub fn gone_named<'a>(gone: &'a [GoneView], text: &str) -> Found<&'a GoneView> {
    let has_digits = |view: &&GoneView| crate::name_with_digits(&view.name, &view.image.hash) == text;
    let with_digits = || gone.iter().filter(|view| text.starts_with(&view.name)).find(has_digits);
    if let Some(view) = gone.iter().find(|view| view.name == text).or_else(with_digits) {
        return Found::One(view);
    }
    let digits = text.to_ascii_lowercase();
    let is_hash = digits.len() >= HASH_DIGITS_MIN && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
    let fits = |view: &&GoneView| is_hash && view.image.hash.hex().starts_with(&digits);
    let fitting: Vec<&GoneView> = gone.iter().filter(fits).collect();
    match fitting[..] {
        [] => Found::None,
        [one] => Found::One(one),
        _ => Found::Ambiguous(fitting),
    }
}
