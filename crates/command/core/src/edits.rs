//! How commands change an album. An album is a set of facts: images, ratings, chat lines, roles. An edit adds some and
//! removes others.
//!
//! It takes two steps. `write_edit_by` changes the album in memory, and returns the id of the command and a `Durable`: a future
//! that ends when the edit is on disk. The command awaits that with [`wait_until_stored`], outside the node's loop, before it replies.
//!
//! A command that chooses among all images, or may be about thousands, goes by `plan_edit` instead, which leaves the loop free.
//!
//! Either way the caller states the edit's [`Origin`], because a bare `undo` takes back only what a person did.
//!
//! An edit that brings a new file into the album is refused unless the gate has admitted that file (`admission`).

use std::cell::Cell;
use std::ops::ControlFlow;

use messages::ELSEWHERE;
use node::run::{EditTurn, LargeEdit, LastCheck, Wish};

use crate::arrivals::{Admitted, Arrival};
use crate::prelude::*;

/// An edit that is in the album, and on its way to the disk.
pub struct PlannedWrite {
    /// The id of its command, as `/log` shows it and `/undo` takes it.
    pub command: CommandId,
    /// Wait for it with [`wait_until_stored`] before you tell anybody of the edit.
    pub durable: Durable,
}

pub type CommandId = crdt::id::HeaderHash;

/// Writes facts and removes others, as one command of this user; does nothing if there are none.
pub fn write_edit_by(
    node: &mut Node,
    origin: Origin,
    album: AlbumId,
    facts: Vec<Fact>,
    removes: Vec<crdt::FactId>,
) -> Result<Option<PlannedWrite>> {
    write_admitted_by(node, origin, album, crdt::Draft { facts, removes }, &Admitted::default())
}

/// As [`write_edit_by`], for an edit that brings new files.
pub fn write_admitted_by(
    node: &mut Node,
    origin: Origin,
    album: AlbumId,
    draft: crdt::Draft,
    admitted: &Admitted,
) -> Result<Option<PlannedWrite>> {
    if let Some(present) = node.engine.album(&album) {
        admitted.require(album, &Arrival::all_in_facts(present, &draft.facts))?;
    }
    write_draft_by(node, origin, album, draft)
}

fn write_draft_by(
    node: &mut Node,
    origin: Origin,
    album: AlbumId,
    draft: crdt::Draft,
) -> Result<Option<PlannedWrite>> {
    if draft.facts.is_empty() && draft.removes.is_empty() {
        return Ok(None);
    }
    refuse_if_quit(node, album)?;
    let written = node.write_draft(origin, album, &draft).map_err(edit_failure)?;
    Ok(Some(PlannedWrite { command: written.command, durable: node.durable(written.token) }))
}

/// A long command found its album before.
fn refuse_if_quit(node: &Node, album: AlbumId) -> Result<()> {
    match node::albums::has_quit(node, &album) {
        true => Err(Failure::new(
            Code::NotFound,
            "you have quit this album meanwhile",
            "\0/list shows your albums",
        )),
        false => Ok(()),
    }
}

/// An edit that was planned on a snapshot. No other is planned until it is written or dropped.
pub struct PlannedEdit {
    wish: Wish,
    origin: Origin,
    /// The album as the plan saw it.
    seen: Box<Album>,
    author: Option<crdt::Author>,
    turn: EditTurn,
    arrivals: Vec<Arrival>,
    admitted: Admitted,
}

/// Refuses an edit by what the albums hold at the moment at which it is planned.
pub type EditGuard = Box<dyn FnOnce(&Snapshot) -> Result<()> + Send>;

tokio::task_local! {
    static GUARD: Cell<Option<EditGuard>>;
}

/// Runs a command, whose first [`plan_edit`] has to pass `guard` on the snapshot that the plan reads. A check before the command
/// would miss what arrives while it waits for its turn.
pub async fn with_edit_guard<T>(guard: Option<EditGuard>, command: impl Future<Output = T>) -> T {
    GUARD.scope(Cell::new(guard), command).await
}

/// Calls `plan` off the loop. It returns whatever the command needs later, the album, and what to write there.
pub async fn plan_edit<T: Send + 'static>(
    node: &Handle,
    origin: Origin,
    plan: impl FnOnce(&Snapshot) -> Result<(T, AlbumId, Wish)> + Send + 'static,
) -> Result<(T, PlannedEdit)> {
    let turn = node.edit_turns.wait().await;
    let guard = GUARD.try_with(Cell::take).ok().flatten();

    let read = move |node: &Snapshot| {
        guard.map_or(Ok(()), |guard| guard(node))?;
        let (outcome, album, wish) = plan(node)?;
        let (seen, author) =
            (Box::new(album_here(node, album)?.clone()), node.engine.me().map(|me| me.author.clone()));
        let arrivals = match &wish {
            Wish::Draft(draft) => Arrival::all_in_facts(&seen, &draft.facts),
            Wish::Revision(revision) => Arrival::all_in_revision(node, &seen, revision),
        };
        let admitted = Admitted::default();
        Ok((outcome, PlannedEdit { wish, origin, seen, author, turn, arrivals, admitted }))
    };
    node.read_snapshot(read).await?
}

impl PlannedEdit {
    pub fn album(&self) -> AlbumId {
        self.seen.id()
    }

    /// The files that it brings into the album.
    pub(crate) fn arrivals(&self) -> &[Arrival] {
        &self.arrivals
    }

    /// The same edit, which may bring these files.
    pub fn with(self, admitted: Admitted) -> Self {
        PlannedEdit { admitted, ..self }
    }

