//! Keeps the tree of a connection open while its client is active, and brings the files that wait in it into the album.
//!
//! Every long-running process of the home looks for waiting files, so they are added after a crash, in another network, and after
//! their connection has ended. The lock of a tree settles who does it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dav::{Refusal, Tree};
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use super::library::ALBUM_CLOSED;
use crate::entrances::Records;
use crate::node_connection::NodeConnection;
use commands::api::{AddReceived, Code, Failure, ReceivedFates};
use commands::sharing::{DavConnection, Ending, Record};
use node::blobs::blocking;
use node::import::IMAGE_ENDINGS;

const TICK: Duration = Duration::from_secs(1);
/// Files are added when no further one has come for so long, so that a burst is one line of the log; or after [`WAIT_MAX`].
const QUIET: Duration = Duration::from_secs(2);
const WAIT_MAX: Duration = Duration::from_secs(60);
/// If so many still wait after a batch, the next follows at once.
const BACKLOG_MIN: u64 = 200;
/// How long after a failure they are tried again, and how often a closed tree is looked at.
const RETRY: Duration = Duration::from_secs(15);
/// How long after its last request a tree is closed.
const IDLE_MAX: Duration = Duration::from_secs(10 * 60);

pub struct Trees {
    node: NodeConnection,
    records: Arc<Records>,
    /// By the id of their connection.
    open: Mutex<BTreeMap<String, OpenTree>>,
}

struct OpenTree {
    tree: Arc<Tree>,
    last_request: Option<Instant>,
}

/// When the files of one connection are added next.
#[derive(Default)]
struct Schedule {
    waiting: u64,
    /// When the first and the last of them were noticed.
    burst: Option<(Instant, Instant)>,
    failed: Option<Instant>,
    looked: Option<Instant>,
}

impl Schedule {
    fn is_due(&mut self, waiting: u64) -> bool {
        let now = Instant::now();
        let (first, last) = self.burst.unwrap_or((now, now));
        let last = if waiting > self.waiting { now } else { last };
        (self.waiting, self.burst) = (waiting, (waiting > 0).then_some((first, last)));
        waiting > 0
            && (now - last >= QUIET || now - first >= WAIT_MAX)
            && self.failed.is_none_or(|at| now - at >= RETRY)
    }
}

impl Trees {
    pub fn new(node: NodeConnection, records: Arc<Records>) -> Self {
        Trees { node, records, open: Mutex::default() }
    }

    /// `None` for a connection that only reads.
    pub async fn for_request(&self, connection: &DavConnection) -> dav::Result<Option<Arc<Tree>>> {
        match connection.album {
            Some(_) => self.open(&connection.id, Some(Instant::now())).await.map(Some),
            None => Ok(None),
        }
    }

    async fn open(&self, id: &str, request: Option<Instant>) -> dav::Result<Arc<Tree>> {
        let mut open = self.open.lock().await;
        if let Some(it) = open.get_mut(id) {
            it.last_request = it.last_request.max(request);
            return Ok(it.tree.clone());
        }
        let folder = self.records.folder.tree(id);
        let tree = Arc::new(blocking(move || Tree::open(folder, &IMAGE_ENDINGS)).await?);
        open.insert(id.to_owned(), OpenTree { tree: tree.clone(), last_request: request });
        Ok(tree)
    }

    pub async fn run(&self) {
        let mut schedules = BTreeMap::<String, Schedule>::new();
        loop {
            node::run::sleep_to_beat(TICK).await;
            let record = self.records.last_read();
            schedules.retain(|id, _| record.connections.iter().any(|it| it.id == *id));
            for connection in &record.connections {
                Box::pin(self.look_after(connection, schedules.entry(connection.id.clone()).or_default()))
                    .await;
            }
        }
    }

    async fn look_after(&self, connection: &DavConnection, schedule: &mut Schedule) {
        let (id, was_open) = (&connection.id, self.open.lock().await.contains_key(&connection.id));
        if !was_open && !self.needs_opening(connection, schedule).await {
            return;
        }
        let Ok(tree) = self.open(id, None).await else { return };
        if tree.is_lost() && connection.ended.is_none() {
            let id = id.clone();
            let end = move |record: &mut Record| {
                record
                    .connections
                    .iter_mut()
                    .filter(|it| it.id == id)
                    .for_each(|it| it.end(Ending::LedgerLost));
                Ok(())
            };
            let _ = self.records.change(end).await;
        }
        let publish = |tree: Arc<Tree>| blocking(move || tree.publish());
        let waiting = publish(tree.clone()).await;
        if schedule.is_due(waiting) {
            let problem = self.add_batch(connection, tree.clone()).await.err().map(|it| it.why);
            schedule.failed = problem.as_ref().map(|_| Instant::now());
            tree.note(|summary| summary.problem = problem);
            if publish(tree.clone()).await < BACKLOG_MIN && schedule.failed.is_none() {
                schedule.burst = None;
            }
        }
        drop(tree);
        // One that only fails is given up too, since the process that serves its client may need it.
        let has_work = waiting > 0 && schedule.failed.is_none();
        let is_used = |it: &OpenTree| {
            Arc::strong_count(&it.tree) > 1
                || connection.ended.is_none() && it.last_request.is_some_and(|at| at.elapsed() < IDLE_MAX)
        };
        self.open.lock().await.retain(|other, it| other != id || has_work || is_used(it));
    }

    /// Whether a closed tree has other files than it has settled. Forgets an ended connection that has none.
    async fn needs_opening(&self, connection: &DavConnection, schedule: &mut Schedule) -> bool {
        if schedule.looked.is_some_and(|at| at.elapsed() < RETRY) {
            return false;
        }
        // After a crash the summary may be behind.
        let is_first = schedule.looked.replace(Instant::now()).is_none();
        let (id, is_ended) = (connection.id.clone(), connection.ended == Some(Ending::ByUser));
        let folder = self.records.folder.tree(&id);
        let look = move || {
            (
                is_ended && folder.delete_if_empty(),
                folder.file_count() != if is_first { 0 } else { folder.summary().kept },
            )
        };
        let (is_gone, may_have_work) = blocking(look).await;
        if is_gone {
            let forget = move |record: &mut Record| {
                record.connections.retain(|it| it.id != id);
                Ok(())
            };
            let _ = self.records.change(forget).await;
        }
        may_have_work
    }

    async fn add_batch(&self, connection: &DavConnection, tree: Arc<Tree>) -> dav::Result<()> {
        let (batch, tree) = blocking(move || tree.next_batch().map(|batch| (batch, tree))).await?;
        let request = AddReceived {
            album: connection.album.clone(),
            maker: connection.maker.clone(),
            folder: batch.folder().to_owned(),
            files: batch.files.clone(),
            strip_gps: self.node.settings().strip_gps.value,
        };
        let reply = self.node.ask_with_progress(request.into(), &CancellationToken::new(), |_| {}).await;
        let explain = |it: Failure| {
            Refusal::unavailable(if it.code == Code::Denied { ALBUM_CLOSED } else { &it.message })
        };
        let ReceivedFates { fates, problem, have_places } =
            reply.and_then(TryInto::try_into).map_err(explain)?;
        for has_place in have_places {
            tree.note(|summary| {
                summary.without_place = if has_place { 0 } else { summary.without_place + 1 }
            });
        }
        let problem = problem.or_else(|| fates.contains(&None).then(|| "some could not be read".to_owned()));
        blocking(move || tree.settle(batch, fates)).await?;
        problem.map_or(Ok(()), |why| Err(Refusal::unavailable(why)))
    }
}
