//! A *pass* does something for each blob of an album. For a large one that would hold up everything else, so it goes in steps, one
//! with each tick: each takes the blobs whose hashes begin with the next few bytes.
//!
//! A small album's pass ends in its first step, which is taken at once. Passes follow each other in the order of their beginning.

use std::collections::VecDeque;
use std::ops::Range;

use crdt::id::{AlbumId, BlobHash, PublicKey};
use crdt::shared::SharedMap;

use super::WantedBlob;
use super::named::blobs_in_slice;
use super::stock::{Answering, Taking, Tally};
use crate::Engine;
use crate::limits::{PASS_PAUSE_MAX_MS, PASS_STEP_BLOBS};

/// First bytes of hashes.
pub(crate) type Slice = Range<usize>;
pub(crate) const ALL_HASHES: Slice = 0..256;

#[derive(Clone)]
pub(crate) enum Job {
    /// Wants what the policy keeps, and nothing else.
    Select,
    /// Gives up what is wanted of an album that was quit.
    Drop(AlbumId),
    /// Forgets which peers lacked the wanted blobs.
    AskAgain(AlbumId),
    /// Plans to ask a member about all that is wanted.
    List(PublicKey, AlbumId),
    AskStock(PublicKey, AlbumId, Tally),
    TakeStock(PublicKey, AlbumId, Taking),
    AnswerStock(PublicKey, AlbumId, Answering),
}

impl Job {
    /// Of the jobs with one key only the last is done. So no peer can make the queue grow.
    fn key(&self) -> (u8, Option<PublicKey>, Option<AlbumId>) {
        match *self {
            Job::Select => (0, None, None),
            Job::Drop(album) => (1, None, Some(album)),
            Job::AskAgain(album) => (2, None, Some(album)),
            Job::List(peer, album) => (3, Some(peer), Some(album)),
            Job::AskStock(peer, album, _) | Job::TakeStock(peer, album, _) => (4, Some(peer), Some(album)),
            Job::AnswerStock(peer, album, _) => (5, Some(peer), Some(album)),
        }
    }
}

#[derive(Clone)]
pub(crate) struct Passes {
    /// Each with the first byte of its next step.
    queue: VecDeque<(Job, usize)>,
    stepped_at: u64,
    /// The time of the last event or step.
    busy_at: u64,
    step_blobs: usize,
}

impl Default for Passes {
    fn default() -> Self {
        Passes { queue: VecDeque::new(), stepped_at: 0, busy_at: 0, step_blobs: PASS_STEP_BLOBS }
    }
}

impl Passes {
    pub(super) fn next_due(&self) -> Option<u64> {
        (!self.queue.is_empty()).then_some(self.busy_at + 1)
    }

    pub(crate) fn has(&self, is_meant: impl Fn(&Job) -> bool) -> bool {
        self.queue.iter().any(|(job, _)| is_meant(job))
    }

    /// Whether a member is about to be asked about wanted blobs, so that any of them may come.
    pub(super) fn will_ask(&self) -> bool {
        self.has(|job| matches!(job, Job::List(..) | Job::AskAgain(_)))
    }
}

fn wants_in(
    wants: &SharedMap<BlobHash, WantedBlob>,
    album: AlbumId,
    slice: Slice,
) -> impl Iterator<Item = (&BlobHash, &WantedBlob)> {
    let mut first = BlobHash([0; 32]);
    first.0[0] = slice.start as u8;
    let wants = wants.starting_at(&first).take_while(move |(blob, _)| usize::from(blob.0[0]) < slice.end);
    wants.filter(move |(_, want)| want.albums.contains(&album))
}

impl Engine {
    /// Whether a new policy or a quit has not reached all blobs yet.
    pub fn is_selecting(&self) -> bool {
        self.transfer.passes.has(|job| matches!(job, Job::Select | Job::Drop(_)))
    }

    /// Sets about how many blobs one step of a pass takes. With few, tests see small albums behave like large ones.
    pub fn set_pass_step(&mut self, blobs: usize) {
        self.transfer.passes.step_blobs = blobs.max(1);
    }

