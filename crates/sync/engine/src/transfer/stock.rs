//! Finds out with one small request which of an album's blobs a peer holds, when a link begins (docs/internals/protocol.md §19).
//!
//! Both sides sort the album's blobs into *buckets* by their hashes. The asker sends a checksum of each bucket. Where the peer has
//! the same checksum it has the same list, and answers with a bit for each blob. The blobs of the other buckets are asked about
//! one by one (`questions`). From then on the peer tells what changes (`crate::tell`), so a "no" is not asked again.

use std::collections::BTreeSet;

use crdt::id::{AlbumId, BlobHash, PublicKey};

use super::Transfer;
use super::holder::State;
use super::named::hashes_in_slice;
use super::passes::{ALL_HASHES, Job, Slice};
use crate::event::CallId;
use crate::limits::{BUCKET_BLOBS, BUCKETS_MAX, HAVE_RETRY_MAX_MS, HAVE_RETRY_MS, SETTLE_MS, TELL_MS};
use crate::links::Purpose;
use crate::traffic::Kind;
use crate::wire::{Answer, BucketStock, Call, decode_answer, encode_answer};
use crate::{Action, Engine};

/// A `stock` request about one album that a peer has not answered yet, or whose answer is still being taken in.
#[derive(Default, Clone)]
pub(crate) struct OpenStock {
    /// When it is to be sent; `None` while it is under way.
    pub(super) due_at: Option<u64>,
    /// The checksums that were sent.
    checksums: Vec<u32>,
    /// Milliseconds from its last failure to the next try. While this is 0, questions about single blobs wait for the answer.
    pub(super) retry_ms: u64,
    /// Once the answer has come: the blobs of which the peer has told something newer.
    told_since: Option<BTreeSet<BlobHash>>,
}

impl OpenStock {
    pub(super) fn due_now() -> Self {
        OpenStock { due_at: Some(0), ..OpenStock::default() }
    }

    pub(super) fn note_told(&mut self, blob: BlobHash) {
        self.told_since.iter_mut().for_each(|told| _ = told.insert(blob));
    }
}

/// For each bucket, the number of its blobs so far and their checksum.
#[derive(Clone)]
pub(crate) struct Tally(Vec<(u32, u32)>);

impl Tally {
    fn new(buckets: usize) -> Self {
        Tally(vec![(0, 0); buckets])
    }

    /// Blobs must come sorted. Returns the bucket, and the blob's position there.
    fn add(&mut self, blob: &BlobHash) -> (usize, u32) {
        let bucket = bucket_of(blob.0[0].into(), self.0.len());
        let (count, checksum) = &mut self.0[bucket];
        (*count, *checksum) = (*count + 1, add_to_checksum(*checksum, blob));
        (bucket, *count - 1)
    }
}

/// A peer's answer, with the checksums that it was asked.
#[derive(Clone)]
pub(crate) struct Taking {
    answers: Vec<Option<BucketStock>>,
    checksums: Vec<u32>,
}

/// The answer to a peer's request, as far as it is made.
#[derive(Clone)]
pub(crate) struct Answering {
    call: CallId,
    checksums: Vec<u32>,
    tally: Tally,
    /// For each bucket, the positions of the blobs that are here.
    here: Vec<Vec<u32>>,
}

fn bucket_of(first_byte: usize, buckets: usize) -> usize {
    first_byte * buckets / ALL_HASHES.end
}

fn slice_of(bucket: usize, buckets: usize) -> Slice {
    let start_of = |bucket: usize| (bucket * ALL_HASHES.end).div_ceil(buckets);
    start_of(bucket)..start_of(bucket + 1)
}

