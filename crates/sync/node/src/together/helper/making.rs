//! Makes a part (some rows of a filtered image) for another member, without getting in the way of this machine's own user.
//!
//! [`make_rows`] waits until no command of that user runs, and then for its turn: one part is made at a time. The work runs on
//! threads of the lowest priority. It pauses whenever a command starts, and gives up if the pause or the work lasts too long.
//!
//! A *stage's result* is the picture that members have voted for. All their screens ask for the same rows, so these are kept.

use std::ops::{ControlFlow, Range};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use filters::Recipe;
use rayon::ThreadPool;
use shared_work::{Refusal, RefusalCode, RowsRequest};
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::{HelperService, denied, refusal, refusal_of_error};
use crate::run::Handle;
use crate::together::limits::{PART_BYTES_MAX, PART_TIME_MAX, PAUSE_MAX};
use crate::together::result_rows::to_bytes;
use crate::verify::version_audit::{StopOnDrop, StoppableDecoder, stoppable_decoder};

/// How often a paused part checks whether this machine's own commands have ended.
const PAUSE_CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// What rows are made for.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Purpose {
    /// A filtered image that another member adds to the album.
    Version,
    /// The result of a stage, for another member. Others will ask for the same rows.
    StageResult,
    /// The result of a stage, for this machine's own user, who waits for it.
    OwnStageResult,
}

/// A request that was checked.
pub(super) struct RowsTask {
    pub request: RowsRequest,
    pub recipe: Recipe,
    pub purpose: Purpose,
}

/// Makes rows when it is their turn. `thousandths` is set to how much of them is made.
pub(super) async fn make_rows(
    service: Arc<HelperService>,
    handle: Handle,
    RowsTask { request, recipe, purpose }: RowsTask,
    thousandths: Arc<AtomicU64>,
) -> Result<Arc<Vec<u8>>, Refusal> {
    let busy = || refusal(RefusalCode::Busy, "this computer is in use");
    let is_own = purpose == Purpose::OwnStageResult;
    // Wait before taking the turn: this machine's own commands may need it meanwhile.
    if !is_own && service.find_stage_rows(&request).is_none() && handle.running_commands.has_any() {
        timeout(PAUSE_MAX, handle.running_commands.wait_for_pause()).await.map_err(|_| busy())?;
    }
    let turn = service.turn.clone().lock_owned().await;
    if let Some(rows) = service.find_stage_rows(&request) {
        return Ok(rows);
    }
    // Stops the threads when this future is dropped.
    let stop = StopOnDrop::default();
    let decode = stoppable_decoder(&handle, stop.0.clone());
    let tools =
        PartTools { handle, decode, stop: stop.0.clone(), thousandths, began: Instant::now(), is_own };
    let (send_result, result) = oneshot::channel();
    let threads = service.threads().ok_or_else(busy)?;
    let (service_on_thread, request_on_thread) = (service.clone(), request.clone());
    // The turn ends with the work, also if nobody waits for the rows any more.
    threads.spawn(move || {
        let made = tools.filter_rows(&service_on_thread, &request_on_thread, &recipe);
        drop(send_result.send((made, turn)));
    });
    let (made, _turn) = result.await.map_err(|_| denied("it could not be made"))?;
    let rows = Arc::new(made?);
    if purpose != Purpose::Version {
        service.keep_stage_rows(request, rows.clone());
    }
    Ok(rows)
}

impl HelperService {
    /// Makes rows of a stage's result for this machine itself; `None` if they cannot be made.
    pub(crate) async fn make_own_stage_rows(
        self: Arc<Self>,
        handle: Handle,
        request: RowsRequest,
        recipe: Recipe,
    ) -> Option<Arc<Vec<u8>>> {
        let task = RowsTask { request, recipe, purpose: Purpose::OwnStageResult };
        let thousandths = Arc::default();
        let rows = make_rows(self.clone(), handle, task, thousandths).await;
        platform::tasks::spawn(self.free_last_picture());
        rows.ok()
    }

    fn threads(&self) -> Option<&ThreadPool> {
        let start = || {
            let threads = rayon::ThreadPoolBuilder::new()
                .thread_name(|_| "helper".into())
                .start_handler(|_| platform::process::lower_this_thread())
                // The task that waits for the rows notices by itself that none come.
                .panic_handler(|_| tracing::error!("making rows for others failed"))
                .build();
            threads.inspect_err(|error| tracing::warn!("no threads to help others: {error}")).ok()
        };
        self.threads.get_or_init(start).as_ref()
    }
}

/// What the threads need to make a part.
pub(super) struct PartTools {
    pub handle: Handle,
    pub decode: StoppableDecoder,
    /// Set when nobody waits for the part any more.
    stop: Arc<AtomicBool>,
    /// How much of the part is made.
    thousandths: Arc<AtomicU64>,
    began: Instant,
    /// Whether this machine's own user waits for the part. Then it does not wait for other commands.
    is_own: bool,
}

impl PartTools {
    fn filter_rows(
        &self,
        service: &HelperService,
        request: &RowsRequest,
        recipe: &Recipe,
    ) -> Result<Vec<u8>, Refusal> {
        let picture = service.picture(self, request, recipe)?;
        let rows: Range<u32> = request.rows.0..request.rows.1;
        if rows.end > picture.result.shape().height || picture.result.count_bytes(&rows) > PART_BYTES_MAX {
            return Err(denied("these rows are not there, or too many"));
        }
        let row_count = rows.len() as u64;
        let mut report_progress = |rows_made: u32| {
            self.thousandths.store(u64::from(rows_made) * 1000 / row_count, Ordering::Relaxed);
            self.go_on()
        };
        let part = picture.make_rows(rows, &mut report_progress);
        Ok(to_bytes(part.map_err(|error| refusal_of_error(error.into()))?.samples))
    }

    /// Called each time some more rows are made. Waits while this machine's own commands run, and tells whether to continue.
    fn go_on(&self) -> ControlFlow<()> {
        let pause_began = Instant::now();
        let must_pause = || !self.is_own && self.handle.running_commands.has_any();
        let is_stopped = || self.stop.load(Ordering::Relaxed);
        while must_pause() && pause_began.elapsed() < PAUSE_MAX && !is_stopped() {
            std::thread::sleep(PAUSE_CHECK_INTERVAL);
        }
        let must_end = must_pause() || is_stopped() || self.began.elapsed() > PART_TIME_MAX;
        if must_end { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}