    pub(crate) fn begin_pass(&mut self, now: u64, job: Job) {
        self.end_passes(|other| other.key() == job.key());
        self.transfer.passes.queue.push_back((job, 0));
        if self.transfer.passes.queue.len() == 1 {
            self.step_passes(now);
        }
    }

    pub(crate) fn end_passes_with(&mut self, peer: PublicKey) {
        self.end_passes(|job| job.key().1 == Some(peer));
    }

    pub(crate) fn end_passes_over(&mut self, album: AlbumId) {
        self.end_passes(|job| job.key().2 == Some(album));
    }

    fn end_passes(&mut self, is_meant: impl Fn(&Job) -> bool) {
        for (job, next) in std::mem::take(&mut self.transfer.passes.queue) {
            match job {
                job if !is_meant(&job) => self.transfer.passes.queue.push_back((job, next)),
                Job::AnswerStock(peer, album, answering) => self.give_up_stock(peer, album, &answering),
                _ => {}
            }
        }
    }

    /// Other events go first, or each would wait for a step. But a stream of them does not stop the passes.
    pub(crate) fn passes_due(&mut self, now: u64, is_tick: bool) {
        self.transfer.passes.busy_at = now;
        if is_tick || now >= self.transfer.passes.stepped_at + PASS_PAUSE_MAX_MS {
            self.step_passes(now);
        }
    }

    fn step_passes(&mut self, now: u64) {
        (self.transfer.passes.stepped_at, self.transfer.passes.busy_at) = (now, now);
        let mut budget = self.transfer.passes.step_blobs;
        while budget > 0
            && let Some((mut job, start)) = self.transfer.passes.queue.pop_front()
        {
            let (size, all) = (self.blobs_to_pass(&job).max(1), ALL_HASHES.end);
            let end = all.min(start + (all * budget / size).max(1));
            budget = budget.saturating_sub((size * (end - start)).div_ceil(all));
            if self.step(now, &mut job, start..end).is_some() && end < all {
                return self.transfer.passes.queue.push_front((job, end));
            }
        }
    }

    fn blobs_to_pass(&self, job: &Job) -> usize {
        // An image has a file and a preview.
        let of_album = |album: &crdt::Album| 2 * album.image_count();
        match job {
            Job::Select => self.all_albums().map(of_album).sum(),
            Job::Drop(_) | Job::AskAgain(_) | Job::List(..) => self.transfer.wants.len(),
            Job::AskStock(_, id, _) | Job::TakeStock(_, id, _) | Job::AnswerStock(_, id, _) => {
                self.album(id).map_or(0, of_album)
            }
        }
    }

    /// `None` if the job has lost its reason.
    fn step(&mut self, now: u64, job: &mut Job, slice: Slice) -> Option<()> {
        let transfer = &mut self.transfer;
        match job {
            Job::Select => {
                let named = self.albums.iter().map(|(id, it)| (*id, blobs_in_slice(&it.album, &slice)));
                transfer.select(now, named.collect());
            }
            Job::Drop(album) => {
                transfer.selection.quitting.get(album)?;
                let wanted = wants_in(&transfer.wants, *album, slice).map(|(blob, _)| *blob);
                wanted.collect::<Vec<_>>().iter().for_each(|blob| transfer.drop_unnamed(now, *album, blob));
            }
            Job::AskAgain(album) => {
                for (blob, want) in wants_in(&transfer.wants, *album, slice) {
                    for holder in transfer.holders.values_mut().filter(|holder| holder.is_to_ask(blob)) {
                        holder.ask_again(*blob, want);
                    }
                }
            }
            Job::List(peer, album) => {
                let holder = transfer.holders.get_mut(peer).filter(|it| it.albums.contains(album))?;
                wants_in(&transfer.wants, *album, slice)
                    .for_each(|(blob, want)| holder.ask_about(*blob, want));
            }
            Job::AskStock(peer, album, tally) => self.ask_stock_in(slice, *peer, *album, tally)?,
            Job::TakeStock(peer, album, taking) => self.take_stock_in(slice, *peer, *album, taking)?,
            Job::AnswerStock(peer, album, answering) => {
                self.answer_stock_in(now, slice, *peer, *album, answering)?
            }
        }
        Some(())
    }
}
