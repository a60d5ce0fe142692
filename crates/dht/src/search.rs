//! Searches the BitTorrent DHT for the nodes whose ids are nearest to a *target*, the id under which a value (an *item*) is
//! stored. Those nodes keep the item. [`crate::Dht::get`] and [`crate::Dht::put`] call [`find_nearest`].
//!
//! 1. The search starts from the nodes that answered in earlier searches. If these are too few, or none of them answers, it asks
//!    the *entry nodes*, whose addresses the client was given at its start.
//! 2. It asks the nearest nodes that it knows, a few at a time. Each answer names nodes that are nearer, and may have the item.
//! 3. It ends when the nearest nodes were all asked, shortly after the first item has come, or when its time is over.

use std::collections::BTreeMap;
use std::net::{SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use ed25519_dalek::VerifyingKey;
use tokio::net::lookup_host;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout, timeout_at};

use crate::packet::{self, Answer, Contact, Id, Item};
use crate::socket::{Inner, NO_ITEM};

/// Number of nodes that are asked to store a value: those nearest to its target.
const NEAREST_NODES: usize = 16;
/// Number of nodes that one search asks at the same time.
const QUERIES_AT_ONCE_MAX: usize = 8;
/// Largest number of nodes that one search asks, however many the answers name.
const ASKED_NODES_MAX: usize = 128;
/// Largest number of nodes that one search remembers; if there are more, the farthest is dropped.
const CANDIDATES_MAX: usize = 256;
/// With fewer nodes than this remembered from earlier searches, a search also asks the entry nodes.
const REMEMBERED_NODES_MIN: usize = 8;
/// Largest number of addresses to try if the host name of an entry node has several.
const ENTRY_ADDRESSES_MAX: usize = 2;
/// How long to wait for the DNS to resolve the host name of an entry node.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(3);
/// Longest duration of a search.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(15);
/// How long to wait for a newer value after the first one has arrived.
const NEWER_ITEM_WAIT: Duration = Duration::from_millis(300);

/// What a search found.
pub struct SearchResult {
    pub item: Option<Item>,
    /// The nodes nearest to the target.
    pub nearest_nodes: Vec<StorageNode>,
}

/// A node near a target, with the token that it requires for storing a value there.
#[derive(Clone)]
pub struct StorageNode {
    pub contact: Contact,
    pub token: Option<Vec<u8>>,
}

/// Finds the nodes nearest to a target and, given a `key`, the newest item that it signed.
pub async fn find_nearest(inner: &Arc<Inner>, target: Id, key: Option<VerifyingKey>) -> SearchResult {
    let mut search = Search::new(target);
    let remembered_nodes: Vec<Contact> = inner.state().nodes.iter().copied().collect();
    remembered_nodes.iter().for_each(|node| search.add_candidate(*node));
    let mut queries = JoinSet::new();
    let mut asked_entry_nodes = remembered_nodes.len() < REMEMBERED_NODES_MIN;
    if asked_entry_nodes {
        ask_entry_nodes(inner, target, &mut queries);
    }
    let mut newest_item: Option<Item> = None;
    let mut deadline = Instant::now() + SEARCH_TIMEOUT;
    loop {
        search.start_queries(inner, key, &mut queries);
        match timeout_at(deadline, queries.join_next()).await {
            Ok(Some(Ok(result))) => {
                if let Some(item) = search.on_result(inner, result)
                    && newest_item.as_ref().is_none_or(|newest| item.seq > newest.seq)
                {
                    newest_item = Some(item);
                    deadline = deadline.min(Instant::now() + NEWER_ITEM_WAIT);
                }
            }
            // The task of a query panicked.
            Ok(Some(Err(_))) => {}
            // No query is left, and none of the remembered nodes answered.
            Ok(None) if !asked_entry_nodes && search.nearest_nodes().is_empty() => {
                asked_entry_nodes = true;
                ask_entry_nodes(inner, target, &mut queries);
            }
            // There is nobody left to ask.
            Ok(None) => {
                inner.state().remember_nearest_nodes(target, search.nearest_nodes());
                break;
            }
            // The time is over. Nearer nodes may have been missed, so these are not remembered.
            Err(_) => break,
        }
    }
    SearchResult { item: newest_item, nearest_nodes: search.nearest_nodes() }
}

/// A node that a search has heard of.
struct Candidate {
    contact: Contact,
    progress: Progress,
}

/// How far a search has got with a node.
enum Progress {
    NotAsked,
    Asked,
    Answered {
        /// The token that the node requires for storing a value.
        token: Option<Vec<u8>>,
    },
}

struct Search {
    target: Id,
    /// The nodes by their distance to the target. Those that do not answer are removed.
    candidates: BTreeMap<Id, Candidate>,
    /// Number of nodes that were asked.
    asked_nodes: usize,
}

/// The result of asking one node.
struct QueryResult {
    /// The distance and the address of the node. `None` for an entry node, whose id is not known when it is asked.
    asked: Option<(Id, SocketAddrV4)>,
    /// `None` if the node did not answer.
    answer: Option<Answer>,
}

impl Search {
    fn new(target: Id) -> Self {
        Self { target, candidates: BTreeMap::new(), asked_nodes: 0 }
    }

    /// The distance between an id and the target, as the DHT defines it: both combined by exclusive or.
    fn distance(&self, id: &Id) -> Id {
        std::array::from_fn(|at| id[at] ^ self.target[at])
    }

