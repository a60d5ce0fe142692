//! Searches the BitTorrent DHT for the nodes whose ids are nearest to a *target*, the id under which a value (an *item*) is
//! stored. Those nodes keep the item. [`crate::Dht::get`] and [`crate::Dht::put`] call [`find_nearest`].
//!
//! 1. The search starts from the nodes that answered in earlier searches. If these are too few, or too few of them answer, it
//!    asks the *entry nodes*, whose addresses the client was given at its start.
//! 2. It asks the nodes that [`Candidates`] chooses. Each answer names nodes that are nearer, and may have the item.
//! 3. It ends when the nearest nodes have answered or are given up, shortly after the first item has come, or when its time is
//!    over.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use ed25519_dalek::VerifyingKey;
use tokio::net::lookup_host;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout};

use crate::candidates::{Candidates, StorageNode};
use crate::packet::{self, Answer, Contact, Id, Item};
use crate::socket::{Inner, NO_ITEM, QueryPermit};

/// A search that knows fewer nodes than this also needs the entry nodes: it asks them, and waits for them.
const ENOUGH_NODES: usize = 8;
/// Largest number of addresses to ask if the host name of an entry node has several.
const ENTRY_ADDRESSES_MAX: usize = 4;
/// How long to wait for the DNS to resolve the host name of an entry node.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(3);
/// Longest duration of a search.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(15);
/// How long to wait for a newer value after the first one has arrived.
const NEWER_ITEM_WAIT: Duration = Duration::from_millis(300);

/// What a search found.
pub(crate) struct SearchResult {
    pub item: Option<Item>,
    /// The nodes nearest to the target.
    pub nearest_nodes: Vec<StorageNode>,
}

/// Finds the nodes nearest to a target and, given a `key`, the newest item that it signed.
pub(crate) async fn find_nearest(inner: &Arc<Inner>, target: Id, key: Option<VerifyingKey>) -> SearchResult {
    let mut search = Search::new(inner, target, key);
    let mut deadline = Instant::now() + SEARCH_TIMEOUT;
    while !search.is_complete() {
        let now = Instant::now();
        let (next_node, next_slow) = (search.candidates.next_to_ask(now), search.candidates.next_slow(now));
        tokio::select! {
            biased;
            // Nearer nodes may have been missed, so these are not remembered.
            () = sleep_until(deadline) => return search.into_result(),
            Some(Ok((node, answer))) = search.queries.join_next() => {
                search.on_result(node, answer);
                if search.newest_item.is_some() {
                    deadline = deadline.min(Instant::now() + NEWER_ITEM_WAIT);
                }
            }
            Some(named) = search.entry_queries.join_next() => {
                named.into_iter().flatten().for_each(|node| search.candidates.add(node));
            }
            // The permit comes first, so that the wait for it does not make a node look slow.
            Some(permit) = inner.query_permit(), if next_node.is_some() => {
                if let Some(node) = next_node {
                    search.ask(node, permit);
                }
            }
            () = sleep_until(next_slow.unwrap_or(deadline)) => {}
        }
        if search.candidates.is_settled() && !search.has_enough_nodes() {
            search.ask_entry_nodes_once();
        }
    }
    let result = search.into_result();
    inner.state().remember_nearest_nodes(target, result.nearest_nodes.clone());
    result
}

struct Search<'a> {
    inner: &'a Arc<Inner>,
    target: Id,
    key: Option<VerifyingKey>,
    candidates: Candidates,
    /// Each gives the node that was asked, and its answer if one came.
    queries: JoinSet<(Contact, Option<Answer>)>,
    /// Each gives the nodes that an entry node has named.
    entry_queries: JoinSet<Vec<Contact>>,
    asked_entry_nodes: bool,
    newest_item: Option<Item>,
}

impl<'a> Search<'a> {
    fn new(inner: &'a Arc<Inner>, target: Id, key: Option<VerifyingKey>) -> Self {
        let mut search = Self {
            inner,
            target,
            key,
            candidates: Candidates::new(target),
            queries: JoinSet::new(),
            entry_queries: JoinSet::new(),
            asked_entry_nodes: false,
            newest_item: None,
        };
        let remembered_nodes: Vec<Contact> = inner.state().nodes.iter().copied().collect();
        remembered_nodes.iter().for_each(|node| search.candidates.add(*node));
        if remembered_nodes.len() < ENOUGH_NODES {
            search.ask_entry_nodes_once();
        }
        search
    }

