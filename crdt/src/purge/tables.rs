//! Keeps track of which entries are purged while ops arrive, and takes the live ones among them out of the tables in which
//! commands find images. An album without purges pays one look at each fact.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::cover::{Claim, Entries, source_of};
use super::mark::Era;
use crate::album::Album;
use crate::change::Change;
use crate::fact::Fact;
use crate::graph::{FactPosition, Graph, OpNumber};
use crate::id::BlobHash;
use crate::live::ImageIndices;
use crate::packed::Class;
use crate::shared::Shared;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Purges {
    /// All received purges, by their files.
    pub(super) facts: Shared<BTreeMap<BlobHash, Vec<FactPosition>>>,
    /// The ops that have a purge by expiry of the trash.
    pub(super) ops_by_expiry: Shared<BTreeSet<OpNumber>>,
    /// All received facts that let the trash expire, in the order of receipt.
    pub(super) expiries: Vec<FactPosition>,
    /// All received vaults and invitation links, which the same look finds.
    pub(crate) vault_facts: Vec<FactPosition>,
    /// Made when the first purge arrives.
    pub(super) entries: Option<Entries>,
    covered: Shared<BTreeSet<FactPosition>>,
    /// The covered entries that are live. They count in the digest, but are not in the indices of images.
    hidden: BTreeSet<FactPosition>,
    /// The files that are purged in a later album (`Album::hide_words_purged_in`).
    pub(super) elsewhere: BTreeSet<BlobHash>,
    /// Ends when a purge, what it covers, or an expiry may have changed.
    pub(super) era: Era,
    /// Ends when an entry is removed, or it or its removal is judged anew.
    pub(super) trash_era: Era,
}

impl Purges {
    pub(crate) fn covers(&self, entry: FactPosition) -> bool {
        self.covered.contains(&entry)
    }

    pub(crate) fn covered(&self) -> impl Iterator<Item = FactPosition> + '_ {
        self.covered.iter().copied()
    }

    /// The received purges of a file.
    pub(crate) fn of_file(&self, file: &BlobHash) -> impl Iterator<Item = FactPosition> + use<'_> {
        self.facts.get(file).into_iter().flatten().copied()
    }

    fn receive(&mut self, graph: &Graph, facts: impl Iterator<Item = FactPosition>) {
        for fact in facts {
            if let Some(entries) = &mut self.entries {
                entries.insert(graph, fact);
            }
            match read_other(graph, fact) {
                Some(Fact::Purge { image, expired, .. }) => {
                    self.facts.entry(image).or_default().push(fact);
                    if expired {
                        self.ops_by_expiry.insert(fact.op);
                    }
                }
                Some(Fact::Expiry { .. }) => self.expiries.push(fact),
                Some(Fact::Vault(_) | Fact::Invite(_)) => self.vault_facts.push(fact),
                _ => {}
            }
        }
        if self.entries.is_none() && !self.facts.is_empty() {
            self.entries = Some(Entries::of(graph));
        }
    }
}

/// Reads a fact if it may be a purge or an expiry.
fn read_other(graph: &Graph, fact: FactPosition) -> Option<Fact> {
    let packed = graph.packed(fact);
    (packed.class() == Class::Other).then(|| packed.fact())
}

impl Album {
    /// To be called after the verdicts on `new_op` and on older ops are applied. `touched` are the facts that may have become
    /// live or dead by that, and the changes from `first_change` on tell of it.
    pub(crate) fn update_purges(&mut self, new_op: OpNumber, touched: &[FactPosition], first_change: usize) {
        let graph = &self.graph;
        self.purges.receive(graph, graph.facts_of(new_op));
        if touched.iter().any(|fact| fact.op != new_op && graph.packed(*fact).class() == Class::Image) {
            self.purges.trash_era.end();
        }
        if touched.iter().any(|fact| self.purges.expiries.binary_search(fact).is_ok()) {
            self.purges.era.end();
        }
        if self.purges.facts.is_empty() {
            return;
        }
        let concerned_file =
            |fact: FactPosition| match (graph.packed(fact).image_keys(), read_other(graph, fact)) {
                (Some(keys), _) => Some(keys.hash)
                    .filter(|file| self.purges.facts.contains_key(file) || source_of(graph, fact).is_some()),
                (_, Some(Fact::Purge { image, .. })) => Some(image),
                _ => None,
            };
        let facts = touched.iter().copied().chain(graph.facts_of(new_op));
        let mut files: BTreeSet<BlobHash> = facts.filter_map(concerned_file).collect();
        // An op may turn out to be no curator's, and yet stay valid. A grant changes nothing for older ops.
        if graph.node(new_op).member_facts().iter().any(|(_, fact)| !matches!(fact, Fact::Grant { .. })) {
            files.extend(self.purges.facts.keys());
        }
        let has_purged_file = files.iter().any(|file| self.purges.facts.contains_key(file));
        let mut to_check = self.cover_files(files);
        if has_purged_file || !to_check.is_empty() {
            self.purges.era.end();
        }
        to_check.extend(touched);
        let changes = self.hide_covered(to_check);
        // An entry that is hidden as it arrives is no news.
        let mut hidden_ids: BTreeSet<_> = changes
            .iter()
            .filter_map(|it| if let Change::Dead { id } = it { Some(*id) } else { None })
            .collect();
        let mut earlier = self.changes.split_off(first_change);
        earlier.retain(|change| !matches!(change, Change::Live { id } if hidden_ids.remove(id)));
        self.changes.extend(earlier);
        let is_news = |change: &Change| !matches!(change, Change::Dead { id } if !hidden_ids.contains(id));
        self.changes.extend(changes.into_iter().filter(is_news));
    }

