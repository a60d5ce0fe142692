//! How commands and tasks reach the node: they send closures, which the node's loop calls with the [`Node`].

use std::sync::Arc;

use decoder::Decoder;
use decoder::explain::ExplainedError as _;
use engine::Event;
use messages::{Failure, Notice};
use store::{Blobs, Write};
use tokio::sync::{broadcast, mpsc, oneshot};

use super::Node;
use crate::common::{AnyResult, blocking};
use crate::feature::Features;
use crate::health::traffic_counters::BlobTraffic;
use crate::run::activity::RunningCommands;

/// What the loop calls with the node.
type Closure = Box<dyn FnOnce(&mut Node) + Send>;

/// Inputs of the loop, besides network events.
pub enum Input {
    /// Something that a request or a transfer reports to the engine.
    Event(Event),
    /// What a command or a background task wants to read or change in the node.
    Closure(Closure),
    Stop,
}

/// Gives commands and tasks access to the node. Cheap to clone.
#[derive(Clone)]
pub struct Handle {
    pub(super) inputs: mpsc::UnboundedSender<Input>,
    pub(super) notices: broadcast::Sender<Notice>,
    /// The store of images' bytes.
    pub blobs: Blobs,
    pub parts: crate::storage::blobs::OpenParts,
    pub decoder: Decoder,
    pub periods: crate::Periods,
    pub strip_gps: crate::strip_gps::StripGps,
    /// Counts the bytes of images that were sent and received.
    pub blob_traffic: BlobTraffic,
    pub running_commands: RunningCommands,
    pub features: Features,
    pub(crate) merged_timeline: Arc<crate::photos::scope::KeptTimeline>,
    pub(crate) stars_left_behind: Arc<crate::photos::stars::KeptStars>,
    pub(crate) command_order: Arc<super::order::CommandOrder>,
    pub(crate) job_records: crate::health::jobs::JobRecords,
    pub(crate) watched_folders: std::sync::Arc<parking_lot::Mutex<crate::health::jobs::WatchedFolders>>,
    pub further: crate::custody::further::FurtherState,
    pub(crate) offline: crate::access::offline::OfflineSwitch,
    pub(crate) loading: crate::common::Loading,
    pub(crate) successions: crate::succession::Successions,
    pub edit_turns: Arc<super::EditTurns>,
    /// The change that the commands belong to which are written through this handle.
    pub(super) change: Option<super::ChangeId>,
    /// How this node serves its control socket, for [`Handle::start_another`].
    pub(crate) serve: Option<crate::startup::Serve>,
}

impl Handle {
    /// Calls a closure on the loop, with exclusive access to the node, and returns its result.
    /// Fails: `unreachable` if the node is ending.
    pub async fn with<T: Send + 'static>(
        &self,
        closure: impl FnOnce(&mut Node) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let result = self.call_on_loop(Box::new(move |node| AnyResult::new(closure(node)))).await?;
        Ok(result.into_inner())
    }

    /// This is a function of its own because `with` is compiled anew for each closure.
    async fn call_on_loop(
        &self,
        closure: Box<dyn FnOnce(&mut Node) -> AnyResult + Send>,
    ) -> Result<AnyResult, Failure> {
        let (sender, result) = oneshot::channel();
        let change = self.change;
        self.enqueue(move |node| {
            node.current_change = change;
            drop(sender.send(closure(node)));
            node.current_change = None;
        });

        // A loop that has ended drops the closure, and that closes the channel.
        result.await.map_err(|_| Failure::shutting_down("start it again"))
    }

    /// Stores a write, and returns once it is on the disk.
    pub async fn commit(&self, write: Write) -> Result<(), Failure> {
        let db = self.with(|node| node.db().clone()).await?;
        blocking(move || db.commit_wait(vec![write])).await.map_err(|error| error.failure())
    }

    /// Completes when the node's loop has ended.
    pub async fn ended(&self) {
        self.inputs.closed().await;
    }

    /// All notices from now on.
    pub fn notices(&self) -> broadcast::Receiver<Notice> {
        self.notices.subscribe()
    }

    /// Whether a prompt or `watch` shows notices to a person now.
    pub fn has_watchers(&self) -> bool {
        self.notices.receiver_count() > 0
    }

    pub(crate) fn notify(&self, notice: Notice) {
        super::rest::wake();

        // It can fail only if nobody watches.
        let _ = self.notices.send(notice);
    }

    /// Has the loop call a closure, without waiting for it.
    pub fn enqueue(&self, closure: impl FnOnce(&mut Node) + Send + 'static) {
        self.send(Input::Closure(Box::new(closure)));
    }

    /// Passes an input to the loop without waiting.
    pub fn send(&self, input: Input) {
        // It can fail only if the node has ended, and then the input does not matter.
        let _ = self.inputs.send(input);
    }
}
