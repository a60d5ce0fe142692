//! The proof that all albums of the home are loaded, and the ways to wait for it. `loading` loads them, and advances the [`Stage`].

use std::sync::Arc;

use messages::{Code, Failure};
use tokio::sync::{Notify, watch};

use crate::run::{Handle, Snapshot};

/// The proof that all albums of the home are loaded. Once that is so, it stays so. Only this module can make one:
///
/// ```compile_fail,E0423
/// let proof = node::loading::WholeHome(());
/// ```
#[derive(Debug, Clone, Copy)]
pub struct WholeHome(());

#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Stage {
    /// Albums are left out, or the chores have not started yet.
    Partial,
    #[default]
    Whole,
    /// The node is ending, and will not load the rest.
    GivenUp,
}

/// What tasks share to ask and to wait for the rest of the home.
#[derive(Clone, Default)]
pub(crate) struct Loading {
    pub(crate) stage: watch::Sender<Stage>,
    pub(crate) rest_is_needed: Arc<Notify>,
}

impl Loading {
    /// Ends all waits for the rest of the home.
    pub(crate) fn give_up(&self) {
        self.finish(Stage::GivenUp);
    }

    pub(crate) fn finish(&self, outcome: Stage) {
        self.stage.send_modify(|stage| {
            if *stage == Stage::Partial {
                *stage = outcome;
            }
        });
    }
}

impl Snapshot {
    /// `None` while albums are left out.
    pub fn whole_home(&self) -> Option<WholeHome> {
        self.left_out.is_empty().then_some(WholeHome(()))
    }
}

impl Handle {
    /// Has the node load all albums and start its chores, unless it has done so. Fails: `unreachable` if the node is ending.
    pub async fn load_whole_home(&self) -> Result<WholeHome, Failure> {
        self.loading.rest_is_needed.notify_one();
        self.wait_for_whole_home().await
    }

    /// As [`Handle::load_whole_home`], for background work, which is no reason to load anything.
    pub async fn wait_for_whole_home(&self) -> Result<WholeHome, Failure> {
        let mut stages = self.loading.stage.subscribe();
        let stage = stages.wait_for(|stage| *stage != Stage::Partial).await.map(|stage| *stage);

        match stage {
            Ok(Stage::Whole) => Ok(WholeHome(())),
            _ => Err(Failure::shutting_down("start it again")),
        }
    }

    /// The proof for a chore. It does not wait, since a start waits for some chores. Fails: `internal` while albums are left out.
    pub(crate) async fn require_whole_home(&self) -> Result<WholeHome, Failure> {
        let proof = self.with(|node| node.whole_home()).await?;
        proof.ok_or_else(|| Failure::new(Code::Internal, "not all albums are loaded", "please report this"))
    }

    /// Whether the node has not yet loaded all albums and started its chores.
    pub fn is_partly_loaded(&self) -> bool {
        *self.loading.stage.borrow() != Stage::Whole
    }
}
