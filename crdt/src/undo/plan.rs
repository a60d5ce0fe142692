//! Plans the undo of one command: which *facts* (images, ratings, notes, the album's name) to remove, and which to write
//! again. Nothing is erased; the undo is a new edit. The rules are those of docs/internals/protocol.md §2, Commands:
//!
//! 1. What the command added is removed, if it is still *live* (in the album).
//! 2. What the command removed *comes back*, unless another command removed it too, or something newer has taken its
//!    place.
//!
//! A fact that comes back is a *copy*: the same text under a new identity. An undo treats a copy like its original. For
//! example: Ana adds a photo, removes it, undoes the removal, and then undoes the adding. The last undo must remove the
//! copy that the first made.

use std::collections::{BTreeMap, BTreeSet};

use super::{Left, Undo};
use crate::album::{Album, FactId};
use crate::author::Revision;
use crate::graph::{FactPosition, OpNumber};
use crate::history::{Command, Entry, Mark};
use crate::id::{BlobHash, FactHash, HeaderHash};
use crate::live;
use crate::note::Field;
use crate::note::table::note_keys;
use crate::packed::Class;

/// What is known while the undo of `command` is planned.
struct Planner<'a> {
    album: &'a Album,
    command: &'a Command,
    /// For each copy its original.
    originals: BTreeMap<FactPosition, FactPosition>,
    /// The facts that the undo removes.
    removes: BTreeSet<FactPosition>,
    /// The images that the undo leaves as they are, and why.
    left: Vec<(Entry, Left)>,
    /// What the valid ops of the command remove, sorted. A fact stands once for each op.
    own_removals: Vec<FactPosition>,
}

impl Album {
    /// Plans how to take back a command. `later_commands` are the later commands of the same user, the oldest first.
    pub(super) fn plan_undo(&self, command: Command, later_commands: &[Command]) -> Undo {
        let originals = self.originals(later_commands);
        let removals = self.valid_ops(&command).flat_map(|op| self.taken_out_by(op));
        let mut own_removals: Vec<FactPosition> = removals.collect();
        own_removals.sort_unstable();
        let mut planner = Planner {
            album: self,
            command: &command,
            originals,
            removes: BTreeSet::new(),
            left: Vec::new(),
            own_removals,
        };
        planner.remove_what_was_added();
        let mut again = planner.images_to_bring_back();
        again.extend(planner.ratings_to_bring_back());
        again.extend(planner.copied_stars_to_bring_back());
        again.extend(planner.notes_to_bring_back());
        again.extend(planner.name_to_bring_back());
        again.extend(planner.vaults_to_bring_back());
        let Planner { removes, left, .. } = planner;
        let revision = Revision {
            again: again.into_iter().map(|fact| self.fact_id(fact)).collect(),
            removes: removes.into_iter().map(|fact| self.fact_id(fact)).collect(),
            mark: Mark::Undo(command.id),
        };
        Undo { revision, command, left }
    }

    /// The copies that undos among the user's later commands wrote, each with its original.
    fn originals(&self, later_commands: &[Command]) -> BTreeMap<FactPosition, FactPosition> {
        let mut originals: BTreeMap<FactPosition, FactPosition> = BTreeMap::new();
        let commands_by_id: BTreeMap<HeaderHash, &Command> =
            later_commands.iter().map(|command| (command.id, command)).collect();
        for undo in later_commands {
            let Some(undone) = undo.undoes.and_then(|id| commands_by_id.get(&id)) else { continue };
            // What the undone command had removed, by the hash of its text.
            let mut removed_facts: BTreeMap<FactHash, Vec<FactPosition>> = BTreeMap::new();
            for fact in undone.ops.iter().flat_map(|op| self.taken_out_by(*op)) {
                removed_facts.entry(self.graph.fact_hash(fact)).or_default().push(fact);
            }
            for copy in undo.ops.iter().flat_map(|op| self.graph.facts_of(*op)) {
                let same_text = removed_facts.get_mut(&self.graph.fact_hash(copy));
                if let Some(removed_fact) = same_text.and_then(Vec::pop) {
                    // What the undone command had removed may be a copy itself.
                    let original = originals.get(&removed_fact).copied().unwrap_or(removed_fact);
                    originals.insert(copy, original);
                }
            }
        }
        originals
    }

    /// The *valid* ops of a command: those of its signed edits that the author had the right to make. Only these had an
    /// effect.
    fn valid_ops<'a>(&'a self, command: &'a Command) -> impl Iterator<Item = OpNumber> + 'a {
        command.ops.iter().copied().filter(move |op| self.graph.node(*op).valid)
    }
}

