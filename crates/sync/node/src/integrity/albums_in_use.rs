//! After a database was made anew, notes again which albums the home uses. Checkpoints have only the albums' edits. Without these
//! notes a repaired album would be in no list, and would reach no member, vault or export.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{AlbumId, UserId};
use crdt::succession::Following;
use decoder::explain::ExplainedError as _;
use engine::{Shelf, quit_lines};
use messages::Failure;
use store::{Db, Home, Write};

use crate::account::Account;
use crate::run::StoredAlbum;
use crate::{albums, explain_read_error, succession};

/// Enters every stored album that the user has not quit. Of an album and its successors, only the chosen one stays in view. Blocks.
pub fn restore(home: &Home, db: &Db) -> Result<(), Failure> {
    // Without an account nobody uses an album. A damaged account is reported at the next start.
    let Ok(Some(account)) = Account::load(home) else { return Ok(()) };
    let user = account.certificate.user();

    let mut kept = BTreeSet::new();
    let mut chained = Vec::new();
    for id in db.albums().map_err(explain_read_error)?.into_iter().map(AlbumId) {
        let stored = StoredAlbum::read(home, db, id)?;
        let album = stored.album();

        let has_quit = albums::has_stored_quit(db, id) || quit_lines(album).any(|line| line.user == user);
        if !album.has_genesis() || has_quit {
            continue;
        }

        kept.insert(id);
        if album.knows_succession() {
            chained.push(album.clone());
        }
    }

    let enter = |id: &AlbumId| crate::albums::entering::ENTERED.mark(id);
    let mut writes: Vec<Write> = kept.iter().map(enter).collect();
    for (id, shelf) in shelves_of(&chained, &kept, user) {
        if succession::SHELVES.try_get(db, &id).map_err(explain_read_error)?.is_none() {
            writes.push(succession::shelf_write(id, Some(shelf)));
        }
    }

    db.commit_wait(writes).map_err(|error| error.failure())
}

/// The albums to hide: those that the user has left for a successor, and the successors that were only offered.
fn shelves_of(chained: &[Album], kept: &BTreeSet<AlbumId>, user: UserId) -> BTreeMap<AlbumId, Shelf> {
    let followed = Following::of(chained, user).followed();

    let mut shelves = BTreeMap::new();
    for (&album, &chosen) in &followed {
        if album != chosen {
            shelves.insert(album, Shelf::Archive { followed: chosen });
        }
    }

    for album in chained.iter().filter(|album| !followed.contains_key(&album.id())) {
        if let Some(old) = album.continues().filter(|old| kept.contains(old)) {
            let from = followed.get(&old).copied().unwrap_or(old);
            shelves.insert(album.id(), Shelf::Offered { from });
        }
    }
    shelves
}
