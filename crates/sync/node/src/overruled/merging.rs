//! What the node keeps for merging edits that were made apart. Making a picture takes code of `commands`, so that crate does the
//! work.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::FactId;

use crate::run::Node;

/// The state of merging, until the node ends.
#[derive(Default)]
pub struct Merging {
    turn: Arc<tokio::sync::Mutex<()>>,
    /// The sets of rivals whose merge was calculated in vain.
    failed: BTreeSet<Vec<FactId>>,
}

impl Merging {
    /// That of this node.
    pub fn of(node: &mut Node) -> &mut Merging {
        &mut node.overruled.merging
    }

    /// Whoever merges holds this lock, so that no picture is calculated twice.
    pub fn turn(&self) -> Arc<tokio::sync::Mutex<()>> {
        self.turn.clone()
    }

    /// The sets of rivals that are not to be tried again.
    pub fn failed(&self) -> BTreeSet<Vec<FactId>> {
        self.failed.clone()
    }

    /// Leaves these rivals as a conflict.
    pub fn note_failed(&mut self, rivals: Vec<FactId>) {
        self.failed.insert(rivals);
    }
}
