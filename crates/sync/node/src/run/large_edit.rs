//! Writes a command about thousands of images without holding up the loop, and yet whole or not at all:
//!
//! 1. Another thread signs its ops on a snapshot of the album.
//! 2. They are stored in one transaction.
//! 3. The album receives them a few at a time. If the node ends meanwhile, its next start reads all of them.
//!
//! The ops of a command must follow each other in their actor's chain, but this device may chat and add photos meanwhile. So the
//! command is written with an incarnation of its own. To everybody it is then an edit that was made apart from these.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::fact::Fact;
use crdt::id::{AlbumId, BlobHash, HeaderHash, Incarnation};
use crdt::op::Op;
use crdt::{Album, Author, AuthorError, Draft, Revision};
use messages::{Code, Failure, News};
use parking_lot::Mutex;
use store::Write;
use tokio::sync::OwnedMutexGuard;

use super::storage::{adds_nothing, arrival_time_writes, write_of};
use super::{Handle, Node, Origin, releasing_memory};

/// Most facts that come or go in one turn of the loop.
pub const FACTS_PER_TURN: usize = 2048;
/// The same for purges, each of which takes entries and their notes along.
const PURGES_PER_TURN: usize = FACTS_PER_TURN / 8;

/// What a command wants to write.
pub enum Wish {
    Draft(Draft),
    Revision(Revision),
}

impl Wish {
    pub fn draft(facts: Vec<Fact>, removes: Vec<crdt::FactId>) -> Self {
        Wish::Draft(Draft { facts, removes })
    }

    /// How many facts it adds and removes.
    pub fn size(&self) -> usize {
        match self {
            Wish::Draft(draft) => draft.facts.len() + draft.removes.len(),
            Wish::Revision(revision) => revision.again.len() + revision.removes.len(),
        }
    }

    pub fn is_purge(&self) -> bool {
        matches!(self, Wish::Draft(draft) if draft.facts.iter().any(|it| matches!(it, Fact::Purge { .. })))
    }

    /// How much of it is for one turn of the loop.
    pub fn size_per_turn(&self) -> usize {
        if self.is_purge() { PURGES_PER_TURN } else { FACTS_PER_TURN }
    }
}

/// Has the edits that are planned on snapshots follow each other, so that each sees the one before.
#[derive(Default)]
pub struct EditTurns {
    turn: Arc<tokio::sync::Mutex<()>>,
    /// During steps 2 and 3: the album, and the files that it is about to name.
    under_way: Mutex<Option<(AlbumId, BTreeSet<BlobHash>)>>,
}

/// The next edit waits until this is dropped.
pub type EditTurn = OwnedMutexGuard<()>;

impl EditTurns {
    pub async fn wait(&self) -> EditTurn {
        self.turn.clone().lock_owned().await
    }

    /// Whether the disk may have ops of an album that it has not received yet.
    pub(crate) fn is_writing(&self, album: AlbumId) -> bool {
        self.under_way.lock().as_ref().is_some_and(|(id, _)| *id == album)
    }

    /// Whether these ops need a file, so that it must not be deleted.
    pub(crate) fn needs(&self, file: &BlobHash) -> bool {
        self.under_way.lock().as_ref().is_some_and(|(_, files)| files.contains(file))
    }
}

/// Runs on the loop in the turn in which an edit is handed to the disk, and may refuse it. It gets the files that the edit needs.
pub type LastCheck = Box<dyn FnOnce(&Node, &BTreeSet<BlobHash>) -> Result<(), Failure> + Send>;

/// A command whose ops are signed.
pub struct LargeEdit {
    album: AlbumId,
    command: HeaderHash,
    /// The last op of the snapshot. If the album has that, it has all on which the command builds.
    base: Option<HeaderHash>,
    writes: Vec<Write>,
    /// Whether it may use the reserve of a full disk.
    is_urgent: bool,
    parts: Vec<Part>,
}

/// The ops for one turn. As texts they take less memory.
#[derive(Default)]
struct Part {
    texts: Vec<Box<str>>,
    size: usize,
}

