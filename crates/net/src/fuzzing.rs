//! Entry points for fuzzing (`proptests/fuzz/`): the parts of this crate that read the bytes of strangers, without sockets.

use std::time::Duration;

use crdt::id::PublicKey;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex, sink, split};

use crate::frame;
use crate::hello::{self, FirstMessage};
use crate::limits;
use crate::link::{STREAM_CONTROL, STREAM_GOSSIP, STREAM_REQUEST};
use crate::transport::{Link, Stream, WindowBudget};
use crate::zmtp::{self, Downstream, Probe, SubscriptionChange, Upstream, Verdict};

/// How long to wait for bytes. This never passes, as all bytes are there from the beginning.
const READ_TIMEOUT: Duration = Duration::from_secs(3600);

/// What one of the state machines in `zmtp` made of some bytes.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Heard {
    /// Why the guard would cut the connection: the rule that was broken, if one was.
    pub cut: Option<String>,
    /// What is passed on.
    pub out: Vec<u8>,
    /// What the peer wishes to hear: each topic to which it subscribes (`true`) or from which it unsubscribes (`false`).
    pub wishes: Vec<(bool, [u8; 32])>,
    /// Probes, which are messages that tell whether a subscription works. For each the number of its topic, the number in its
    /// payload, and how many bytes of `out` came before it: those messages were published earlier than the probe.
    pub probes: Vec<(u64, Option<u64>, usize)>,
    /// Whether READY has passed.
    pub ready: bool,
}

/// Reads what a peer's SUB sends, in these pieces.
pub fn upstream<'a>(pieces: impl IntoIterator<Item = &'a [u8]>) -> Heard {
    let (mut heard, mut changes, mut machine) = (Heard::default(), Vec::new(), Upstream::new());
    let result = pieces.into_iter().try_for_each(|piece| machine.push(piece, &mut heard.out, &mut changes));
    heard.cut = result.err().map(|violation| format!("{violation:?}"));
    heard.ready = machine.is_ready();
    heard.wishes = changes
        .into_iter()
        .map(|change| match change {
            SubscriptionChange::Subscribe(topic) => (true, topic),
            SubscriptionChange::Unsubscribe(topic) => (false, topic),
        })
        .collect();
    heard
}

/// Reads what the PUB of `from` sends, in these pieces. Messages pass if the first byte of their topic is odd.
pub fn downstream<'a>(from: [u8; 32], pieces: impl IntoIterator<Item = &'a [u8]>) -> Heard {
    let (mut heard, mut machine) = (Heard::default(), Downstream::new(from));
    let mut probes = Vec::new();
    let mut judge = |topic: &[u8; 32]| match topic[0] % 2 {
        1 => Verdict::Pass,
        _ => Verdict::Drop,
    };
    let mut on_probe = |probe: Probe| probes.push((probe.number, probe.value, probe.out_length));
    let result = pieces
        .into_iter()
        .try_for_each(|piece| machine.push(piece, &mut heard.out, &mut judge, &mut on_probe));
    heard.cut = result.err().map(|violation| format!("{violation:?}"));
    heard.ready = machine.is_ready();
    heard.probes = probes;
    heard
}

/// A message's frames as the guard writes them.
pub fn message(topic: &[u8; 32], from: &[u8; 32], payload: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    zmtp::put_message(&mut out, topic, from, payload);
    out
}

/// A subscription's frame as the guard writes it.
pub fn subscription(subscribe: bool, topic: &[u8; 32]) -> Vec<u8> {
    let mut out = Vec::new();
    if subscribe {
        zmtp::put_subscribe(&mut out, topic);
    } else {
        zmtp::put_unsubscribe(&mut out, topic);
    }
    out
}

/// The topic of a probe.
pub fn probe_topic(number: u64) -> [u8; 32] {
    zmtp::probe_topic(number)
}

/// Reads a frame of the control stream, the first or a later one. If it is a hello in the right form, even one with an invalid
/// certificate, returns the bytes that it brings for the node ([`crate::Config::hello`]).
///
/// # Panics
/// If the frame changes when it is written and read again, or if the reason of a goodbye is not made safe to show.
pub fn control(json: &[u8]) -> Option<Vec<u8>> {
    let message: FirstMessage = serde_json::from_slice(json).ok()?;
    let read_again: Option<FirstMessage> = serde_json::from_slice(&hello::encode(&message)).ok();
    assert_eq!(read_again.as_ref(), Some(&message), "a control frame changed on its way");
    match message {
        FirstMessage::Hello(hello) => {
            // Either answer is right, but this must not panic.
            let _ = hello.cert.is_valid();
            hello.valid_extra()
        }
        FirstMessage::Other(hello::ControlMessage::Bye(reason)) => {
            let shown = hello::clean_reason(&reason);
            assert!(shown.len() <= limits::BYE_REASON_BYTES_MAX && !shown.contains(char::is_control));
            None
        }
        FirstMessage::Other(hello::ControlMessage::Beat(_)) => None,
    }
}

