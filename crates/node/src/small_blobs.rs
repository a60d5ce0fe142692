//! Fetches small blobs (previews and small images), many with one request. So a network round trip, a disk sync and a turn of the
//! node's loop serve many blobs.
//!
//! Older released programs do not know this request. They are asked for one blob at a time.

use std::collections::{BTreeMap, VecDeque};

use crdt::id::{AlbumId, BlobHash, PublicKey};
use engine::limits::BLOBS_MAX;
use engine::wire::{Answer, Call, RefusalCode, decode_answer};
use engine::{Event, FetchId, Outcome};
use net::{Net, Responder};
use store::{BlobError, Blobs, CHUNK_BYTES};

use super::blobs::{self, BlobSource, blocking};
use super::run::{Handle, Input, Node};

/// Requests to one peer at the same time: while one answer is stored, the next is on its way. Together with the requests for larger
/// blobs they must be fewer than a link allows, as syncing needs requests too.
const REQUESTS_AT_ONCE: usize = 3;
/// Bytes after which a request asks for no further blob, by the sizes that the album states.
const REQUEST_BYTES: u64 = 4 << 20;
/// Most bytes that are taken from one answer. With true sizes no request asks for more.
const ANSWER_BYTES_MAX: usize = REQUEST_BYTES as usize + CHUNK_BYTES;
/// Each blob in an answer is preceded by its position in the request and its length, both as 4 bytes, little-endian.
const ENTRY_HEADER_BYTES: usize = 8;
/// Bytes after which a frame takes no further blob. A whole frame must arrive within seconds, also over a slow link.
const FRAME_BYTES: usize = 32 << 10;

/// A small blob that is to be fetched.
#[derive(Clone, Copy)]
pub struct SmallBlob {
    pub fetch: FetchId,
    pub album: AlbumId,
    pub blob: BlobHash,
    pub size: u64,
}

/// The small blobs that are to be fetched, by peer.
#[derive(Default)]
pub struct SmallBlobs(BTreeMap<PublicKey, PeerQueue>);

/// The small blobs that are to be fetched from one peer.
#[derive(Default)]
struct PeerQueue {
    unrequested: VecDeque<SmallBlob>,
    /// Number of requests under way.
    request_count: usize,
    /// Whether the peer runs an older program, which gives only one blob at a time.
    only_single: bool,
}

impl PeerQueue {
    /// The blobs for the next request, all of one album. `None` if there are none or enough requests are under way.
    fn next_group(&mut self) -> Option<Vec<SmallBlob>> {
        let first = self.unrequested.front().filter(|_| self.request_count < REQUESTS_AT_ONCE)?;
        let album = first.album;
        let count_max = if self.only_single { 1 } else { BLOBS_MAX };
        let (mut group, mut bytes) = (Vec::new(), 0);
        while group.len() < count_max && bytes < REQUEST_BYTES {
            let Some(next) = self.unrequested.front().filter(|next| next.album == album) else { break };
            bytes += next.size;
            group.push(*next);
            self.unrequested.pop_front();
        }
        self.request_count += 1;
        Some(group)
    }
}

impl SmallBlobs {
    pub fn add(&mut self, peer: PublicKey, small_blob: SmallBlob) {
        self.0.entry(peer).or_default().unrequested.push_back(small_blob);
    }

    /// Called when a peer is linked: it may run a newer program now, which knows the request for many blobs.
    pub fn on_link_up(&mut self, peer: &PublicKey) {
        if let Some(queue) = self.0.get_mut(peer) {
            queue.only_single = false;
        }
    }
}

impl Node {
    /// Requests the blobs that are to be fetched, with up to [`REQUESTS_AT_ONCE`] requests for each peer. Called after each input, when
    /// all blobs that the input made known are in the queues.
    pub(super) fn request_small_blobs(&mut self) {
        for (peer, queue) in &mut self.small_blobs.0 {
            while let Some(group) = queue.next_group() {
                let (net, handle) = (self.net.clone(), self.handle.clone());
                let (peer, peer_inputs, only_single) = (*peer, self.peer_inputs.clone(), queue.only_single);
                tokio::spawn(async move {
                    let outcomes = match only_single {
                        true => Some(fetch_single(net, &handle, peer, &group).await),
                        false => fetch_group(net, &handle, peer, &group).await,
                    };
                    let finish = move |node: &mut Node| node.finish_small_blobs(peer, group, outcomes);
                    let _ = peer_inputs.send(Input::Closure(Box::new(finish))).await;
                });
            }
        }
        self.small_blobs.0.retain(|_, queue| queue.request_count > 0 || queue.only_single);
    }

