//! Lets an edit follow its photo into the trash and back.
//!
//! Whoever removes a photo removes its edit too. An edit that was made apart from the removal would stay, and stand in the album like a
//! photo of its own. So the device that made it removes it afterwards, and it is restored when the photo returns.
//! Until that has reached a member, their photo waits for its edit.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use super::imported::{FOLLOWING_KEY, Imports, source_note};
use crate::album::{Album, FactId};
use crate::author::Draft;
use crate::fact::{Fact, Image};
use crate::graph::{FactPosition, OpNumber};
use crate::id::{BlobHash, PublicKey};
use crate::note::Field;
use crate::purge::source_of;

impl Album {
    /// What moves the edits of this device to the trash whose photos were removed without knowledge of them. `None` if there are none.
    pub fn edits_to_trash(&self, device: &PublicKey, at: u64) -> Option<Draft> {
        let mut strays = Vec::new();
        for (id, image, _) in self.versions_from(BlobHash([0; 32])) {
            let Some(photo) = image.version.as_ref().map(|version| version.source) else { continue };
            if !self.has_file(&photo) && self.was_made_to_show(&photo, &image) {
                strays.extend(
                    self.find_fact(&id)
                        .filter(|entry| self.graph.intro(entry.op).device == *device)
                        .map(|entry| (entry, photo)),
                );
            }
        }
        if strays.is_empty() {
            return None;
        }

        // Somebody who has seen the edit, and removed only the photo, has meant that.
        let removals = self.last_removals();
        strays.retain(|(entry, photo)| {
            removals.get(photo).is_some_and(|(op, _)| self.graph.are_apart(*op, entry.op))
        });

        let removes: Vec<FactId> = strays.iter().map(|(entry, _)| self.fact_id(*entry)).collect();
        let photos: BTreeSet<BlobHash> = strays.iter().map(|(_, photo)| *photo).collect();
        let facts = photos.into_iter().map(|photo| source_note(photo, FOLLOWING_KEY, at)).collect();
        (!removes.is_empty()).then_some(Draft { facts, removes })
    }

    /// The chosen edits of a photo that have followed it into the trash, and are still there.
    pub fn awaited_edits(&self, photo: &BlobHash) -> Vec<Image> {
        // Only a few photos have this note, and only those take a pass over the history.
        if self.live.notes.value(&self.graph, *photo, Field::Source, FOLLOWING_KEY).is_none() {
            return Vec::new();
        }

        let chosen = self.unreplaced_values(photo, Field::Top).into_iter().flatten();
        let missing = chosen.filter_map(BlobHash::from_hex).filter(|file| !self.has_file(file));
        let removals = LazyCell::new(|| self.last_removals());
        let mut imports = Imports::new(self);

        let mut edits = Vec::new();
        for (removal, entry) in missing.filter_map(|file| removals.get(&file)) {
            let has_followed = imports.source_key(*removal) == Some(FOLLOWING_KEY);
            if has_followed && let Fact::Image(edit) = self.graph.read_fact(*entry) {
                edits.push(edit);
            }
        }
        edits
    }

    /// The entries of such edits whose photos are back. The device that restored a photo sees to that too, since the other may be away.
    pub fn edits_to_bring_back(&self, device: &PublicKey) -> Vec<FactId> {
        if self.live.notes.totals[Field::Top as usize].count == 0 {
            return Vec::new();
        }
        let mut imports = Imports::new(self);
        let mut entries = Vec::new();

        for (file, (removal, entry)) in self.last_removals() {
            let Some(photo) = source_of(&self.graph, entry).filter(|photo| self.has_file(photo)) else {
                continue;
            };
            if self.has_file(&file)
                || self.purges.covers(entry)
                || imports.source_key(removal) != Some(FOLLOWING_KEY)
            {
                continue;
            }

            let is_chosen = self.unreplaced_values(&photo, Field::Top).contains(&Some(file.hex().as_str()));
            let has_restored_photo = self
                .live
                .images
                .of_file(&self.graph, &photo)
                .iter()
                .any(|entry| self.graph.intro(entry.op).device == *device);
            if is_chosen && (self.graph.intro(removal).device == *device || has_restored_photo) {
                entries.push(self.fact_id(entry));
            }
        }
        entries
    }

    /// For each file, the last op that removed an entry of it, with that entry.
    fn last_removals(&self) -> BTreeMap<BlobHash, (OpNumber, FactPosition)> {
        let graph = &self.graph;
        let mut removals: BTreeMap<BlobHash, (OpNumber, FactPosition)> = BTreeMap::new();

        for (op, entry) in self.all_removals() {
            let Some(keys) = graph.packed(entry).image_keys() else { continue };
            let last = removals.entry(keys.hash).or_insert((op, entry));
            if graph.op_order(op) > graph.op_order(last.0) {
                *last = (op, entry);
            }
        }
        removals
    }
}