    fn has_enough_nodes(&self) -> bool {
        self.candidates.storage_nodes().len() >= ENOUGH_NODES
    }

    /// Entry nodes that are gone delay only a search that has found too few others.
    fn is_complete(&self) -> bool {
        self.candidates.is_settled() && (self.entry_queries.is_empty() || self.has_enough_nodes())
    }

    fn ask(&mut self, node: Contact, permit: QueryPermit) {
        self.candidates.on_asked(node, Instant::now());
        let (inner, target, key) = (self.inner.clone(), self.target, self.key);
        self.queries.spawn(async move { (node, ask_node(&inner, &permit, node.address, target, key).await) });
    }

    fn ask_entry_nodes_once(&mut self) {
        if std::mem::replace(&mut self.asked_entry_nodes, true) {
            return;
        }
        for entry_node in self.inner.entry_nodes.clone() {
            self.entry_queries.spawn(ask_entry_node(self.inner.clone(), entry_node, self.target));
        }
    }

    /// Notes whether a node has answered, and takes the nodes and the item in its answer.
    fn on_result(&mut self, asked: Contact, answer: Option<Answer>) {
        let Some(answer) = answer else {
            self.candidates.on_silence(asked);
            self.inner.state().forget_node(asked.address);
            // The remembered nodes may all be gone, and it would take long to try each of them.
            if self.candidates.storage_nodes().is_empty() {
                self.ask_entry_nodes_once();
            }
            return;
        };
        // Others may still name a node by an id that it has given up.
        let node = Contact { id: answer.id.unwrap_or(asked.id), ..asked };
        self.candidates.on_answer(node, answer.token);
        self.inner.state().remember_node(node);
        answer.nodes.into_iter().for_each(|named| self.candidates.add(named));
        if let Some(item) = answer.item
            && self.newest_item.as_ref().is_none_or(|newest| item.seq > newest.seq)
        {
            self.newest_item = Some(item);
        }
    }

    fn into_result(self) -> SearchResult {
        SearchResult { nearest_nodes: self.candidates.storage_nodes(), item: self.newest_item }
    }
}

/// Asks a node for the item at a target, and for nodes that are nearer to it.
async fn ask_node(
    inner: &Inner,
    permit: &QueryPermit,
    node: SocketAddr,
    target: Id,
    key: Option<VerifyingKey>,
) -> Option<Answer> {
    let get_query = |transaction| packet::get_query(transaction, &inner.own_id, &target);
    let answer = inner.ask_now(permit, node, key.as_ref(), get_query).await?;
    if !answer.is_refusal {
        return Some(answer);
    }
    // The node stores no values, but it can still name other nodes.
    let find_query = |transaction| packet::find_node_query(transaction, &inner.own_id, &target);
    let answer = inner.ask_now(permit, node, NO_ITEM, find_query).await?;
    Some(Answer { token: None, ..answer })
}

/// Asks an entry node for nodes, by `find_node` alone: it may not know other queries. All of its addresses are asked at once,
/// and the first that names nodes counts.
async fn ask_entry_node(inner: Arc<Inner>, entry_node: String, target: Id) -> Vec<Contact> {
    let resolved = timeout(RESOLVE_TIMEOUT, lookup_host(&entry_node)).await;
    // No addresses if the name cannot be resolved, or not in time.
    let addresses =
        resolved.into_iter().flatten().flatten().filter(|address| address.is_ipv6() == inner.is_ipv6);
    let mut queries = JoinSet::new();
    for address in addresses.take(ENTRY_ADDRESSES_MAX) {
        let inner = inner.clone();
        queries.spawn(async move {
            let query = |transaction| packet::find_node_query(transaction, &inner.own_id, &target);
            let mut answer = inner.ask(address, NO_ITEM, query).await?;
            // The entry node itself may be one of the nearest nodes.
            answer.nodes.extend(answer.id.map(|id| Contact { id, address }));
            Some(answer.nodes)
        });
    }
    while let Some(result) = queries.join_next().await {
        if let Ok(Some(named)) = result
            && !named.is_empty()
        {
            return named;
        }
    }
    Vec::new()
}
