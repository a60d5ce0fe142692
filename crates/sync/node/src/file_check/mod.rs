//! Checks the stored files (*blobs*) in spare time. A damaged or vanished one stops counting as a copy, and is fetched again.
//!
//! A *round* reads all files in the order of their hashes, slowly, and only while no command runs. Its place is stored, so that a
//! machine that is never on for long still comes through. `damage` acts on what is found, and tells the user.

pub(crate) mod damage;

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use crate::space::{IfUnreadable, Single, Space};
use crdt::id::BlobHash;
use messages::Failure;
use serde::{Deserialize, Serialize};
use store::{BlobError, Blobs, CheckPlace, Hash};

use crate::common::blocking;
use crate::run::{Handle, clock_ms};

pub use damage::discard_vanished;
pub(crate) use damage::tell_untold;

/// How far the check has come.
pub(crate) const PLACE: Single<Place> = Space::json("file-check", IfUnreadable::Remade).under(b"place");
/// Bytes that one step reads.
const STEP_BYTES: u64 = 2 * 1024 * 1024;
/// Shortest pause after a step, which makes 8 MiB a second.
const STEP_PAUSE: Duration = Duration::from_millis(250);
/// A small file counts as this many bytes, since a disk has to seek it.
const FILE_BYTES_MIN: u64 = 256 * 1024;
/// Share of the time that reading may use on a slow disk: 1/10.
const TIME_SHARE: u32 = 10;
/// The rest after a round, for each of its steps. A home of 2 GB rests for 14 hours.
const REST_PER_STEP_MS: u64 = 50_000;
const REST_MIN_MS: u64 = 5 * 60 * 1000;
const REST_MAX_MS: u64 = 30 * 24 * 60 * 60 * 1000;

/// How far the check is.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Place {
    /// The file that is being read. Those with lower hashes are done in this round.
    blob: Hash,
    /// The place within that file.
    slices: u32,
    subtrees: Vec<Hash>,
    /// Steps of this round so far.
    steps: u64,
    /// When the round before ended, in milliseconds since 1970.
    rest_from_ms: u64,
    rest_ms: u64,
}

/// The write after which the check begins a new round. A home that was copied needs one: its files may be damaged, and those
/// that a household shared have become separate copies.
pub(crate) fn start_over() -> store::Write {
    PLACE.unset()
}

/// Works until the node ends.
pub(crate) async fn run(handle: Handle) {
    // It fails only when the node ends.
    let _ = run_rounds(&handle, handle.periods.file_check).await;
}

async fn run_rounds(handle: &Handle, period: Duration) -> Result<(), Failure> {
    let mut place: Place = handle.with(|node| PLACE.value(node.db()).unwrap_or_default()).await?;
    let mut is_first = true;
    loop {
        crate::run::rest::sleep_in_step(period).await;
        // A clock that was set back ends the rest too.
        if clock_ms().checked_sub(place.rest_from_ms).is_some_and(|rested_ms| rested_ms < place.rest_ms) {
            continue;
        }
        let began = Instant::now();
        let steps = finish_round(handle, place, period).await;
        discard_vanished(handle).await?;
        let rest_ms = steps.saturating_mul(REST_PER_STEP_MS).clamp(REST_MIN_MS, REST_MAX_MS);
        place = Place { rest_from_ms: clock_ms(), rest_ms, ..Place::default() };
        // The short rounds of a small home come often, and would be all that an idle node writes. A start just makes one more.
        if std::mem::take(&mut is_first) || began.elapsed() >= period {
            keep(handle, &place).await;
        }
    }
}

/// Reads the files from `place` on. Returns the steps of the whole round.
async fn finish_round(handle: &Handle, place: Place, period: Duration) -> u64 {
    handle.running_commands.wait_for_pause().await;
    let blobs = handle.blobs.clone();
    let mut round = blocking(move || Round::resume(blobs, place)).await;
    let mut kept_at = Instant::now();
    while !round.left.is_empty() {
        if handle.running_commands.has_any() {
            handle.running_commands.wait_for_pause().await;
        }
        let began = Instant::now();
        let suspect;
        (suspect, round) = blocking(move || (round.step(), round)).await;
        let pause = STEP_PAUSE.max(began.elapsed() * (TIME_SHARE - 1));
        if kept_at.elapsed() >= period {
            // With a suspect the place is still at that file, so a node that ends now finds it again.
            keep(handle, &round.place).await;
            kept_at = Instant::now();
        }
        match suspect {
            Some((blob, None)) => damage::discard(handle, blob).await,
            Some((blob, Some(error))) => damage::report_unreadable(handle, blob, error),
            None => {}
        }
        tokio::time::sleep(pause).await;
    }
    round.place.steps
}

async fn keep(handle: &Handle, place: &Place) {
    if let Err(failure) = handle.commit(PLACE.set(place)).await {
        tracing::debug!("the place of the check is not stored: {failure}");
    }
}

/// The rest of a round.
struct Round {
    blobs: Blobs,
    /// The files that are not done, in order.
    left: VecDeque<Hash>,
    place: Place,
}

impl Round {
    fn resume(blobs: Blobs, place: Place) -> Self {
        blobs.remove_old_copies();

        let listed =
            blobs.list().inspect_err(|error| tracing::warn!("cannot list the stored files: {error}"));
        let hashes = listed.unwrap_or_default().into_iter().map(|(hash, _)| hash);
        Round { left: hashes.filter(|hash| *hash >= place.blob).collect(), blobs, place }
    }

    /// Reads about [`STEP_BYTES`]. Ends early at a file that is damaged, or that cannot be read for the reason given.
    fn step(&mut self) -> Option<(BlobHash, Option<BlobError>)> {
        let place = &mut self.place;
        place.steps += 1;
        let mut bytes = 0;
        while let Some(hash) = self.left.front().copied().filter(|_| bytes < STEP_BYTES) {
            let mut within =
                CheckPlace { slices: place.slices, subtrees: std::mem::take(&mut place.subtrees) };
            if place.blob != hash {
                within = CheckPlace::default();
            }
            (place.blob, place.slices) = (hash, 0);
            let checked = self.blobs.check_slice(&hash, &mut within);
            bytes += checked.as_ref().map_or(0, |slice| slice.bytes).max(FILE_BYTES_MIN);
            let is_good = checked.map(|slice| slice.is_good);
            if let Ok(None) = is_good {
                (place.slices, place.subtrees) = (within.slices, within.subtrees);
                continue;
            }
            self.left.pop_front();
            match is_good {
                Ok(Some(false)) => return Some((BlobHash(hash), None)),
                Ok(Some(true)) => self.blobs.share_with_siblings(&hash),
                // A file may have been freed since it was listed.
                Ok(_) | Err(BlobError::Missing { .. }) => {}
                Err(error) => return Some((BlobHash(hash), Some(error))),
            }
        }
        None
    }
}
