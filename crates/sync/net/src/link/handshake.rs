//! Turns a TCP connection into a link with a peer. The side that dialled calls [`greet_peer`], the other side [`answer_peer`].
//!
//! 1. TLS proves the device keys of both sides. The answering side hangs up on a blocked or banned key, and on its own. It sends
//!    no goodbye then, as it has not yet taken up a stream to send one on.
//! 2. The dialling side opens the *control stream*, and sends its *hello*: the certificate by which its user vouches for the
//!    device.
//! 3. The answering side checks the hello, asks the [`crate::Policy`], and registers the link among the live ones
//!    ([`accept_peer`]). Then it sends its own hello. If it refuses the hello, it sends a goodbye with the reason instead.
//! 4. The dialling side checks that hello in the same way.
//!
//! The result is an [`EstablishedLink`], which the caller hands to [`super::run_link`].

use crdt::id::PublicKey;
use crdt::keys::Certificate;
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;

use super::farewell::{self, NOT_PERMITTED};
use super::{AcceptedPeer, EstablishedLink, STREAM_CONTROL};
use crate::frame::{self, FrameError};
use crate::hello::{self, ControlMessage, FirstMessage, Hello};
use crate::limits;
use crate::peers::{LinkDetails, Refusal};
use crate::relay::Route;
use crate::state::Shared;
use crate::transport::{self, Link, Stream, TransportError};

/// Makes a link over a connection on which this side speaks first: proves both keys and exchanges hellos. The caller limits
/// how long that may take.
pub(crate) async fn greet_peer(
    shared: &Shared,
    tcp: TcpStream,
    peer: PublicKey,
    route: impl Into<Route>,
) -> Result<EstablishedLink, HelloError> {
    let dialled = true;
    let route = route.into().with_own_address(&tcp);
    // A link carries many streams over one connection. `window_budget` limits the unread bytes of all links together.
    let link = shared.tls.dial(tcp, peer, &shared.window_budget).await?;
    let mut control = link.opener.open().await.ok_or(HelloError::Ended)?;
    let own_hello = hello::encode(&own_hello(shared));
    frame::write_all(&mut control, &[STREAM_CONTROL], shared.times.handshake).await?;
    frame::write(&mut control, &own_hello, shared.times.handshake).await?;
    let accepted = match read_first_message(&mut control, shared).await? {
        FirstMessage::Hello(hello) => accept_peer(shared, &link, *hello, route, dialled),
        FirstMessage::Other(ControlMessage::Bye(reason)) => {
            if reason == NOT_PERMITTED {
                farewell::receive(shared, peer, &mut control).await;
            }
            return Err(HelloError::Bye(hello::clean_reason(&reason)));
        }
        FirstMessage::Other(ControlMessage::Beat(_) | ControlMessage::Got(..)) => Err(HelloError::Form),
    };
    match accepted {
        Ok(peer) => Ok(EstablishedLink { link, control, peer, route, dialled }),
        Err(error) => Err(turn_away(shared, link, control, error).await),
    }
}

/// Makes a link over a connection on which the peer speaks first: proves both keys, reads the peer's hello, and sends its
/// own only to a peer that may stay. `proved_key` gets the device's key as soon as that is proved, so that the caller knows
/// it if this fails later. The caller limits how long all of it may take.
pub(crate) async fn answer_peer(
    shared: &Shared,
    tcp: TcpStream,
    route: impl Into<Route>,
    proved_key: &mut Option<PublicKey>,
) -> Result<EstablishedLink, HelloError> {
    let dialled = false;
    let route = route.into().with_own_address(&tcp);
    // Sets the options of the TCP socket. On the dialling side, the callers of `greet_peer` have done that.
    transport::tune(&tcp, shared.times.tcp_user).map_err(TransportError::from)?;
    let mut link = shared.tls.accept(tcp, &shared.window_budget).await?;
    *proved_key = Some(link.remote);
    if let Some(refusal) = shared.peers.refusal(&link.remote) {
        return Err(HelloError::Refused(refusal));
    }
    let read_first = async {
        let mut control = link.incoming.recv().await.ok_or(HelloError::Ended)?;
        if control.read_u8().await.map_err(FrameError::from)? != STREAM_CONTROL {
            return Err(HelloError::Form);
        }
        Ok((read_first_message(&mut control, shared).await?, control))
    };
    // To the streams, a refused frame looks as if the peer had hung up.
    let (first_message, mut control) =
        read_first.await.map_err(|error| match link.meter.had_bad_frame() {
            true => TransportError::Io(std::io::ErrorKind::InvalidData.into()).into(),
            false => error,
        })?;
    let accepted = match first_message {
        FirstMessage::Hello(hello) => accept_peer(shared, &link, *hello, route, dialled),
        FirstMessage::Other(_) => Err(HelloError::Form),
    };
    match accepted {
        Ok(peer) => {
            // If this fails, `peer` is dropped, and its registration removes the link from the live ones.
            frame::write(&mut control, &hello::encode(&own_hello(shared)), shared.times.handshake).await?;
            Ok(EstablishedLink { link, control, peer, route, dialled })
        }
        Err(error) => Err(turn_away(shared, link, control, error).await),
    }
}

