//! A client of the public BitTorrent DHT (BEP 5, 32, 43, 44): it stores small signed values there and finds them again.
//!
//! A value is stored under the hash of the public key that signed it (its *target*), by the nodes whose ids are nearest
//! to that hash. To store something there, one needs a *token* of each node. Nodes give them with their answers.
//!
//! The client only sends queries and never answers any. So it stores and forwards nothing for strangers. Nodes that
//! store its values may still name its address to others. Nodes may lie: a value counts only with a valid signature, and everything that is kept has a limit.
//!
//! IPv4 and IPv6 each have a DHT of their own. After [`Dht::use_ipv6`], values are stored in both and looked for in both.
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

pub mod bencode;
mod candidates;
pub mod packet;
mod search;
mod socket;
mod state;

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

use candidates::StorageNode;
use packet::Answer;
use socket::{Inner, NO_ITEM, read_packets};
use state::most_reported_address;

pub use ed25519_dalek::{SigningKey, VerifyingKey};
pub use packet::{Item, VALUE_BYTES_MAX};

/// How long to wait for the second DHT after the first has succeeded.
const SECOND_DHT_WAIT: Duration = Duration::from_millis(300);

/// The address at which the internet sees this machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PublicAddress {
    /// The address of this machine, or of its router.
    pub ip: Ipv4Addr,
    /// Whether the router keeps the port numbers that programs choose. If not, others cannot know to which port they
    /// have to connect.
    pub keeps_ports: bool,
}

/// The client. Clones share the sockets, which are closed when the last clone is dropped.
#[derive(Clone)]
pub struct Dht {
    /// The DHT of IPv4.
    inner: Arc<Inner>,
    /// The DHT of IPv6; `None` if the system has no such sockets.
    inner_v6: Option<Arc<Inner>>,
    uses_ipv6: Arc<AtomicBool>,
    /// They end with the last clone.
    _reader_tasks: Arc<JoinSet<()>>,
}

impl Dht {
    /// Opens a socket; nothing is sent yet. `entry_nodes` are the nodes (`HOST:PORT`) to ask first, `earlier_nodes`
    /// those that answered in an earlier run ([`Dht::nodes`]).
    pub async fn start(entry_nodes: Vec<String>, earlier_nodes: Vec<SocketAddrV4>) -> std::io::Result<Self> {
        let earlier_addresses = earlier_nodes.iter().map(ToString::to_string);
        let all_entry_nodes = entry_nodes.iter().cloned().chain(earlier_addresses).collect();
        let inner = Arc::new(Inner::bind(Ipv4Addr::UNSPECIFIED.into(), all_entry_nodes).await?);
        let inner_v6 = Inner::bind(Ipv6Addr::UNSPECIFIED.into(), entry_nodes).await.ok().map(Arc::new);

        // Collecting the futures into a `JoinSet` starts them as tasks.
        let reader_tasks = std::iter::once(&inner).chain(&inner_v6).cloned().map(read_packets).collect();
        Ok(Self { inner, inner_v6, uses_ipv6: Arc::default(), _reader_tasks: Arc::new(reader_tasks) })
    }

    /// Says whether this machine reaches the internet by IPv6. Until then only IPv4 is used.
    pub fn use_ipv6(&self, has_ipv6: bool) {
        self.uses_ipv6.store(has_ipv6, Ordering::Relaxed);
    }

    /// The newest value that is stored under this key.
    pub async fn get(&self, key: &VerifyingKey) -> Option<Item> {
        let Some(both) = self.both_if_used() else { return self.inner.get(key).await };
        let key = *key;
        let searches = both.map(|inner| async move { inner.get(&key).await });
        in_both(searches, Option::is_some).await.into_iter().flatten().max_by_key(|item| item.seq)
    }

    /// Stores a value under this key. Returns how many nodes accepted it. They may drop it after two hours (BEP 44);
    /// libtorrent keeps it until it needs the room.
    pub async fn put(&self, key: &SigningKey, item: Item) -> usize {
        let Some(both) = self.both_if_used() else { return self.inner.put(key, item).await };
        let puts = both.map(|inner| {
            let key = key.clone();
            let item = item.clone();
            async move { inner.put(&key, item).await }
        });
        in_both(puts, |accepted| *accepted > 0).await.into_iter().sum()
    }

    fn both_if_used(&self) -> Option<[Arc<Inner>; 2]> {
        let inner_v6 = self.inner_v6.clone().filter(|_| self.uses_ipv6.load(Ordering::Relaxed))?;
        Some([self.inner.clone(), inner_v6])
    }

    fn all(&self) -> impl Iterator<Item = &Arc<Inner>> {
        std::iter::once(&self.inner).chain(&self.inner_v6)
    }

    /// The IPv4 address at which most of the nodes that answered see this machine; `None` until two of them agree.
    pub fn public_address(&self) -> Option<PublicAddress> {
        most_reported_address(&self.inner.state().address_reports, self.inner.port)
    }

    /// Whether any node has answered since then.
    pub fn has_answer_since(&self, since: Instant) -> bool {
        self.all().any(|inner| inner.state().last_answer_at >= Some(since))
    }

