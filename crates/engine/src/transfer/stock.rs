//! Finds out with one small request which of an album's blobs a peer holds, when a link begins (docs/internals/protocol.md §19).
//!
//! Both sides sort the album's blobs into *buckets* by their hashes. The asker sends a checksum of each bucket. Where the peer has
//! the same checksum it has the same list, and answers with a bit for each blob. The blobs of the other buckets are asked about
//! one by one (`questions`). From then on the peer tells what changes (`crate::tell`), so a "no" is not asked again.

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, PublicKey};

use super::Transfer;
use super::holder::State;
use crate::Engine;
use crate::limits::{BUCKET_BLOBS, BUCKETS_MAX, HAVE_RETRY_MAX_MS, HAVE_RETRY_MS, SETTLE_MS};
use crate::links::Purpose;
use crate::wire::{Answer, BucketStock, Call, decode_answer};

/// A `stock` request about one album that a peer has not answered yet.
#[derive(Default, Clone)]
pub(crate) struct OpenStock {
    /// When it is to be sent; `None` while it is under way.
    pub(super) due_at: Option<u64>,
    /// The checksums that were sent.
    checksums: Vec<u32>,
    /// Milliseconds from its last failure to the next try. While this is 0, questions about single blobs wait for the answer.
    pub(super) retry_ms: u64,
}

impl OpenStock {
    pub(super) fn due_now() -> Self {
        OpenStock { due_at: Some(0), ..OpenStock::default() }
    }
}

/// An album's blobs in `count` buckets, each sorted.
fn buckets(album: &Album, count: usize) -> Vec<Vec<BlobHash>> {
    let mut buckets = vec![Vec::new(); count];
    for blob in album.blob_hashes() {
        buckets[usize::from(blob.0[0]) * count / 256].push(blob);
    }
    for bucket in &mut buckets {
        bucket.sort_unstable();
        bucket.dedup();
    }
    buckets
}

/// A member who forges a collision makes two devices wrong about each other until they link again, and no more.
fn checksum(bucket: &[BlobHash]) -> u32 {
    let words = bucket.iter().map(|blob| u32::from_le_bytes([blob.0[1], blob.0[2], blob.0[3], blob.0[4]]));
    words.fold(bucket.len() as u32, u32::wrapping_add)
}

impl Transfer {
    /// Plans to ask a peer that has refused again soon.
    pub(crate) fn ask_stock_sooner(&mut self, now: u64, peer: &PublicKey, album: &AlbumId) {
        if let Some(stock) = self.holders.get_mut(peer).and_then(|holder| holder.open_stocks.get_mut(album)) {
            stock.due_at = stock.due_at.map(|at| at.min(now + SETTLE_MS));
        }
    }

    /// Plans to ask a device anew, if it is linked.
    pub(crate) fn ask_stock_again(&mut self, peer: &PublicKey, album: AlbumId) {
        if let Some(holder) =
            self.holders.get_mut(peer).filter(|it| it.is_swarming && it.albums.contains(&album))
        {
            holder.open_stocks.insert(album, OpenStock::due_now());
        }
    }

    /// A `stock` request has ended. If it was not answered, it is sent again, less and less often.
    pub(crate) fn on_stock_ended(&mut self, now: u64, peer: &PublicKey, album: &AlbumId) {
        let stock = self.holders.get_mut(peer).and_then(|holder| holder.open_stocks.get_mut(album));
        if let Some(stock) = stock.filter(|stock| stock.due_at.is_none()) {
            stock.retry_ms = (2 * stock.retry_ms).clamp(HAVE_RETRY_MS, HAVE_RETRY_MAX_MS);
            stock.due_at = Some(now + stock.retry_ms);
        }
    }
}

impl Engine {
    /// Whether a linked peer is still to answer for the first time which blobs of an album it holds.
    pub fn awaits_stock(&self, peer: &PublicKey, album: &AlbumId) -> bool {
        self.transfer.holders.get(peer).is_some_and(|holder| holder.awaits_stock(album))
    }

    /// Whether a linked peer has said on this link that it holds a blob that is here, and will tell if it loses it.
    pub fn has_confirmed(&self, peer: &PublicKey, album: &AlbumId, blob: &BlobHash) -> bool {
        self.transfer.holders.get(peer).is_some_and(|holder| holder.tells_of(album))
            && self.transfer.copies(blob).any(|device| device == *peer)
    }

