//! Images that are deleted for good (docs/internals/protocol.md §20). A *purge* is a fact that names a file. The entries that it
//! *covers* are neither in the album nor in its trash, for as long as the fact is live.
//!
//! Older programs take a purge for a fact of an unknown kind, which any contributor may write. So all of this is a matter of the
//! view: verdicts, live facts and digests are the same with and without it.
//!
//! `cover` has the rules, `tables` applies them as ops arrive, `mark` tells whether they have changed anything, `words`
//! hides what was said of a purged photo, and this file answers questions and plans edits.

mod cover;
mod mark;
mod tables;
mod unasked;
mod words;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use crate::album::{Album, FactId};
use crate::author::Revision;
use crate::fact::{Fact, Image, Role};
use crate::graph::FactPosition;
use crate::history::{FirstOps, Mark, first_op_of};
use crate::id::{BlobHash, HeaderHash, PublicKey, UserId};
use crate::live::image_keys;
pub(crate) use cover::source_of;
use cover::{Claim, Entries};
pub use mark::PurgeMark;
pub(crate) use tables::Purges;
pub use unasked::PurgedUnasked;
pub use words::PURGED_WORDS;

/// A purge that is in force: it is live, and its author had the say over an entry of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Purge {
    /// The fact.
    pub id: FactId,
    /// The command that wrote it.
    pub command: HeaderHash,
    /// The file.
    pub file: BlobHash,
    /// Who wrote it.
    pub user: UserId,
    /// On which device.
    pub device: PublicKey,
    /// The author's clock, ms since 1970. It decides nothing.
    pub at: u64,
    /// Whether the owner's device wrote it because the trash expired.
    pub is_expiry: bool,
}

/// An entry that a purge covers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PurgedEntry {
    /// Its identity.
    pub id: FactId,
    /// What it says.
    pub image: Image,
    /// Whether no op removes it. Older programs show such an entry.
    pub is_live: bool,
}

/// What a purge of one file would do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PurgePlan {
    /// The file.
    pub file: BlobHash,
    /// The entries that it would cover and no purge covers yet: those of the file, and of versions of it.
    pub entries: Vec<PurgedEntry>,
    /// Whether that includes all valid entries of the file.
    pub is_allowed: bool,
    /// Who added the file without having seen it in the album.
    pub first_adders: BTreeSet<UserId>,
}

impl Album {
    /// The purges in force, by file.
    pub fn purges(&self) -> Vec<Purge> {
        self.purges_among(&mut self.purges.facts.values().flatten().copied())
    }

    /// Those of them that these ops have.
    pub fn purges_in(&self, ops: &BTreeSet<HeaderHash>) -> Vec<Purge> {
        let graph = &self.graph;
        self.purges_among(&mut ops.iter().filter_map(|op| graph.find(op)).flat_map(|op| graph.facts_of(op)))
    }

    fn purges_among(&self, facts: &mut dyn Iterator<Item = FactPosition>) -> Vec<Purge> {
        let Some(entries) = &self.purges.entries else { return Vec::new() };
        let mut first_ops = FirstOps::new();
        let facts = facts.filter(|fact| self.is_live(*fact));
        let purge = |fact: FactPosition| {
            let Fact::Purge { image: file, at, expired } = self.graph.read_fact(fact) else { return None };
            let claim = Claim::of(&self.graph, fact);
            if cover::claimed(&self.graph, &entries.of_file(&self.graph, &file), &[claim]).is_empty() {
                return None;
            }
            Some(Purge {
                id: self.fact_id(fact),
                command: self.graph.node(first_op_of(&self.graph, fact.op, &mut first_ops)).hash,
                file,
                user: self.user_of(fact),
                device: self.graph.intro(fact.op).device,
                at,
                is_expiry: expired,
            })
        };
        facts.filter_map(purge).collect()
    }

    /// Whether the album has received a purge or an expiry of its trash, in force or not. This takes no time.
    pub fn knows_purges(&self) -> bool {
        !self.purges.facts.is_empty() || !self.purges.expiries.is_empty()
    }

