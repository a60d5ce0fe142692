//! The dispatcher: the task that has the parts of one command's pictures made, on this machine and on the devices of other members.
//! A *part* is some rows of a filtered picture.
//!
//! The dispatcher decides nothing itself. It tells the [`Crew`] what happens, and the crew says which device makes which part:
//! 1. `SharedWork` sends a [`PictureOrder`]. Its parts are added to the crew.
//! 2. For each `Action::Assign`, a task has the part made (`assigned_part.rs`) and sends back [`PartReport`]s.
//! 3. If the crew wants rows from another device checked, a second task does that.
//! 4. On `Action::Accept`, the part's rows go to the sender of the order.
//!
//! The crew is *shared* if the picture is the result of a stage: the one that members have voted for, which all of them want at once.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

use crdt::id::{AlbumId, BlobHash, PublicKey};
use filters::Raster;
use rand::Rng as _;
use shared_work::{Action, Crew, DeviceReport, DeviceState, Event, PartId, RowsRequest};
use tokio::sync::{Mutex, mpsc, watch};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Duration, MissedTickBehavior, interval};

use super::assigned_part::{AssignedPart, PartReport, PartSender, WantedPart};
use super::wanted_picture::WantedPicture;
use super::{Helper, MadePart};
use crate::run::Handle;
use crate::together::limits::PARTS_AT_ONCE;

/// How often it is checked which devices are connected and which have fallen silent.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// A picture of which rows are wanted.
pub(super) struct PictureOrder {
    pub image: BlobHash,
    pub name: String,
    pub picture: Arc<WantedPicture>,
    /// All rows, cut into parts.
    pub parts: Vec<Range<u32>>,
    /// Whether so few pictures follow that each device gets at most one more.
    pub is_among_last: bool,
    pub part_sender: PartSender,
}

/// Tells the crew what happens and carries out its actions, until the work is dropped.
pub(super) struct Dispatcher {
    node: Handle,
    album: AlbumId,
    recipe: String,
    /// Publishes what each device does, for the progress that the user sees.
    helpers_sender: watch::Sender<Vec<Helper>>,
    crew: Crew,
    /// The key that stands for this machine in the crew.
    own_key: PublicKey,
    /// The other devices that offer help, or did so before, each with a name for people.
    names: BTreeMap<PublicKey, String>,
    /// How many parts a device may have at the same time.
    parts_at_once: usize,
    /// Lets this machine filter one of its parts at a time: one keeps all processors busy.
    own_turn: Arc<Mutex<()>>,
    wanted_parts: BTreeMap<PartId, Arc<WantedPart>>,
    /// Each task has one part made by one device, or checks it. `running` has the same tasks, by device and part.
    tasks: JoinSet<()>,
    running: BTreeMap<(PublicKey, PartId), AbortHandle>,
    /// Pixels that arrived, until the crew says whether they count.
    arrived: BTreeMap<(PublicKey, PartId), Raster>,
    /// The crew's clock starts here.
    began: Instant,
    /// The number of the part that was added last.
    last_part: PartId,
    report_sender: mpsc::UnboundedSender<PartReport>,
    reports: mpsc::UnboundedReceiver<PartReport>,
}

impl Dispatcher {
    pub(super) fn new(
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
            own_turn: Arc::default(),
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

    pub(super) async fn run(mut self, mut orders: mpsc::UnboundedReceiver<PictureOrder>) {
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
                // Tasks report by themselves.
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
        let width = u64::from(picture.result.shape().width);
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
    pub(super) async fn update_devices_and_parts(&mut self) {
        let album = self.album;
        let read_helpers = move |node: &mut crate::run::Node| {
            crate::swarm::keep_helpers(node, album);
            (node.helpers(&album), node.config.share_work)
        };
        let Ok((helpers, shares_work)) = self.node.with(read_helpers).await else { return };
        // This machine always takes part in its own commands, but in a stage's result only if it shares work, or if no other does.
        if !self.crew.is_shared() || shares_work || helpers.is_empty() {
            // A stage has one picture, so there is no next one to decode ahead.
            let parts_at_once = if self.crew.is_shared() { 1 } else { self.parts_at_once };
            self.handle_event(Event::DeviceJoined { device: self.own_key, parts_at_once, is_own: true });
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

    fn handle_report(&mut self, report: PartReport) {
        match report {
            PartReport::Arrived { device, part, pixels }
                if self.crew.must_check(&device, rand::thread_rng().r#gen()) =>
            {
                self.start_check(device, part, pixels)
            }
            PartReport::Arrived { device, part, pixels } | PartReport::Made { device, part, pixels } => {
                self.arrived.insert((device, part), pixels);
                self.handle_event(Event::PartMade { device, part });
            }
            PartReport::Other(event) => {
                if let Event::WrongResult { device } = event {
                    let recipe = self.recipe.clone();
                    self.node.enqueue(move |node| node.note_false_helper(device, &recipe));
                }
                self.handle_event(event);
            }
        }
    }

    /// Tells the crew an event, and carries out the actions that follow from it.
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
                Action::Accept { device, part } => self.deliver_part(device, part),
            }
        }
        // Pixels that the crew did not accept came too late to count.
        self.arrived.clear();
    }

    /// Sends the rows that this device has made to where the picture is put together.
    fn deliver_part(&mut self, device: PublicKey, part: PartId) {
        self.running.remove(&(device, part));
        if let (Some(pixels), Some(wanted)) =
            (self.arrived.remove(&(device, part)), self.wanted_parts.remove(&part))
        {
            let picture_height = wanted.picture.result.shape().height;
            let rows = wanted.rows.clone();
            let picture = wanted.picture.clone();
            let made_part = MadePart { rows, pixels, picture_height, picture, maker: device };
            // Sending fails if nobody waits for the part any more.
            let _ = wanted.sender.send(Ok(made_part));
        }
    }

    /// Has a device make a part.
    fn start_part(&mut self, device: PublicKey, part: PartId) {
        let Some(assigned) = self.assigned_part(device, part) else { return };
        let request = self.request(&assigned.wanted);
        let task = if device != self.own_key {
            self.tasks.spawn(assigned.make_remotely(self.node.clone(), request))
        } else if self.crew.is_shared() {
            self.tasks.spawn(assigned.make_for_stage(self.node.clone(), request))
        } else {
            self.tasks.spawn(assigned.make_here(self.own_turn.clone()))
        };
        self.running.insert((device, part), task);
    }

    /// Has the rows that a device has sent checked, unless the part was withdrawn from it meanwhile.
    fn start_check(&mut self, device: PublicKey, part: PartId, pixels: Raster) {
        let is_withdrawn = !self.running.contains_key(&(device, part));
        let Some(assigned) = self.assigned_part(device, part).filter(|_| !is_withdrawn) else { return };
        self.running.insert((device, part), self.tasks.spawn(assigned.check(pixels)));
        self.handle_event(Event::CheckBegun { device, part });
    }

    /// `None` if nobody wants the part any more.
    fn assigned_part(&self, device: PublicKey, part: PartId) -> Option<AssignedPart> {
        let wanted = self.wanted_parts.get(&part)?.clone();
        Some(AssignedPart { device, part, wanted, report_sender: self.report_sender.clone() })
    }

    fn request(&self, wanted: &WantedPart) -> RowsRequest {
        let pixel_engine = wanted.picture.description().probe.pixel_engine();
        let rows = (wanted.rows.start, wanted.rows.end);
        RowsRequest::new(self.album, wanted.image, self.recipe.clone(), pixel_engine, rows)
    }

    /// Updates what the user is told of each device.
    pub(super) fn publish_helpers(&self) {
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
