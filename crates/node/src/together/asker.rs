//! The asker: has filtered images made in parts, by connected members and by this machine, and joins the parts.
//!
//! A command begins [`SharedWork`] and gives it one image after another. Each image is cut into parts of some rows. The dispatcher,
//! a task of its own, asks the crew of the crate `together` which device makes which part, has it made there, and sends its rows back
//! to where the image is put together ([`SharedWork::make_version`]).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use crdt::id::{AlbumId, BlobHash, PublicKey};
use filters::{FilterError, Raster, Recipe, Samples};
use rand::Rng as _;
use tokio::sync::{mpsc, watch};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Duration, MissedTickBehavior, interval, timeout};
use tokio_util::sync::CancellationToken;
use versions::{Version, VersionError};

use ::together::{
    Action, AnswerFrame, Crew, DeviceReport, DeviceState, Event, PartId, RefusalCode, RowsRequest,
};

use super::limits::*;
use super::prepared_picture::{PreparedPicture, copy_rows};
use crate::blobs::blocking;
use crate::run::Handle;

/// How often it is checked which devices are connected and which have fallen silent.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// Rows that are made here too, to check a part from another device.
const CHECKED_ROWS: u32 = 4;
/// Fewest rows of a part. Many filters also read rows above and below the part, and that work is done twice.
const ROWS_MIN: u32 = 256;
/// Fewest rows of a part of a stage's result: people watch it, so parts should come often.
const STAGE_ROWS_MIN: u32 = 128;

/// What the user is told of a device that helps with a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Helper {
    /// `None` for this machine.
    pub name: Option<String>,
    /// What it does now, such as `lake.jpg 40 %`.
    pub activity: String,
    /// Pixels of its results that count.
    pub pixels: u64,
}

/// The work of one command, shared with other devices. Clones stand for the same work; when the last one is dropped, the work
/// stops on all machines.
#[derive(Clone)]
pub struct SharedWork {
    node: Handle,
    recipe: Recipe,
    /// Sends pictures to the dispatcher, which ends when all senders are dropped.
    order_sender: mpsc::UnboundedSender<PictureOrder>,
    helpers: watch::Receiver<Vec<Helper>>,
    /// Whether the work is the result of a stage.
    is_stage_result: bool,
    /// This machine's key among the makers: see `Dispatcher`.
    own_key: PublicKey,
    /// Number of pictures that are not begun yet. [`SharedWork::make_version`] is called once for each.
    pictures_left: Arc<AtomicU64>,
    /// The devices that made rows of each image.
    makers: Arc<Mutex<BTreeMap<BlobHash, BTreeSet<PublicKey>>>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Brings the rows of a part to where the picture is put together. An error means that this machine cannot make them; then no other
/// device is asked.
type PartSender = mpsc::UnboundedSender<Result<MadePart, FilterError>>;

/// A picture of which rows are wanted.
struct PictureOrder {
    image: BlobHash,
    name: String,
    picture: Arc<PreparedPicture>,
    /// All rows, cut into parts.
    parts: Vec<Range<u32>>,
    /// Whether so few pictures follow that each device gets at most one more.
    is_among_last: bool,
    part_sender: PartSender,
}

/// Some rows of a filtered picture.
pub struct MadePart {
    pub rows: Range<u32>,
    pub pixels: Raster,
    /// Number of rows of the whole picture.
    pub picture_height: u32,
    pub(super) picture: Arc<PreparedPicture>,
    maker: PublicKey,
}

impl SharedWork {
    /// Begins work on this number of pictures of an album.
    pub async fn begin(node: &Handle, album: AlbumId, recipe: Recipe, picture_count: u64) -> Self {
        let own_key = PublicKey([0; 32]);
        Self::begin_with(node, album, recipe, picture_count, Crew::new(), own_key).await
    }

    /// Begins the result of a stage. Every member's screen wants it, so all of them ask the same device for the same rows. This
    /// machine (`own_device`) takes part if it shares work, or if no other does.
    pub async fn begin_stage_result(
        node: &Handle,
        album: AlbumId,
        recipe: Recipe,
        own_device: PublicKey,
    ) -> Self {
        let picture_count = 1;
        Self::begin_with(node, album, recipe, picture_count, Crew::shared(), own_device).await
    }