    /// Called when a request has ended. `outcomes` is `None` if the peer does not know requests for many blobs.
    fn finish_small_blobs(&mut self, peer: PublicKey, group: Vec<SmallBlob>, outcomes: Option<Vec<Outcome>>) {
        let queue = self.small_blobs.0.entry(peer).or_default();
        queue.request_count = queue.request_count.saturating_sub(1);
        let Some(outcomes) = outcomes else {
            queue.only_single = true;
            group.into_iter().rev().for_each(|small_blob| queue.unrequested.push_front(small_blob));
            return;
        };
        for (SmallBlob { fetch, blob, .. }, outcome) in group.into_iter().zip(outcomes) {
            if outcome == Outcome::Wrong {
                let detail = format!("not the bytes of {}", blob.hex());
                self.note_refusal("blob_wrong", Some(peer), 1, &detail);
            }
            self.feed(Event::Fetched { fetch, outcome });
        }
    }
}

/// Fetches each blob with a request of its own, as an older program knows no other.
async fn fetch_single(
    net: Option<Net>,
    handle: &Handle,
    peer: PublicKey,
    group: &[SmallBlob],
) -> Vec<Outcome> {
    let Some(net) = net else { return vec![Outcome::Broken; group.len()] };
    let mut outcomes = Vec::new();
    for SmallBlob { album, blob, size, .. } in group {
        outcomes.push(blobs::fetch(net.clone(), handle, peer, *album, *blob, *size).await);
    }
    outcomes
}

/// Fetches blobs with one request, and stores them. `None` if the peer does not know such requests.
async fn fetch_group(
    net: Option<Net>,
    handle: &Handle,
    peer: PublicKey,
    group: &[SmallBlob],
) -> Option<Vec<Outcome>> {
    let Some(net) = net else { return Some(vec![Outcome::Broken; group.len()]) };
    let source = BlobSource { net, peer, blob_traffic: handle.blob_traffic.clone() };
    let mut received = source.request_group(group).await?;
    let positions: Vec<usize> =
        (0..group.len()).filter(|position| received[*position].outcome == Outcome::Done).collect();
    let files = positions.iter().map(|position| std::mem::take(&mut received[*position].bytes)).collect();
    let blobs = handle.blobs.clone();
    let stored = blocking(move || blobs.import_many(files)).await;
    for (position, stored) in positions.into_iter().zip(stored) {
        received[position].outcome = match stored {
            Ok(_) => Outcome::Done,
            Err(BlobError::DiskFull { .. }) => Outcome::NoRoom,
            Err(error) => {
                tracing::warn!("blob: {error}");
                Outcome::Broken
            }
        };
    }
    Some(received.into_iter().map(|received| received.outcome).collect())
}

/// What came for one blob of a request.
#[derive(Debug, Clone, PartialEq)]
struct Received {
    /// [`Outcome::NotThere`] until something comes, [`Outcome::Done`] if it was the right bytes.
    outcome: Outcome,
    bytes: Vec<u8>,
}

impl Received {
    const NOTHING: Received = Received { outcome: Outcome::NotThere, bytes: Vec::new() };
}

impl BlobSource {
    /// Requests these blobs, and returns what came for each. `None` if the peer does not know such requests.
    async fn request_group(&self, group: &[SmallBlob]) -> Option<Vec<Received>> {
        let blobs = group.iter().map(|small_blob| small_blob.blob).collect();
        let request = Call::Blobs { album: group[0].album, blobs };
        let mut received = vec![Received::NOTHING; group.len()];
        let read_answer = async {
            let mut replies = self.request(&request).await?;
            while let Some(frame) = self.next_frame(&mut replies).await? {
                if frame.first() == Some(&b'{')
                    && let Ok(answer) = decode_answer(&frame)
                {
                    let is_unknown =
                        matches!(answer, Answer::Refused(refusal) if refusal.code == RefusalCode::Unknown);
                    return Ok(!is_unknown);
                }
                read_frame(&frame, group, &mut received).ok_or(Outcome::Wrong)?;
            }
            Ok(true)
        };
        let is_request_known = read_answer.await;
        match is_request_known {
            Ok(true) => {}
            Ok(false) => return None,
            // The blobs that came before the error are good.
            Err(error) => {
                let missing = received.iter_mut().filter(|received| received.outcome == Outcome::NotThere);
                missing.for_each(|received| received.outcome = error);
            }
        }
        Some(received)
    }
}

