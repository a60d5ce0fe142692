//! Finds the photos that were purged without the word of the user who first added them. That user's computers set them aside.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use super::cover::{Entries, source_of};
use crate::album::Album;
use crate::fact::{Fact, Image};
use crate::graph::{FactPosition, OpNumber};
use crate::id::{BlobHash, HeaderHash, UserId};

/// Versions of versions are followed so far. Files may name each other as sources.
const SOURCES_MAX: usize = 64;

/// A purged photo whose first adder has not given it up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PurgedUnasked {
    /// What its first adder's entry says.
    pub image: Image,
    /// The op of the last purge that concerns it.
    pub purge: HeaderHash,
    /// Who wrote that.
    pub purged_by: UserId,
    /// Who first added it.
    pub adder: UserId,
}

impl Album {
    /// The purged photos that a user first added, and has neither removed nor purged.
    pub fn purged_unasked(&self, user: &UserId) -> Vec<PurgedUnasked> {
        self.purged_unasked_among(|adder| adder == user)
    }

    /// The same for several users, in the order of the files.
    pub fn purged_unasked_among(&self, is_wanted: impl Fn(&UserId) -> bool) -> Vec<PurgedUnasked> {
        let Some(entries) = &self.purges.entries else { return Vec::new() };
        let graph = &self.graph;

        let with_key = |entry: FactPosition| ((graph.packed(entry).file(), self.adder_of(entry)), entry);
        let covered =
            self.purges.covered().filter(|entry| !self.is_plainly_given_up(entries, *entry)).map(with_key);
        let by_file: BTreeMap<_, _> = covered.filter(|((_, adder), _)| is_wanted(adder)).collect();
        if by_file.is_empty() {
            return Vec::new();
        }

        let history = History::of(self, entries);
        let describe = |((file, adder), entry): ((BlobHash, UserId), FactPosition)| {
            if !history.is_kept_for(&adder, file) {
                return None;
            }

            let last = history
                .purges_of(&history.with_sources(file))
                .into_iter()
                .max_by_key(|it| graph.order(*it))?;
            let purge = graph.node(last.op).hash;
            Some(PurgedUnasked {
                image: self.image_now(entry)?,
                purge,
                purged_by: graph.author(last.op),
                adder,
            })
        };
        by_file.into_iter().filter_map(describe).collect()
    }

    /// A quick answer for the usual case, since each start asks about every purge: a file has one entry, and its adder has purged it.
    fn is_plainly_given_up(&self, entries: &Entries, entry: FactPosition) -> bool {
        let graph = &self.graph;
        let file = graph.packed(entry).file();

        let is_adders_word = |purge: FactPosition| {
            graph.author(purge.op) == self.adder_of(entry)
                && graph.sees(purge.op, entry.op)
                && self.is_live(purge)
                && !self.purges.ops_by_expiry.contains(&purge.op)
        };
        self.purges.of_file(&file).any(is_adders_word) && entries.of_file(graph, &file) == [entry]
    }

    /// The users who would set some of these files aside if somebody else purged them now, each with those files.
    pub fn keepers_after_purge(&self, files: &BTreeSet<BlobHash>) -> BTreeMap<UserId, BTreeSet<BlobHash>> {
        let entries =
            self.purges.entries.as_ref().map_or_else(|| Cow::Owned(Entries::of(&self.graph)), Cow::Borrowed);
        let history = History::of(self, &entries);

        let mut keepers: BTreeMap<UserId, BTreeSet<BlobHash>> = BTreeMap::new();
        for file in files {
            for user in history.first_adders(file).into_iter().filter(|user| history.is_kept_for(user, *file))
            {
                keepers.entry(user).or_default().insert(*file);
            }
        }
        keepers
    }
}

/// Who has added and removed the entries of an album.
struct History<'a> {
    album: &'a Album,
    entries: &'a Entries,
    /// The valid ops that remove each fact.
    removals: BTreeMap<FactPosition, Vec<OpNumber>>,
}

