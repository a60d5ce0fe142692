//! What becomes of an album as a whole: it is renamed, deleted by its owner, or quit (docs/internals/protocol.md §23).
//!
//! This file tells the user of new names and of deletions, and has the task that finishes what was begun. `quitting` is the side
//! of the member who quits, with `emptying` for the files; `quit_lines` is that of the others.
//! `entering` stores which albums the user has entered. `own` and `telling` enter those of the user's other computers, and
//! `inventory` lists all that this computer keeps.

mod clearing;
mod emptying;
pub(crate) mod entering;
mod inventory;
pub mod own;
mod quit_lines;
pub(crate) mod quitting;
pub(crate) mod telling;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use crate::space::{IfUnreadable, Space};
use crdt::id::{AlbumId, BlobHash};
use crdt::shared::SharedSet;
use crdt::{Album, Change};
use messages::News;
use tokio::sync::{Mutex, Notify};

use crate::common::Step;
use crate::news;
use crate::run::{Handle, Node, Snapshot};

pub use crate::common::{has_quit, quitters};
pub use clearing::clear_store;
pub use emptying::{SetAside, plan_quit};
pub use engine::QUIT_LINE;
pub use inventory::{Gap, Inventory};
pub use quit_lines::confirms_quit;
pub(crate) use quitting::files_only_of;
pub use quitting::was_ever_quit;
pub use quitting::{Quit, is_hidden, quit, quit_with_progress, unheard_quits};
pub(crate) use quitting::{has_given_up_files, has_stored_quit};
pub(crate) use quitting::{is_any_quit_unfinished, note_listing, note_removal, on_entering};

/// The labs that were proposed on a stage. Only earlier releases have written it, and nothing reads it.
pub(crate) const STAGE_LABS: Space<Vec<u8>, Vec<u8>> =
    Space::plain("stage-labs", IfUnreadable::Remade).per_album();
/// The database's space that has, for each name that an album has had before, the album's id.
pub(crate) const FORMER_NAMES: Space<String, AlbumId> = Space::plain("former-names", IfUnreadable::Absent);
/// Time between two turns of the task while it waits for something.
const TURN: Duration = Duration::from_millis(250);
/// Time after a failure until the next try.
const RETRY_WAIT: Duration = Duration::from_secs(5);

/// The node's state of all this.
#[derive(Default, Clone)]
pub(crate) struct AlbumStates {
    /// Each album's name, and whether it is deleted, as the user knows them.
    told: BTreeMap<AlbumId, (String, bool)>,
    pub(crate) quits: BTreeMap<AlbumId, Step>,
    /// Albums that were quit, whose originals have been deleted since the start.
    emptied: BTreeSet<AlbumId>,
    /// The files that quitting has deleted since the start. An import that was running may have counted on one.
    pub(crate) deleted_files: SharedSet<BlobHash>,
    /// Albums whose quit lines may have reached a member while the central server listed them.
    offered: BTreeSet<AlbumId>,
    /// Albums that may have quit lines to confirm, each with the node's time at which the newest one came.
    unconfirmed: BTreeMap<AlbumId, u64>,
    /// What the user's other computers and vaults say about albums that are not here.
    notes: own::Notes,
    /// Held while a quit is carried on.
    turn: Arc<Mutex<()>>,
    wake: Arc<Notify>,
}

/// Reads what earlier runs have stored. It comes after the albums.
pub(crate) fn load(node: &mut Node) -> Result<(), store::ReadError> {
    note_loaded(node);
    own::load(node)?;
    crate::stacks::boxes::kept::load(node)?;
    quitting::load(node)
}

/// Takes the albums that were just read from the disk as the user knows them.
pub(crate) fn note_loaded(node: &mut Node) {
    for album in node.readable.engine.albums().filter(|album| album.has_genesis()) {
        node.readable
            .album_states
            .told
            .entry(album.id())
            .or_insert_with(|| (album.name().to_owned(), album.is_deleted()));
        node.readable.album_states.unconfirmed.entry(album.id()).or_insert(0);
    }
}

/// The album on this machine that had this name first.
pub(crate) fn formerly_named(node: &Snapshot, name: &str) -> Option<AlbumId> {
    let id = FORMER_NAMES.get(node.db(), &name.to_owned())?;
    let id = node.followed(id);
    node.entered_albums.contains(&id).then_some(id)
}

/// The name of the owner, if they have deleted the album.
pub fn deleted_by(node: &Snapshot, album: &Album) -> Option<String> {
    album.owner().filter(|_| album.is_deleted()).map(|owner| node.name_of(&owner))
}

/// Called with the durable changes of an album.
pub(crate) fn on_changes(node: &mut Node, id: AlbumId, changes: &[Change], by_me: bool) {
    if !by_me {
        quit_lines::on_changes(node, id, changes);
    }
    let has_new_role =
        |me: &_| changes.iter().any(|it| matches!(it, Change::Role { user, .. } if user == me));
    if let Some(me) = node.user().filter(|me| !node.album_states.told.contains_key(&id) || has_new_role(me)) {
        let now = node.now();
        crate::account::called::OwnName::read(me, node.db(), &node.engine).tell(&mut node.engine, now, id);
    }
    let Some(album) = node.engine.album(&id) else { return };
    let Some(owner) = album.owner() else { return };
    let (name, is_deleted) = (album.name().to_owned(), album.is_deleted());
    let told = node.album_states.told.insert(id, (name.clone(), is_deleted));
    if told.is_none() {
        own::forget(node, id);
        telling::tell_changes(node);
    }
    let (former_name, was_deleted) = told.unwrap_or_else(|| (name.clone(), false));
    if former_name != name {
        // Otherwise the owner of any album could take over the former name of another, and leave no trace in the list.
        if formerly_named(node, &former_name).is_none() {
            node.queue(FORMER_NAMES.put(&former_name, &id));
        }
        // The central server has the name in the album's member list.
        node.central.request_update();
        let news = News::AlbumRenamed { was: former_name, by: node.name_of(&owner) };
        news::report(node, Some(name.clone()), news);
    }
    if is_deleted != was_deleted {
        let by = node.name_of(&owner);
        let news = if is_deleted { News::AlbumDeleted { by } } else { News::AlbumRestored { by } };
        news::report(node, Some(name), news);
    }
}

/// Carries quits on and confirms those of others, for as long as the node runs.
pub(crate) async fn run(handle: Handle) {
    let Ok(wake) = handle.with(|node| node.album_states.wake.clone()).await else { return };
    loop {
        let turn = |node: &mut Node| (quit_lines::confirm_due(node), quitting::unfinished(node));
        let Ok((has_unconfirmed, unfinished)) = handle.with(turn).await else { return };
        for album in &unfinished {
            if let Err(failure) = quitting::carry_on(&handle, *album).await {
                tracing::info!(album = album.hex(), "quitting goes on later: {}", failure.message);
                tokio::time::sleep(RETRY_WAIT).await;
            }
        }
        match has_unconfirmed || !unfinished.is_empty() {
            true => tokio::time::sleep(TURN).await,
            false => wake.notified().await,
        }
    }
}