    /// `own_key` stands for this machine in the crew: see `Dispatcher`.
    async fn begin_with(
        node: &Handle,
        album: AlbumId,
        recipe: Recipe,
        picture_count: u64,
        crew: Crew,
        own_key: PublicKey,
    ) -> Self {
        let is_stage_result = crew.is_shared();
        let (order_sender, orders) = mpsc::unbounded_channel();
        let (helpers_sender, helpers) = watch::channel(Vec::new());
        let mut dispatcher =
            Dispatcher::new(node.clone(), album, recipe.to_string(), helpers_sender, crew, own_key);
        dispatcher.update_devices_and_parts().await;
        dispatcher.publish_helpers();
        tokio::spawn(dispatcher.run(orders));
        SharedWork {
            node: node.clone(),
            recipe,
            order_sender,
            helpers,
            is_stage_result,
            own_key,
            pictures_left: Arc::new(AtomicU64::new(picture_count)),
            makers: Arc::default(),
        }
    }

    /// Whether a device that helped with this image was caught later with wrong pixels. Then the image is to be made again, by
    /// this machine alone.
    pub async fn is_in_doubt(&self, image: &BlobHash) -> bool {
        let makers = lock(&self.makers).get(image).cloned().unwrap_or_default();
        self.has_false_helper(makers).await
    }

    /// Whether one of these devices has sent wrong pixels.
    async fn has_false_helper(&self, makers: BTreeSet<PublicKey>) -> bool {
        let has_false_helper = self
            .node
            .with(move |node| makers.iter().any(|maker| node.known_helpers.false_helpers.contains(maker)));
        has_false_helper.await.unwrap_or(false)
    }

    pub fn recipe(&self) -> &Recipe {
        &self.recipe
    }

    /// The devices that help, this machine included.
    pub fn helpers(&self) -> Vec<Helper> {
        self.helpers.borrow().clone()
    }

    /// How many pictures should be worked on at the same time, so that no device is idle.
    pub fn pictures_at_once(&self) -> usize {
        (self.helpers.borrow().len() * PARTS_AT_ONCE).clamp(2, 8)
    }