/// Takes the blobs out of one frame. `None` if the frame is malformed or has a blob that was not asked for.
fn read_frame(mut frame: &[u8], group: &[SmallBlob], received: &mut [Received]) -> Option<()> {
    // Frames without a blob could keep a request open for ever.
    if frame.is_empty() {
        return None;
    }
    while !frame.is_empty() {
        let (position, rest) = frame.split_first_chunk::<4>()?;
        let (len, rest) = rest.split_first_chunk::<4>()?;
        let (bytes, rest) = rest.split_at_checked(u32::from_le_bytes(*len) as usize)?;
        let position = u32::from_le_bytes(*position) as usize;
        let requested = group.get(position)?;
        let received_bytes: usize = received.iter().map(|entry| entry.bytes.len()).sum();
        let entry = received.get_mut(position).filter(|entry| entry.outcome == Outcome::NotThere)?;
        // The album may state a false size, so only the hash counts.
        let is_right = *blake3::hash(bytes).as_bytes() == requested.blob.0;
        *entry = match is_right {
            false => Received { outcome: Outcome::Wrong, bytes: Vec::new() },
            // It is asked for again later, with fewer others.
            true if received_bytes + bytes.len() > ANSWER_BYTES_MAX => {
                Received { outcome: Outcome::Broken, bytes: Vec::new() }
            }
            true => Received { outcome: Outcome::Done, bytes: bytes.to_vec() },
        };
        frame = rest;
    }
    Some(())
}

/// Answers with these blobs, each with its position in the request, and returns those that were sent. Blobs that cannot be read or are
/// not small are left out. `count_bytes` is called with the size of each frame.
pub async fn serve(
    handle: &Handle,
    mut requested: Vec<(u32, BlobHash)>,
    mut reply: Responder,
    count_bytes: impl Fn(usize),
) -> Vec<BlobHash> {
    let mut sent = Vec::new();
    while !requested.is_empty() {
        let blobs = handle.blobs.clone();
        let frame = blocking(move || make_frame(&blobs, requested)).await;
        requested = frame.left;
        for blob in frame.unreadable {
            blobs::discard_if_damaged(handle, blob).await;
        }
        if frame.bytes.is_empty() {
            continue;
        }
        if let Err(error) = reply.send(&frame.bytes).await {
            tracing::debug!("small blobs: {error}");
            return sent;
        }
        count_bytes(frame.bytes.len());
        sent.extend(frame.blobs);
    }
    if reply.finish().await.is_ok() { sent } else { Vec::new() }
}

/// A frame of an answer.
struct Frame {
    bytes: Vec<u8>,
    /// The blobs in it.
    blobs: Vec<BlobHash>,
    /// Blobs that could not be read.
    unreadable: Vec<BlobHash>,
    /// Blobs for further frames.
    left: Vec<(u32, BlobHash)>,
}

/// Puts as many of the requested blobs as fit into one frame.
fn make_frame(blobs: &Blobs, mut requested: Vec<(u32, BlobHash)>) -> Frame {
    let mut frame = Frame { bytes: Vec::new(), blobs: Vec::new(), unreadable: Vec::new(), left: Vec::new() };
    let mut handled_count = 0;
    for (position, blob) in &requested {
        let size = blobs.size(&blob.0).unwrap_or(0) as usize;
        if !frame.bytes.is_empty() && frame.bytes.len() + size > FRAME_BYTES {
            break;
        }
        handled_count += 1;
        if size > CHUNK_BYTES {
            continue;
        }
        match blobs.read(&blob.0) {
            Ok(bytes) => {
                let new_len = frame.bytes.len() + ENTRY_HEADER_BYTES + bytes.len();
                if new_len <= net::limits::REQUEST_FRAME_BYTES_MAX {
                    frame.bytes.extend(position.to_le_bytes());
                    frame.bytes.extend((bytes.len() as u32).to_le_bytes());
                    frame.bytes.extend(bytes);
                    frame.blobs.push(*blob);
                }
            }
            Err(error) => {
                tracing::warn!("serving {}: {error}", blob.hex());
                frame.unreadable.push(*blob);
            }
        }
    }
    frame.left = requested.split_off(handled_count);
    frame
}

