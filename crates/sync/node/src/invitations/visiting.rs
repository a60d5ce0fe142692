//! A code that works across the internet, on the side of the person who types it, the *guest* (docs/internals/protocol.md §16). The
//! inviter's node is the *host*, and runs `hosting/mod.rs`. The command `join` takes two steps:
//!
//! 1. [`find_code_host`] looks for the code at a central server, and for the host's addresses in the public DHT. They are stored
//!    under a key that follows from the code's number (a *meeting point*). If they are not there yet, [`wait_for_host`] goes on
//!    looking.
//! 2. [`join_host`] stores the guest's addresses there too, and *knocks*: it tries to connect until both home routers let a
//!    connection through ([`net::punch`]). The four messages of `exchange.rs` run on that connection. Then it becomes an
//!    ordinary connection between members, a *link*. If knocking does not help, it asks its router for a port, to which the host
//!    then connects.

use std::mem::DropGuard;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::sync::mpsc;

use central::proto::MailboxKind;
use crdt::keys::{Certificate, user_id};
use dht::Dht;
use net::Linker;
use net::punch::Punch;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, sleep_until, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use super::MessageError;
use super::exchange::{AlbumOffer, CodeTarget, Joiner, OpenedOffer, Refusal};
use super::hosting::{EXCHANGE_WAIT, INTERNET_NUMBERS, read_message, write_message, write_opening};
use super::nearby::{self, CodeHost};
use crate::common::blocking;
use crate::discovery::internet::meeting_points::{CodeMeetingPoints, CodeTag, Whereabouts};
use crate::discovery::internet::{addresses_for_others, dht_silence};
use crate::run::{Handle, Node, clock_ms};
use messages::{Code, Failure};

/// How long [`find_code_host`] searches for the inviter's addresses in the DHT. By then it is clear whether the DHT answers.
const SEARCH_WAIT: Duration = Duration::from_secs(8);
/// How long to wait for the first answer on a new connection.
const ANSWER_WAIT: Duration = Duration::from_secs(5);
/// Pause between two queries of the DHT.
const QUERY_PAUSE: Duration = Duration::from_secs(1);
/// How long to knock from one port. After about 3 s the inviter has read our addresses, and through most routers the
/// two are connected 3 s later.
const KNOCK_DURATION: Duration = Duration::from_secs(8);

/// How long to wait for the router to map a port. One that is silent takes about three seconds.
const ROUTER_WAIT: Duration = Duration::from_secs(4);

/// The inviter's side of a code, as found in the DHT.
#[derive(Clone)]
pub struct InviterHost {
    points: CodeMeetingPoints,
    whereabouts: Whereabouts,
}

/// Why joining failed.
pub enum JoinError {
    /// There was no connection; the code is still good.
    NoConnection,
    /// The inviter's code has other words. The guess counts, and uses up a code for one person.
    WrongWords,
    Refused(Refusal),
    Failed(Failure),
}

/// Finds where a code is open: at a central, in the local network, or across the internet. Returns `None` for a
/// central. `central_wait` is how long to wait for the connection to a central.
pub async fn find_code_host(
    handle: &Handle,
    number: u32,
    central: Option<String>,
    central_wait: Duration,
) -> Result<Option<CodeHost>, Failure> {
    let is_named = central.is_some();
    let found_in_dht = CancellationToken::new();
    let near_search = nearby::find_central_or_host(handle, number, central, central_wait, &found_in_dht);

    // The internet is searched too, unless the user has named a central.
    if is_named || !INTERNET_NUMBERS.contains(&number) {
        return near_search.await;
    }
    let began = Instant::now();
    // Both searches take seconds, so they run at the same time.
    let internet_search = platform::tasks::spawn({
        let (handle, found_in_dht) = (handle.clone(), found_in_dht.clone());
        async move {
            let host = search_internet(&handle, number, began + SEARCH_WAIT).await?;
            found_in_dht.cancel();
            Some(host)
        }
    });
    match near_search.await {
        Ok(found) => {
            internet_search.abort();
            Ok(found)
        }
        Err(failure) if matches!(failure.code, Code::NotFound | Code::Unreachable) => {
            let is_on = handle.with(|node| node.internet.is_on()).await?;
            match internet_search.await {
                Ok(Some(host)) => Ok(Some(CodeHost::Internet(Box::new(host)))),
                _ if is_on => Err(code_not_found_failure(handle, number, began).await),
                _ => Err(failure),
            }
        }
        Err(failure) => Err(failure),
    }
}

