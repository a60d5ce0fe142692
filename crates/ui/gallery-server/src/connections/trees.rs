//! Keeps the tree of a connection open while its client is active, and brings the files that wait in it into the album.
//!
//! Every long-running process of the home looks for waiting files, so they are added after a crash, in another network, and after
//! their connection has ended. The lock of a tree settles who does it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dav::{Closing, Refusal, Tree};
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use super::kept;
use super::library::ALBUM_CLOSED;
use super::schedule::{Due, Schedule};
use super::sides;
use crate::entrances::Records;
use crate::node_connection::NodeConnection;
use album_import::IMAGE_ENDINGS;
use cli::api::{AddReceived, Code, Failure, ReceivedFates};
use cli::sharing::{DavConnection, Ending, Record};
use node::storage::blobs::blocking;

const TICK: Duration = Duration::from_secs(1);
/// How often a closed tree is looked at.
const LOOK_PAUSE: Duration = Duration::from_secs(15);
/// How long after its last request a tree is closed.
const IDLE_MAX: Duration = Duration::from_secs(10 * 60);

/// How often kept files are compared with the album although the tree has not changed. The album may get them another way.
const REVIEW_PAUSE: Duration = Duration::from_secs(60 * 60);

pub(crate) struct Trees {
    node: NodeConnection,
    records: Arc<Records>,
    /// By the id of their connection.
    open: Mutex<BTreeMap<String, OpenTree>>,
    /// The trees that this process has closed. It is locked only while `open` is.
    closed: Mutex<BTreeMap<String, Closing>>,
}

struct OpenTree {
    tree: Arc<Tree>,
    last_request: Option<Instant>,
}

/// What is remembered of one connection between two looks.
#[derive(Default)]
struct Watch {
    schedule: Schedule,
    /// When its closed tree was last looked at.
    looked: Option<Instant>,
    /// When its kept files were last compared with the album, and the tree's serial if that succeeded.
    reviewed: Option<(Instant, Option<u64>)>,
}

impl Watch {
    fn is_review_old(&self) -> bool {
        self.reviewed.is_none_or(|(at, _)| at.elapsed() >= REVIEW_PAUSE)
    }
}

impl Trees {
    pub(crate) fn new(node: NodeConnection, records: Arc<Records>) -> Self {
        Trees { node, records, open: Mutex::default(), closed: Mutex::default() }
    }

    /// `None` for a connection that only reads.
    pub(crate) async fn for_request(&self, connection: &DavConnection) -> dav::Result<Option<Arc<Tree>>> {
        match connection.album {
            Some(_) => {
                let was_open = self.open.lock().await.contains_key(&connection.id);
                let tree = self.open(&connection.id, Some(Instant::now())).await?;
                if !was_open {
                    self.note_sides(connection, &tree).await;
                }
                Ok(Some(tree))
            }
            None => Ok(None),
        }
    }

    /// If it fails, the files are listed without sides until the next batch.
    async fn note_sides(&self, connection: &DavConnection, tree: &Arc<Tree>) {
        let _ = sides::note_missing(&self.node, connection.album, tree).await;
    }

    async fn open(&self, id: &str, request: Option<Instant>) -> dav::Result<Arc<Tree>> {
        let mut open = self.open.lock().await;
        if let Some(it) = open.get_mut(id) {
            it.last_request = it.last_request.max(request);
            return Ok(it.tree.clone());
        }
        let folder = dav::TreeFolder(self.records.folder.connection(id));
        let mut tree = blocking(move || Tree::open(folder, &IMAGE_ENDINGS)).await?;
        if let Some(closing) = self.closed.lock().await.remove(id) {
            tree.resume(closing);
        }

        let tree = Arc::new(tree);
        open.insert(id.to_owned(), OpenTree { tree: tree.clone(), last_request: request });
        if request.is_some() {
            node::run::rest::wake();
        }
        Ok(tree)
    }

    pub(crate) async fn run(&self) {
        let mut watches = BTreeMap::<String, Watch>::new();
        loop {
            let are_all_closed = self.open.lock().await.is_empty();
            let has_failure = watches.values().any(|watch| watch.schedule.has_failed());
            node::run::rest::sleep_or_rest_if(are_all_closed && !has_failure, TICK).await;

            let record = self.records.last_read();
            watches.retain(|id, _| record.connections.iter().any(|it| it.id == *id));
            for connection in &record.connections {
                Box::pin(self.look_after(connection, watches.entry(connection.id.clone()).or_default()))
                    .await;
            }
        }
    }