/// A member who forges a collision makes two devices wrong about each other until they link again, and no more.
fn add_to_checksum(sum: u32, blob: &BlobHash) -> u32 {
    sum.wrapping_add(1).wrapping_add(u32::from_le_bytes([blob.0[1], blob.0[2], blob.0[3], blob.0[4]]))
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
        if let Some(holder) = self.holders.get_mut(peer).filter(|it| it.albums.contains(&album)) {
            holder.open_stocks.insert(album, OpenStock::due_now());
        }
    }

    /// `None` also if the request is to be made anew.
    fn stock_under_way(&mut self, peer: &PublicKey, album: &AlbumId) -> Option<&mut OpenStock> {
        self.holders.get_mut(peer)?.open_stocks.get_mut(album).filter(|stock| stock.due_at.is_none())
    }

    /// A `stock` request has ended. If it was not answered, it is sent again, less and less often.
    pub(crate) fn on_stock_ended(&mut self, now: u64, peer: &PublicKey, album: &AlbumId) {
        if let Some(stock) = self.stock_under_way(peer, album).filter(|stock| stock.told_since.is_none()) {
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

    /// Begins the `stock` requests to a peer that are due.
    pub(super) fn ask_stocks(&mut self, now: u64, peer: PublicKey) {
        let Some(holder) = self.transfer.holders.get_mut(&peer) else { return };
        let due = holder.open_stocks.iter_mut().filter_map(|(id, stock)| {
            let album = &self.albums.get(id)?.album;
            stock.due_at.take_if(|at| *at <= now)?;
            Some((*id, (2 * album.image_count() / BUCKET_BLOBS).clamp(1, BUCKETS_MAX)))
        });
        for (album, buckets) in due.collect::<Vec<_>>() {
            self.links.end_requests(&peer, album, Purpose::Stock);
            self.begin_pass(now, Job::AskStock(peer, album, Tally::new(buckets)));
        }
    }

    pub(super) fn ask_stock_in(
        &mut self,
        slice: Slice,
        peer: PublicKey,
        album: AlbumId,
        tally: &mut Tally,
    ) -> Option<()> {
        self.transfer.stock_under_way(&peer, &album)?;
        for blob in hashes_in_slice(self.album(&album)?, slice.clone()) {
            // What the peer held during an earlier link may be gone.
            self.transfer.remove_copy(&blob, &peer);
            tally.add(&blob);
        }
        if slice.end == ALL_HASHES.end {
            let buckets: Vec<u32> = tally.0.iter().map(|(_, checksum)| *checksum).collect();
            self.transfer.stock_under_way(&peer, &album)?.checksums = buckets.clone();
            self.ask(peer, Purpose::Stock, &Call::Stock { album, buckets });
        }
        Some(())
    }

    /// Begins to answer a `stock` request.
    pub(crate) fn answer_stock(
        &mut self,
        now: u64,
        call: CallId,
        peer: PublicKey,
        album: AlbumId,
        checksums: Vec<u32>,
    ) {
        let (tally, here) = (Tally::new(checksums.len()), vec![Vec::new(); checksums.len()]);
        self.begin_pass(now, Job::AnswerStock(peer, album, Answering { call, checksums, tally, here }));
    }

    pub(super) fn answer_stock_in(
        &mut self,
        now: u64,
        slice: Slice,
        peer: PublicKey,
        id: AlbumId,
        answering: &mut Answering,
    ) -> Option<()> {
        if !self.may_read(peer, &id) {
            self.give_up_stock(peer, id, answering);
            return None;
        }
        if slice.start == 0 {
            self.add_follower(id, peer);
        }
        let (album, transfer) = (&self.albums.get(&id)?.album, &self.transfer);
        let blobs = hashes_in_slice(album, slice.clone());
        for blob in &blobs {
            let (bucket, position) = answering.tally.add(blob);
            answering.here[bucket].extend(transfer.is_here(blob).then_some(position));
        }
        self.followers.add_blobs(
            id,
            peer,
            blobs.into_iter().filter(|blob| transfer.has_chunks_to_tell(blob)),
        );
        if slice.end < ALL_HASHES.end {
            return Some(());
        }
        // The buckets leave out the trash, where the peer may still count a file that was freed here before its removal.
        let not_in_trash = crate::keep::trash_files(album, |file| !transfer.is_here(file));
        self.followers.add_blobs(id, peer, not_in_trash.into_iter());
        // An answer that took several steps may be older than the news, so it gets a head start.
        self.followers.on_stock_answered(id, peer, if slice.start == 0 { now } else { now + TELL_MS });
        let buckets = answering.tally.0.iter().zip(&answering.here).zip(&answering.checksums);
        let stock = buckets.map(|(((count, checksum), here), theirs)| {
            (checksum == theirs).then(|| match here.is_empty() || here.len() == *count as usize {
                true => BucketStock::Each(!here.is_empty()),
                false => BucketStock::Some(here.iter().copied().collect()),
            })
        });
        let frame = encode_answer::stock(&stock.collect::<Vec<_>>());
        self.answer(answering.call, peer, id, Kind::Have, vec![frame]);
        Some(())
    }

    /// To the peer, an answer without frames has broken off, and it asks again.
    pub(super) fn give_up_stock(&mut self, peer: PublicKey, album: AlbumId, answering: &Answering) {
        self.followers.on_stock_answered(album, peer, 0);
        self.outbox.push(Action::Answer { call: answering.call, frames: Vec::new() });
    }

    pub(crate) fn on_stock_frame(&mut self, now: u64, peer: PublicKey, album: AlbumId, frame: &[u8]) {
        let answers = match decode_answer(frame) {
            Ok(Answer::Stock(answers)) => answers,
            Ok(Answer::Refused(_)) => return self.on_album_refused(&peer, album),
            _ => return self.count_refusal("answer_form", Some(peer)),
        };
        let Some(stock) = self.transfer.stock_under_way(&peer, &album) else { return };
        stock.told_since = Some(BTreeSet::new());
        let checksums = std::mem::take(&mut stock.checksums);
        self.transfer.receipts.note_album(&peer, album, true);
        if let Some(holder) = self.transfer.holders.get_mut(&peer) {
            holder.refused.remove(&album);
        }
        self.begin_pass(now, Job::TakeStock(peer, album, Taking { answers, checksums }));
    }

    /// Takes in the buckets that end in this slice.
    pub(super) fn take_stock_in(
        &mut self,
        slice: Slice,
        peer: PublicKey,
        album: AlbumId,
        taking: &Taking,
    ) -> Option<()> {
        let told_since = self.transfer.stock_under_way(&peer, &album)?.told_since.take()?;
        let (holder, replica) = (self.transfer.holders.get_mut(&peer)?, self.albums.get(&album)?);
        let (count, mut copies) = (taking.checksums.len(), Vec::new());
        if slice.end == ALL_HASHES.end {
            holder.open_stocks.remove(&album);
        }
        for bucket in bucket_of(slice.start, count)..bucket_of(slice.end, count) {
            let blobs = hashes_in_slice(&replica.album, slice_of(bucket, count));
            // The album may have changed here since the question.
            let is_as_asked = blobs.iter().fold(0, add_to_checksum) == taking.checksums[bucket];
            let answer = taking.answers.get(bucket).and_then(Option::as_ref).filter(|_| is_as_asked);
            for (position, blob) in (0..).zip(blobs) {
                let is_held = answer.map(|answer| match answer {
                    BucketStock::Each(is_held) => *is_held,
                    BucketStock::Some(positions) => positions.contains(position),
                });
                let want = self.transfer.wants.get(&blob);
                if (want.is_some() && !holder.is_to_ask(&blob)) || told_since.contains(&blob) {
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
        holder.open_stocks.entry(album).and_modify(|stock| stock.told_since = Some(told_since));
        copies.into_iter().for_each(|blob| self.transfer.add_copy(blob, peer));
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_slices_of_any_number_of_buckets_follow_each_other_and_hold_their_blobs() {
        for count in 1..=BUCKETS_MAX {
            let buckets =
                (0..count).flat_map(|bucket| slice_of(bucket, count).map(move |byte| (byte, bucket)));
            assert!(buckets.eq(ALL_HASHES.map(|byte| (byte, bucket_of(byte, count)))), "{count}");
        }
    }
}
