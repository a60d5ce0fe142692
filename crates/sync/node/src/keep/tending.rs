//! The task that keeps the home within its room. It tells the engine what fits, frees originals that are not kept or are too many,
//! and stores the receipts.
//!
//! Originals come by themselves up to 90 % of the limit. The rest is for previews, the database and files that people ask for. At
//! 95 % originals are freed until it is 90 % again, so that no file comes and goes by turns.

use std::collections::BTreeSet;
use std::future::Future;
use std::time::{Duration, Instant};

use crdt::id::BlobHash;
use engine::{Engine, Intake, Room, Spare};
use messages::Failure;
use store::Blobs;
use terminal::human;

use super::freeing::{Freed, free_group, groups};
use super::{Keep, Limits, aside};
use crate::common::blocking;
use crate::run::rest::{is_resting, sleep_or_rest_if};
use crate::run::{BEAT, Handle, Node, Snapshot};
use crate::{news, random_bytes, storage::disk_room};

const INTERVAL: Duration = Duration::from_secs(1);
/// How long the start of a node waits for set-aside files to go back into the store.
const TAKE_BACK_WAIT: Duration = Duration::from_secs(2);
const FILL_PERCENT: u64 = 90;
const FREE_PERCENT: u64 = 95;
/// Milliseconds after its last use for which an original stays even above the limit.
const IN_USE_MS: u64 = 60_000;
/// Longest pause between two runs of work that found nothing to do.
const PAUSE_MAX: Duration = Duration::from_secs(600);
/// Work that looks at all files takes at most a twentieth of the time.
const PAUSE_PER_WORK: u32 = 20;
/// The pause after storing receipts, for each page of them.
const PAUSE_PER_PAGE: Duration = Duration::from_millis(20);
/// After this time a round begins no further group, so that commands get their turn.
const ROUND_MAX: Duration = Duration::from_secs(5);
/// How long a command waits for room before its download begins anyway.
const ROOM_WAIT: Duration = Duration::from_secs(30);

/// What the task remembers between its rounds.
#[derive(Default)]
pub(super) struct Tending {
    /// The home's bytes when they were counted, and the settled [`Intake`] then.
    usage: (u64, u64),
    counting: Pace,
    freeing: Pace,
    /// Originals whose holders gave no proof. They wait until all others have had their turn.
    refused: BTreeSet<BlobHash>,
    /// Whether the last plan had originals to free, or the home was above its limit then.
    wants_to_free: bool,
}

/// Says when work is due that looks at all files: soon after something has changed, and else ever more seldom.
#[derive(Default)]
struct Pace {
    /// Numbers that change when the work may have something to do.
    stamp: [u64; 4],
    /// When the last run ended, and the least pause after it.
    last: Option<(Instant, Duration)>,
    idle_pause: Duration,
}

impl Pace {
    fn is_due(&self, stamp: [u64; 4]) -> bool {
        self.last.is_none_or(|(ended, least)| {
            ended.elapsed() >= least && (stamp != self.stamp || ended.elapsed() >= self.idle_pause)
        })
    }

    fn note_run(&mut self, stamp: [u64; 4], least_pause: Duration) {
        let is_new = std::mem::replace(&mut self.stamp, stamp) != stamp;
        self.idle_pause = if is_new { INTERVAL } else { (2 * self.idle_pause).clamp(INTERVAL, PAUSE_MAX) };
        self.last = Some((Instant::now(), least_pause));
    }
}

/// What a round reads from the node.
struct Look {
    limit: Option<u64>,
    intake: Intake,
    stamp: [u64; 4],
}

impl Look {
    fn at(engine: &Engine, limits: Limits) -> Self {
        let (intake, policy) = (engine.intake(), engine.policy());
        let proofs = usize::from(limits.copies) * 2 + usize::from(limits.trusts_one_person);
        let choices = [policy.previews_only.len(), policy.pinned.len(), proofs];
        let choices =
            choices.iter().fold(limits.bytes.unwrap_or(0), |sum, it| sum.rotate_left(16) ^ *it as u64);
        let things = engine.blob_count() + engine.albums().map(crdt::Album::image_count).sum::<usize>();
        let stamp = [things as u64, intake.settled, engine.linked().count() as u64, choices];
        Look { limit: limits.bytes, intake, stamp }
    }
}

