//! Commands about the node, its connections and the program itself.

pub(crate) mod at_prompt;
pub(crate) mod block;
pub(crate) mod blocked;
pub mod central;
pub(crate) mod complete;
pub(crate) mod config;
pub mod demo;
pub(crate) mod doctor;
pub(crate) mod first_sync;
pub mod fsck;
pub(crate) mod health;
pub(crate) mod household;
pub(crate) mod lost_changes;
pub(crate) mod net;
pub(crate) mod notices;
pub(crate) mod offline;
pub(crate) mod online;
pub(crate) mod peers;
pub(crate) mod prompt;
pub(crate) mod send_to_vaults;
pub(crate) mod shutdown;
pub(crate) mod status;
pub(crate) mod sync;
pub(crate) mod unblock;
pub(crate) mod unsent;
pub mod up;
