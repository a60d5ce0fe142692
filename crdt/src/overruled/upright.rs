//! Finds the versions that lie on their side, because they were made apart from a turn of their photo, or before its undo.
//!
//! A turn is a note about one file. Turning a photo writes one for each version that the device knows, and a new version gets that
//! of its source. If the two happen apart, neither does. Then the note is written afterwards, so older programs show the same.

use std::collections::BTreeMap;

use super::imported::{Imports, UPRIGHT_KEY, begin_with_source};
use crate::album::Album;
use crate::fact::{Fact, Image};
use crate::graph::{FactPosition, OpNumber};
use crate::id::{BlobHash, PublicKey};
use crate::note::{Field, Note};

/// How far a version of a version is followed back. Versions may claim to be made of each other.
const CHAIN_MAX: usize = 16;

impl Album {
    /// The facts by which a device sets such versions upright. It does so if it has made the version or the turn, since the other
    /// device may be away.
    pub fn missed_turns(&self, device: &PublicKey, at: u64) -> Vec<Fact> {
        if self.live.notes.totals[Field::Turn as usize].count == 0 {
            return Vec::new();
        }

        let mut imports = Imports::new(self);
        let undos = self.undos_of_turns();
        let mut turns = BTreeMap::new();
        for (id, image, _) in self.versions_from(BlobHash([0; 32])) {
            let version = image.hash;
            let Some((entry, photo)) = self.find_fact(&id).zip(self.photo_behind(image)) else { continue };
            if self.turn(&version) == self.turn(&photo) {
                continue;
            }

            // A version that was made before the undo has the turn that is taken back, whether the undo knew of it or not.
            let undo = undos.get(&photo).copied().filter(|undo| !self.graph.sees(entry.op, *undo));
            if !self.has_missed_turn(entry, photo, undo.is_some(), &mut imports) {
                continue;
            }

            let is_own = |op: OpNumber| self.graph.intro(op).device == *device;
            let facts = [Some(entry), self.turn_note(photo), self.turn_note(version)];
            if facts.into_iter().flatten().map(|fact| fact.op).chain(undo).any(is_own) {
                turns.insert(version, self.noted(&photo, Field::Turn).map(str::to_owned));
            }
        }

        let notes = turns.into_iter().map(|(version, turn)| Note::of_file(version, Field::Turn, turn, at));
        let mut facts = notes.map(Fact::from).collect();
        begin_with_source(&mut facts, UPRIGHT_KEY, at);
        facts
    }

    /// The photo that a version goes back to. `None` if a recipe on the way rotates: its author has set it upright already.
    fn photo_behind(&self, mut image: Image) -> Option<BlobHash> {
        for _ in 0..CHAIN_MAX {
            let Some(version) = image.version else { return Some(image.hash) };
            if version.recipe.split('+').any(|step| step.starts_with("rotate")) {
                return None;
            }
            image = self.image_now(*self.live.images.of_file(&self.graph, &version.source).first()?)?;
        }
        None
    }

    /// Whether nobody has meant the version of this entry to be turned otherwise than its photo.
    fn has_missed_turn(
        &self,
        entry: FactPosition,
        photo: BlobHash,
        has_missed_undo: bool,
        imports: &mut Imports<'_>,
    ) -> bool {
        let graph = &self.graph;
        let photo_turn = self.turn_note(photo);

        if let Some(own_turn) = self.turn_note(graph.packed(entry).file()) {
            // A turn that was written afterwards goes on following the photo's, for example if that is undone.
            if imports.source_key(own_turn.op) == Some(UPRIGHT_KEY) {
                return photo_turn.is_none_or(|turn| !graph.sees(turn.op, own_turn.op));
            }

            let command = imports.first_op(own_turn.op);
            let went_with_photo =
                self.slot(photo, Field::Turn, "").any(|turn| imports.first_op(turn.op) == command);
            if imports.is_work_of_person(own_turn) && !went_with_photo {
                return false;
            }
        }

        // Whoever turned the photo alone, although they knew the version, has meant that.
        let is_turned_since = photo_turn.is_some_and(|turn| graph.sees(turn.op, entry.op));
        (has_missed_undo && !is_turned_since)
            || photo_turn.is_some_and(|turn| graph.are_apart(turn.op, entry.op))
    }

    /// For each file, the last op that took back a turn of it.
    fn undos_of_turns(&self) -> BTreeMap<BlobHash, OpNumber> {
        let graph = &self.graph;
        let mut undos = BTreeMap::new();
        for op in graph.numbers().filter(|op| graph.node(*op).valid) {
            let notes =
                graph.node(op).removed_facts().iter().filter_map(|fact| graph.packed(*fact).note_keys());
            undos.extend(notes.filter(|keys| keys.field == Field::Turn).map(|keys| (keys.file, op)));
        }
        undos
    }

    fn turn_note(&self, file: BlobHash) -> Option<FactPosition> {
        self.slot(file, Field::Turn, "").next()
    }
}
