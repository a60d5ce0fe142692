//! Lets the fuzz target `proptests/fuzz/targets/src/hello.rs` play the peer of a whole link, without sockets and without TLS.
//!
//! A *link* is a connection to a peer, on which the multiplexer yamux carries many streams. The first byte of a stream says
//! whether it is for control messages, gossip or a request. [`link`] feeds the fuzzer's bytes to a link, hands each stream that
//! comes out to the program's reader for its kind, and counts what was read. The fuzz target checks that nothing panics, and
//! that no more was read than sent.

use crdt::id::PublicKey;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex, sink, split};

use super::framed::{control, read_frames};
use super::{READ_TIMEOUT, run_without_sockets};
use crate::link::{STREAM_CONTROL, STREAM_GOSSIP, STREAM_REQUEST};
use crate::transport::{Link, Stream, WindowBudget};
use crate::zmtp::Upstream;
use crate::{frame, limits};

/// What [`link`] has read.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Linked {
    /// Number of streams that the peer opened.
    pub streams: usize,
    /// Number of control streams that began with a hello, the message by which a device introduces itself.
    pub control: usize,
    /// The frames on request streams: `(their number, their bytes in all)`.
    pub frames: (usize, usize),
}

/// Runs a link until it has read `bytes`, which are all that the peer sends.
pub fn link(bytes: &[u8]) -> Linked {
    run_without_sockets(async move {
        // A pipe in memory takes the place of the TLS connection.
        let (link_end, peer_end) = duplex(limits::WINDOW_BYTES);
        let any_peer = PublicKey([1; 32]);
        let link = Link::answering(link_end, any_peer, &WindowBudget::new());
        let (mut peer_read, mut peer_write) = split(peer_end);
        let send_bytes = async {
            // The link may end before it has read all.
            let _ = peer_write.write_all(bytes).await;
            let _ = peer_write.shutdown().await;
        };
        // What the link sends is read and thrown away, or the link would wait at a full pipe.
        let mut sink = sink();
        let drop_answers = tokio::io::copy(&mut peer_read, &mut sink);
        let ((), _, linked) = tokio::join!(send_bytes, drop_answers, read_all_streams(link));
        linked
    })
}

/// Reads each stream that the peer opens in a task of its own, and adds up what they brought.
async fn read_all_streams(mut link: Link) -> Linked {
    let mut readers = Vec::new();
    while let Some(stream) = link.incoming.recv().await {
        readers.push(tokio::spawn(read_stream(stream)));
    }
    // The connection has ended, so every reader comes to the end of its stream.
    drop(link);
    let mut linked = Linked { streams: readers.len(), ..Linked::default() };
    for reader in readers {
        match reader.await.expect("a stream's reader does not panic") {
            StreamContent::Hello => linked.control += 1,
            StreamContent::Requests(frames) => {
                let (frame_count, frame_bytes) = &mut linked.frames;
                *frame_count += frames.len();
                *frame_bytes += frames.iter().map(Vec::len).sum::<usize>();
            }
            StreamContent::Other => {}
        }
    }
    linked
}

/// What a stream brought.
enum StreamContent {
    /// A hello in the right form.
    Hello,
    /// Request frames.
    Requests(Vec<Vec<u8>>),
    /// Nothing that is counted.
    Other,
}

/// Reads one stream with the reader for its kind; of a control stream only the first frame.
async fn read_stream(mut stream: Stream) -> StreamContent {
    match stream.read_u8().await {
        Ok(STREAM_CONTROL) => {
            match frame::read(&mut stream, limits::CONTROL_FRAME_BYTES_MAX, READ_TIMEOUT).await {
                Ok(frame::ReadItem::Frame(json)) if control(&json).is_some() => StreamContent::Hello,
                _ => StreamContent::Other,
            }
        }
        Ok(STREAM_GOSSIP) => {
            read_subscriptions(&mut stream).await;
            StreamContent::Other
        }
        Ok(STREAM_REQUEST) => {
            let (frames, _has_end_mark) = read_frames(&mut stream, limits::REQUEST_FRAME_BYTES_MAX).await;
            StreamContent::Requests(frames)
        }
        _ => StreamContent::Other,
    }
}

/// On a gossip stream that a peer has opened, it sends its subscriptions. This runs their filter only to see that it does not
/// panic, until the stream ends or breaks a rule.
async fn read_subscriptions(stream: &mut Stream) {
    let (mut filter, mut out, mut changes) = (Upstream::new(), Vec::new(), Vec::new());
    let mut buffer = [0; 512];
    while let Ok(n @ 1..) = stream.read(&mut buffer).await {
        if filter.push(&buffer[..n], &mut out, &mut changes).is_err() {
            break;
        }
    }
}