fn share(limit: u64, percent: u64) -> u64 {
    limit / 100 * percent
}

impl Tending {
    /// The bytes of the home now, if there is a limit. This may block.
    fn used(&mut self, blobs: &Blobs, look: &Look) -> u64 {
        if look.limit.is_some() && self.counting.is_due(look.stamp) {
            let began = Instant::now();
            self.usage = (blobs.home_bytes(), look.intake.settled);
            self.counting.note_run(look.stamp, began.elapsed() * PAUSE_PER_WORK);
        }
        self.usage.0.saturating_add(look.intake.settled.saturating_sub(self.usage.1))
    }
}

impl Keep {
    /// Tells the engine what fits, if the home takes `used` bytes and the disk has `on_disk` for originals.
    fn set_room(&mut self, engine: &mut Engine, now: u64, look: &Look, used: u64, on_disk: u64) {
        let up_to = |percent| look.limit.map_or(u64::MAX, |limit| share(limit, percent).saturating_sub(used));
        self.is_disk_the_limit = on_disk < up_to(FILL_PERCENT);
        let room = Room { originals: up_to(FILL_PERCENT).min(on_disk), previews: up_to(100) };
        engine.set_room(now, look.intake.settled, room);
    }

    pub(super) fn measure_at_start(&mut self, blobs: &Blobs, engine: &mut Engine, now: u64) {
        let look = Look::at(engine, self.limits);
        let used = self.tending.try_lock().map_or(0, |mut tending| tending.used(blobs, &look));
        self.set_room(engine, now, &look, used, blobs.room_for_originals());
    }

    /// The originals to free now: those that are not kept and not used, and as many more as the limit is passed by.
    fn choose(
        limits: Limits,
        engine: &Engine,
        now: u64,
        mut excess: u64,
        is_disk_short: bool,
        refused: &BTreeSet<BlobHash>,
    ) -> Vec<Spare> {
        let mut spares = engine.spare_originals(now);
        spares.retain(|spare| {
            let is_unneeded = !spare.is_kept && (spare.used_at.is_none() || is_disk_short);
            let goes = (is_unneeded || excess > 0)
                && spare.used_at.is_none_or(|at| now >= at + IN_USE_MS)
                && !refused.contains(&spare.blob)
                && engine.has_provers(&spare.blob, limits.proof_rule());
            excess = excess.saturating_sub(if goes { spare.size } else { 0 });
            goes
        });
        spares
    }

    /// Returns why originals are left out, if the user is to be told that now.
    fn new_shortage(&mut self, engine: &Engine, limit: Option<u64>) -> Option<Shortage> {
        let is_disk_tight = self.is_disk_tight(engine);
        let was_disk_tight = std::mem::replace(&mut self.has_told_of_disk, is_disk_tight);
        if is_disk_tight {
            return (!was_disk_tight).then_some(Shortage::Disk);
        }
        let is_new = engine.lacks_room_for_any() && !std::mem::replace(&mut self.has_told_of_limit, true);
        limit.filter(|_| is_new).map(Shortage::Limit)
    }
}

enum Shortage {
    Disk,
    Limit(u64),
}

/// Applies a new limit to the downloads.
pub(super) async fn measure_now(handle: &Handle) -> Result<(), Failure> {
    let (look, blobs) =
        (handle.with(|node| Look::at(&node.engine, node.keep.limits)).await?, handle.blobs.clone());
    let (used, on_disk) = blocking(move || (blobs.home_bytes(), blobs.room_for_originals())).await;
    let apply = move |node: &mut Node| {
        let now = node.now();
        node.readable.keep.set_room(&mut node.readable.engine, now, &look, used, on_disk);
    };
    handle.with(apply).await
}

/// Returns the task. A node that runs for one command would end before its first turn, so set-aside files go back first.
pub(crate) async fn start(handle: Handle) -> impl Future<Output = ()> {
    // The task goes on with what is left, and logs errors.
    let _ = tokio::time::timeout(TAKE_BACK_WAIT, Box::pin(aside::take_back(&handle))).await;
    run(handle)
}