/// The hello of this device, as JSON. `extra` are the bytes for the peer's node; `run` is the number that a program chooses at its start.
pub fn hello(cert: crdt::keys::Certificate, extra: &[u8], run: u32) -> Vec<u8> {
    hello::encode(&hello::Hello::new(cert, extra, run))
}

/// Reads frames of at most `max` bytes each, until one is not valid. Returns their bytes, and whether the end mark came.
pub fn frames(bytes: &[u8], max: usize) -> (Vec<Vec<u8>>, bool) {
    run_without_sockets(read_frames(&mut &bytes[..], max))
}

async fn read_frames(io: &mut (impl tokio::io::AsyncRead + Unpin), max: usize) -> (Vec<Vec<u8>>, bool) {
    let mut frames = Vec::new();
    loop {
        match frame::read(io, max, READ_TIMEOUT).await {
            Ok(frame::ReadItem::Frame(frame)) => frames.push(frame),
            Ok(frame::ReadItem::EndMark) => return (frames, true),
            Err(_) => return (frames, false),
        }
    }
}

/// What a whole link without TLS reads from a peer's bytes.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Linked {
    /// Streams that the peer opened.
    pub streams: usize,
    /// How many of them began with a hello, see [`control`].
    pub control: usize,
    /// Request frames, and their bytes.
    pub frames: (usize, usize),
}

/// Runs a link until it has read all these bytes of the peer. Each stream goes to the parser that the program has for its kind.
pub fn link(bytes: &[u8]) -> Linked {
    run_without_sockets(async move {
        let (link_end, peer_end) = duplex(limits::WINDOW_BYTES);
        let mut link = Link::answering(link_end, PublicKey([1; 32]), &WindowBudget::new());
        let (mut peer_read, mut peer_write) = split(peer_end);
        let send_bytes = async {
            // The link may end before it has read all.
            let _ = peer_write.write_all(bytes).await;
            let _ = peer_write.shutdown().await;
        };
        let mut sink = sink();
        let drop_answers = tokio::io::copy(&mut peer_read, &mut sink);
        let read_streams = async move {
            let mut linked = Linked::default();
            let mut streams = Vec::new();
            while let Some(stream) = link.incoming.recv().await {
                linked.streams += 1;
                streams.push(tokio::spawn(read_stream(stream)));
            }
            // The carrier is gone, so each stream ends.
            drop(link);
            for stream in streams {
                match stream.await.expect("a stream's reader does not panic") {
                    StreamContent::Hello => linked.control += 1,
                    StreamContent::Requests(frames) => {
                        linked.frames.0 += frames.len();
                        linked.frames.1 += frames.iter().map(Vec::len).sum::<usize>();
                    }
                    StreamContent::Other => {}
                }
            }
            linked
        };
        tokio::join!(send_bytes, drop_answers, read_streams).2
    })
}

/// What a stream brought.
enum StreamContent {
    /// A hello, see [`control`].
    Hello,
    /// Request frames.
    Requests(Vec<Vec<u8>>),
    Other,
}

/// Reads one stream with the parsers of the modules `link` and `request`; of the control stream only the first frame.
async fn read_stream(mut stream: Stream) -> StreamContent {
    match stream.read_u8().await {
        Ok(STREAM_CONTROL) => {
            match frame::read(&mut stream, limits::CONTROL_FRAME_BYTES_MAX, READ_TIMEOUT).await {
                Ok(frame::ReadItem::Frame(json)) if control(&json).is_some() => StreamContent::Hello,
                _ => StreamContent::Other,
            }
        }
        Ok(STREAM_GOSSIP) => {
            let (mut machine, mut out, mut changes) = (Upstream::new(), Vec::new(), Vec::new());
            let mut buffer = [0; 512];
            while let Ok(n @ 1..) = stream.read(&mut buffer).await {
                if machine.push(&buffer[..n], &mut out, &mut changes).is_err() {
                    break;
                }
            }
            StreamContent::Other
        }
        Ok(STREAM_REQUEST) => {
            StreamContent::Requests(read_frames(&mut stream, limits::REQUEST_FRAME_BYTES_MAX).await.0)
        }
        _ => StreamContent::Other,
    }
}

fn run_without_sockets<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build();
    runtime.expect("a runtime without sockets").block_on(work)
}