/// Whether a code that [`find_code_host`] did not find may still appear in the DHT, so that [`wait_for_host`] is worth calling.
pub async fn may_appear(handle: &Handle, number: u32) -> bool {
    INTERNET_NUMBERS.contains(&number) && matches!(handle.with(|node| node.internet.is_on()).await, Ok(true))
}

/// Looks for the inviter's addresses in the DHT until a time. The inviter's node may need a while to store them, or may only
/// just be starting.
pub async fn wait_for_host(handle: &Handle, number: u32, until: Instant) -> Option<CodeHost> {
    tracing::debug!(number, "still looking for the code");
    let host = timeout_at(until, search_internet(handle, number, until)).await.ok()??;
    Some(CodeHost::Internet(Box::new(host)))
}

/// `began` is when the search began.
async fn code_not_found_failure(handle: &Handle, number: u32, began: Instant) -> Failure {
    let internet = handle.with(|node| node.internet.clone()).await;
    let dht = internet.as_ref().ok().and_then(|internet| internet.opened_dht());
    if dht.is_none_or(|dht| !dht.has_storage_since(began)) {
        return dht_silence::find_cause_since(dht, began).await.failure(number);
    }
    Failure::new(
        Code::NotFound,
        format!("no code with the number {number} was found in your network or across the internet"),
        super::locate::not_found_hint(""),
    )
    .because(messages::Reason::UnknownCode { number })
}

/// Searches in the DHT for an open code with this number. This does not use up a guess.
async fn search_internet(handle: &Handle, number: u32, until: Instant) -> Option<InviterHost> {
    let internet = handle.with(|node| node.internet.clone()).await.ok()?;
    if !internet.is_on() {
        return None;
    }
    // Whoever types a code wants to use the internet, so /doctor checks it from now on too.
    handle.with(|node| node.allow_internet_search()).await.ok()?;
    let points = blocking(move || CodeMeetingPoints::new(number)).await;
    let dht = internet.dht(handle).await?;
    while Instant::now() < until {
        let found = timeout_at(until, points.host.read(dht)).await.ok()?;
        if let Some(whereabouts) = found.filter(|found| !found.addresses.is_empty()) {
            return Some(InviterHost { points, whereabouts });
        }
        sleep(QUERY_PAUSE).await;
    }
    None
}

/// Connects with the inviter and joins the album. The joiner's first message is the same in each attempt, so that all
/// of them count as one guess.
pub async fn join_host(
    handle: &Handle,
    joiner: &Joiner,
    host: InviterHost,
    until: Instant,
) -> Result<AlbumOffer, JoinError> {
    let read_net = handle.with(|node| Some((node.internet.clone(), node.net.as_ref()?.linker())));
    let net = read_net.await.map_err(JoinError::Failed)?;
    let Some((internet, linker)) = net else { return Err(JoinError::NoConnection) };
    let Some(dht) = internet.dht(handle).await else { return Err(JoinError::NoConnection) };
    let InviterHost { points, mut whereabouts } = host;

    let (call_sender, mut calls) = mpsc::channel(1);
    internet.awaited_hosts().insert(points.tag, call_sender);
    let _awaiting = DropGuard::new((internet.clone(), points.tag), |(internet, tag)| {
        internet.awaited_hosts().remove(&tag);
    });
    let mut port_need = None;

    while Instant::now() < until {
        // Each attempt uses another port, as routers remember a failed one for a while.
        let Ok(mut punch) = Punch::open() else { break };
        store_own_addresses(dht, &points, punch.port(), internet.open_address(handle).await).await;
        tracing::debug!(port = punch.port(), "knocking at the inviter");
        punch.knock(&whereabouts.addresses);
        let attempt_end = until.min(Instant::now() + KNOCK_DURATION);
        loop {
            let (tcp, address) = tokio::select! {
                connection = punch.next() => connection,
                Some(call) = calls.recv() => (call.tcp, call.address),
                () = sleep_until(attempt_end) => break,
            };
            // If the other side does not go on, it may be another machine: local addresses are not unique.
            match join_over((handle, &linker), joiner, points.tag, (tcp, address)).await {
                Some(joined) => return joined,
                None => tracing::debug!(%address, "nobody there knows the code"),
            }
        }

        // The router is asked only now, since most joins need no port.
        if port_need.is_none() {
            port_need = Some(internet.open_port().need());
            internet.open_port().ask_again();
            internet.open_port().wait_for_answer(until.min(Instant::now() + ROUTER_WAIT)).await;
        }

        let newest = points.host.read(dht).await;
        if let Some(newer) = newest.filter(|newest| newest.written_ms > whereabouts.written_ms) {
            whereabouts = newer;
        }
    }
    Err(JoinError::NoConnection)
}

