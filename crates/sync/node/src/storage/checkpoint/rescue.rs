//! Treats a checkpoint as the second copy of an album's *ops*, its signed changes, for the case that the database has lost some.
//!
//! A start goes by the database, and would delete or replace such a checkpoint. So it moves the file to `bad/` first. `fsck` puts
//! the ops of all checkpoints back into the database.

use crdt::Album;
use crdt::id::AlbumId;
use store::checkpoints::CheckpointFile;
use store::{Db, Home, Write};

use crate::run::write_of;
use crate::storage::unlisted;

/// `None` if the file is damaged, or of another version.
fn album_in(file: &CheckpointFile) -> Option<Album> {
    Album::from_checkpoint(AlbumId(file.album), file.read()?).ok()
}

/// Whether a checkpoint's album has an op that the database cannot give.
fn is_ahead_of(album: &Album, db: &Db) -> bool {
    let id = album.id().0;
    let fits = matches!(db.stands_for(&id, &mut album.hashes().map(|hash| hash.0)), Ok(Some(_)));

    !fits && album.hashes().any(|hash| !matches!(db.op(&id, &hash.0), Ok(Some(_))))
}

/// Moves the checkpoint from which `album` was read to `bad/`, if the database has lost some of its ops. Returns false if that
/// was needed and has failed.
pub(super) fn keep_if_ahead(home: &Home, db: &Db, album: &Album) -> bool {
    if !is_ahead_of(album, db) {
        return true;
    }

    unlisted::note_loss(db);
    let moved = home.rescue_checkpoint(&album.id().0);
    if let Err(error) = &moved {
        tracing::warn!(album = album.id().hex(), "cannot keep a checkpoint for fsck: {error}");
    }
    moved.is_ok()
}

/// Deals with the checkpoints of albums that are not among those `stored` in the database. They are deleted if the user has quit
/// the album, and are kept in `bad/` otherwise.
pub(crate) fn sort_out(home: &Home, db: &Db, stored: &[store::Hash], has_quit: impl Fn(AlbumId) -> bool) {
    let is_given_up = |file: &CheckpointFile| !stored.contains(&file.album) && has_quit(AlbumId(file.album));
    for file in home.rescued_checkpoints().into_iter().filter(is_given_up) {
        let _ = platform::scratch::remove_file(&file.path);
    }

    let mut staying = stored.to_vec();
    for file in home.checkpoint_files() {
        if !stored.contains(&file.album)
            && !is_given_up(&file)
            && let Some(album) = album_in(&file)
            && !keep_if_ahead(home, db, &album)
        {
            staying.push(file.album);
        }
    }

    if let Err(error) = home.keep_checkpoints_of(&staying) {
        tracing::info!("checkpoints of other albums stay: {error}");
    }
}

/// Whether one of these checkpoints has an op that the database has lost.
pub(crate) fn is_any_ahead(files: &[CheckpointFile], db: &Db) -> bool {
    files.iter().filter_map(album_in).any(|album| is_ahead_of(&album, db))
}

/// The writes that store all ops of these checkpoints, each after those on which it builds.
pub(crate) fn ops_in(files: &[CheckpointFile]) -> Vec<Write> {
    let mut writes = Vec::new();
    for album in files.iter().filter_map(album_in) {
        writes.extend(album.ops_after(0).map(|op| write_of(album.id(), &op)));
    }
    writes
}

/// Deletes the checkpoints in `bad/` of which the database has all ops again.
pub(crate) fn remove_spent(home: &Home, db: &Db) {
    for file in home.rescued_checkpoints() {
        if album_in(&file).is_some_and(|album| !is_ahead_of(&album, db)) {
            let _ = platform::scratch::remove_file(&file.path);
        }
    }
}