    /// Sends the `stock` requests to a peer that are due.
    pub(super) fn ask_stocks(&mut self, now: u64, peer: PublicKey) {
        let Some(holder) = self.transfer.holders.get(&peer) else { return };
        let due = holder.open_stocks.iter().filter(|(_, stock)| stock.due_at.is_some_and(|at| at <= now));
        for album in due.map(|(album, _)| *album).collect::<Vec<_>>() {
            let Some(replica) = self.albums.get(&album) else { continue };
            let count = (2 * replica.album.image_count() / BUCKET_BLOBS).clamp(1, BUCKETS_MAX);
            let buckets = buckets(&replica.album, count);
            // What the peer held during an earlier link may be gone.
            buckets.iter().flatten().for_each(|blob| self.transfer.remove_copy(blob, &peer));
            let checksums: Vec<u32> = buckets.iter().map(|bucket| checksum(bucket)).collect();
            let holder = self.transfer.holders.get_mut(&peer);
            if let Some(stock) = holder.and_then(|holder| holder.open_stocks.get_mut(&album)) {
                (stock.due_at, stock.checksums) = (None, checksums.clone());
            }
            self.links.end_requests(&peer, album, Purpose::Stock);
            self.ask(peer, Purpose::Stock, &Call::Stock { album, buckets: checksums });
        }
    }

    /// The answer to a `stock` request with these checksums, and the blobs of which more is to be told.
    pub(crate) fn stock(
        &self,
        album: &Album,
        checksums: &[u32],
    ) -> (Vec<Option<BucketStock>>, Vec<BlobHash>) {
        let buckets = buckets(album, checksums.len());
        let stock_of = |(bucket, theirs): (&Vec<BlobHash>, &u32)| {
            let here = (0..).zip(bucket).filter(|(_, blob)| self.transfer.is_here(blob));
            let here: Vec<u32> = here.map(|(position, _)| position).collect();
            (checksum(bucket) == *theirs).then(|| match here.is_empty() || here.len() == bucket.len() {
                true => BucketStock::Each(!here.is_empty()),
                false => BucketStock::Some(here.into_iter().collect()),
            })
        };
        let to_tell = buckets.iter().flatten().filter(|blob| self.transfer.has_chunks_to_tell(blob));
        // The buckets leave out the trash, where the peer may still count a file that was freed here before its removal.
        let not_in_trash = crate::keep::trash_files(album, |file| !self.transfer.is_here(file));
        (
            buckets.iter().zip(checksums).map(stock_of).collect(),
            to_tell.copied().chain(not_in_trash).collect(),
        )
    }

    pub(crate) fn on_stock_frame(&mut self, peer: PublicKey, album: AlbumId, frame: &[u8]) {
        let answers = match decode_answer(frame) {
            Ok(Answer::Stock(answers)) => answers,
            Ok(Answer::Refused(_)) => return self.on_album_refused(&peer, album),
            _ => return self.count_refusal("answer_form", Some(peer)),
        };
        let (Some(holder), Some(replica)) = (self.transfer.holders.get_mut(&peer), self.albums.get(&album))
        else {
            return;
        };
        if holder.open_stocks.get(&album).is_none_or(|stock| stock.due_at.is_some()) {
            return;
        }
        let checksums = holder.open_stocks.remove(&album).unwrap_or_default().checksums;
        self.transfer.receipts.note_album(&peer, album, true);
        let mut answers = answers.into_iter();
        let mut copies = Vec::new();
        for (bucket, asked) in buckets(&replica.album, checksums.len()).into_iter().zip(checksums) {
            // The album may have changed here since the question.
            let answer = answers.next().flatten().filter(|_| checksum(&bucket) == asked);
            for (position, blob) in (0..).zip(bucket) {
                let is_held = answer.as_ref().map(|answer| match answer {
                    BucketStock::Each(is_held) => *is_held,
                    BucketStock::Some(positions) => positions.contains(position),
                });
                let want = self.transfer.wants.get(&blob);
                if want.is_some() && !holder.is_to_ask(&blob) {
                    // The peer has told something newer.
                    continue;
                }
                if let Some(is_held) = is_held {
                    self.transfer.receipts.note(&peer, &blob, is_held);
                }
                match (want, is_held) {
                    (Some(want), Some(true)) => holder.set_state(blob, want, State::Holds),
                    (Some(want), Some(false)) => holder.note_part(blob, want),
                    (Some(want), None) => holder.ask_again(blob, want),
                    (None, Some(true)) => copies.push(blob),
                    (None, Some(false)) => {}
                    (None, None) => drop(holder.to_check.entry(album).or_default().insert(blob)),
                }
            }
        }
        copies.into_iter().for_each(|blob| self.transfer.add_copy(blob, peer));
    }
}