impl<'a> History<'a> {
    fn of(album: &'a Album, entries: &'a Entries) -> Self {
        let mut removals: BTreeMap<FactPosition, Vec<OpNumber>> = BTreeMap::new();
        // An op that brings the old album's trash is nobody's word on these photos.
        for (op, fact) in album.all_removals().filter(|(op, fact)| fact.op != *op) {
            removals.entry(fact).or_default().push(op);
        }
        History { album, entries, removals }
    }

    fn is_kept_for(&self, user: &UserId, file: BlobHash) -> bool {
        // A version of somebody else's photo shows that photo, so its maker has no claim to it.
        let files = self.with_sources(file);
        if !files.iter().all(|file| self.first_adders(file).contains(user)) {
            return false;
        }

        let graph = &self.album.graph;
        let entries = self.entries.of_file(graph, &file);
        let removals_of = |entry: &FactPosition| self.removals.get(entry).into_iter().flatten().copied();
        let own_removals = self.removals_meant_by(user, &entries);

        // When the trash expires the owner's device writes the purge, but no person has chosen it.
        let mut own_purges = self.purges_of(&files);
        own_purges.retain(|purge| {
            graph.author(purge.op) == *user
                && matches!(graph.read_fact(*purge), Fact::Purge { expired: false, .. })
        });

        // The user must have had the last word on each entry. One that somebody has restored since is wanted again.
        let is_own_or_earlier =
            |removal: OpNumber| own_removals.iter().any(|own| *own == removal || graph.sees(*own, removal));
        let is_given_up = |entry: &FactPosition| {
            own_purges.iter().any(|purge| graph.sees(purge.op, entry.op))
                || removals_of(entry).any(is_own_or_earlier)
        };

        // A purge also covers what an older program restores after it. That is nobody's wish to keep the photo.
        let is_only_own = !own_purges.is_empty() && own_purges.len() == self.purges_of(&files).len();
        !entries.iter().all(|entry| is_given_up(entry) || (is_only_own && self.album.purges.covers(*entry)))
    }

    /// The ops by which a user has removed some entries of one file. A repeated add only replaces an entry, so neither it nor its
    /// undo is among them.
    fn removals_meant_by(&self, user: &UserId, entries: &[FactPosition]) -> Vec<OpNumber> {
        let album = self.album;
        let removals_of = |entry: &FactPosition| self.removals.get(entry).into_iter().flatten().copied();
        let adding: BTreeSet<OpNumber> = entries.iter().map(|entry| entry.op).collect();
        let removing: BTreeSet<OpNumber> = entries.iter().flat_map(removals_of).collect();

        let mut meant = Vec::new();
        for entry in entries {
            let is_repeated = removing.contains(&entry.op) && !album.is_undo_or_restore(entry.op);

            for op in removals_of(entry).filter(|op| album.graph.author(*op) == *user) {
                let is_replacement = adding.contains(&op) || (is_repeated && album.is_undo_or_restore(op));
                if !is_replacement {
                    meant.push(op);
                }
            }
        }
        meant
    }

    fn first_adders(&self, file: &BlobHash) -> BTreeSet<UserId> {
        self.album.first_adders_among(&self.entries.of_file(&self.album.graph, file))
    }

    /// A file, its source if it is a version, and so on, as far as the album has had them.
    fn with_sources(&self, file: BlobHash) -> Vec<BlobHash> {
        let graph = &self.album.graph;
        let source = |file: &BlobHash| {
            let first =
                self.entries.of_file(graph, file).into_iter().min_by_key(|entry| graph.order(*entry))?;
            source_of(graph, first).filter(|source| !self.entries.of_file(graph, source).is_empty())
        };
        std::iter::successors(Some(file), source).take(SOURCES_MAX).collect()
    }

    /// The live purges of these files.
    fn purges_of(&self, files: &[BlobHash]) -> Vec<FactPosition> {
        let purges = files.iter().flat_map(|file| self.album.purges.of_file(file));
        purges.filter(|purge| self.album.is_live(*purge)).collect()
    }
}