fn own_hello(shared: &Shared) -> Hello {
    let mut hello = Hello::new(shared.certificate.clone(), &shared.hello, shared.run_id);
    hello.topics = Some(limits::TOPICS_MAX);
    hello
}

async fn read_first_message(control: &mut Stream, shared: &Shared) -> Result<FirstMessage, HelloError> {
    match frame::read(control, limits::CONTROL_FRAME_BYTES_MAX, shared.times.handshake).await? {
        frame::ReadItem::Frame(json) => serde_json::from_slice(&json).map_err(|_| HelloError::Form),
        frame::ReadItem::EndMark => Err(HelloError::Form),
    }
}

/// Checks a peer's hello, and registers the link if the peer may stay.
fn accept_peer(
    shared: &Shared,
    link: &Link,
    hello: Hello,
    route: Route,
    dialled: bool,
) -> Result<AcceptedPeer, HelloError> {
    // The bytes that the peer's program sends along (`Config::hello`). This crate only passes them on.
    let extra = hello.check_and_read_extra().ok_or(HelloError::Form)?;
    let peer = link.remote;
    if hello.cert.device != peer || !hello.cert.is_valid() {
        return Err(HelloError::Certificate);
    }
    if !shared.policy.may_link(&peer, &hello.cert) {
        return Err(HelloError::Policy(Box::new(hello.cert)));
    }
    if let Some(reason) = shared.policy.refuse_program(&hello.cert, &extra) {
        return Err(HelloError::TooOld(reason));
    }
    let details = LinkDetails {
        peer,
        route,
        dialled,
        run_id: hello.run_id,
        opener: link.opener.clone(),
        meter: link.meter.clone(),
    };
    let registration = shared.peers.register(details).map_err(HelloError::Refused)?;
    Ok(AcceptedPeer { topics_max: hello.topics_max(), certificate: hello.cert, extra, registration })
}

/// Says goodbye to a peer that may not stay, and ends the connection. Returns the error.
async fn turn_away(shared: &Shared, link: Link, mut control: Stream, error: HelloError) -> HelloError {
    let farewell = match &error {
        HelloError::Policy(certificate) => farewell::prepare(shared, certificate).await,
        _ => None,
    };

    let goodbye = hello::encode(&hello::goodbye(&error.to_string()));
    let _ = frame::write(&mut control, &goodbye, shared.times.goodbye).await;
    farewell::send(shared, &mut control, farewell).await;
    drop(control);
    link.close().await;
    error
}

/// Why no link came about.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HelloError {
    #[error("{0}")]
    Transport(#[from] TransportError),
    #[error("{0}")]
    Refused(Refusal),
    #[error("{NOT_PERMITTED}")]
    Policy(Box<Certificate>),
    #[error("{0}")]
    TooOld(String),
    #[error("the certificate is not one for the device")]
    Certificate,
    #[error("hello: {0}")]
    Frame(#[from] FrameError),
    #[error("not a hello")]
    Form,
    #[error("the peer said: {0}")]
    Bye(String),
    #[error("the link ended before hello")]
    Ended,
}

impl HelloError {
    /// The name under which [`crate::Net::counters`] counts this error.
    pub(crate) fn kind(&self) -> &'static str {
        use std::io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
        match self {
            // The other side has hung up: it was ended, or has found another link meanwhile.
            HelloError::Ended | HelloError::Frame(FrameError::Ended) => "refused_by_peer",
            HelloError::Transport(TransportError::Io(error))
                if matches!(error.kind(), BrokenPipe | ConnectionReset | UnexpectedEof) =>
            {
                "refused_by_peer"
            }
            HelloError::Transport(_) => "handshake",
            HelloError::Refused(refusal) => refusal.kind(),
            HelloError::Policy(_) => "unknown_key",
            HelloError::TooOld(_) => "too_old",
            HelloError::Certificate => "certificate",
            HelloError::Frame(_) | HelloError::Form => "hello",
            HelloError::Bye(_) => "refused_by_peer",
        }
    }
}
