//! Counts the bytes of images (*blobs*) that this node sends to each peer and receives from it, for the command `/net`.
//!
//! The engine, which syncs albums, counts its own messages. Images do not pass through it: many tasks transfer them side by
//! side, and each of them counts here.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crdt::id::{AlbumId, PublicKey};
use engine::wire::Call;
use engine::{Kind, Message, Traffic};
use parking_lot::Mutex;

use super::message_feed::MessageFeed;
use super::staying_awake::TransferWatch;

/// The rate of downloads is that of this long a time.
const RATE_TIME: Duration = Duration::from_secs(20);
const SECOND: Duration = Duration::from_secs(1);

/// Counts the bytes of images for each peer. Clones share their counts.
#[derive(Clone, Default)]
pub struct BlobTraffic {
    traffic: Arc<Mutex<Traffic>>,
    /// For each recent second with a download: its start, and the bytes that came.
    seconds: Arc<Mutex<VecDeque<(Instant, u64)>>>,
    transfer_watch: TransferWatch,
    /// Gets each of these messages. The loop adds those of the engine.
    pub(crate) feed: MessageFeed,
}

impl BlobTraffic {
    pub fn received(&self, peer: PublicKey, bytes: usize) {
        self.count(Message::received(peer, Kind::Blobs, Message::ANSWER, bytes));
        self.count_download(bytes);
        self.transfer_watch.count(bytes);
    }

    /// Counts a request for the bytes of images.
    pub(crate) fn requested(&self, peer: PublicKey, call: &Call, bytes: usize) {
        self.count(Message::sent(peer, Kind::Blobs, call.name(), bytes).about(call.album()));
        self.transfer_watch.count(bytes);
        self.count_download(0);
    }

    fn count_download(&self, bytes: usize) {
        let mut seconds = self.seconds.lock();
        match seconds.back_mut().filter(|(start, _)| start.elapsed() < SECOND) {
            Some((_, sum)) => *sum += bytes as u64,
            None => {
                seconds.retain(|(start, _)| start.elapsed() < RATE_TIME);
                seconds.push_back((Instant::now(), bytes as u64));
            }
        }
    }

    /// Bytes a second that have come lately.
    pub fn download_rate(&self) -> u64 {
        let seconds = self.seconds.lock();
        let time = seconds.front().map_or(SECOND, |(start, _)| start.elapsed().clamp(SECOND, RATE_TIME));
        let bytes = seconds.iter().filter(|(start, _)| start.elapsed() < RATE_TIME).map(|(_, bytes)| bytes);
        (bytes.sum::<u64>() as f64 / time.as_secs_f64()) as u64
    }

    pub fn sent(&self, peer: PublicKey, bytes: usize) {
        self.count(Message::sent(peer, Kind::Blobs, Message::ANSWER, bytes));
        self.transfer_watch.count(bytes);
    }

    /// Counts a question which blobs a peer has, and its answer.
    pub(crate) fn asked(&self, peer: PublicKey, album: AlbumId, question_bytes: usize, answer_bytes: usize) {
        self.count(Message::sent(peer, Kind::Have, "have", question_bytes).about(album));
        self.count(Message::received(peer, Kind::Have, Message::ANSWER, answer_bytes).about(album));
    }

    fn count(&self, message: Message) {
        self.traffic.lock().count(&message);
        self.feed.send(message);
    }

    /// Adds these counts to `traffic`, the table with the engine's counts.
    pub fn add_to(&self, traffic: &mut Traffic) {
        traffic.merge(&self.traffic.lock());
    }
}