impl Planner<'_> {
    /// Rule 1: plans to remove the live facts that the command added, and their live copies.
    fn remove_what_was_added(&mut self) {
        let album = self.album;
        let mut copies: BTreeMap<FactPosition, Vec<FactPosition>> = BTreeMap::new();
        for (copy, original) in &self.originals {
            copies.entry(*original).or_default().push(*copy);
        }
        for added in album.valid_ops(self.command).flat_map(|op| album.graph.facts_of(op)) {
            let its_copies = copies.get(&added).into_iter().flatten().copied();
            let with_copies = std::iter::once(added).chain(its_copies);
            let live_facts: Vec<FactPosition> = with_copies.filter(|fact| album.is_live(*fact)).collect();
            if live_facts.is_empty() {
                self.left.extend(album.entry(added).map(|entry| (entry, Left::Gone)));
            }
            self.removes.extend(live_facts);
        }
    }

    /// Rule 2 for images. Of several with one name and one file only one comes back.
    fn images_to_bring_back(&mut self) -> Vec<FactPosition> {
        let album = self.album;
        let mut again = Vec::new();
        let mut names_and_files = BTreeSet::new();
        for image in self.removed_facts(Class::Image) {
            let keys = live::image_keys(&album.graph, image);
            let same_file = album.live.images.of_file(&album.graph, &keys.hash).into_iter();
            let mut same_image =
                same_file.filter(|other| live::image_keys(&album.graph, *other).name == keys.name);
            if same_image.any(|other| self.is_newer(other)) {
                self.left.extend(album.entry(image).map(|entry| (entry, Left::Here)));
            } else if self.others_removed(image) {
                self.left.extend(album.entry(image).map(|entry| (entry, Left::Unwanted)));
            } else if names_and_files.insert((keys.name, keys.hash)) {
                again.push(image);
            }
        }
        again
    }

    /// Rule 2 for ratings: for each file the user's last one. Those of other users cannot be written in their names.
    fn ratings_to_bring_back(&self) -> Vec<FactPosition> {
        let (album, user) = (self.album, &self.command.user);
        let mut last_ratings: BTreeMap<BlobHash, FactPosition> = BTreeMap::new();
        for rating in self.removed_facts(Class::Rating) {
            if album.user_of(rating) != *user || self.others_removed(rating) {
                continue;
            }
            let Some(file) = album.file_of(rating) else { continue };
            let last = last_ratings.entry(file).or_insert(rating);
            if album.graph.order(*last) < album.graph.order(rating) {
                *last = rating;
            }
        }
        last_ratings.retain(|file, _| !self.any_is_newer(&album.rating_ids(user, file)));
        last_ratings.into_values().collect()
    }

    /// Rule 2 for the stars that the user had copied here for others.
    fn copied_stars_to_bring_back(&self) -> impl Iterator<Item = FactPosition> {
        let (album, user) = (self.album, self.command.user);
        self.removed_facts(Class::Rating).into_iter().filter(move |rating| {
            let is_copied =
                album.believed_label(*rating).is_some_and(|it| !it.is_inherited() && it.user != user);
            is_copied && album.graph.author(rating.op) == user && !self.others_removed(*rating)
        })
    }

    /// Rule 2 for the user's own notes. A comment takes the place of no other.
    fn notes_to_bring_back(&self) -> Vec<FactPosition> {
        let album = self.album;
        let mut notes: Vec<FactPosition> = self.removed_facts(Class::Note).into_iter().collect();
        notes.retain(|note| {
            let is_comment = note_keys(&album.graph, *note).field == Field::Comment;
            album.user_of(*note) == self.command.user
                && !self.others_removed(*note)
                && (is_comment || !album.slot_of(*note).any(|other| self.is_newer(other)))
        });
        notes.sort_unstable_by_key(|note| album.graph.order(*note));
        notes
    }

    /// Rule 2 for the album's name: the last one that the command removed.
    fn name_to_bring_back(&self) -> Option<FactPosition> {
        let names = self.removed_facts(Class::Album).into_iter().filter(|name| !self.others_removed(*name));
        let last_name = names.max_by_key(|name| self.album.graph.order(*name))?;
        (!self.any_is_newer(&self.album.setting_ids())).then_some(last_name)
    }

    /// Rule 2 for vaults. A cancelled link stays so, as its holders have been told.
    fn vaults_to_bring_back(&self) -> Vec<FactPosition> {
        let (removed, vaults) = (self.removed_facts(Class::Other), self.album.vaults());
        let again = vaults.iter().filter_map(|vault| {
            let fact = self
                .album
                .find_fact(&vault.id)
                .filter(|it| removed.contains(it) && !self.others_removed(*it))?;
            let live: Vec<FactId> = vaults
                .iter()
                .filter(|it| it.is_live && it.fact.id == vault.fact.id)
                .map(|it| it.id)
                .collect();
            (!self.any_is_newer(&live)).then_some(fact)
        });
        again.collect()
    }

    /// The facts of one class that the command removed, and that valid ops had added.
    fn removed_facts(&self, class: Class) -> BTreeSet<FactPosition> {
        let (album, graph) = (self.album, &self.album.graph);
        let removed = album.valid_ops(self.command).flat_map(|op| album.taken_out_by(op));
        let gone = removed.filter(|fact| !album.is_live(*fact) && graph.node(fact.op).valid);
        gone.filter(|fact| graph.packed(*fact).class() == class).collect()
    }

    /// Whether other commands removed this fact too, mostly those of other users. They did not want it either.
    fn others_removed(&self, fact: FactPosition) -> bool {
        let from_fact = &self.own_removals[self.own_removals.partition_point(|other| *other < fact)..];
        let own_removals = from_fact.iter().take_while(|other| **other == fact).count() as u32;
        self.album.removal_count(fact) > own_removals
    }

    /// Whether a live fact stays after the undo, and was unknown to the command's author. Then people have it instead
    /// of what the command removed.
    fn is_newer(&self, fact: FactPosition) -> bool {
        let original = self.originals.get(&fact).unwrap_or(&fact);
        !self.removes.contains(&fact) && !self.album.graph.sees(self.command.ops[0], original.op)
    }

    fn any_is_newer(&self, ids: &[FactId]) -> bool {
        ids.iter().filter_map(|id| self.album.find_fact(id)).any(|fact| self.is_newer(fact))
    }
}