    /// The entries that these purges cover, if no others count.
    pub fn purged_by(&self, purges: &[Purge]) -> Vec<PurgedEntry> {
        self.covered_by(purges).into_iter().filter_map(|entry| self.purged_entry(entry)).collect()
    }

    /// The files and all previews of those entries.
    pub fn blobs_purged_by(&self, purges: &[Purge]) -> BTreeSet<BlobHash> {
        let keys = self.covered_by(purges).into_iter().map(|entry| image_keys(&self.graph, entry));
        keys.flat_map(|keys| self.with_previews(keys.hash, keys.preview)).collect()
    }

    /// Whether a purge in force covers this entry.
    pub fn is_purged(&self, entry: &FactId) -> bool {
        self.find_fact(entry).is_some_and(|entry| self.purges.covers(entry))
    }

    /// Takes out of `blobs` those that an entry has as its file or preview, unless one of `purges` covers the entry. It may be in
    /// the album, in the trash or on hold.
    pub fn keep_named(&self, blobs: &mut BTreeSet<BlobHash>, purges: &[Purge]) {
        if blobs.is_empty() {
            return;
        }
        let mut covered = self.covered_by(purges).into_iter().peekable();
        for entry in self.all_facts().filter(|fact| covered.next_if_eq(fact).is_none()) {
            let Some(keys) = self.graph.packed(entry).image_keys() else { continue };
            for blob in self.with_previews(keys.hash, keys.preview) {
                blobs.remove(&blob);
            }
        }
    }

    /// What it would do if a user purged these files now, for each by itself.
    pub fn plan_purges(&self, user: &UserId, files: &BTreeSet<BlobHash>) -> Vec<PurgePlan> {
        let graph = &self.graph;
        let entries =
            self.purges.entries.as_ref().map_or_else(|| Cow::Owned(Entries::of(graph)), Cow::Borrowed);
        let next = Claim { op: None, user: graph.user(user), is_curator: self.may(user, Role::Curator) };
        let plan = |file: &BlobHash| {
            let claims =
                |of: &BlobHash| self.claims(of).into_iter().chain((of == file).then_some(next)).collect();
            let mut covered = BTreeSet::new();
            entries.cover(graph, &claims, [*file].into(), &mut covered);
            let mut own = entries.of_file(graph, file);
            let first_adders = self.first_adders_among(&own);
            own.retain(|entry| graph.node(entry.op).valid && !self.purges.covers(*entry));
            let new = covered.iter().filter(|entry| !self.purges.covers(**entry));
            PurgePlan {
                file: *file,
                entries: new.filter_map(|entry| self.purged_entry(*entry)).collect(),
                is_allowed: own.iter().all(|entry| covered.contains(entry)),
                first_adders,
            }
        };
        files.iter().map(plan).collect()
    }

    /// Plans how to call purges back. What their commands removed returns to the album, and so does an image that was purged
    /// from the trash. `None` if the list is empty.
    pub fn call_back(&self, purges: &[Purge]) -> Option<Revision> {
        let graph = &self.graph;
        let (commands, mut first_ops): (BTreeSet<_>, _) =
            (purges.iter().map(|purge| purge.command).collect(), FirstOps::new());
        let removals = graph.numbers().filter(|op| {
            self.taken_out_by(*op).next().is_some()
                && commands.contains(&graph.node(first_op_of(graph, *op, &mut first_ops)).hash)
        });
        let removed: BTreeSet<_> = removals.flat_map(|op| self.taken_out_by(op)).collect();
        let ids: BTreeSet<FactId> = purges.iter().map(|purge| purge.id).collect();
        let others: Vec<Purge> = self.purges().into_iter().filter(|purge| !ids.contains(&purge.id)).collect();
        let mut freed: BTreeMap<BlobHash, Vec<FactPosition>> = BTreeMap::new();
        for entry in self.covered_by(purges).difference(&self.covered_by(&others)) {
            if graph.node(entry.op).valid {
                freed.entry(image_keys(graph, *entry).hash).or_default().push(*entry);
            }
        }
        let named: BTreeSet<BlobHash> = purges.iter().map(|purge| purge.file).collect();
        let mut again: Vec<FactPosition> = Vec::new();
        for (file, entries) in freed {
            // A live entry shows again by itself, and each name comes back once.
            let live = entries.iter().copied().filter(|entry| self.is_live(*entry));
            let live = live.chain(self.live.images.of_file(graph, &file));
            let mut names: BTreeSet<&str> = live.map(|entry| image_keys(graph, entry).name).collect();
            let returns =
                |it: &&FactPosition| removed.contains(*it) && names.insert(image_keys(graph, **it).name);
            again.extend(entries.iter().filter(returns));
            if names.is_empty() && named.contains(&file) {
                again.extend(entries.into_iter().max_by_key(|entry| graph.order(*entry)));
            }
        }
        again.sort_unstable();
        Some(Revision {
            again: again.into_iter().map(|entry| self.fact_id(entry)).collect(),
            removes: ids.into_iter().collect(),
            mark: Mark::Restore(purges.first()?.id.header),
        })
    }

