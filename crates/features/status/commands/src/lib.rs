//! Commands about the node, its connections and the program itself.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod block;
pub(crate) mod blocked;
pub mod central;
pub mod complete;
pub mod config;
pub mod demo;
pub mod demo_peer;
pub mod doctor;
pub mod first_sync;
pub mod fsck;
pub mod health;
pub mod household;
pub mod lost_changes;
pub mod meanings;
pub mod net;
pub mod notices;
pub mod offline;
pub mod online;
pub mod peers;
pub mod prompt;
pub mod replicas;
pub mod send_to_vaults;
pub mod shutdown;
pub mod status;
pub mod sync;
pub mod table;
pub mod unblock;
pub mod unsent;
pub mod up;
