//! Makes links (authenticated connections to peers) by dialling: connects to an address of a peer, where both sides prove their
//! keys and introduce themselves by a *hello*.
//!
//! [`crate::Net::dial`] starts one task for each peer, [`keep_link`]. While there is no direct link, it tries the peer's
//! addresses in turn ([`dial_all`]), waits, and tries again ([`Schedule`]). [`dial_address`] is a single attempt.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use crdt::id::PublicKey;
use rand::Rng as _;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep_until, timeout_at};
use tokio_util::sync::CancellationToken;

use crate::DialError;
use crate::limits::Times;
use crate::link::{self, HelloError};
use crate::peers::DialAdvice;
use crate::state::Shared;
use crate::{relay, transport, ways};

/// Keeps a link to a peer until `cancel` is cancelled: tries its addresses, relays and all other ways (such as
/// through two home routers, see `ways.rs`) at the same time. None of the three loops ends while `shared` exists.
pub(crate) async fn keep_link(shared: Arc<Shared>, peer: PublicKey, cancel: CancellationToken) {
    tokio::select! {
        () = shared.stop.cancelled() => {}
        () = cancel.cancelled() => {}
        () = dial_while_unlinked(&shared, peer) => {}
        () = relay::call_while_unlinked(&shared, peer) => {}
        () = ways::try_ways(&shared, peer) => {}
    }
}

/// Tries the addresses of a peer whenever there is no direct link, with a growing wait between the attempts.
async fn dial_while_unlinked(shared: &Arc<Shared>, peer: PublicKey) {
    let mut changes = shared.peers.changes();
    let mut schedule = Schedule::new(&shared.times);
    loop {
        changes.mark_unchanged();
        let wait_until = match shared.peers.dial_advice(&peer) {
            DialAdvice::Dial { addresses, revision } => {
                let now = Instant::now();
                schedule.update(shared, &peer, revision, now);
                if schedule.next_attempt <= now {
                    // If `Net::forget` cancels the task here, it removes the flag together with the entry of the peer.
                    shared.peers.update_dial(&peer, |dial| dial.is_trying = true);
                    dial_all(shared, peer, addresses).await;
                    shared.peers.update_dial(&peer, |dial| {
                        dial.is_trying = false;
                        dial.tried_revision = revision;
                    });
                    schedule.next_attempt = Instant::now() + schedule.backoff.next_wait();
                    continue;
                }
                Some(schedule.next_attempt)
            }
            DialAdvice::WaitUntil(moment) => Some(moment),
            DialAdvice::Wait => None,
        };
        tokio::select! {
            () = sleep_until_some(wait_until) => {}
            change = changes.changed() => if change.is_err() { return },
        }
    }
}

/// When to dial a peer next.
struct Schedule {
    next_attempt: Instant,
    backoff: Backoff,
    /// The revision of the list of addresses that was tried last. Each new list has a new revision, and none has 0.
    tried_revision: u64,
}

impl Schedule {
    fn new(times: &Times) -> Self {
        Self { next_attempt: Instant::now(), backoff: Backoff::new(times), tried_revision: 0 }
    }

    /// Brings the next attempt forward if there is a reason: the addresses have a new `revision`, or a link was up.
    fn update(&mut self, shared: &Shared, peer: &PublicKey, revision: u64, now: Instant) {
        if revision != self.tried_revision {
            // Fresh addresses are tried at once. If a link was up too, the next call sees that and resets the backoff again.
            self.tried_revision = revision;
            self.next_attempt = now;
            self.backoff = Backoff::new(&shared.times);
        } else if shared.peers.take_link_came_up(peer) {
            // A link was up and has ended. Usually `next_attempt` has long passed, and the peer is dialled at once. If the link
            // lasted only a moment, the wait is that after a first failure at most.
            self.backoff = Backoff::new(&shared.times);
            self.next_attempt = self.next_attempt.min(now + self.backoff.next_wait());
        }
    }
}

/// Sleeps until `moment`, or for ever if there is none.
pub(crate) async fn sleep_until_some(moment: Option<Instant>) {
    match moment {
        Some(moment) => sleep_until(moment).await,
        None => std::future::pending().await,
    }
}

/// Tries each address until one leads to the peer. The link then runs in its own task.
async fn dial_all(shared: &Arc<Shared>, peer: PublicKey, addresses: Vec<SocketAddr>) {
    for address in addresses {
        let Ok(_permit) = shared.dial_permits.acquire().await else { return };
        if !matches!(shared.peers.dial_advice(&peer), DialAdvice::Dial { .. }) {
            return;
        }
        match dial_address(shared, peer, address).await {
            Ok(()) => return,
            Err(error) => tracing::debug!(%peer, %address, %error, "dial"),
        }
    }
}