    /// Fills the tables of an album that was read from a checkpoint.
    pub(crate) fn derive_purges(&mut self) {
        let graph = &self.graph;
        self.purges.receive(graph, graph.numbers().flat_map(|op| graph.facts_of(op)));
        let covered = self.cover_files(self.purges.facts.keys().copied().collect());
        self.hide_covered(covered);
    }

    /// Takes the entries of the files that are purged in a later album out of the indices.
    pub(crate) fn hide_purged_files(&mut self) {
        for file in &self.purges.elsewhere {
            for entry in self.live.images.of_file(&self.graph, file) {
                self.live.images.remove(&self.graph, entry);
                self.purges.hidden.insert(entry);
            }
        }
    }

    /// Puts an entry back into the indices. Returns whether it was hidden.
    pub(crate) fn unhide(&mut self, entry: FactPosition) -> bool {
        let was_hidden = self.purges.hidden.remove(&entry);
        if was_hidden {
            self.live.images.insert(&self.graph, entry);
        }
        was_hidden
    }

    /// The indices of all live entries. A checkpoint has these; the hidden ones are taken out again when it is read.
    pub(crate) fn indices_with_hidden(&self) -> Cow<'_, ImageIndices> {
        let mut indices = Cow::Borrowed(&self.live.images);
        self.purges.hidden.iter().for_each(|entry| indices.to_mut().insert(&self.graph, *entry));
        indices
    }

    /// For the self-check: compares the covered entries with those that follow from all purges at once.
    pub(crate) fn check_purges(&self) -> Result<(), String> {
        let covered = self.cover_anew(&self.purges());
        let hidden: BTreeSet<_> = covered.iter().copied().filter(|entry| self.is_live(*entry)).collect();
        let is_same = covered == *self.purges.covered && hidden == self.purges.hidden;
        is_same.then_some(()).ok_or_else(|| format!("purged: found {:?}, expected {covered:?}", self.purges))
    }

    /// The live purges of a file.
    pub(super) fn claims(&self, file: &BlobHash) -> Vec<Claim> {
        let facts = self.purges.facts.get(file).into_iter().flatten();
        facts.filter(|fact| self.is_live(**fact)).map(|fact| Claim::of(&self.graph, *fact)).collect()
    }

    fn cover_files(&mut self, files: BTreeSet<BlobHash>) -> Vec<FactPosition> {
        if files.is_empty() {
            return Vec::new();
        }
        let mut covered = std::mem::take(&mut self.purges.covered);
        let changed = self
            .purges
            .entries
            .as_ref()
            .map(|entries| entries.cover(&self.graph, &|file| self.claims(file), files, &mut covered));
        self.purges.covered = covered;
        changed.unwrap_or_default()
    }

    /// Hides or shows these facts as `covered` says. To callers a hidden entry is dead.
    fn hide_covered(&mut self, facts: Vec<FactPosition>) -> Vec<Change> {
        let mut changes = Vec::new();
        for fact in facts {
            if !self.purges.covers(fact) {
                changes.extend(self.unhide(fact).then(|| Change::Live { id: self.fact_id(fact) }));
            } else if self.is_live(fact) && self.purges.hidden.insert(fact) {
                self.live.images.remove(&self.graph, fact);
                changes.push(Change::Dead { id: self.fact_id(fact) });
            }
        }
        changes
    }
}
