//! What the node keeps for merging edits that were made apart. Making a picture takes code of `commands`, so that crate does the
//! work, and hands the node a [`Merger`].

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::FactId;
use futures_util::future::BoxFuture;
use messages::Failure;

use crate::run::{Handle, Node};

/// Merges all edits that are due. It returns whether some have to wait for their originals.
pub type Merger = fn(Handle) -> BoxFuture<'static, Result<bool, Failure>>;

/// The state of merging, until the node ends.
#[derive(Default)]
pub struct Merging {
    merger: Option<Merger>,
    turn: Arc<tokio::sync::Mutex<()>>,
    /// The sets of rivals whose merge was calculated in vain.
    failed: BTreeSet<Vec<FactId>>,
}

impl Merging {
    /// That of this node.
    pub fn of(node: &mut Node) -> &mut Merging {
        &mut node.overruled.merging
    }

    /// Has `merger` called now, and after each sync in which edits may have collided.
    pub fn start(node: &mut Node, merger: Merger) {
        node.overruled.merging.merger = Some(merger);
        node.overruled.wake.notify_one();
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

/// Calls the merger. Returns whether it has to be called again even if no album changes.
pub(super) async fn merge_edits(handle: &Handle) -> Result<bool, Failure> {
    let Some(merger) = handle.with(|node| node.overruled.merging.merger).await? else {
        return Ok(false);
    };

    match merger(handle.clone()).await {
        Ok(is_waiting) => Ok(is_waiting),
        Err(failure) => {
            tracing::info!("edits are merged later: {}", failure.message);
            Ok(true)
        }
    }
}
