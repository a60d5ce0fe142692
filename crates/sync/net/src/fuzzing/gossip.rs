//! Lets the fuzz target `proptests/fuzz/targets/src/zmtp.rs` run the two filters for gossip, without sockets.
//!
//! Peers gossip by ZeroMQ: a subscribing socket (SUB) names the topics that it wants, and a publishing socket (PUB) sends it the
//! messages of these topics. Their protocol, ZMTP, begins with a handshake that ends with the command READY. A filter checks all
//! that a peer sends before a local socket gets it: [`upstream`] runs the filter for a peer's SUB, [`downstream`] the one for a
//! peer's PUB. The fuzz target cuts the same bytes into pieces in several ways, and expects the same [`Heard`] each time.
//!
//! The last three functions write valid input, from which the fuzzer starts.

use crate::zmtp::{self, Downstream, Probe, SubscriptionChange, Upstream, Verdict};

/// What a filter made of a peer's bytes.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Heard {
    /// The rule that the peer broke, if it broke one. The program would cut the connection.
    pub cut: Option<String>,
    /// The bytes that the filter passed on to the local socket.
    pub out: Vec<u8>,
    /// Only from [`upstream`]: each topic to which the peer subscribed (`true`) or from which it unsubscribed (`false`).
    pub wishes: Vec<(bool, [u8; 32])>,
    /// Only from [`downstream`]: the probes, which are test messages on reserved topics and are not passed on. Each is
    /// `(the number of its topic, the number in its payload if it has one, the length of out when it came)`.
    pub probes: Vec<(u64, Option<u64>, usize)>,
    /// Whether the peer's handshake is complete.
    pub ready: bool,
}

/// Filters what a peer's SUB sends. `pieces` are the bytes as successive reads would return them.
pub fn upstream<'a>(pieces: impl IntoIterator<Item = &'a [u8]>) -> Heard {
    let mut filter = Upstream::new();
    let (mut out, mut changes) = (Vec::new(), Vec::new());
    let result = pieces.into_iter().try_for_each(|piece| filter.push(piece, &mut out, &mut changes));
    let wishes = changes.into_iter().map(|change| match change {
        SubscriptionChange::Subscribe(topic) => (true, topic),
        SubscriptionChange::Unsubscribe(topic) => (false, topic),
    });
    Heard {
        cut: result.err().map(|violation| format!("{violation:?}")),
        out,
        wishes: wishes.collect(),
        probes: Vec::new(),
        ready: filter.is_ready(),
    }
}

/// Filters what the PUB of the peer with the key `from` sends. `pieces` are the bytes as successive reads would return them.
pub fn downstream<'a>(from: [u8; 32], pieces: impl IntoIterator<Item = &'a [u8]>) -> Heard {
    let mut filter = Downstream::new(from);
    let (mut out, mut probes) = (Vec::new(), Vec::new());
    let mut on_probe = |probe: Probe| probes.push((probe.number, probe.value, probe.out_length));
    let result = pieces
        .into_iter()
        .try_for_each(|piece| filter.push(piece, &mut out, &mut pass_odd_topics, &mut on_probe));
    Heard {
        cut: result.err().map(|violation| format!("{violation:?}")),
        out,
        wishes: Vec::new(),
        probes,
        ready: filter.is_ready(),
    }
}

/// Stands in for the program's check of who may read a topic. By this arbitrary rule the fuzzer reaches both verdicts.
fn pass_odd_topics(topic: &[u8; 32]) -> Verdict {
    match topic[0] % 2 {
        1 => Verdict::Pass,
        _ => Verdict::Drop,
    }
}

/// The bytes by which the PUB with the key `from` sends a message.
pub fn message(topic: &[u8; 32], from: &[u8; 32], payload: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    zmtp::put_message(&mut out, topic, from, payload);
    out
}

/// The bytes by which a SUB subscribes to a topic (`true`) or unsubscribes from it (`false`).
pub fn subscription(subscribe: bool, topic: &[u8; 32]) -> Vec<u8> {
    let mut out = Vec::new();
    if subscribe {
        zmtp::put_subscribe(&mut out, topic);
    } else {
        zmtp::put_unsubscribe(&mut out, topic);
    }
    out
}

/// The reserved topic for probes with this number.
pub fn probe_topic(number: u64) -> [u8; 32] {
    zmtp::probe_topic(number)
}
