//! Which of an album and its successors this home uses. `crdt::succession` decides that, and the engine hides the others on its
//! *shelves*. This file stores the shelves and answers questions about them; `steps` acts on the decisions.
//!
//! The task that calls `steps` is in the crate `commands`, because links, phones and folders have to move along.

mod newcomers;
mod recovered;
mod steps;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::space::{IfUnreadable, Space};
use crdt::Album;
use crdt::id::AlbumId;
use engine::Shelf;
use tokio::sync::{Mutex, Notify};

use crate::common::has_quit;
use crate::run::{Node, Snapshot};

pub use recovered::sort_recovered;
pub use steps::{
    begin_successor, choose, fetch, is_still_chosen, quit_archives, switch_albums, take_steps, takes_part,
    write,
};

/// The database's space for the shelves, by album.
pub(crate) const SHELVES: Space<AlbumId, Shelf> = Space::json("shelves", IfUnreadable::Absent);

/// The pairs of an archive and the album that is followed, for which this run has moved what was attached.
pub type Moved = BTreeSet<(AlbumId, AlbumId)>;

/// What the task and the commands about succession share.
#[derive(Default, Clone)]
pub struct Successions {
    turn: Arc<Mutex<Moved>>,
    wake: Arc<Notify>,
}

impl Successions {
    /// Waits until nobody else works on a succession.
    pub async fn turn(&self) -> tokio::sync::MutexGuard<'_, Moved> {
        self.turn.lock().await
    }

    /// Completes when there may be something to do.
    pub async fn changed(&self) {
        self.wake.notified().await;
    }

    pub(crate) fn wake(&self) {
        self.wake.notify_one();
    }
}

impl crate::run::Handle {
    pub fn successions(&self) -> &Successions {
        &self.successions
    }
}

/// Reads the shelves. It comes before the albums, or a hidden one would begin to fetch files.
pub(crate) fn load(node: &mut Node) -> Result<(), store::ReadError> {
    let now = node.now();
    for (id, shelf) in SHELVES.try_scan(node.db(), &())? {
        node.engine.shelve(now, id, Some(shelf));
    }

    // The shelves and the current album are stored one after the other, so after a crash that may be an archive.
    node.current_album = node.current_album.map(|album| node.followed(album));
    Ok(())
}

/// Changes shelves, and stores that in one write.
fn shelve(node: &mut Node, changes: &[(AlbumId, Option<Shelf>)]) {
    let now = node.now();
    let mut writes = Vec::new();

    for (album, shelf) in changes {
        node.engine.shelve(now, *album, *shelf);
        writes.push(shelf_write(*album, *shelf));
    }
    node.write_later("note which album is followed", writes);
}

/// The write that stores an album's shelf.
pub(crate) fn shelf_write(album: AlbumId, shelf: Option<Shelf>) -> store::Write {
    match shelf {
        Some(shelf) => SHELVES.put(&album, &shelf),
        None => SHELVES.delete(&album),
    }
}

/// Called when the user enters an album in the ordinary way. Only an archive stays hidden, while the album that is followed is here.
pub(crate) fn on_entering(node: &mut Node, album: AlbumId) {
    match node.engine.shelf(&album) {
        None => {}
        Some(Shelf::Archive { followed }) if !has_quit(node, &followed) => {}
        Some(_) => shelve(node, &[(album, None)]),
    }
}

/// Called when ops of an album are durable.
pub(crate) fn on_changes(node: &Node, album: AlbumId) {
    if node.engine.shelf(&album).is_some() || node.engine.album(&album).is_some_and(Album::knows_succession) {
        node.handle.successions.wake();
    }
}

impl Snapshot {
    /// The album that this home uses instead of this one, or else this one.
    pub fn followed(&self, album: AlbumId) -> AlbumId {
        match self.engine.shelf(&album) {
            Some(Shelf::Archive { followed }) => followed,
            _ => album,
        }
    }

    /// The archives on this computer that the user has left for this album.
    pub fn archives_of(&self, album: AlbumId) -> Vec<AlbumId> {
        let archives =
            self.engine.shelves().filter(|(_, shelf)| *shelf == Shelf::Archive { followed: album });
        let is_here =
            |id: &AlbumId| self.engine.album(id).is_some_and(Album::has_genesis) && !has_quit(self, id);

        archives.map(|(id, _)| id).filter(is_here).collect()
    }

    /// Those of them that it continues, the last one first.
    pub fn predecessors_of(&self, album: AlbumId) -> Vec<AlbumId> {
        let archives = self.archives_of(album);
        let earlier = |id: &AlbumId| self.engine.album(id)?.continues().filter(|it| archives.contains(it));

        std::iter::successors(earlier(&album), earlier).collect()
    }

    /// `trip@alice`
    pub fn name_with_owner(&self, album: &Album) -> String {
        format!("{}@{}", album.name(), album.owner().map(|owner| self.name_of(&owner)).unwrap_or_default())
    }
}
