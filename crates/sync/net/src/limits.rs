//! Every limit of this crate, with its unit. The tests check most of them with a value at the limit and one past it.
//!
//! A *link* is an authenticated connection to a peer. It begins with a *hello* of each side, and carries many streams by the
//! multiplexer yamux. Gossip goes out through a publishing ZeroMQ socket (PUB), and its topics are albums. The *caller* is the
//! program that uses this crate.

use std::time::Duration;

/// Bytes of the caller inside a hello ([`crate::Config::hello`]), before they are written in base64.
pub const HELLO_EXTRA_BYTES_MAX: usize = 1024;
/// A frame on the control stream: hello, bye or heartbeat, JSON.
pub const CONTROL_FRAME_BYTES_MAX: usize = 2 * 1024;
/// Length of the reason in a goodbye. Longer ones are cut.
pub(crate) const BYE_REASON_BYTES_MAX: usize = 256;

/// One request or reply frame: a chunk of 256 KiB and room for what names it.
pub const REQUEST_FRAME_BYTES_MAX: usize = 256 * 1024 + 64;
/// Requests of one peer that are answered at the same time; further ones wait, unread, in their streams. We also send one peer no
/// more at the same time, so that requests between honest peers never wait there.
pub const REQUESTS_AT_ONCE_MAX: usize = 8;
/// Bytes that a link must bring while an answer stands still, for that answer to count as waiting behind them. Heartbeats
/// alone are a tenth of this.
pub(crate) const BUSY_LINK_BYTES: u64 = 4 * 1024;
/// Bytes that may arrive on a link before the next frame of an answer. More cannot have been ahead of it.
pub(crate) const AHEAD_BYTES_MAX: u64 = (STREAMS_MAX * WINDOW_BYTES) as u64;
/// A longer frame of an answer waits for the line and for the limits of rates. Shorter ones do not, as they may carry chat.
pub(crate) const PROMPT_FRAME_BYTES_MAX: usize = 8 * 1024;
/// Shortest time between two reports of what a link has brought.
pub(crate) const REPORT_INTERVAL: Duration = Duration::from_millis(10);

/// Payload of one gossip message.
pub(crate) const GOSSIP_PAYLOAD_BYTES_MAX: usize = 1024 * 1024;
/// Gossip messages a peer may send at once; see [`GOSSIP_MESSAGES_PER_S`].
pub(crate) const GOSSIP_MESSAGES_BURST: u32 = 20_000;
/// Gossip messages a peer may send per second once the burst is used. Further ones are dropped, and the caller fetches their
/// content later. An honest peer stores each message durably before it sends it, and so sends about a thousand.
pub const GOSSIP_MESSAGES_PER_S: u32 = 5_000;
/// Messages of a peer that may be dropped for coming too fast; one more closes the link. Each second,
/// [`GOSSIP_MESSAGES_PER_S`] dropped messages are forgiven.
pub(crate) const GOSSIP_DROPPED_BURST: u32 = 20_000;
/// Topics to which a peer may subscribe at our PUB, and we at a peer's, if its hello allows as many.
pub const TOPICS_MAX: usize = 1024;
/// The same if its hello allows fewer.
pub(crate) const SUBSCRIPTIONS_MAX: usize = 64;
/// Subscription frames a peer may send at once, for each [`SUBSCRIPTIONS_MAX`] topics that it may have; see [`SUBSCRIPTION_FRAMES_PER_S`].
pub(crate) const SUBSCRIPTION_FRAMES_BURST: u32 = 256;
/// Subscription frames a peer may send per second once the burst is used.
pub(crate) const SUBSCRIPTION_FRAMES_PER_S: u32 = 4;
/// Length of a READY command, which ends the handshake of a ZeroMQ connection. The one that `zeromq` sends has 25 bytes.
pub(crate) const READY_BYTES_MAX: usize = 255;
/// Bytes from our PUB that may wait for one link; one more closes the link.
pub(crate) const GOSSIP_WAITING_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Bytes towards a peer's PUB (subscriptions only) that may wait; one more closes the link.
pub(crate) const UPSTREAM_WAITING_BYTES_MAX: usize = 128 * 1024;

/// Published messages that may wait for the PUB's task. At this limit [`crate::Net::publish`] waits.
pub(crate) const PUBLISH_QUEUE_MAX: usize = 256;
/// Bytes of published messages that may wait for the PUB's task. At this limit [`crate::Net::publish`] waits.
pub(crate) const PUBLISH_QUEUE_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Messages that the PUB's task sends before it waits until the links have carried them. From 100,000 waiting messages on,
/// `zeromq` would drop some silently.
pub(crate) const PACE_MESSAGES_MAX: usize = 512;
/// Bytes that the PUB's task sends before it waits until the links have carried them.
pub(crate) const PACE_BYTES_MAX: usize = 1024 * 1024;