impl LargeEdit {
    /// Step 1. Blocks.
    pub fn sign(snapshot: &Album, author: Author, wish: Wish) -> Result<Self, AuthorError> {
        let (album, author) =
            (snapshot.id(), Author { incarnation: Incarnation(crate::random_bytes()), ..author });
        let (mut command, mut writes, mut is_urgent) = (None, Vec::new(), true);
        let (mut parts, mut part, size_per_turn) = (Vec::new(), Part::default(), wish.size_per_turn());
        let mut keep = |op: Arc<Op>| {
            let size = op.facts.len() + op.header.removes.iter().map(|run| run.count as usize).sum::<usize>();
            // Empty ops that join what others wrote may come first.
            command = command.or((size > 0 || op.header.batch.is_some()).then_some(op.hash));
            is_urgent &= adds_nothing(&op);
            if part.size > 0 && part.size + size > size_per_turn {
                parts.push(std::mem::take(&mut part));
            }
            part.size += size;
            part.texts.push(op.bytes().into());
            writes.push(write_of(album, &op));
            writes.extend(arrival_time_writes(album, &[op]));
        };
        releasing_memory(|| match wish {
            Wish::Draft(draft) => snapshot.sign(&author, draft, &mut keep),
            Wish::Revision(revision) => snapshot.sign_revision(&author, &revision, &mut keep),
        })?;
        parts.push(part);
        let command = command.expect("an empty draft is not written");
        Ok(LargeEdit { album, command, base: snapshot.hashes().last(), writes, is_urgent, parts })
    }

    /// Stores the command's origin together with its ops.
    pub fn with_origin(mut self, origin: Origin, handle: &Handle) -> Self {
        self.writes.extend(origin.marks(handle, handle.change, self.album, self.command));
        self
    }

    /// Steps 2 and 3. They go on if the caller stops waiting. Returns the id of the command.
    pub async fn write(
        self,
        handle: &Handle,
        turn: EditTurn,
        files: BTreeSet<BlobHash>,
        check: LastCheck,
    ) -> Result<HeaderHash, Failure> {
        let (handle, album, command) = (handle.clone(), self.album, self.command);
        let task = platform::tasks::spawn(async move {
            let result = self.store_and_receive(&handle, files, check).await;
            // Behind all parts, or never if the node ends.
            handle.enqueue(move |node| {
                node.handle.edit_turns.under_way.lock().take();
                node.checkpoint_if_due(album);
                drop(turn);
            });
            result
        });
        task.await.unwrap_or_else(|_| Err(shutting_down())).map(|()| command)
    }

    async fn store_and_receive(
        self,
        handle: &Handle,
        files: BTreeSet<BlobHash>,
        check: LastCheck,
    ) -> Result<(), Failure> {
        let LargeEdit { album, base, writes, is_urgent, parts, .. } = self;
        let store = move |node: &mut Node| {
            check(node, &files)?;
            if !node.engine.album(&album).zip(base).is_some_and(|(album, base)| album.knows(&base)) {
                let message = "an earlier change of this album could not be stored; nothing was changed";
                return Err(Failure::new(Code::Busy, message, "type the command again"));
            }
            *node.handle.edit_turns.under_way.lock() = Some((album, files));
            let (token, handle) = (node.engine.begin_write(album), node.handle.clone());
            let durable = node.durable(token);
            let done = move |result| handle.enqueue(move |node| node.on_persisted(token, album, result));
            node.db.commit_large(writes, is_urgent, Box::new(done));
            Ok(durable)
        };
        handle.with(store).await??.await.map_err(|_| shutting_down())??;
        let count = parts.iter().skip(1).map(|part| part.size as u64).sum();
        for Part { texts, .. } in parts {
            // Meanwhile the loop gets to what peers have sent.
            let decode =
                move || texts.iter().filter_map(|text| Op::decode(text).ok()).map(Arc::new).collect();
            let ops = crate::common::blocking(decode).await;
            handle
                .with(move |node| {
                    let now = node.now();
                    node.engine.take_stored(now, album, ops)
                })
                .await?;
        }
        let tell_of_later_parts = move |node: &mut Node| {
            if let Some((album, me)) = node.engine.album(&album).zip(node.user()).filter(|_| count > 0) {
                crate::news::report(
                    node,
                    Some(album.name().to_owned()),
                    News::MoreChanges { count, by: node.name_of(&me) },
                );
            }
        };
        handle.with(tell_of_later_parts).await
    }
}

fn shutting_down() -> Failure {
    Failure::shutting_down("start it again")
}