#[cfg(test)]
mod tests {
    use super::*;

    fn small_blob(album: u8, size: u64) -> SmallBlob {
        let (album, blob) =
            (AlbumId([album; 32]), BlobHash(*blake3::hash(&vec![7; size as usize]).as_bytes()));
        SmallBlob { fetch: FetchId(1), album, blob, size }
    }

    #[test]
    fn a_request_is_for_one_album_and_has_a_limit() {
        let group_sizes = |unrequested: Vec<SmallBlob>, only_single| {
            let mut queue = PeerQueue { unrequested: unrequested.into(), request_count: 0, only_single };
            std::iter::from_fn(|| queue.next_group()).map(|group| group.len()).collect::<Vec<_>>()
        };
        assert_eq!(group_sizes(vec![small_blob(1, 1); BLOBS_MAX + 1], false), [BLOBS_MAX, 1]);
        assert_eq!(group_sizes(vec![small_blob(1, 1), small_blob(1, 1), small_blob(2, 1)], false), [2, 1]);
        assert_eq!(group_sizes(vec![small_blob(1, REQUEST_BYTES / 2); 3], false), [2, 1]);
        assert_eq!(group_sizes(vec![small_blob(1, 1); 9], true), [1; REQUESTS_AT_ONCE]);
    }

    /// If an entry of a frame was not asked for, or comes twice, nothing is taken from that entry on.
    #[test]
    fn only_the_requested_bytes_are_taken_from_a_frame() {
        let group = [small_blob(1, 3), small_blob(1, 5)];
        let entry = |position: u32, bytes: &[u8]| {
            [&position.to_le_bytes()[..], &(bytes.len() as u32).to_le_bytes(), bytes].concat()
        };
        let read = |frame: &[u8]| {
            let mut received = vec![Received::NOTHING; 2];
            let is_good = read_frame(frame, &group, &mut received).is_some();
            let byte_count = received.iter().map(|received| received.bytes.len()).sum::<usize>();
            (is_good, received.iter().map(|received| received.outcome).collect::<Vec<_>>(), byte_count)
        };
        use Outcome::{Done, NotThere, Wrong};
        let both = [entry(1, &[7; 5]), entry(0, &[7; 3])].concat();
        assert_eq!(read(&both), (true, vec![Done, Done], 8));
        assert_eq!(read(&both[..both.len() - 1]), (false, vec![NotThere, Done], 5));
        assert_eq!(read(&entry(0, &[8; 3])), (true, vec![Wrong, NotThere], 0));
        assert_eq!(read(&entry(0, &[7; 4])), (true, vec![Wrong, NotThere], 0));
        assert_eq!(read(&entry(2, &[7; 3])), (false, vec![NotThere, NotThere], 0));
        assert_eq!(read(&[entry(0, &[7; 3]), entry(0, &[7; 3])].concat()), (false, vec![Done, NotThere], 3));
        assert_eq!(read(&[0, 0, 0, 0, 255, 255, 255, 255]), (false, vec![NotThere, NotThere], 0));
    }

    /// The album states that each blob has one byte, but they are as long as they may be.
    #[test]
    fn bytes_with_a_false_size_are_taken_up_to_a_limit() {
        let bytes = vec![7; CHUNK_BYTES];
        let blob = BlobHash(*blake3::hash(&bytes).as_bytes());
        let count_max = ANSWER_BYTES_MAX / CHUNK_BYTES;
        let group = vec![SmallBlob { blob, ..small_blob(1, 1) }; count_max + 1];
        let mut received = vec![Received::NOTHING; group.len()];
        for position in 0..group.len() as u32 {
            let frame = [&position.to_le_bytes()[..], &(CHUNK_BYTES as u32).to_le_bytes(), &bytes].concat();
            assert!(read_frame(&frame, &group, &mut received).is_some());
        }
        assert!(received[..count_max].iter().all(|received| received.outcome == Outcome::Done));
        assert_eq!(received[count_max], Received { outcome: Outcome::Broken, bytes: Vec::new() });
    }
}
