//! `net`: shows how many bytes and messages this node has sent and received, by kind of message and by peer (another device).
//!
//! The node's counters only grow. `--reset` notes their values as a baseline, and the reply has the difference from that
//! baseline; so the reply to `--reset` itself has zeros. `net/page.rs` shows the reply as text.
//!
//! Effects of `net`: none.

mod page;

use engine::Kind;
use node::health::traffic_counters::{CounterValues, Published};
use node::strategy_name;

use commands_core::command::Watched;
use commands_core::prelude::*;

/// Show network traffic, by kind and by peer
///
/// The kind edits counts changes, which are sent as they are made, in the way that --replication sets. The kind hints
/// counts announcements that something is new. compare finds where two copies of an album differ, and pull downloads the
/// changes that one of them lacks. have asks who has which image, and blobs are the images themselves. The connections also
/// carry a little overhead for frames, subscriptions and heartbeats.
///
/// To measure the traffic of one change, run /net --reset, make the change, and run /net again.
///
/// With --follow, each edit and pull gets a line, and with -v each message: whether it came or went, the peer, the album, its
/// kind, the dots of its changes, its size, and what became of it.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype net --json
  /net --reset
  /net --follow")]
pub struct Net {
    /// Reset the counters to zero
    #[arg(long)]
    pub reset: bool,
    /// Print a line for each edit and pull, until stopped
    #[arg(long, conflicts_with = "reset")]
    pub follow: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Traffic {
    /// The strategy by which changes are sent: `op`, `delta` or `state`.
    pub replication: String,
    pub since: String,
    /// Signed edits that were made on this device.
    pub ops_written: u64,
    /// The edits that were sent in the strategy's form. Each counts once, however many members got a copy.
    pub published: Published,
    pub kinds: Vec<Flow>,
    pub peers: Vec<PeerFlows>,
    pub bytes_in: u64,
    pub bytes_out: u64,
    /// Bytes that all connections received inside TLS: the above and what frames, heartbeats and handshakes add.
    pub link_bytes_in: u64,
    /// Bytes that all connections sent inside TLS.
    pub link_bytes_out: u64,
    /// Counters by name since the start (`gossip_bytes_out`, `ops_in`, …).
    pub counters: BTreeMap<String, u64>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Flow {
    /// `edits`, `hints`, `compare`, `pull`, `have`, `blobs`, or `refused`: requests that this node refuses, its refusals, and
    /// messages that it cannot read.
    pub kind: String,
    pub messages_in: u64,
    pub bytes_in: u64,
    pub messages_out: u64,
    pub bytes_out: u64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PeerFlows {
    /// User name; empty if it is not known. An entry without a device sums up all peers that have none of their own.
    pub user: String,
    pub device: String,
    /// Whether it is connected now.
    pub linked: bool,
    pub bytes_in: u64,
    pub bytes_out: u64,
    pub kinds: Vec<Flow>,
}

/// Bytes and messages by their kind.
type FlowByKind = BTreeMap<Kind, engine::Flow>;

impl Typed for Net {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, _context: &Context<'_>) -> Result<DoorTask> {
        Ok(if self.follow { DoorTask::Watch(Watched::Messages) } else { DoorTask::Ask(self.into()) })
    }
}

impl Command for Net {
    const NAME: &str = "net";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = Traffic;

    fn only_looks(&self) -> bool {
        !self.reset
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let read_traffic = move |node: &mut Node| {
            let now = read_counters(node);
            if self.reset {
                node.counter_baseline.reset(now.clone());
            }
            traffic_since_reset(node, &now)
        };
        call.node.with(read_traffic).await
    }
}

/// All counters as they are now.
fn read_counters(node: &Node) -> CounterValues {
    let mut traffic = node.engine.traffic().clone();
    node.handle.blob_traffic.add_to(&mut traffic);
    let counter = |name: &str| node.engine.counters().get(name).copied().unwrap_or(0);
    let bytes_of_present_login = node.net.as_ref().map(net::Net::carried).unwrap_or_default();
    CounterValues {
        traffic,
        // The network layer counts from zero at each login. This adds the bytes of earlier logins; nothing is subtracted here.
        connection_bytes: node.counter_baseline.connection_bytes(bytes_of_present_login),
        written_ops: counter("ops_written"),
        published: Published {
            edits: counter("edits_spread"),
            ops: counter("gossip_ops_out"),
            messages: counter("edit_messages_out"),
            bytes: counter("edit_bytes_out"),
        },
    }
}

/// What was sent and received since the last `/net --reset`, or if there was none since the node's start.
fn traffic_since_reset(node: &Node, current: &CounterValues) -> Traffic {
    let at_reset = &node.counter_baseline.counters;
    // Every kind has a line, also one without messages.
    let mut all_flows: FlowByKind = Kind::ALL.map(|kind| (kind, engine::Flow::default())).into();
    // If there are too many peers to count each, the rest share the key `None`.
    let mut flows_by_peer: BTreeMap<Option<PublicKey>, FlowByKind> = BTreeMap::new();
    for (peer, kind, flow) in current.traffic.since(&at_reset.traffic).flows() {
        *all_flows.entry(kind).or_default() += flow;
        if flow != engine::Flow::default() {
            *flows_by_peer.entry(peer).or_default().entry(kind).or_default() += flow;
        }
    }
    let kinds = list_flows(&all_flows);
    let (bytes_in, bytes_out) = sum_bytes(&kinds);
    Traffic {
        replication: strategy_name(node.config.replication).into(),
        since: rfc3339(node.counter_baseline.since_ms),
        ops_written: current.written_ops - at_reset.written_ops,
        published: Published {
            edits: current.published.edits - at_reset.published.edits,
            ops: current.published.ops - at_reset.published.ops,
            messages: current.published.messages - at_reset.published.messages,
            bytes: current.published.bytes - at_reset.published.bytes,
        },
        kinds,
        peers: list_peers(node, &flows_by_peer),
        bytes_in,
        bytes_out,
        link_bytes_in: current.connection_bytes.0.saturating_sub(at_reset.connection_bytes.0),
        link_bytes_out: current.connection_bytes.1.saturating_sub(at_reset.connection_bytes.1),
        counters: named_counters(node),
    }
}

fn list_peers(node: &Node, flows_by_peer: &BTreeMap<Option<PublicKey>, FlowByKind>) -> Vec<PeerFlows> {
    let linked: BTreeSet<PublicKey> = node.engine.linked().map(|(peer, _)| peer).collect();
    let peers = flows_by_peer.iter().map(|(peer, flow_by_kind)| {
        let kinds = list_flows(flow_by_kind);
        let (bytes_in, bytes_out) = sum_bytes(&kinds);
        let known_peer = peer.and_then(|peer| node.known_devices.get(&peer));
        PeerFlows {
            user: known_peer
                .map_or_else(String::new, |known_peer| node.name_of(&known_peer.certificate.user())),
            device: peer.map_or_else(String::new, |peer| peer.hex()),
            linked: peer.is_some_and(|peer| linked.contains(&peer)),
            bytes_in,
            bytes_out,
            kinds,
        }
    });
    let mut peers: Vec<PeerFlows> = peers.collect();
    // By name; the entry without a device comes last.
    peers.sort_by(|a, b| {
        (a.device.is_empty(), &a.user, &a.device).cmp(&(b.device.is_empty(), &b.user, &b.device))
    });
    peers
}

/// All counters of the engine, and those of the network layer that are not 0 and count *ordinary* events: events in which nobody
/// broke a rule, such as a failed attempt to connect. A reset does not change these counters.
fn named_counters(node: &Node) -> BTreeMap<String, u64> {
    let engine_counters = node.engine.counters().iter().map(|(name, count)| (*name, *count));
    let net_counters = node.net.as_ref().map(net::Net::counters).unwrap_or_default();
    let ordinary_counters =
        net::ORDINARY_KINDS.map(|kind| (kind, net_counters.get(kind).copied().unwrap_or(0)));
    let counters = engine_counters.chain(ordinary_counters.into_iter().filter(|(_, count)| *count > 0));
    counters.map(|(name, count)| (name.to_owned(), count)).collect()
}

fn list_flows(flow_by_kind: &FlowByKind) -> Vec<Flow> {
    let flow = |(kind, flow): (&Kind, &engine::Flow)| Flow {
        kind: kind.word().to_owned(),
        messages_in: flow.messages_in,
        bytes_in: flow.bytes_in,
        messages_out: flow.messages_out,
        bytes_out: flow.bytes_out,
    };
    flow_by_kind.iter().map(flow).collect()
}

/// All bytes received, and all bytes sent.
fn sum_bytes(flows: &[Flow]) -> (u64, u64) {
    let bytes_in = flows.iter().map(|flow| flow.bytes_in).sum();
    let bytes_out = flows.iter().map(|flow| flow.bytes_out).sum();
    (bytes_in, bytes_out)
}
