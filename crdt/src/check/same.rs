//! Compares two albums in memory, part by part. Tests show by it that an album which was read from a checkpoint (a saved
//! copy of its memory) equals the album that wrote the checkpoint.
//!
//! Both must have received the same ops (signed edits) in the same order. Then even their inner layout is equal, such as
//! the numbers that they gave to ops and users.

use super::check_equal;
use crate::album::Album;
use crate::fact::Role;
use crate::graph::UserNumber;
use crate::live::Live;
use crate::tree::{BUCKETS, Tree};

impl Album {
    /// Compares this album with one that has received the same ops in the same order. Waiting ops, counts of refusals
    /// and pending changes are not compared. The error names the first thing that differs.
    pub fn check_same(&self, other: &Album) -> Result<(), String> {
        if let Some(difference) = self.graph.find_difference(&other.graph) {
            return Err(difference);
        }
        check_equal("genesis", &self.genesis, &other.genesis)?;
        if !self.rights.has_same_facts(&other.rights) {
            return Err("rights: other facts are in force".to_owned());
        }
        check_equal("grants", &self.grants_received, &other.grants_received)?;
        check_equal("removal counts", &self.removal_counts, &other.removal_counts)?;
        check_equal("removed entries", &self.removed_entries, &other.removed_entries)?;
        check_equal("labels", &self.graph.labels, &other.graph.labels)?;
        check_equal("hidden facts", &self.carried.hidden, &other.carried.hidden)?;
        check_equal("purges", &self.purges, &other.purges)?;
        check_same_tables(&self.live, &other.live)?;
        check_same_tree("facts", &self.live.tree, &other.live.tree)?;
        check_same_tree("heads", &self.heads, &other.heads)?;
        check_equal("held ops", &self.held_ops, &other.held_ops)?;
        check_equal("roles", &present_roles(self), &present_roles(other))?;
        check_equal("name", &self.name(), &other.name())?;
        check_equal("digest", &self.digest(), &other.digest())
    }
}

/// Compares the lookup tables of images, ratings, chat and settings.
fn check_same_tables(ours: &Live, theirs: &Live) -> Result<(), String> {
    for (our_index, their_index) in ours.images.each().into_iter().zip(theirs.images.each()) {
        let our_slots: Vec<_> = our_index.slots().collect();
        check_equal("index of images", &our_slots, &their_index.slots().collect())?;
    }
    check_equal("new names", &ours.images.new_names, &theirs.images.new_names)?;
    check_equal(
        "notes",
        &ours.notes.index.slots().collect::<Vec<_>>(),
        &theirs.notes.index.slots().collect(),
    )?;
    check_equal(
        "ratings",
        &ours.ratings.index.slots().collect::<Vec<_>>(),
        &theirs.ratings.index.slots().collect(),
    )?;
    check_equal("chat", &ours.chat, &theirs.chat)?;
    check_equal("settings", &ours.settings, &theirs.settings)
}

/// Compares what two hash trees hold in each of their buckets. `name` says what the trees contain.
fn check_same_tree<H, const N: usize>(
    name: &str,
    ours: &Tree<H, N>,
    theirs: &Tree<H, N>,
) -> Result<(), String>
where
    H: Copy + Ord + std::fmt::Debug,
{
    let bucket_name = format!("buckets of {name}");
    for bucket in 0..BUCKETS as u16 {
        check_equal(&bucket_name, &ours.handles(bucket), &theirs.handles(bucket))?;
    }
    check_equal(&format!("number of {name}"), &ours.len(), &theirs.len())
}

/// The roles without those of former members: one album may list these with [`Role::None`] and the other not at all.
fn present_roles(album: &Album) -> Vec<(UserNumber, Role)> {
    let present = album.roles.iter().filter(|(_, role)| **role > Role::None);
    present.map(|(user, role)| (*user, *role)).collect()
}