/// Tries one address. If it leads to the peer, the link runs in its own task. A failure counts as `dial_failed`.
pub(crate) async fn dial_address(
    shared: &Arc<Shared>,
    peer: PublicKey,
    address: SocketAddr,
) -> Result<(), DialError> {
    let deadline = Instant::now() + shared.times.handshake;
    let attempt = async {
        shared.peers.update_dial(&peer, |dial| dial.is_answering = false);
        let tcp = connect_until(deadline, shared, address).await?;
        shared.peers.update_dial(&peer, |dial| dial.is_answering = true);
        let linked = start_link(deadline, shared, tcp, peer, address.into()).await;
        shared.peers.update_dial(&peer, |dial| dial.is_answering = linked.is_ok());
        linked
    };
    attempt.await.inspect_err(|_| shared.counters.add("dial_failed"))
}

/// Makes a link over a connection that a `Way` has made. If it leads to the peer, the link runs in its own task.
/// A failure is not counted; the way gets the error.
pub(crate) async fn link_over_connection(
    shared: &Arc<Shared>,
    peer: PublicKey,
    tcp: TcpStream,
    address: SocketAddr,
) -> Result<(), DialError> {
    transport::tune(&tcp, shared.times.tcp_user).map_err(connect_error)?;
    let deadline = Instant::now() + shared.times.handshake;
    start_link(deadline, shared, tcp, peer, address.into()).await
}

/// Exchanges hellos on a connection that this side has made, and runs the link in its own task.
pub(crate) async fn start_link(
    deadline: Instant,
    shared: &Arc<Shared>,
    tcp: TcpStream,
    peer: PublicKey,
    route: relay::Route,
) -> Result<(), DialError> {
    let greeting = timeout_at(deadline, link::greet_peer(shared, tcp, peer, route)).await;
    let established = greeting.map_err(|_| DialError::Stuck)?.map_err(hello_error)?;
    shared.tasks.spawn(link::run_link(shared.clone(), established));
    Ok(())
}

/// Checks that our own *guard*, which accepts connections (`guard.rs`), can be reached at an address. This stops after the
/// proof of the key, as no device links with itself.
pub(crate) async fn check_own_guard(shared: &Shared, address: SocketAddr) -> Result<(), DialError> {
    let deadline = Instant::now() + shared.times.handshake;
    let tcp = connect_until(deadline, shared, address).await?;
    let proof = timeout_at(deadline, shared.tls.dial_tls(tcp, shared.own_key)).await;
    proof.map_err(|_| DialError::Stuck)?.map(drop).map_err(|error| hello_error(error.into()))
}

async fn connect_until(
    deadline: Instant,
    shared: &Shared,
    address: SocketAddr,
) -> Result<TcpStream, DialError> {
    let connection = timeout_at(deadline, transport::connect(address, shared.times.tcp_user)).await;
    connection.map_err(|_| DialError::Silent)?.map_err(connect_error)
}

/// What it means that no connection was made.
pub(crate) fn connect_error(error: std::io::Error) -> DialError {
    match error.kind() {
        ErrorKind::ConnectionRefused => DialError::Refused,
        // In a local network, a machine that is off does not answer ARP requests; the system reports `HostUnreachable`.
        ErrorKind::TimedOut | ErrorKind::HostUnreachable => DialError::Silent,
        _ => DialError::NoWay(error.to_string()),
    }
}

/// What it means that a connection did not become a link.
fn hello_error(error: HelloError) -> DialError {
    match error {
        // Whatever listens there has not proved the peer's key.
        HelloError::Transport(error) => DialError::Another(error.to_string()),
        // The peer refuses us.
        HelloError::Bye(reason) => DialError::Unwelcome(reason),
        // We refuse the peer.
        HelloError::Refused(_) | HelloError::Policy(_) | HelloError::TooOld(_) => {
            DialError::Unwanted(error.kind())
        }
        // The peer proved its key, but sent no usable hello. The text is for its own reason, and it gave none.
        HelloError::Certificate | HelloError::Frame(_) | HelloError::Form | HelloError::Ended => {
            DialError::Unwelcome(String::new())
        }
    }
}

/// Waiting times that double, with jitter, so that two peers do not keep dialling each other at the same moment.
#[derive(Debug)]
pub(crate) struct Backoff {
    wait: Duration,
    wait_max: Duration,
}

impl Backoff {
    pub(crate) fn new(times: &Times) -> Self {
        Self { wait: times.backoff_min, wait_max: times.backoff_max }
    }

    /// Between half and all of the current wait, which then doubles.
    pub(crate) fn next_wait(&mut self) -> Duration {
        let wait = self.wait;
        self.wait = (wait * 2).min(self.wait_max);
        wait.mul_f64(rand::thread_rng().gen_range(0.5..=1.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_double_up_to_a_minute() {
        let mut backoff = Backoff::new(&Times::default());
        for seconds in [1, 2, 4, 8, 16, 32, 60, 60, 60] {
            let wait = backoff.next_wait().as_secs_f64();
            let most = f64::from(seconds);
            assert!((most / 2.0..=most).contains(&wait), "{wait} of {most}");
        }
    }
}