    /// Whether a node that stores values has answered since then. Many entry nodes only name other nodes.
    pub fn has_storage_since(&self, since: Instant) -> bool {
        self.all().any(|inner| inner.state().last_token_at >= Some(since))
    }

    /// Whether such a node has answered over IPv6 since then.
    pub fn has_ipv6_storage_since(&self, since: Instant) -> bool {
        self.inner_v6.as_ref().is_some_and(|inner| inner.state().last_token_at >= Some(since))
    }

    /// To be called when this machine is in another network. Forgets at which address nodes saw it, and the tokens that
    /// they gave it.
    pub fn on_network_change(&self) {
        for inner in self.all() {
            let mut state = inner.state();
            state.address_reports.clear();
            state.nearest_nodes.clear();
        }
    }

    /// The IPv4 nodes that answered last, the latest one first. They are to be kept for the next start, when the entry nodes
    /// may be gone.
    pub fn nodes(&self) -> Vec<SocketAddrV4> {
        let ipv4_address = |node: &packet::Contact| match node.address {
            SocketAddr::V4(address) => Some(address),
            SocketAddr::V6(_) => None,
        };
        self.inner.state().nodes.iter().rev().filter_map(ipv4_address).collect()
    }

    /// The same for IPv6. At the next start they can be given as entry nodes.
    pub fn ipv6_nodes(&self) -> Vec<SocketAddr> {
        let Some(inner) = &self.inner_v6 else { return Vec::new() };
        inner.state().nodes.iter().rev().map(|node| node.address).collect()
    }
}

impl Inner {
    /// The newest value that is stored under this key in this DHT.
    async fn get(self: &Arc<Self>, key: &VerifyingKey) -> Option<Item> {
        let target = packet::target_of(key);
        let remembered_nodes = self.state().remembered_nearest_nodes(&target);
        if let Some(nodes) = remembered_nodes {
            let answers = self.ask_for_item(nodes, *key).await;
            // One answer is enough, even a refusal or one without the item: a new search would ask the same nodes again.
            if !answers.is_empty() {
                let items = answers.into_iter().filter_map(|answer| answer.item);
                return items.max_by_key(|item| item.seq);
            }
        }
        search::find_nearest(self, target, Some(*key)).await.item
    }

    /// Stores a value in this DHT. Returns how many nodes accepted it.
    async fn put(self: &Arc<Self>, key: &SigningKey, item: Item) -> usize {
        if item.value.len() > VALUE_BYTES_MAX {
            return 0;
        }
        let target = packet::target_of(&key.verifying_key());
        let remembered_nodes = self.state().remembered_nearest_nodes(&target);
        let nodes = match remembered_nodes {
            Some(nodes) => nodes,
            None => {
                let wanted_item = None;
                search::find_nearest(self, target, wanted_item).await.nearest_nodes
            }
        };
        let mut queries = JoinSet::new();
        for StorageNode { contact, token } in nodes {
            let (inner, key, item) = (self.clone(), key.clone(), item.clone());
            queries.spawn(async move {
                let query = |transaction| packet::put_query(transaction, &inner.own_id, &key, &item, &token);
                let answer = inner.ask(contact.address, NO_ITEM, query).await;
                answer.is_some_and(|answer| !answer.is_refusal)
            });
        }
        let accepted = queries.join_all().await.into_iter().filter(|is_accepted| *is_accepted).count();
        if accepted == 0 {
            // Their tokens have expired, or the nodes are gone. So the next call searches again.
            self.state().nearest_nodes.remove(&target);
        }
        accepted
    }

    /// Asks these nodes for the item under a key. Returns the answers that came.
    async fn ask_for_item(self: &Arc<Self>, nodes: Vec<StorageNode>, key: VerifyingKey) -> Vec<Answer> {
        let target = packet::target_of(&key);
        let mut queries = JoinSet::new();
        for StorageNode { contact, .. } in nodes {
            let inner = self.clone();
            queries.spawn(async move {
                let query = |transaction| packet::get_query(transaction, &inner.own_id, &target);
                inner.ask(contact.address, Some(&key), query).await
            });
        }
        queries.join_all().await.into_iter().flatten().collect()
    }
}

/// The results of the same work in both DHTs. One of them may be slow or out of reach, so after a success the other gets only a
/// moment. Its work still goes on, within the time of a search, so that its nearest nodes are known the next time.
async fn in_both<T: Send + 'static>(
    work: [impl Future<Output = T> + Send + 'static; 2],
    is_success: impl Fn(&T) -> bool,
) -> Vec<T> {
    let mut tasks: JoinSet<T> = work.into_iter().collect();
    let first = tasks.join_next().await.and_then(Result::ok);
    let second = match &first {
        Some(first) if is_success(first) => timeout(SECOND_DHT_WAIT, tasks.join_next()).await.ok().flatten(),
        _ => tasks.join_next().await,
    };

    tasks.detach_all();
    first.into_iter().chain(second.and_then(Result::ok)).collect()
}

// The tests include `examples/dht_nodes.rs`, which calls this crate `dht`.
#[cfg(test)]
extern crate self as dht;
#[cfg(test)]
mod tests;