    /// Makes the version of an image, whose bytes are `file`. `on_part` is called with each part that arrives. Dropping the future
    /// stops the work.
    pub async fn make_version(
        &self,
        (image, name): (BlobHash, &str),
        file: &[u8],
        on_part: impl Fn(&MadePart),
    ) -> Result<Version, VersionError> {
        let pictures_left = self.pictures_left.fetch_sub(1, Ordering::Relaxed);
        let source = self.node.decoder.decode(file).await?;
        let recipe = self.recipe.clone();
        let picture = Arc::new(blocking(move || PreparedPicture::new(source, recipe)).await?);
        let device_count = self.helpers.borrow().len().max(1) as u64;
        // While there is a picture for each device, each picture is one part. The last pictures are cut, so that all devices have work.
        let parts = match self.is_stage_result {
            true => cut_into_parts(&picture, STAGE_PARTS, STAGE_ROWS_MIN),
            false => {
                let parts_wanted = device_count.div_ceil(pictures_left.max(1)) as u32;
                cut_into_parts(&picture, parts_wanted, ROWS_MIN)
            }
        };
        let is_among_last = !self.is_stage_result && pictures_left <= device_count;
        let height = picture.outline.shape.height;
        loop {
            let (part_sender, mut made_parts) = mpsc::unbounded_channel();
            let order = PictureOrder {
                image,
                name: name.to_owned(),
                picture: picture.clone(),
                parts: parts.clone(),
                is_among_last,
                part_sender,
            };
            if self.order_sender.send(order).is_err() {
                return Err(FilterError::Cancelled.into());
            }
            let (mut parts_by_row, mut rows_made) = (BTreeMap::new(), 0);
            while rows_made < height {
                let part = made_parts.recv().await.unwrap_or(Err(FilterError::Cancelled))?;
                rows_made += part.rows.len() as u32;
                on_part(&part);
                parts_by_row.insert(part.rows.start, part);
            }
            // A device that was caught meanwhile may have sent wrong rows of this picture too. Then the picture is made again.
            let makers: BTreeSet<PublicKey> = parts_by_row.values().map(|part| part.maker).collect();
            lock(&self.makers).insert(image, makers.clone());
            if self.has_false_helper(makers.clone()).await {
                continue;
            }
            let raster = join_parts(&picture, parts_by_row.into_values().map(|part| part.pixels))?;
            let encode = move || {
                let encoder = None;
                versions::from_pixels(codec::selftest::here(), &picture.source.decoded, &raster, encoder)
            };
            let version = blocking(encode).await?;
            let file = BlobHash(*blake3::hash(&version.bytes).as_bytes());
            let own_key = self.own_key;
            self.node.enqueue(move |node| node.known_helpers.note_makers(file, makers, own_key));
            return Ok(version);
        }
    }
}

/// Cuts the rows of a filtered picture into about this number of parts, none of them larger than the limits allow.
fn cut_into_parts(picture: &PreparedPicture, parts_wanted: u32, rows_min: u32) -> Vec<Range<u32>> {
    let outline = &picture.outline;
    let height = outline.shape.height;
    let (row_bytes, row_pixels) = (picture.count_bytes(&(0..1)), u64::from(outline.shape.width));
    let (parts_wanted, part_pixels_max) =
        if outline.is_cheap_in_parts { (parts_wanted, PART_PIXELS_MAX) } else { (1, u64::MAX) };
    let rows_max = (PART_BYTES_MAX / row_bytes).min(part_pixels_max / row_pixels);
    let rows_max = u32::try_from(rows_max).unwrap_or(u32::MAX).max(1);
    let part_rows = height.div_ceil(parts_wanted).max(rows_min).min(rows_max);
    let starts = (0..height).step_by(part_rows as usize);
    starts.map(|start| start..height.min(start.saturating_add(part_rows))).collect()
}

/// Puts the parts of a picture together, from the top.
fn join_parts(
    picture: &PreparedPicture,
    mut parts: impl Iterator<Item = Raster>,
) -> Result<Raster, FilterError> {
    let Some(mut joined) = parts.next() else { return Err(FilterError::Cancelled) };
    for part in parts {
        match (&mut joined.samples, part.samples) {
            (Samples::U8(samples), Samples::U8(more)) => samples.extend(more),
            (Samples::U16(samples), Samples::U16(more)) => samples.extend(more),
            _ => return Err(FilterError::Cancelled),
        }
    }
    let shape = picture.outline.shape;
    Raster::new(shape.width, shape.height, shape.channels, joined.samples)
}

/// A part that is to be made.
struct WantedPart {
    image: BlobHash,
    name: String,
    picture: Arc<PreparedPicture>,
    rows: Range<u32>,
    sender: PartSender,
}

/// What happened to a part, as the task that has it made reports it to the dispatcher.
struct PartReport {
    event: Event,
    /// The part's rows, if the event says that it is made.
    pixels: Option<Raster>,
}

/// Tells the crew what happens and carries out its actions, until the work is dropped.
struct Dispatcher {
    node: Handle,
    album: AlbumId,
    recipe: String,
    helpers_sender: watch::Sender<Vec<Helper>>,
    crew: Crew,
    /// This machine's key in the crew. For the result of a stage it is the real one, since other devices choose by it too. Otherwise any
    /// key will do that no other device has.
    own_key: PublicKey,
    /// The other devices that offer help, or did so before, each with a name for people.
    names: BTreeMap<PublicKey, String>,
    /// How many parts another device may have at the same time.
    parts_at_once: usize,
    wanted_parts: BTreeMap<PartId, Arc<WantedPart>>,
    /// Each task has one part made by one device. `running` has the same tasks, by device and part.
    tasks: JoinSet<()>,
    running: BTreeMap<(PublicKey, PartId), AbortHandle>,
    /// Pixels that arrived, until the crew says whether they count.
    arrived: BTreeMap<(PublicKey, PartId), Raster>,
    /// The crew's clock starts here.
    began: Instant,
    last_part: PartId,
    report_sender: mpsc::UnboundedSender<PartReport>,
    reports: mpsc::UnboundedReceiver<PartReport>,
}

impl Dispatcher {
    fn new(
        node: Handle,
        album: AlbumId,
        recipe: String,
        helpers_sender: watch::Sender<Vec<Helper>>,
        crew: Crew,
        own_key: PublicKey,
    ) -> Self {
        let (report_sender, reports) = mpsc::unbounded_channel();
        Dispatcher {
            node,
            album,
            recipe,
            helpers_sender,
            crew,
            own_key,
            names: BTreeMap::new(),
            parts_at_once: PARTS_AT_ONCE,
            wanted_parts: BTreeMap::new(),
            tasks: JoinSet::new(),
            running: BTreeMap::new(),
            arrived: BTreeMap::new(),
            began: Instant::now(),
            last_part: 0,
            report_sender,
            reports,
        }
    }