/// Stores the receipts as they change, until the node ends.
async fn keep_storing_receipts(handle: &Handle) {
    loop {
        let blobs = handle.blobs.clone();
        let has_room = blocking(move || blobs.room()).await != store::Room::Nothing;
        let store = move |node: &mut Node| if has_room { super::store_receipts(node, false) } else { 0 };
        let Ok(count) = handle.with(store).await else { return };
        sleep_or_rest_if(has_room && count == 0, INTERVAL + PAUSE_PER_PAGE * count as u32).await;
    }
}

/// The same for a node with one album. It pauses first, since most such nodes end sooner, and store their receipts then.
pub(crate) async fn store_receipts_while_partial(handle: &Handle) {
    tokio::time::sleep(INTERVAL).await;
    keep_storing_receipts(handle).await;
}

async fn run(handle: Handle) {
    let tending = async {
        while Box::pin(round(handle.clone(), Vec::new())).await.is_ok() {
            let Ok(is_settled) = handle.with(|node| is_settled(node)).await else { return };

            // Two devices that free the same file at the same moment refuse each other, so they must not keep step.
            sleep_or_rest_if(is_settled, INTERVAL + 2 * BEAT * u32::from(random_bytes::<1>()[0] % 2)).await;
        }
    };
    tokio::select! {
        () = keep_storing_receipts(&handle) => {}
        () = tending => {}
        () = tend_aside(&handle) => {}
    }
}

/// Whether the process rests, the rounds have seen its last change, and nothing waits for room or for a proof.
fn is_settled(node: &Node) -> bool {
    if !is_resting() || node.keep.is_disk_tight(&node.engine) {
        return false;
    }

    let stamp = Look::at(&node.engine, node.keep.limits).stamp;
    let Ok(tending) = node.keep.tending.try_lock() else { return false };
    !tending.wants_to_free && tending.freeing.stamp == stamp
}

/// Takes set-aside files back, at the start and whenever an album may have come to show one.
async fn tend_aside(handle: &Handle) {
    let stamp_of = |node: &mut Node| {
        let ops: usize = node.engine.albums().map(crdt::Album::op_count).sum();
        [ops, node.engine.blob_count(), node.entered_albums.len(), 0].map(|count| count as u64)
    };

    let mut pace = Pace::default();
    while let Ok(stamp) = handle.with(stamp_of).await {
        if pace.is_due(stamp) {
            let began = Instant::now();
            if let Err(failure) = Box::pin(aside::take_back(handle)).await {
                tracing::info!("{}", failure.message);
            }

            let files = handle.blobs.aside();
            blocking(move || files.unshare()).await;
            pace.note_run(stamp, (began.elapsed() * PAUSE_PER_WORK).min(PAUSE_MAX));
        }
        sleep_or_rest_if(pace.stamp == stamp, INTERVAL).await;
    }
}

/// Has files downloaded before all others. For those that are left out it makes room first. Returns false if they take the
/// home above its limit, and nothing could be freed.
pub async fn borrow(handle: &Handle, blobs: Vec<BlobHash>) -> Result<bool, Failure> {
    // A missing file may be in a vault, and making room for it concerns all albums.
    if handle.is_partly_loaded() && blobs.iter().any(|blob| !handle.blobs.has(&blob.0)) {
        handle.load_whole_home().await?;
        handle.features.copy_places_loaded().await?;
    }

    let mut has_room = true;
    let all = blobs.clone();
    let is_coming =
        |node: &Node, blob: &BlobHash| node.engine.is_left_out(blob) && super::is_holder_near(node, blob);
    if handle.with(move |node| all.iter().any(|blob| is_coming(node, blob))).await? {
        let round = tokio::time::timeout(ROOM_WAIT, to_the_end(round(handle.clone(), blobs.clone()))).await;
        has_room = !matches!(round, Ok(Ok(false)));
    }
    handle.with(move |node| hurry(node.now(), &mut node.engine, &blobs)).await?;
    Ok(has_room)
}

fn hurry(now: u64, engine: &mut Engine, blobs: &[BlobHash]) {
    blobs.iter().for_each(|blob| engine.hurry(now, *blob));
}

