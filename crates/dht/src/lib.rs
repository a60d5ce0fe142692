//! A client of the public BitTorrent DHT (BEP 5, 43, 44): it stores small signed values there and finds them again.
//!
//! A value is stored under the hash of the public key that signed it (its *target*), by the nodes whose ids are nearest
//! to that hash. To store something there, one needs a *token* of each node. Nodes give them with their answers.
//!
//! The client only sends queries and never answers any. So it stores and forwards nothing for strangers. Nodes that
//! store its values may still name its address to others. Nodes may lie: a value counts only with a valid signature, and everything that is kept has a limit.
//!
//! [`Dht::get`] and [`Dht::put`] first find the nodes nearest to the target (`search`, `candidates`), unless those are still remembered
//! (`state`), and ask them (`socket`). `packet` and `bencode` have the format.
//!
//! ```no_run
//! # async fn example(key: ed25519_dalek::SigningKey) -> std::io::Result<()> {
//! let dht = dht::Dht::start(vec!["router.example:6881".to_owned()], Vec::new()).await?;
//! dht.put(&key, dht::Item { seq: 1, value: b"here".to_vec() }).await;
//! assert_eq!(dht.get(&key.verifying_key()).await.unwrap().value, b"here");
//! # Ok(()) }
//! ```

#[doc(hidden)]
pub mod bencode;
mod candidates;
#[doc(hidden)]
pub mod packet;
mod search;
mod socket;
mod state;

use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;

use tokio::task::{AbortHandle, JoinSet};
use tokio::time::Instant;

use candidates::StorageNode;
use packet::Answer;
use socket::{Inner, NO_ITEM, read_packets};
use state::most_reported_address;

pub use ed25519_dalek::{SigningKey, VerifyingKey};
pub use packet::{Item, VALUE_BYTES_MAX};

/// The address at which the internet sees this machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PublicAddress {
    /// The address of this machine, or of its router.
    pub ip: Ipv4Addr,
    /// Whether the router keeps the port numbers that programs choose. If not, others cannot know to which port they
    /// have to connect.
    pub keeps_ports: bool,
}

/// The client. Clones share one socket, which is closed when the last clone is dropped.
#[derive(Clone)]
pub struct Dht {
    inner: Arc<Inner>,
    _reader_task: Arc<ReaderTask>,
}

/// The task that reads the socket. It ends when this is dropped.
struct ReaderTask(AbortHandle);

impl Drop for ReaderTask {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Dht {
    /// Opens a socket; nothing is sent yet. `entry_nodes` are the nodes (`HOST:PORT`) to ask first, `earlier_nodes`
    /// those that answered in an earlier run ([`Dht::nodes`]).
    pub async fn start(entry_nodes: Vec<String>, earlier_nodes: Vec<SocketAddrV4>) -> std::io::Result<Self> {
        let earlier_addresses = earlier_nodes.iter().map(ToString::to_string);
        let inner = Arc::new(Inner::bind(entry_nodes.into_iter().chain(earlier_addresses).collect()).await?);
        let reader_task = tokio::spawn(read_packets(inner.clone())).abort_handle();
        Ok(Self { inner, _reader_task: Arc::new(ReaderTask(reader_task)) })
    }

    /// The newest value that is stored under this key.
    pub async fn get(&self, key: &VerifyingKey) -> Option<Item> {
        let target = packet::target_of(key);
        let remembered_nodes = self.inner.state().remembered_nearest_nodes(&target);
        if let Some(nodes) = remembered_nodes {
            let answers = self.ask_for_item(nodes, *key).await;
            // One answer is enough, even a refusal or one without the item: a new search would ask the same nodes again.
            if !answers.is_empty() {
                let items = answers.into_iter().filter_map(|answer| answer.item);
                return items.max_by_key(|item| item.seq);
            }
        }
        search::find_nearest(&self.inner, target, Some(*key)).await.item
    }

    /// Stores a value under this key. Returns how many nodes accepted it. They may drop it after two hours (BEP 44);
    /// libtorrent keeps it until it needs the room.
    pub async fn put(&self, key: &SigningKey, item: Item) -> usize {
        if item.value.len() > VALUE_BYTES_MAX {
            return 0;
        }
        let target = packet::target_of(&key.verifying_key());
        let remembered_nodes = self.inner.state().remembered_nearest_nodes(&target);
        let nodes = match remembered_nodes {
            Some(nodes) => nodes,
            None => {
                let wanted_item = None;
                search::find_nearest(&self.inner, target, wanted_item).await.nearest_nodes
            }
        };
        let mut queries = JoinSet::new();
        for StorageNode { contact, token } in nodes {
            let (inner, key, item) = (self.inner.clone(), key.clone(), item.clone());
            queries.spawn(async move {
                let query = |transaction| packet::put_query(transaction, &inner.own_id, &key, &item, &token);
                let answer = inner.ask(contact.address, NO_ITEM, query).await;
                answer.is_some_and(|answer| !answer.is_refusal)
            });
        }
        let accepted = queries.join_all().await.into_iter().filter(|is_accepted| *is_accepted).count();
        if accepted == 0 {
            // Their tokens have expired, or the nodes are gone. So the next call searches again.
            self.inner.state().nearest_nodes.remove(&target);
        }
        accepted
    }

    /// The address at which most of the nodes that answered see this machine; `None` until two of them agree.
    pub fn public_address(&self) -> Option<PublicAddress> {
        most_reported_address(&self.inner.state().address_reports, self.inner.port)
    }

    /// Whether any node has answered since then.
    pub fn has_answer_since(&self, since: Instant) -> bool {
        self.inner.state().last_answer_at.is_some_and(|at| at >= since)
    }

    /// Whether a node that stores values has answered since then. Many entry nodes only name other nodes.
    pub fn has_storage_since(&self, since: Instant) -> bool {
        self.inner.state().last_token_at.is_some_and(|at| at >= since)
    }

    /// To be called when this machine is in another network. Forgets at which address nodes saw it, and the tokens that
    /// they gave it.
    pub fn on_network_change(&self) {
        let mut state = self.inner.state();
        state.address_reports.clear();
        state.nearest_nodes.clear();
    }

    /// The nodes that answered last, the latest one first. They are to be kept for the next start, when the entry nodes
    /// may be gone.
    pub fn nodes(&self) -> Vec<SocketAddrV4> {
        self.inner.state().nodes.iter().rev().map(|node| node.address).collect()
    }

    /// Asks these nodes for the item under a key. Returns the answers that came.
    async fn ask_for_item(&self, nodes: Vec<StorageNode>, key: VerifyingKey) -> Vec<Answer> {
        let target = packet::target_of(&key);
        let mut queries = JoinSet::new();
        for StorageNode { contact, .. } in nodes {
            let inner = self.inner.clone();
            queries.spawn(async move {
                let query = |transaction| packet::get_query(transaction, &inner.own_id, &target);
                inner.ask(contact.address, Some(&key), query).await
            });
        }
        queries.join_all().await.into_iter().flatten().collect()
    }
}

// The tests include `examples/dht_nodes.rs`, which calls this crate `dht`.
#[cfg(test)]
extern crate self as dht;
#[cfg(test)]
mod tests;