    async fn run(mut self, mut orders: mpsc::UnboundedReceiver<PictureOrder>) {
        let mut check_timer = interval(CHECK_INTERVAL);
        check_timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                order = orders.recv() => match order {
                    Some(order) => self.add_parts(order).await,
                    // Dropping the tasks tells the other devices to stop.
                    None => return,
                },
                Some(report) = self.reports.recv() => self.handle_report(report),
                // Tasks report by themselves. If one panics while it checks another device's rows, that device counts as silent.
                Some(_) = self.tasks.join_next() => {}
                _ = check_timer.tick() => {
                    self.update_devices_and_parts().await;
                    self.handle_event(Event::Tick);
                }
            }
            self.publish_helpers();
        }
    }

    async fn add_parts(&mut self, order: PictureOrder) {
        let PictureOrder { image, name, picture, parts, is_among_last, part_sender } = order;
        // Near the end, a part must not wait in the queue of a busy device while another device has nothing to do.
        if is_among_last && self.parts_at_once > 1 {
            self.parts_at_once = 1;
            self.update_devices_and_parts().await;
        }
        let width = u64::from(picture.outline.shape.width);
        for rows in parts {
            self.last_part += 1;
            let pixels = width * rows.len() as u64;
            let (name, picture, sender) = (name.clone(), picture.clone(), part_sender.clone());
            let wanted_part = WantedPart { image, name, picture, rows, sender };
            self.wanted_parts.insert(self.last_part, Arc::new(wanted_part));
            self.handle_event(Event::PartAdded { part: self.last_part, pixels });
        }
    }

    /// Tells the crew which devices are connected or gone, and which parts nobody waits for any more. The crew may be told the
    /// same again. A device that sent wrong pixels counts as gone.
    async fn update_devices_and_parts(&mut self) {
        let album = self.album;
        let read_helpers = move |node: &mut crate::run::Node| (node.helpers(&album), node.config.share_work);
        let Ok((helpers, shares_work)) = self.node.with(read_helpers).await else { return };
        // This machine always takes part in its own commands, but in a stage's result only if it shares work, or if no other does.
        if !self.crew.is_shared() || shares_work || helpers.is_empty() {
            self.handle_event(Event::DeviceJoined { device: self.own_key, parts_at_once: 1, is_own: true });
        }
        let linked: BTreeMap<PublicKey, String> = helpers.into_iter().collect();
        let gone = self.names.keys().filter(|device| !linked.contains_key(device)).copied();
        for device in gone.collect::<Vec<_>>() {
            self.handle_event(Event::DeviceLeft { device });
        }
        let parts_at_once = self.parts_at_once;
        for device in linked.keys().copied() {
            self.handle_event(Event::DeviceJoined { device, parts_at_once, is_own: false });
        }
        self.names.extend(linked);
        let unwanted = self.wanted_parts.iter().filter(|(_, wanted)| wanted.sender.is_closed());
        for part in unwanted.map(|(part, _)| *part).collect::<Vec<_>>() {
            self.wanted_parts.remove(&part);
            self.handle_event(Event::PartDropped { part });
        }
    }

    fn handle_report(&mut self, PartReport { event, pixels }: PartReport) {
        match (&event, pixels) {
            (Event::PartMade { device, part }, Some(pixels)) => {
                self.arrived.insert((*device, *part), pixels);
            }
            (Event::WrongResult { device }, _) => {
                let (device, recipe) = (*device, self.recipe.clone());
                self.node.enqueue(move |node| node.note_false_helper(device, &recipe));
            }
            _ => {}
        }
        self.handle_event(event);
    }

    fn handle_event(&mut self, event: Event) {
        let now_ms = u64::try_from(self.began.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.crew.handle(now_ms, event);
        while let Some(action) = self.crew.poll() {
            tracing::debug!(now_ms, ?action, "shared work");
            match action {
                Action::Assign { device, part } => self.start_part(device, part),
                Action::Withdraw { device, part } => {
                    if let Some(task) = self.running.remove(&(device, part)) {
                        task.abort();
                    }
                    self.arrived.remove(&(device, part));
                }
                Action::Accept { device, part } => {
                    self.running.remove(&(device, part));
                    if let (Some(pixels), Some(wanted)) =
                        (self.arrived.remove(&(device, part)), self.wanted_parts.remove(&part))
                    {
                        let picture_height = wanted.picture.outline.shape.height;
                        let rows = wanted.rows.clone();
                        let picture = wanted.picture.clone();
                        let made_part = MadePart { rows, pixels, picture_height, picture, maker: device };
                        // Sending fails if nobody waits for the part any more.
                        let _ = wanted.sender.send(Ok(made_part));
                    }
                }
            }
        }
        // The rest came too late to count.
        self.arrived.clear();
    }

    /// Has a device make a part.
    fn start_part(&mut self, device: PublicKey, part: PartId) {
        let Some(wanted) = self.wanted_parts.get(&part).cloned() else { return };
        let assigned = AssignedPart { device, part, wanted, report_sender: self.report_sender.clone() };
        let request = self.request(&assigned.wanted);
        let task = if device != self.own_key {
            let must_check = self.crew.must_check(&device, rand::thread_rng().r#gen());
            self.tasks.spawn(assigned.make_remotely(self.node.clone(), request, must_check))
        } else if self.crew.is_shared() {
            self.tasks.spawn(assigned.make_for_stage(self.node.clone(), request))
        } else {
            self.tasks.spawn(assigned.make_here())
        };
        self.running.insert((device, part), task);
    }

    fn request(&self, wanted: &WantedPart) -> RowsRequest {
        let pixel_engine = wanted.picture.source.decoded.probe.pixel_engine();
        let rows = (wanted.rows.start, wanted.rows.end);
        RowsRequest::new(self.album, wanted.image, self.recipe.clone(), pixel_engine, rows)
    }

    /// Updates what the user is told of each device.
    fn publish_helpers(&self) {
        let describe = |report: DeviceReport| {
            let activity = match report.state {
                DeviceState::Works { part, thousandths } => {
                    let wanted = self.wanted_parts.get(&part);
                    let name = wanted.map(|wanted| wanted.name.as_str()).unwrap_or_default();
                    format!("{name} {} %", thousandths / 10)
                }
                DeviceState::Idle => "waits".to_owned(),
                DeviceState::Lost => "is away".to_owned(),
                DeviceState::SentWrongResult => "sent wrong pixels".to_owned(),
            };
            Helper { name: self.names.get(&report.device).cloned(), activity, pixels: report.pixels }
        };
        let new_helpers: Vec<Helper> = self.crew.device_reports().map(describe).collect();
        self.helpers_sender.send_if_modified(|helpers| {
            let has_changed = *helpers != new_helpers;
            *helpers = new_helpers;
            has_changed
        });
    }
}

/// A part that one device makes.
struct AssignedPart {
    device: PublicKey,
    part: PartId,
    wanted: Arc<WantedPart>,
    report_sender: mpsc::UnboundedSender<PartReport>,
}

impl AssignedPart {
    fn report(&self, event: Event) {
        // Sending fails only if the work has ended.
        let _ = self.report_sender.send(PartReport { event, pixels: None });
    }

    fn report_made(&self, pixels: Raster) {
        let event = Event::PartMade { device: self.device, part: self.part };
        let _ = self.report_sender.send(PartReport { event, pixels: Some(pixels) });
    }

    fn report_progress(&self, thousandths: u64) {
        self.report(Event::Progress { device: self.device, part: self.part, thousandths });
    }

    /// Ends the work on the whole picture: what this machine cannot make, no other device is asked for. The picture's other parts are
    /// dropped at the next check, as nobody waits for them any more.
    fn give_up_picture(&self, error: FilterError) {
        let _ = self.wanted.sender.send(Err(error));
        self.report(Event::PartDropped { part: self.part });
    }

    async fn make_here(self) {
        // Cancelled when this future is dropped.
        let cancelled = CancellationToken::new();
        let _cancel_on_drop = cancelled.clone().drop_guard();
        let this = Arc::new(self);
        let this_on_thread = this.clone();
        let make_rows = move || {
            let wanted = &this_on_thread.wanted;
            let row_count = wanted.rows.len() as u64;
            let mut report_progress = |rows_made: u32| {
                this_on_thread.report_progress(u64::from(rows_made) * 1000 / row_count);
                if cancelled.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            };
            wanted.picture.make_rows(wanted.rows.clone(), &mut report_progress)
        };
        // After a panic without a report, the crew would wait for this machine without end.
        let make_or_fail =
            move || catch_unwind(AssertUnwindSafe(make_rows)).unwrap_or(Err(FilterError::Cancelled));
        match blocking(make_or_fail).await {
            Ok(pixels) => this.report_made(pixels),
            Err(error) => this.give_up_picture(error),
        }
    }

    /// Makes a part of a stage's result on this machine. The helper service does it, so that other devices that ask get the same rows
    /// without making them again. While it makes rows for others, this waits.
    async fn make_for_stage(self, node: Handle, request: RowsRequest) {
        let (picture, rows) = (&self.wanted.picture, &self.wanted.rows);
        let service = node.with(|node| node.helper_service.clone()).await;
        let bytes = match service {
            Ok(service) => service.make_own_stage_rows(node, request, picture.recipe.clone()).await,
            Err(_) => None,
        };
        let whole_bytes = bytes.filter(|bytes| bytes.len() as u64 == picture.count_bytes(rows));
        match whole_bytes.and_then(|bytes| picture.read_rows(rows, bytes.to_vec()).ok()) {
            Some(pixels) => self.report_made(pixels),
            None => self.give_up_picture(FilterError::Cancelled),
        }
    }

    /// Has another device make the part.
    async fn make_remotely(self, node: Handle, request: RowsRequest, must_check: bool) {
        let (device, part) = (self.device, self.part);
        match self.request_rows(&node, request).await {
            Ok(pixels) if !must_check || self.are_right(&pixels).await => self.report_made(pixels),
            Ok(_) | Err(HelperError::WrongSize) => self.report(Event::WrongResult { device }),
            Err(HelperError::Busy) => self.report(Event::DeviceBusy { device, part }),
            Err(HelperError::Failed) => self.report(Event::PartFailed { device, part }),
        }
    }

    /// Asks the device for the rows and reads them. Fails if there are more or fewer than expected, or if the device falls silent.
    async fn request_rows(&self, node: &Handle, request: RowsRequest) -> Result<Raster, HelperError> {
        let (picture, rows) = (&self.wanted.picture, &self.wanted.rows);
        let net = node.with(|node| node.net.clone()).await.ok().flatten().ok_or(HelperError::Failed)?;
        let answer = timeout(SILENCE_MAX, net.request(self.device, request.encode())).await;
        let mut frames = answer.map_err(|_| HelperError::Failed)?.map_err(|_| HelperError::Failed)?;
        let mut next_frame = async || match timeout(SILENCE_MAX, frames.next()).await {
            Ok(Some(Ok(frame))) => Ok(frame),
            _ => Err(HelperError::Failed),
        };
        let pixel_bytes = loop {
            match AnswerFrame::read(&next_frame().await?) {
                Some(AnswerFrame::Progress(thousandths)) => self.report_progress(thousandths),
                Some(AnswerFrame::PixelBytes(pixel_bytes)) => break pixel_bytes,
                Some(AnswerFrame::Refused(refusal)) if refusal.code == RefusalCode::Busy => {
                    return Err(HelperError::Busy);
                }
                Some(AnswerFrame::Refused(refusal)) => {
                    let (device, message) = (self.device.hex(), terminal::clean(&refusal.message));
                    tracing::info!("{device} does not help: {message}");
                    return Err(HelperError::Failed);
                }
                None => return Err(HelperError::Failed),
            }
        };
        let expected_bytes = picture.count_bytes(rows);
        if pixel_bytes != expected_bytes {
            return Err(HelperError::WrongSize);
        }
        let mut pixels = Vec::with_capacity(expected_bytes as usize);
        while (pixels.len() as u64) < expected_bytes {
            let frame = next_frame().await?;
            node.blob_traffic.received(self.device, frame.len());
            if frame.is_empty() || (pixels.len() + frame.len()) as u64 > expected_bytes {
                return Err(HelperError::WrongSize);
            }
            pixels.extend(frame);
            // In thousandths: all rows are made, and some are still on their way.
            self.report_progress(999);
        }
        picture.read_rows(rows, pixels).map_err(|_| HelperError::WrongSize)
    }

    /// Checks some rows of the part, chosen at random, by making them here too.
    async fn are_right(&self, pixels: &Raster) -> bool {
        let count = CHECKED_ROWS.min(pixels.height);
        let first = rand::thread_rng().gen_range(0..=pixels.height - count);
        let their_samples = copy_rows(pixels, first..first + count);
        let wanted = self.wanted.clone();
        let first_of_picture = wanted.rows.start + first;
        let make_rows = move || {
            let rows = first_of_picture..first_of_picture + count;
            wanted.picture.make_rows(rows, &mut |_| ControlFlow::Continue(()))
        };
        // If they cannot be made here, nothing is proved against the other device.
        blocking(make_rows).await.map_or(true, |own_rows| own_rows.samples == their_samples)
    }
}

/// Why another device has not made a part.
enum HelperError {
    Busy,
    Failed,
    /// The number of pixels is wrong.
    WrongSize,
}

#[cfg(test)]
mod tests {
    use codec::Media;
    use filters::Channels;

    use super::*;

    #[tokio::test]
    async fn a_panic_in_a_filter_ends_the_work_on_the_picture() {
        let raster = Raster::new(3, 4, Channels::Gray, Samples::U8(vec![7; 12])).unwrap();
        let file = codec::encode_as(Media::Png, &raster, &codec::Metadata::default()).unwrap().bytes;
        let decoded = codec::decode(&file, &codec::Limits::default()).unwrap();
        let picture = Arc::new(PreparedPicture::new(decoded.into(), "equalize".parse().unwrap()).unwrap());
        let (sender, mut made_parts) = mpsc::unbounded_channel();
        let (report_sender, mut reports) = mpsc::unbounded_channel();
        // No filter is known to panic. An empty part does: its progress is divided by its number of rows.
        let rows = 0..0;
        let wanted = WantedPart { image: BlobHash([1; 32]), name: "a.png".to_owned(), picture, rows, sender };
        let (device, part) = (PublicKey([0; 32]), 1);
        let assigned = AssignedPart { device, part, wanted: Arc::new(wanted), report_sender };
        assigned.make_here().await;
        assert_eq!(made_parts.recv().await.unwrap().err(), Some(FilterError::Cancelled));
        assert_eq!(reports.recv().await.unwrap().event, Event::PartDropped { part });
    }
}
