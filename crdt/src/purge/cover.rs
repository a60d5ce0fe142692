//! The rules that say which entries a purge covers (docs/internals/protocol.md §20).
//!
//! They go by entries and by what each op had seen, never by a hash or a clock alone. Anybody can name another's file in an entry
//! of their own, and can pretend to have written it first; but nobody can make another's op see it.

use std::collections::BTreeSet;

use crate::fact::Fact;
use crate::graph::{FactPosition, Graph, OpNumber, UserNumber};
use crate::id::BlobHash;
use crate::index::{Index, key_prefix};
use crate::packed::Class;
use crate::rights::Standing;

/// Who purges a file, and what they had seen.
#[derive(Debug, Clone, Copy)]
pub(super) struct Claim {
    /// `None` for an op that is only planned, and would see everything.
    pub(super) op: Option<OpNumber>,
    pub(super) user: Option<UserNumber>,
    pub(super) is_curator: bool,
}

impl Claim {
    pub(super) fn of(graph: &Graph, purge: FactPosition) -> Claim {
        let is_curator = graph.node(purge.op).standing > Standing::Member;
        Claim { op: Some(purge.op), user: Some(graph.user_of(purge.op)), is_curator }
    }

    fn is_by_author_of(&self, graph: &Graph, op: OpNumber) -> bool {
        self.user.is_some_and(|user| graph.is_by_or_for(op, &graph.users[user as usize]))
    }
}

/// All received entries, also removed and held ones.
#[derive(Debug, Clone)]
pub(super) struct Entries {
    /// By file, then in the order of receipt.
    by_file: Index,
    /// A file, and the file of a version of it.
    versions: BTreeSet<(BlobHash, BlobHash)>,
}

impl PartialEq for Entries {
    fn eq(&self, other: &Entries) -> bool {
        self.by_file.iter().eq(other.by_file.iter()) && self.versions == other.versions
    }
}

impl Eq for Entries {}

impl Entries {
    pub(super) fn of(graph: &Graph) -> Entries {
        let (mut slots, mut versions) = (Vec::new(), Vec::new());
        for fact in graph.numbers().flat_map(|op| graph.facts_of(op)) {
            let packed = graph.packed(fact);
            if packed.class() == Class::Image {
                slots.push((key_prefix(&packed.file().0), fact));
                versions.extend(source_of(graph, fact).map(|source| (source, packed.file())));
            }
        }
        slots.sort_unstable_by(|a, b| a.0.cmp(&b.0).then_with(|| key(graph, a.1).cmp(&key(graph, b.1))));
        Entries { by_file: Index::from_sorted(slots.into_iter()), versions: versions.into_iter().collect() }
    }

    /// Facts other than images are passed over.
    pub(super) fn insert(&mut self, graph: &Graph, fact: FactPosition) {
        if let Some(keys) = graph.packed(fact).image_keys() {
            let order = |other| key(graph, other).cmp(&(keys.hash, fact));
            self.by_file.insert(key_prefix(&keys.hash.0), fact, order);
            self.versions.extend(source_of(graph, fact).map(|source| (source, keys.hash)));
        }
    }

    /// In the order of receipt, so that none stands before one that it sees.
    pub(super) fn of_file(&self, graph: &Graph, file: &BlobHash) -> Vec<FactPosition> {
        let first = (*file, FactPosition { op: 0, index: 0 });
        let from_file =
            self.by_file.range_of_prefix(key_prefix(&file.0), &|other| key(graph, other).cmp(&first));
        from_file.take_while(|entry| graph.packed(*entry).file() == *file).collect()
    }

    /// Brings `covered` up to date for these files and for their versions. Returns the entries that came into it or left it.
    ///
    /// Files may name each other as sources. This ends all the same, since an entry depends on earlier ones only.
    pub(super) fn cover(
        &self,
        graph: &Graph,
        claims: &dyn Fn(&BlobHash) -> Vec<Claim>,
        mut files: BTreeSet<BlobHash>,
        covered: &mut BTreeSet<FactPosition>,
    ) -> Vec<FactPosition> {
        let mut changed = Vec::new();
        while let Some(file) = files.pop_first() {
            let (entries, count_before) = (self.of_file(graph, &file), changed.len());
            let claimed = claimed(graph, &entries, &claims(&file));
            for entry in entries {
                let is_covered = claimed.contains(&entry) || self.has_covered_source(graph, entry, covered);
                if if is_covered { covered.insert(entry) } else { covered.remove(&entry) } {
                    changed.push(entry);
                }
            }
            if changed.len() > count_before {
                let versions = self.versions.range((file, BlobHash([0; 32]))..=(file, BlobHash([0xff; 32])));
                files.extend(versions.map(|(_, version)| *version));
            }
        }
        changed
    }