/// Half-open connections (accepted, but the hello is not finished) from all addresses. When one more comes, the oldest is closed.
pub(crate) const HALF_OPEN_MAX: usize = 64;
/// Half-open connections from one IP address.
pub const HALF_OPEN_PER_ADDRESS_MAX: usize = 4;
/// Half-open connections from one loopback address.
pub(crate) const HALF_OPEN_ON_LOOPBACK_MAX: usize = 16;
/// Guests (people with an invitation code) whose connection waits for the caller; one more is refused.
pub(crate) const GUESTS_WAITING_MAX: usize = 4;
/// Live links. Each has three streams for good, of the 1,024 that `WINDOWS_BYTES_MAX` allows.
pub const LINKS_MAX: usize = 250;
/// While further peers want a link, the oldest one makes room this often. So all have their turns.
pub const TURN: Duration = Duration::from_secs(10);
/// Open streams of one link, whichever side has opened them.
pub(crate) const STREAMS_MAX: usize = 64;
/// Open streams of one link that the peer has opened; one more is reset. The other half is for our own.
pub const STREAMS_INCOMING_MAX: usize = 32;
/// Receive window of a stream: how many bytes may wait unread. yamux cannot start lower, and we do not let it grow.
pub(crate) const WINDOW_BYTES: usize = 256 * 1024;
/// Bytes of the receive windows of all links together. That is enough for 1,024 streams; one more is reset.
pub(crate) const WINDOWS_BYTES_MAX: usize = 256 * 1024 * 1024;
/// A yamux data frame below this many bytes is "small": it costs more memory than it carries.
pub(crate) const SMALL_FRAME_BYTES: usize = 256;
/// Small yamux frames a peer may send at once; reading pauses until [`SMALL_FRAMES_PER_S`] allows more.
pub(crate) const SMALL_FRAMES_BURST: u32 = 20_000;
/// Small yamux frames a peer may send per second once the burst is used.
pub(crate) const SMALL_FRAMES_PER_S: u32 = 10_000;

/// Peers we keep dialling.
pub(crate) const DIALS_MAX: usize = 512;
/// Addresses kept per peer: the first ones of a longer list.
pub const ADDRESSES_MAX: usize = 16;
/// Dials under way at once.
pub(crate) const DIALS_AT_ONCE_MAX: usize = 16;

/// Calls to a relay that are answered at the same time; one more is ignored, and the peer calls again.
pub(crate) const RELAYED_AT_ONCE_MAX: usize = 32;

/// Number of cuts within [`STRIKES_WITHIN`] after which a peer is refused for [`BAN`]. A cut is a link that we end because the
/// peer broke a rule.
pub(crate) const STRIKES_MAX: usize = 3;
/// How long a cut counts.
pub(crate) const STRIKES_WITHIN: Duration = Duration::from_secs(10 * 60);
/// How long a peer with too many cuts stays away.
pub(crate) const BAN: Duration = Duration::from_secs(60 * 60);
/// Peers whose cuts are remembered; the one that was not cut for the longest time is forgotten first.
pub(crate) const STRIKE_PEERS_MAX: usize = 1024;
/// Events of the kind [`crate::Event::Refused`] per second. Further refusals are only counted.
pub(crate) const REFUSED_EVENTS_PER_S: u32 = 20;

/// Length of an ipc socket's path, bytes, the final NUL included (`sun_path` on the BSDs and macOS).
pub(crate) const IPC_PATH_BYTES_MAX: usize = 104;
/// File descriptors we ask the system for when the soft limit is lower.
pub(crate) const FILES_WANTED: u64 = 4096;

/// All timeouts and intervals, in one value, so that tests can shorten them.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Times {
    /// Longest duration of TLS and hello together, and of each dial.
    pub handshake: Duration,
    /// Longest time from hello until gossip runs both ways.
    pub gossip_setup: Duration,
    /// How long to wait for the first byte of a stream.
    pub stream_kind: Duration,
    /// Time between heartbeats. If the network path is lost, a heartbeat stays unacknowledged for `tcp_user`, and the
    /// system ends the connection.
    pub heartbeat: Duration,
    /// How long a link may last without a byte from the peer.
    pub dead: Duration,
    /// How long a stream that has bytes to carry may stand still.
    pub progress: Duration,
    /// How long sent bytes may stay unacknowledged before the system ends the connection (TCP_USER_TIMEOUT).
    pub tcp_user: Duration,
    /// First wait before a redial; doubles up to `backoff_max`.
    pub backoff_min: Duration,
    /// Longest wait before a redial.
    pub backoff_max: Duration,
    /// How long the PUB's task waits for a link that does not keep up.
    pub pace: Duration,
    /// How long a closing link may take to send its goodbye, and then to wait until the peer hangs up.
    pub goodbye: Duration,
}

impl Default for Times {
    fn default() -> Self {
        Self {
            handshake: Duration::from_secs(5),
            gossip_setup: Duration::from_secs(10),
            stream_kind: Duration::from_secs(5),
            heartbeat: Duration::from_secs(3),
            dead: Duration::from_secs(30),
            progress: Duration::from_secs(30),
            tcp_user: Duration::from_secs(7),
            backoff_min: Duration::from_secs(1),
            backoff_max: Duration::from_secs(60),
            pace: Duration::from_secs(1),
            goodbye: Duration::from_millis(300),
        }
    }
}