/// Runs work as a task, which goes on if its caller is dropped.
pub(super) async fn to_the_end<T: Send + 'static>(
    work: impl Future<Output = Result<T, Failure>> + Send + 'static,
) -> Result<T, Failure> {
    let broke_off = |_| Failure::new(messages::Code::Internal, "freeing broke off", "please report this");
    platform::tasks::spawn(work).await.map_err(broke_off)?
}

/// Measures and frees once. `asked_for` are files that are to come now. Returns what [`borrow`] does.
async fn round(handle: Handle, asked_for: Vec<BlobHash>) -> Result<bool, Failure> {
    let tending = handle.with(|node| node.keep.tending.clone()).await?.lock_owned().await;
    let blobs = asked_for.clone();
    let read = move |node: &mut Node| {
        // They must not make room for each other.
        let (here, absent): (Vec<_>, Vec<_>) = blobs.into_iter().partition(|blob| node.engine.is_here(blob));
        hurry(node.now(), &mut node.engine, &here);
        let sizes = absent.into_iter().filter_map(|blob| node.engine.stated_size(blob));
        (Look::at(&node.engine, node.keep.limits), sizes.fold(0, u64::saturating_add))
    };
    let (look, needed) = handle.with(read).await?;
    let blobs = handle.blobs.clone();
    let measure = move || {
        let mut tending = tending;
        (tending.used(&blobs, &look), blobs.room_for_originals(), tending, look)
    };
    let (used, on_disk, mut tending, look) = blocking(measure).await;
    let (stamp, coming) = (look.stamp, look.intake.coming.saturating_add(needed));
    let will_use = used.saturating_add(coming);
    let is_too_much = |limit: &u64| will_use > share(*limit, FREE_PERCENT);
    let excess = look.limit.filter(is_too_much).map_or(0, |limit| will_use - share(limit, FILL_PERCENT));
    let mut has_room = look.limit.is_none_or(|limit| will_use <= limit);
    if asked_for.is_empty() {
        let tend = move |node: &mut Node| {
            let now = node.now();
            node.readable.keep.set_room(&mut node.readable.engine, now, &look, used, on_disk);
            match node.readable.keep.new_shortage(&node.readable.engine, look.limit) {
                Some(Shortage::Disk) => disk_room::on_originals_left_out(node),
                Some(Shortage::Limit(limit)) => {
                    let limit = human::bytes(limit);
                    let text = format!(
                        "the limit of {limit} is reached: calotype goes on with previews; see \0/storage"
                    );
                    news::warn(node, text);
                }
                None => {}
            }
        };
        handle.with(tend).await?;
    }
    let is_disk_short = on_disk <= coming;
    let is_urgent = needed > 0 && (excess > 0 || is_disk_short);
    if is_urgent || tending.freeing.is_due(stamp) {
        let refused = std::mem::take(&mut tending.refused);
        let glance = |node: &mut Node| (node.engine.may_have_unkept(), node.keep.limits, node.now());
        let (may_have_unkept, limits, now) = handle.with(glance).await?;
        let plan = move |node: &Snapshot| {
            let began = Instant::now();
            let spares = Keep::choose(limits, &node.engine, now, excess, is_disk_short, &refused);
            (began.elapsed() * PAUSE_PER_WORK, spares, Freed { refused, ..Freed::default() })
        };
        let (least_pause, spares, mut freed) = if excess > 0 || may_have_unkept {
            handle.read_snapshot(plan).await?
        } else {
            Default::default()
        };
        let (began, mut groups) = (Instant::now(), groups(&spares, |spare| spare.size));
        while began.elapsed() < ROUND_MAX
            && let Some(group) = groups.next()
        {
            free_group(&handle, group, limits.proof_rule(), &mut freed, &mut BTreeSet::new()).await?;
        }
        tending.wants_to_free = excess > 0 || !spares.is_empty();
        has_room |= freed.bytes > 0;
        tending.usage.0 = tending.usage.0.saturating_sub(freed.bytes);
        tending.freeing.note_run(stamp, least_pause);
        if groups.next().is_some() {
            (tending.refused, tending.freeing.idle_pause) = (freed.refused, Duration::ZERO);
        }
    }
    handle.with(move |node| hurry(node.now(), &mut node.engine, &asked_for)).await?;
    Ok(has_room)
}