    /// Whether an entry is a version, and all entries of its source that its author had are covered.
    fn has_covered_source(
        &self,
        graph: &Graph,
        entry: FactPosition,
        covered: &BTreeSet<FactPosition>,
    ) -> bool {
        let Some(source) = source_of(graph, entry) else { return false };
        let mut sources = self.of_file(graph, &source);
        sources.retain(|it| graph.sees(entry.op, it.op) || (it.op == entry.op && it.index < entry.index));
        !sources.is_empty() && sources.iter().all(|it| covered.contains(it))
    }
}

fn key(graph: &Graph, entry: FactPosition) -> (BlobHash, FactPosition) {
    (graph.packed(entry).file(), entry)
}

pub(crate) fn source_of(graph: &Graph, entry: FactPosition) -> Option<BlobHash> {
    let packed = graph.packed(entry);
    match packed.may_be_version().then(|| packed.fact())? {
        Fact::Image(image) => Some(image.version?.source),
        _ => None,
    }
}

/// The ops that added a file without having seen an entry of it. `entries` are all of the file's, in the order of receipt.
pub(super) fn firsts(graph: &Graph, entries: &[FactPosition]) -> Vec<OpNumber> {
    let mut firsts: Vec<OpNumber> = Vec::new();
    for entry in entries {
        if !firsts.iter().any(|first| *first == entry.op || graph.sees(entry.op, *first)) {
            firsts.push(entry.op);
        }
    }
    firsts
}

/// Those of a file's entries that its own purges cover.
pub(super) fn claimed(graph: &Graph, entries: &[FactPosition], claims: &[Claim]) -> BTreeSet<FactPosition> {
    let mut claimed = BTreeSet::new();
    if claims.is_empty() {
        return claimed;
    }
    // Nearly always a file has one entry and one purge, which has seen it.
    if let ([entry], [claim]) = (entries, claims)
        && claim.op.is_some_and(|op| graph.sees(op, entry.op))
    {
        claimed.extend((claim.is_curator || claim.is_by_author_of(graph, entry.op)).then_some(*entry));
        return claimed;
    }
    let firsts = firsts(graph, entries);
    for claim in claims {
        let is_by_author = |op: OpNumber| claim.is_by_author_of(graph, op);
        let has_say = |entry: &FactPosition| {
            let mut its_firsts = firsts.iter().filter(|op| **op == entry.op || graph.sees(entry.op, **op));
            claim.is_curator || is_by_author(entry.op) || its_firsts.all(|op| is_by_author(*op))
        };
        let (mut seen, unseen): (Vec<FactPosition>, Vec<FactPosition>) =
            entries.iter().partition(|entry| claim.op.is_none_or(|op| graph.sees(op, entry.op)));
        seen.retain(has_say);
        // An older program keeps the image in its trash, and may restore it. That brings nothing back, unless somebody had
        // restored it without knowing of the purge: an add wins over what it has not seen. To inherit an entry once more is no add.
        let (later, concurrent): (Vec<FactPosition>, Vec<FactPosition>) = unseen.iter().partition(|entry| {
            graph.is_inherited(**entry) || claim.op.is_some_and(|op| graph.sees(entry.op, op))
        });
        claimed.extend(&seen);
        if later.is_empty() {
            continue;
        }
        let mut texts: BTreeSet<_> = seen.iter().map(|entry| graph.fact_hash(*entry)).collect();
        for entry in concurrent.iter().filter(|entry| graph.node(entry.op).valid) {
            texts.remove(&graph.fact_hash(*entry));
        }
        claimed.extend(later.into_iter().filter(|entry| texts.contains(&graph.fact_hash(*entry))));
    }
    claimed
}