async fn store_own_addresses(dht: &Dht, points: &CodeMeetingPoints, port: u16, open: Option<SocketAddr>) {
    let (addresses, relays) = (addresses_for_others(dht, port), Vec::new());
    points.guest.write(dht, &Whereabouts { written_ms: clock_ms(), addresses, relays, open }).await;
}

/// Joins the album over a connection. `tag` tells the host which of its codes is meant. Returns `None` if the other side does
/// not know the code.
pub async fn join_over(
    (handle, linker): (&Handle, &Linker),
    joiner: &Joiner,
    tag: CodeTag,
    (tcp, address): (TcpStream, SocketAddr),
) -> Option<Result<AlbumOffer, JoinError>> {
    match timeout(EXCHANGE_WAIT, exchange_messages(handle, joiner, tag, tcp)).await.ok()?? {
        Ok(joined) => Some(Ok(link_with_host(handle, linker, joined, address).await)),
        Err(error) => Some(Err(error)),
    }
}

/// The result of a successful exchange.
struct JoinedAlbum {
    /// The inviter's device.
    host: Certificate,
    offer: AlbumOffer,
    tcp: TcpStream,
}

/// Exchanges the four messages. Returns `None` if the other side stops answering. Then the code may have lost a guess,
/// but the same first message can continue it.
async fn exchange_messages(
    handle: &Handle,
    joiner: &Joiner,
    tag: CodeTag,
    mut tcp: TcpStream,
) -> Option<Result<JoinedAlbum, JoinError>> {
    write_opening(&mut tcp, tag).await?;
    write_message(&mut tcp, &joiner.first_message()).await?;
    let second_message = timeout(ANSWER_WAIT, read_message(&mut tcp)).await.ok()??;
    let opened_offer = match joiner.read_offer(MailboxKind::Album, &second_message) {
        Ok(opened_offer) => opened_offer,
        Err(MessageError::WrongWords) => {
            // An empty message tells the other side at once that the words differ.
            let _ = write_message(&mut tcp, &[]).await;
            return Some(Err(JoinError::WrongWords));
        }
        Err(_) => return None,
    };
    let CodeTarget::Album(offer) = opened_offer.target.clone() else { return None };
    let (opened_offer, third_message) = match make_claim(handle, opened_offer, offer.clone()).await {
        Ok(claim) => claim,
        Err(failure) => return Some(Err(JoinError::Failed(failure))),
    };
    write_message(&mut tcp, &third_message).await?;
    let fourth_message = read_message(&mut tcp).await?;
    match opened_offer.read_answer(&fourth_message).ok()?.refused {
        Some(refusal) => Some(Err(JoinError::Refused(refusal))),
        None => Some(Ok(JoinedAlbum { host: opened_offer.cert, offer, tcp })),
    }
}

/// Makes the third message. Before that, it notes which keys the album's owner and the inviter have. This fails if this
/// home knows one of their names with another key.
async fn make_claim(
    handle: &Handle,
    opened_offer: OpenedOffer,
    offer: AlbumOffer,
) -> Result<(OpenedOffer, Vec<u8>), Failure> {
    let make_message = move |node: &mut Node| {
        for person in [&offer.owner, &offer.by] {
            node.claim_name(&person.name, user_id(&person.root))?;
        }
        let nobody = || Failure::new(Code::Auth, "nobody is logged in", "\0/login NAME");
        let own = node.identity().ok_or_else(nobody)?;
        // No central is involved, so there is no key of one to compare: the other side's value is returned.
        let central = opened_offer.central;
        let message = opened_offer.make_claim(central, &own.name, &own.device, Some(own.certificate));
        Ok((opened_offer, message))
    };
    handle.with(make_message).await?
}

/// Turns the connection into the link. If it breaks, the two find each other again like any members.
async fn link_with_host(
    handle: &Handle,
    linker: &Linker,
    joined: JoinedAlbum,
    address: SocketAddr,
) -> AlbumOffer {
    let JoinedAlbum { host, offer, tcp } = joined;
    let (device, album) = (host.device, offer.id);
    let learn_host = handle.with(move |node| {
        // The album has not arrived yet, so nothing else here says that the host may connect.
        node.gate.expect_device(device, album);
        node.allow_internet_search();
        let (no_name, no_addresses) = (None, Vec::new());
        node.learn_device(device, host, no_name, no_addresses);
    });
    if learn_host.await.is_ok()
        && let Err(error) = linker.greet_peer(device, tcp, address).await
    {
        tracing::info!(%address, %error, "let in, and not linked yet");
    }
    handle.enqueue(|node| node.dial_known_devices());
    offer
}