    async fn look_after(&self, connection: &DavConnection, watch: &mut Watch) {
        let (id, was_open) = (&connection.id, self.open.lock().await.contains_key(&connection.id));
        if !was_open && !self.needs_opening(connection, watch).await {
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
        if waiting == 0 {
            self.review_kept(connection, &tree, watch).await;
        }
        if let Some(due) = watch.schedule.due(waiting, Instant::now()) {
            let problem = self.add_batch(connection, tree.clone(), due).await.err().map(|it| it.why);
            self.note_sides(connection, &tree).await;
            let has_failed = problem.is_some();
            tree.note(|summary| summary.problem = problem);
            self.review_kept(connection, &tree, watch).await;
            let still_waiting = publish(tree.clone()).await;
            watch.schedule.note_batch(due, has_failed, still_waiting, Instant::now());
        }
        drop(tree);
        // One that only fails is given up too, since the process that serves its client may need it.
        let has_work = waiting > 0 && !watch.schedule.has_failed();
        let is_used = |it: &OpenTree| {
            Arc::strong_count(&it.tree) > 1
                || connection.ended.is_none() && it.last_request.is_some_and(|at| at.elapsed() < IDLE_MAX)
        };
        let mut open = self.open.lock().await;
        if !has_work
            && !open.get(id).is_some_and(is_used)
            && let Some(unused) = open.remove(id)
            && connection.ended.is_none()
        {
            self.closed.lock().await.insert(id.clone(), unused.tree.closing());
        }
    }

    /// Drops the kept files that the album has or had, and notes those that were deleted.
    async fn review_kept(&self, connection: &DavConnection, tree: &Arc<Tree>, watch: &mut Watch) {
        let folder = dav::TreeFolder(self.records.folder.connection(&connection.id));
        let own_tree = tree.clone();
        let look = move || {
            if folder.file_count() < folder.summary().kept {
                // On a full disk this is tried again at the next look.
                let _ = own_tree.settle_deleted();
            }
            own_tree.serial()
        };
        let serial = blocking(look).await;

        let is_due = match watch.reviewed {
            Some((_, Some(reviewed))) => reviewed != serial || watch.is_review_old(),
            Some((failed_at, None)) => failed_at.elapsed() >= LOOK_PAUSE,
            None => true,
        };
        if is_due {
            let is_done = kept::review(&self.node, connection, tree).await;
            watch.reviewed = Some((Instant::now(), is_done.then_some(serial)));
        }

        let tree = tree.clone();
        blocking(move || tree.publish()).await;
    }

    /// Whether a closed tree has other files than it has settled. Forgets an ended connection that has none.
    async fn needs_opening(&self, connection: &DavConnection, watch: &mut Watch) -> bool {
        if watch.looked.is_some_and(|at| at.elapsed() < LOOK_PAUSE) {
            return false;
        }
        // After a crash the summary may be behind.
        let is_first = watch.looked.replace(Instant::now()).is_none();
        let counts_kept = is_first || watch.is_review_old();
        let (id, is_ended) = (connection.id.clone(), connection.ended == Some(Ending::ByUser));
        let folder = dav::TreeFolder(self.records.folder.connection(&id));
        let look = move || {
            (
                is_ended && folder.delete_if_empty(),
                folder.file_count() != if counts_kept { 0 } else { folder.summary().kept },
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

    async fn add_batch(&self, connection: &DavConnection, tree: Arc<Tree>, due: Due) -> dav::Result<()> {
        let next_batch = match due {
            Due::All => Tree::next_batch,
            Due::Early => Tree::next_early_batch,
        };
        // A purge may have deleted a file that waits.
        let stage = move || tree.settle_deleted().and_then(|()| next_batch(&tree)).map(|batch| (batch, tree));
        let (batch, tree) = blocking(stage).await?;
        if batch.files.is_empty() {
            return Ok(());
        }
        let album = connection.album.ok_or_else(|| Refusal::unavailable(ALBUM_CLOSED))?;
        let request = AddReceived {
            album,
            maker: connection.maker,
            folder: batch.folder().to_owned(),
            files: batch.files.clone(),
            label: connection.label.clone(),
            former_albums: connection.former_albums.clone(),
            agreement: connection.agreement.clone(),
            kind: connection.kind,
        };
        let reply = self.node.ask_with_progress(request, &CancellationToken::new(), |_| {}).await;
        let explain = |it: Failure| {
            Refusal::unavailable(if it.code == Code::Denied { ALBUM_CLOSED } else { &it.message })
        };
        let ReceivedFates { fates, problem, have_places } = reply.map_err(explain)?;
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