    fn add_candidate(&mut self, contact: Contact) {
        let distance = self.distance(&contact.id);
        self.candidates.entry(distance).or_insert(Candidate { contact, progress: Progress::NotAsked });
        if self.candidates.len() > CANDIDATES_MAX {
            self.candidates.pop_last();
        }
    }

    /// The next node to ask, with its distance: the nearest one that was not asked yet. `None` once the
    /// [`NEAREST_NODES`] nearest ones were asked, or [`ASKED_NODES_MAX`] in all.
    fn next_to_ask(&mut self) -> Option<(Id, Contact)> {
        if self.asked_nodes >= ASKED_NODES_MAX {
            return None;
        }
        let mut nearest = self.candidates.iter_mut().take(NEAREST_NODES);
        let (distance, candidate) =
            nearest.find(|(_, candidate)| matches!(candidate.progress, Progress::NotAsked))?;
        candidate.progress = Progress::Asked;
        self.asked_nodes += 1;
        Some((*distance, candidate.contact))
    }

    /// Asks further nodes, until [`QUERIES_AT_ONCE_MAX`] queries are under way or nobody is left to ask.
    fn start_queries(
        &mut self,
        inner: &Arc<Inner>,
        key: Option<VerifyingKey>,
        queries: &mut JoinSet<QueryResult>,
    ) {
        while queries.len() < QUERIES_AT_ONCE_MAX
            && let Some((distance, node)) = self.next_to_ask()
        {
            let (inner, target) = (inner.clone(), self.target);
            queries.spawn(async move {
                let answer = ask_node(&inner, node.address, target, key).await;
                QueryResult { asked: Some((distance, node.address)), answer }
            });
        }
    }

    /// Notes whether a node has answered, and makes candidates of the nodes that it names. Returns the item in its answer.
    fn on_result(&mut self, inner: &Inner, QueryResult { asked, answer }: QueryResult) -> Option<Item> {
        let Some(answer) = answer else {
            if let Some((distance, address)) = asked {
                self.candidates.remove(&distance);
                inner.state().forget_node(address);
            }
            return None;
        };
        if let Some((distance, _)) = asked
            && let Some(candidate) = self.candidates.get_mut(&distance)
        {
            candidate.progress = Progress::Answered { token: answer.token };
            inner.state().remember_node(candidate.contact);
        }
        answer.nodes.into_iter().for_each(|node| self.add_candidate(node));
        answer.item
    }

    /// The nearest of the nodes that answered.
    fn nearest_nodes(&self) -> Vec<StorageNode> {
        let answered = self.candidates.values().filter_map(|candidate| match &candidate.progress {
            Progress::Answered { token } => {
                Some(StorageNode { contact: candidate.contact, token: token.clone() })
            }
            Progress::NotAsked | Progress::Asked => None,
        });
        answered.take(NEAREST_NODES).collect()
    }
}

/// Asks a node for the item at a target, and for nodes that are nearer to it.
async fn ask_node(
    inner: &Inner,
    node: SocketAddrV4,
    target: Id,
    key: Option<VerifyingKey>,
) -> Option<Answer> {
    let get_query = |transaction| packet::get_query(transaction, &inner.own_id, &target);
    let answer = inner.ask(node, key.as_ref(), get_query).await?;
    if !answer.is_refusal {
        return Some(answer);
    }
    // The node stores no values, but it can still name other nodes.
    let find_query = |transaction| packet::find_node_query(transaction, &inner.own_id, &target);
    inner.ask(node, NO_ITEM, find_query).await
}

/// Asks the entry nodes for nodes, by `find_node` alone: they may not know other queries.
fn ask_entry_nodes(inner: &Arc<Inner>, target: Id, queries: &mut JoinSet<QueryResult>) {
    for entry_node in inner.entry_nodes.clone() {
        let inner = inner.clone();
        queries.spawn(async move {
            let resolved = timeout(RESOLVE_TIMEOUT, lookup_host(&entry_node)).await;
            // No addresses if the name cannot be resolved, or not in time.
            let addresses = resolved.into_iter().flatten().flatten().filter_map(|address| match address {
                SocketAddr::V4(address) => Some(address),
                SocketAddr::V6(_) => None,
            });
            let mut answer = None;
            for address in addresses.take(ENTRY_ADDRESSES_MAX) {
                let query = |transaction| packet::find_node_query(transaction, &inner.own_id, &target);
                answer = inner.ask(address, NO_ITEM, query).await;
                if let Some(answer) = &mut answer {
                    // The entry node itself may be one of the nearest nodes.
                    answer.nodes.extend(answer.id.map(|id| Contact { id, address }));
                    break;
                }
            }
            QueryResult { asked: None, answer }
        });
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    fn node(n: usize) -> Contact {
        let mut id = [0; 20];
        id[..8].copy_from_slice(&(n as u64).to_be_bytes());
        Contact { id, address: SocketAddrV4::new(Ipv4Addr::LOCALHOST, 1) }
    }

    /// Dishonest nodes can invent ever nearer ones: the number of queries and the memory still have a limit.
    #[test]
    fn a_search_has_an_end() {
        let mut search = Search::new([0; 20]);
        for n in (1..=CANDIDATES_MAX + 1).rev() {
            search.add_candidate(node(n));
        }
        assert_eq!(search.candidates.len(), CANDIDATES_MAX);
        assert!(!search.candidates.contains_key(&node(CANDIDATES_MAX + 1).id));
        let mut asked = 0;
        while let Some((distance, _)) = search.next_to_ask() {
            search.candidates.remove(&distance);
            asked += 1;
        }
        assert_eq!(asked, ASKED_NODES_MAX);
    }
}