    /// The owner's live facts that let the trash expire, each with its time in milliseconds. The last one counts.
    pub fn expiries(&self) -> Vec<(FactId, u64)> {
        let counts = |fact: &FactPosition| self.is_live(*fact) && self.owner() == Some(self.user_of(*fact));
        let mut facts: Vec<FactPosition> = self.purges.expiries.iter().copied().filter(counts).collect();
        facts.sort_unstable_by_key(|fact| self.graph.order(*fact));
        let expiry = |fact| match self.graph.read_fact(fact) {
            Fact::Expiry { after, .. } => Some((self.fact_id(fact), after)),
            _ => None,
        };
        facts.into_iter().filter_map(expiry).collect()
    }

    /// Who added a file without having seen it in the album. `entries` are all of the file's, in the order of receipt.
    fn first_adders_among(&self, entries: &[FactPosition]) -> BTreeSet<UserId> {
        let firsts: BTreeSet<_> = cover::firsts(&self.graph, entries).into_iter().collect();
        entries.iter().filter(|entry| firsts.contains(&entry.op)).map(|entry| self.adder_of(*entry)).collect()
    }

    /// The first author of an entry. Whoever copied it here stands in for one who was never a member. An heir does not: the
    /// author was a member of the old album, and may have freed the photo because its other members had it.
    fn adder_of(&self, entry: FactPosition) -> UserId {
        let label =
            self.believed_label(entry).filter(|label| label.is_inherited() || self.was_named(&label.user));
        label.map_or_else(|| self.graph.author(entry.op), |label| label.user)
    }

    fn with_previews(&self, file: BlobHash, preview: Option<BlobHash>) -> impl Iterator<Item = BlobHash> {
        self.late_previews_of(&file).map(|late| late.hash).chain(preview).chain([file])
    }

    fn covered_by(&self, purges: &[Purge]) -> BTreeSet<FactPosition> {
        // Mostly these are all, and the table has the answer.
        let live = self.purges.facts.values().flatten().filter(|fact| self.is_live(**fact));
        match live.map(|fact| self.fact_id(*fact)).eq(purges.iter().map(|purge| purge.id)) {
            true => self.purges.covered().collect(),
            false => self.cover_anew(purges),
        }
    }

    fn cover_anew(&self, purges: &[Purge]) -> BTreeSet<FactPosition> {
        let mut claims: BTreeMap<BlobHash, Vec<Claim>> = BTreeMap::new();
        for purge in purges {
            let claim = self.find_fact(&purge.id).map(|fact| Claim::of(&self.graph, fact));
            claims.entry(purge.file).or_default().extend(claim);
        }
        let mut covered = BTreeSet::new();
        if let Some(entries) = &self.purges.entries {
            let claims_of = |file: &BlobHash| claims.get(file).cloned().unwrap_or_default();
            entries.cover(&self.graph, &claims_of, claims.keys().copied().collect(), &mut covered);
        }
        covered
    }

    fn purged_entry(&self, entry: FactPosition) -> Option<PurgedEntry> {
        let image = self.image_now(entry)?;
        Some(PurgedEntry { id: self.fact_id(entry), image, is_live: self.is_live(entry) })
    }
}
