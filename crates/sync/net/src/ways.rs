//! Ways to reach a peer other than dialling its addresses, for example through two home routers. Each implements
//! [`Way`]. All are tried at the same time as the addresses; the first connection on which the peer proves its key
//! becomes the *link* to it.
//!
//! The program adds its ways by [`Net::add_way`]. For each peer that it wants to reach, `dial.rs` runs [`try_ways`].

use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;

use crdt::id::PublicKey;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::peers::Peers;
use crate::state::Shared;
use crate::{DialError, Net, dial, guard};

/// The future that [`Way::reach`] returns.
pub type ReachFuture<'a> = Pin<Box<dyn Future<Output = ()> + Send + 'a>>;

/// One way to reach peers.
pub trait Way: Send + Sync + 'static {
    /// Looks for a wanted peer to which there is no link, and hands each connection that may lead there to `linker`. It
    /// may take as long as it needs: once there is a link, the future is dropped. If it ends without a link, `reach` is
    /// called again after a moment.
    fn reach<'a>(&'a self, linker: &'a Linker, peer: PublicKey) -> ReachFuture<'a>;
}

/// Turns connections that a [`Way`] has made into links.
#[derive(Clone)]
pub struct Linker(Arc<Shared>);

impl Linker {
    /// Turns a connection on which this side speaks first into a link. If the other side is not the peer, this fails
    /// with [`DialError::Another`].
    pub async fn greet_peer(
        &self,
        peer: PublicKey,
        tcp: TcpStream,
        address: SocketAddr,
    ) -> Result<(), DialError> {
        dial::link_over_connection(&self.0, peer, tcp, address).await
    }

    /// Turns a connection on which the other side speaks first into a link. It is treated like one that our own
    /// listener has accepted.
    pub fn answer_peer(&self, tcp: TcpStream, address: SocketAddr) {
        guard::handle_connection(&self.0, tcp, address);
    }
}

impl Net {
    /// Adds a way, for peers that are dialled from now on.
    pub fn add_way(&self, way: Arc<dyn Way>) {
        self.shared.ways.lock().push(way);
    }

    /// What turns connections that were not made by [`Net::dial`] into links.
    pub fn linker(&self) -> Linker {
        Linker(self.shared.clone())
    }
}

/// Tries all ways to a peer whenever a link to it is missing. This never ends by itself: the caller drops it.
pub(crate) async fn try_ways(shared: &Arc<Shared>, peer: PublicKey) {
    let ways = shared.ways.lock().clone();
    let mut tasks = JoinSet::new();
    for way in ways {
        tasks.spawn(try_way(shared.clone(), peer, way));
    }
    while tasks.join_next().await.is_some() {}
    std::future::pending().await
}

async fn try_way(shared: Arc<Shared>, peer: PublicKey, way: Arc<dyn Way>) {
    let linker = Linker(shared.clone());
    let mut network_changes = shared.network_changes.subscribe();
    let link_is_missing = || shared.peers.is_wanted_and_unlinked(&peer);
    loop {
        wait_until(&shared.peers, link_is_missing).await;
        network_changes.mark_unchanged();
        tokio::select! {
            () = way.reach(&linker, peer) => {}
            () = wait_until(&shared.peers, || !link_is_missing()) => {}
            // The way may rely on addresses that this machine no longer has: it starts again.
            Ok(()) = network_changes.changed() => {}
        }
        sleep(shared.times.backoff_min).await;
    }
}

/// Waits until a condition on `peers` is true.
async fn wait_until(peers: &Peers, is_true: impl Fn() -> bool) {
    let mut changes = peers.changes();
    while !is_true() {
        if changes.changed().await.is_err() {
            return std::future::pending().await;
        }
    }
}
