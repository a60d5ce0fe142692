//! Compares an earlier state of a backup with the new one. The earlier state is deleted only if reading both has shown that the new
//! one has all of its edits (*ops*).
//!
//! Small values, such as the settings of vaults, cannot be compared like that, because users also delete them. So a database has a
//! *lineage*: a random value that it loses whenever it may have lost others. A state of another lineage is not deleted either.

use std::collections::BTreeSet;
use std::path::Path;

use platform::deleting::{Permit, Reason};

use crate::Hash;
use crate::db::snapshot;

/// The space and the key of a database's lineage.
pub const LINEAGE: (&str, &[u8]) = ("backup", b"lineage");

/// What an earlier state has that the new one has not.
pub(super) struct Comparison {
    /// The albums of which the new state lacks ops.
    pub albums_with_ops_left_out: BTreeSet<Hash>,
    /// Whether both could be read to their ends, and have the same lineage.
    is_conclusive: bool,
}

impl Comparison {
    /// Reads the databases of both states.
    pub(crate) fn read(earlier: &Path, new: &Path) -> Self {
        let mut new_ops = BTreeSet::new();
        let is_new_whole = snapshot::read_ops(new, &mut |album, hash, _| {
            new_ops.insert((album, hash));
        });

        let mut albums_with_ops_left_out = BTreeSet::new();
        let is_earlier_whole = snapshot::read_ops(earlier, &mut |album, hash, _| {
            if !new_ops.contains(&(album, hash)) {
                albums_with_ops_left_out.insert(album);
            }
        });

        let (space, key) = LINEAGE;
        let has_same_lineage = match (snapshot::value(earlier, space, key), snapshot::value(new, space, key))
        {
            // Earlier releases have stored none.
            (Ok(None), Ok(_)) => true,
            (Ok(earlier), Ok(new)) => earlier == new,
            _ => false,
        };

        Comparison {
            albums_with_ops_left_out,
            is_conclusive: is_new_whole && is_earlier_whole && has_same_lineage,
        }
    }

    /// The permit to delete the earlier state once the new one is durable. The user has `given_up` some albums by quitting them.
    pub(crate) fn permit(&self, given_up: &BTreeSet<Hash>) -> Option<Permit> {
        let is_replaced = self.is_conclusive && self.albums_with_ops_left_out.is_subset(given_up);
        is_replaced.then_some(Permit::because(Reason::Proved))
    }
}
