//! The switch of the commands `offline` and `online`.
//!
//! While it is on, the node has no link with any peer, and treats its vaults and published links as out of reach. It is kept over a
//! restart, because a command in the shell may run a node of its own. It is separate from the lists of blocked users and devices.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::space::{IfUnreadable, Single, Space};
use messages::{Code, Failure};

use crate::run::{Handle, Node};

pub(crate) const OFFLINE: Single<bool> = Space::json("node", IfUnreadable::Absent).under(b"offline");

/// Whether the node is offline. Clones share it.
#[derive(Clone)]
pub(crate) struct OfflineSwitch(Arc<AtomicBool>);

impl OfflineSwitch {
    pub(crate) fn load(home: &store::Home, db: &store::Db) -> Self {
        let is_offline = OFFLINE.value(db) == Some(true) || home.is_copy_for_reading();
        Self(Arc::new(AtomicBool::new(is_offline)))
    }
}

impl Handle {
    /// Whether a person has cut all syncing.
    pub fn is_offline(&self) -> bool {
        self.offline.0.load(Ordering::SeqCst)
    }

    /// Errors: `unreachable` if a person has cut all syncing.
    pub fn require_online(&self) -> Result<(), Failure> {
        if self.is_offline() {
            let failure = Failure::new(Code::Unreachable, "this peer is offline", "\0/online syncs again");
            return Err(failure.caused_by(messages::Cause::Offline));
        }
        Ok(())
    }

    /// Cuts or restores all syncing, durably. Links take a moment to end.
    pub async fn set_offline(&self, is_offline: bool) -> Result<(), Failure> {
        self.commit(OFFLINE.set(&is_offline)).await?;

        self.with(move |node| {
            node.handle.offline.0.store(is_offline, Ordering::SeqCst);
            if !is_offline {
                node.begin_holding_back();
            }
            node.follow_offline_switch();
            node.dial_known_devices();
        })
        .await
    }
}

impl Node {
    /// Tells the network layer. The gate has to know too, since a new network layer listens before it can be told.
    pub(crate) fn follow_offline_switch(&self) {
        let is_offline = self.handle.is_offline();

        self.gate.set_closed(is_offline);
        if let Some(net) = &self.net {
            net.block_all(is_offline);
        }
    }
}