    /// Writes it as one command, and waits until that is on disk. `None` if the draft is empty.
    pub async fn write(self, node: &Handle) -> Result<Option<CommandId>> {
        self.write_if(node, BTreeSet::new(), Box::new(|_, _| Ok(()))).await
    }

    /// As [`PlannedEdit::write`], for an edit that needs files to stay here, or whose plan may have ceased to hold.
    pub async fn write_if(
        self,
        node: &Handle,
        files: BTreeSet<BlobHash>,
        check: LastCheck,
    ) -> Result<Option<CommandId>> {
        if self.wish.size() == 0 && matches!(self.wish, Wish::Draft(_)) {
            return Ok(None);
        }
        let id = self.album();
        self.admitted.require(id, &self.arrivals)?;

        let check: LastCheck =
            Box::new(move |node, files| refuse_if_quit(node, id).and_then(|()| check(node, files)));
        let write_if_small = move |node: &mut Node| {
            if !self.fits_one_turn(album_here(node, id)?) {
                return Ok(ControlFlow::Continue((self, files, check)));
            }
            check(node, &files)?;
            drop(self.seen);
            Ok::<_, Failure>(ControlFlow::Break(match self.wish {
                Wish::Draft(draft) => write_draft_by(node, self.origin, id, draft)?,
                Wish::Revision(revision) => Some(write_revision_by(node, self.origin, id, &revision)?),
            }))
        };
        let (PlannedEdit { wish, origin, seen, author, turn, .. }, files, check) =
            match node.with(write_if_small).await?? {
                ControlFlow::Break(edit) => return stored_command(edit).await,
                ControlFlow::Continue(large) => large,
            };
        let sign = move || Ok(LargeEdit::sign(&seen, author.ok_or(EditError::NoUser)?, wish)?);
        let signed = blocking(sign).await.map_err(edit_failure)?.with_origin(origin, node);
        let command = signed.write(node, turn, files, check).await?;
        // The edit is stored, so a node that ends just now is no failure. `log` makes a missing summary itself.
        let _ = crate::changes::summaries::summarise(node, id, command).await;
        Ok(Some(command))
    }

    /// A purge covers the entries that it has seen, and what is brought back outlives the purges that it has seen. So these must
    /// not build on ops that came after their plan, and are then signed on the snapshot, however small they are.
    fn fits_one_turn(&self, album_now: &Album) -> bool {
        let goes_by_its_past = || match &self.wish {
            Wish::Draft(_) => self.wish.is_purge(),
            Wish::Revision(revision) => !revision.again.is_empty(),
        };
        self.wish.size() <= self.wish.size_per_turn()
            && (album_now.op_count() == self.seen.op_count() || !goes_by_its_past())
    }
}

/// Takes a command back, or brings images back from the trash, as one command of this user.
fn write_revision_by(
    node: &mut Node,
    origin: Origin,
    album: AlbumId,
    revision: &crdt::Revision,
) -> Result<PlannedWrite> {
    let written = node.write_revision(origin, album, revision).map_err(edit_failure)?;
    Ok(PlannedWrite { command: written.command, durable: node.durable(written.token) })
}

/// As [`write_edit_by`], for callers who do not need the id.
pub fn edit_by(
    node: &mut Node,
    origin: Origin,
    album: AlbumId,
    facts: Vec<Fact>,
    removes: Vec<crdt::FactId>,
) -> Result<Option<Durable>> {
    Ok(write_edit_by(node, origin, album, facts, removes)?.map(|edit| edit.durable))
}

/// Waits until an edit is on disk, if there was one, and returns the id of its command.
pub async fn stored_command(edit: impl Into<Option<PlannedWrite>>) -> Result<Option<CommandId>> {
    let Some(PlannedWrite { command, durable }) = edit.into() else { return Ok(None) };
    wait_until_stored(durable).await?;
    Ok(Some(command))
}

/// Waits until an edit is on disk, if there was one.
pub async fn wait_until_stored(durable: impl Into<Option<Durable>>) -> Result<()> {
    let Some(durable) = durable.into() else { return Ok(()) };
    durable.await.unwrap_or_else(|_| Err(Failure::shutting_down("start it again")))
}

/// Finds an album that was here when the command began. It can be missing only for a moment: if a change could not be
/// stored, the engine drops the album and reads it from disk again.
pub fn album_here(node: &Snapshot, id: AlbumId) -> Result<&Album> {
    node.engine.album(&id).ok_or_else(|| edit_failure(EditError::NoAlbum))
}

/// Explains to the user why an edit was refused.
pub fn edit_failure(error: EditError) -> Failure {
    use crdt::AuthorError;
    let message = error.to_string();
    match error {
        EditError::NoUser => Failure::new(
            Code::Auth,
            "nobody is logged in",
            "\0/register NAME for a new account, \0/login NAME for yours",
        ),
        EditError::NoAlbum => Failure::new(
            Code::Unreachable,
            "the album is not downloaded yet",
            "it comes as soon as another member is online; see \0/peers",
        ),
        EditError::Author(AuthorError::Role { need, have }) => rights::missing_role_failure(need, have),
        EditError::Author(AuthorError::Stranger) => Failure::new(
            Code::Denied,
            "you are not a member of this album",
            format!("ask its owner to let you in with {ELSEWHERE}\0/addUser"),
        )
        .because(Reason::NotAMember),
        EditError::Author(AuthorError::Revoked) => Failure::new(
            Code::Denied,
            "this device was revoked on another of yours: nobody accepts what it adds",
            "use another of your devices; \0/export saves the images that are here",
        ),
        EditError::Author(_) => Failure::new(Code::Internal, message, "please report this"),
    }
}
