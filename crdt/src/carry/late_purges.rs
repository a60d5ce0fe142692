//! Finds the photos that a user has purged in one album, and that had been carried into another before.

use std::collections::{BTreeMap, BTreeSet};

use crate::album::Album;
use crate::graph::FactPosition;
use crate::id::{BlobHash, PublicKey, UserId};

/// The files that an album still has, shown or in its trash, although the user has purged them in an archive.
#[derive(Debug, Clone, Default)]
pub struct LatePurges {
    /// All of them, with their versions.
    pub held: BTreeSet<BlobHash>,
    /// Those whose purge needs no new decision of the user's, each with the device that wrote it. Rights are not checked.
    pub repeatable: BTreeSet<(BlobHash, PublicKey)>,
}

impl Album {
    /// `between` are the albums that came after the archive and before this one. Takes a pass over each album, if the user has
    /// purged anything in the archive.
    pub fn late_purges(&self, archive: &Album, between: &[&Album], user: UserId) -> LatePurges {
        let mut purges = archive.purges();
        purges.retain(|purge| purge.user == user && !purge.is_expiry);
        if purges.is_empty() {
            return LatePurges::default();
        }

        let purged = archive.purged_by(&purges);
        let facts = purged.iter().filter_map(|entry| archive.find_fact(&entry.id));
        let texts: BTreeSet<_> = facts.map(|fact| archive.origin(fact).text).collect();
        let is_purged_there = |entry: &FactPosition| texts.contains(&self.origin(*entry).text);

        // A file that has come back to the archive is not purged there either.
        let mut files: BTreeSet<BlobHash> = purged.iter().map(|entry| entry.image.hash).collect();
        let returned = archive.unpurged_entries(&files);
        files.retain(|file| !returned.contains_key(file));

        let mut held = self.unpurged_entries(&files);
        held.retain(|_, entries| entries.iter().any(is_purged_there));

        let mut own = BTreeSet::new();
        let mut repeatable = BTreeSet::new();
        for (file, entries) in &held {
            if entries.iter().all(|entry| self.origin(*entry).author == user) {
                own.insert(*file);
            }

            // A former owner has no say in the successor over what others added. Nor was a photo meant that was added anew.
            let has_say = own.contains(file) || archive.owner() != Some(user);
            if has_say && entries.iter().all(is_purged_there) {
                repeatable.insert(*file);
            }
        }

        for album in between.iter().copied().chain([self]) {
            let graph = &album.graph;

            // A purge is repeated only once, so that it can be called back.
            repeatable.retain(|file| album.purges.of_file(file).next().is_none());

            for (file, entries) in album.unpurged_entries(&files) {
                for restored in entries.into_iter().filter(|entry| !graph.is_inherited(*entry)) {
                    // A restore stands, unless somebody else has brought back the user's own photo.
                    let is_by_user = graph.author(restored.op) == user;
                    if is_by_user || !own.contains(&file) {
                        repeatable.remove(&file);
                    }

                    // Whoever has called the purge back needs no reminder of it.
                    if is_by_user
                        && album.purges.of_file(&file).any(|purge| graph.sees(restored.op, purge.op))
                    {
                        held.remove(&file);
                    }
                }
            }
        }

        purges.retain(|purge| repeatable.contains(&purge.file));
        LatePurges {
            held: held.into_keys().collect(),
            repeatable: purges.iter().map(|purge| (purge.file, purge.device)).collect(),
        }
    }

    /// The valid entries of these files that no purge covers, also removed ones.
    fn unpurged_entries(&self, files: &BTreeSet<BlobHash>) -> BTreeMap<BlobHash, Vec<FactPosition>> {
        let mut entries: BTreeMap<BlobHash, Vec<FactPosition>> = BTreeMap::new();

        for fact in self.all_facts() {
            let Some(keys) = self.graph.packed(fact).image_keys() else { continue };
            if files.contains(&keys.hash) && self.graph.node(fact.op).valid && !self.purges.covers(fact) {
                entries.entry(keys.hash).or_default().push(fact);
            }
        }
        entries
    }
}
