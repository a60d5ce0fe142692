//! Checkpoints make a start faster. An album is built from its *ops*, the signed changes that the database holds. A checkpoint
//! is a file with the album as it was at one moment, so that the ops up to then need not be read and checked again.
//!
//! It is read at a start, and written now and then (`Node::checkpoint_if_due`) and at a clean end
//! (`Node::write_checkpoints`). Nothing depends on it: if it is damaged, old, or does not fit the ops in the database, it is
//! ignored and the ops are read. `scrub` later checks the ops that a start has skipped. `rescue` keeps a checkpoint that has ops which
//! the database has lost.

pub(crate) mod rescue;
mod scrub;

use std::collections::BTreeMap;

use crdt::Album;
use crdt::id::AlbumId;

use crate::run::Node;
use scrub::UnreadOps;

/// How many new ops and facts make a running node write a checkpoint. A large album needs more: half of what its last
/// checkpoint covers. So the cost for each stays small.
const GROWTH_MIN: usize = 8192;

#[derive(Default)]
pub struct Checkpoints {
    /// The [`Album::history_size`] of each album's newest checkpoint.
    covered: BTreeMap<AlbumId, usize>,
    /// The ops that were not read at the start, because a checkpoint covers them.
    unread: Vec<UnreadOps>,
    /// Whether a checkpoint is being written in the background. Only one is at a time.
    is_writing: bool,
}

/// How much of an album came from its checkpoint.
pub(crate) struct Coverage {
    history_size: usize,
    unread: UnreadOps,
}

impl Coverage {
    /// The arrival number of the first op that the checkpoint does not cover.
    pub(crate) fn next_op(&self) -> u64 {
        self.unread.until
    }
}

impl Checkpoints {
    pub(crate) fn note_read(&mut self, coverage: Coverage) {
        self.covered.insert(coverage.unread.album, coverage.history_size);
        self.unread.push(coverage.unread);
    }
}

/// Restores an album from its checkpoint, if it has a good one.
pub(crate) fn read(home: &store::Home, db: &store::Db, id: AlbumId) -> Option<(Album, Coverage)> {
    let bytes = home.checkpoint(&id.0)?;
    let ignore = |why: &dyn std::fmt::Display| {
        tracing::info!(album = id.hex(), "checkpoint ignored: {why}");
        None
    };
    let album = match Album::from_checkpoint(id, bytes) {
        Ok(album) => album,
        Err(error) => return ignore(&error),
    };
    // The checkpoint counts only if its ops are exactly the first ones that the database has of this album.
    let next_op = match db.stands_for(&id.0, &mut album.hashes().map(|hash| hash.0)) {
        Ok(Some(next_op)) => next_op,
        misfit => {
            rescue::keep_if_ahead(home, db, &album);
            return match misfit {
                Err(error) => ignore(&error),
                Ok(_) => ignore(&"the store has other ops"),
            };
        }
    };

    let unread = UnreadOps { album: id, count: album.op_count(), until: next_op };
    let coverage = Coverage { history_size: album.history_size(), unread };
    Some((album, coverage))
}

impl Node {
    /// Called after each write to an album. Writes a checkpoint if enough ops have come since the last one.
    pub(crate) fn checkpoint_if_due(&mut self, id: AlbumId) {
        let covered = self.checkpoints.covered.get(&id).copied().unwrap_or(0);
        let Some(album) = self.engine.album(&id).filter(|_| !self.checkpoints.is_writing) else {
            return;
        };
        let size = album.history_size();
        if size < covered + GROWTH_MIN.max(covered / 2) || self.handle.edit_turns.is_writing(id) {
            return;
        }
        // The checkpoint may cover ops that are not durable yet. If they get lost, it no longer fits the store, and is
        // ignored.
        let snapshot = album.clone();
        self.checkpoints.covered.insert(id, size);
        self.checkpoints.is_writing = true;
        let (home, handle) = (self.home.clone(), self.handle.clone());
        tokio::task::spawn_blocking(move || {
            crate::run::releasing_memory(move || write_checkpoint(&home, &snapshot));
            handle.enqueue(|node| node.checkpoints.is_writing = false);
        });
    }

    /// Called at a clean end. Writes a checkpoint of every album that has more ops than its last one covers.
    pub(crate) fn write_checkpoints(&self) {
        for album in self.engine.all_albums() {
            if self.checkpoints.covered.get(&album.id()).copied() != Some(album.history_size())
                && album.has_genesis()
                && !self.handle.edit_turns.is_writing(album.id())
            {
                write_checkpoint(&self.home, album);
            }
        }
    }
}

fn write_checkpoint(home: &store::Home, album: &Album) {
    match home.write_checkpoint(&album.id().0, |file| album.write_checkpoint(file)) {
        Ok(()) => tracing::debug!(album = album.id().hex(), "checkpoint written"),
        Err(error) => tracing::info!(album = album.id().hex(), "checkpoint not written: {error}"),
    }
}

#[cfg(test)]
mod tests {
    use std::path::{Path, PathBuf};

    use messages::{News, Notice};
    use store::Db;

    use super::*;
    use crate::run::disk_failure_tests::{say, start, words};
    use crate::run::{Handle, Input};

    type Running = tokio::task::JoinHandle<Result<(), messages::Failure>>;

    async fn stop((handle, running): (Handle, Running)) {
        handle.send(Input::Stop);
        running.await.unwrap().unwrap();
    }

    async fn add(handle: &Handle, album: AlbumId, word: &'static str) {
        let said = handle.with(move |node| say(node, album, word)).await.unwrap();
        said.await.unwrap().unwrap();
    }

    /// Makes an album with these chat lines and ends its node; also returns the path of the album's checkpoint.
    async fn album(dir: &Path, lines: &[&'static str]) -> (AlbumId, PathBuf) {
        let (handle, running) = start(dir);
        let made = handle.with(|node| {
            let (album, token) = node.engine.create("trip", 1).unwrap();
            (album, node.durable(token))
        });
        let (album, durable) = made.await.unwrap();
        durable.await.unwrap().unwrap();
        for word in lines {
            add(&handle, album, word).await;
        }
        stop((handle, running)).await;
        (album, dir.join("home/checkpoints").join(album.hex()))
    }

    /// The chat lines that a start shows, and whether it read the ops.
    async fn seen(dir: &Path, album: AlbumId) -> (Vec<String>, bool) {
        let (handle, running) = start(dir);
        let seen = handle.with(move |node| (words(node, album), node.checkpoints.unread.is_empty()));
        let seen = seen.await.unwrap();
        stop((handle, running)).await;
        seen
    }

    fn edit(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
        let mut bytes = std::fs::read(path).unwrap();
        change(&mut bytes);
        std::fs::write(path, bytes).unwrap();
    }

    /// Alice ends her node and starts it again: it goes on from the checkpoint. If it is killed after one more line,
    /// which the checkpoint does not have, the next start shows that line all the same.
    #[tokio::test(flavor = "multi_thread")]
    async fn a_start_uses_the_checkpoint_and_the_ops_after_it() {
        let dir = tempfile::tempdir().unwrap();
        let (id, file) = album(dir.path(), &["one", "two"]).await;
        let old = std::fs::read(&file).unwrap();
        let (handle, running) = start(dir.path());
        add(&handle, id, "new").await;
        stop((handle, running)).await;
        assert_ne!(std::fs::read(&file).unwrap(), old, "a clean end writes it");
        std::fs::write(&file, &old).unwrap();
        let all = ["one", "two", "new"].map(str::to_owned).to_vec();
        assert_eq!(seen(dir.path(), id).await, (all.clone(), false));
        platform::scratch::remove_file(&file).unwrap();
        assert_eq!(seen(dir.path(), id).await, (all, true), "it is no more than quick");
    }

    /// The file rots, is cut off, or is another album's: the ops are read, and the node writes a good checkpoint when
    /// it ends.
    #[tokio::test(flavor = "multi_thread")]
    async fn a_damaged_checkpoint_is_ignored() {
        let dir = tempfile::tempdir().unwrap();
        let (id, file) = album(dir.path(), &["one"]).await;
        let one = vec!["one".to_owned()];
        let damages: [fn(&mut Vec<u8>); 4] = [
            |bytes| *bytes.last_mut().unwrap() ^= 1,
            |bytes| bytes.truncate(100),
            Vec::clear,
            |bytes| bytes[..24].copy_from_slice(b"calotype checkpoint 999\n"),
        ];
        for damage in damages {
            edit(&file, damage);
            assert_eq!(seen(dir.path(), id).await, (one.clone(), true));
            assert_eq!(seen(dir.path(), id).await, (one.clone(), false), "it was written anew");
        }
        let stranger = file.with_file_name("f".repeat(64));
        std::fs::copy(&file, &stranger).unwrap();
        seen(dir.path(), id).await;
        assert!(!stranger.exists(), "of an album that is not here");
    }

    /// Somebody puts back yesterday's database beside today's checkpoint: the album is as it was yesterday. That stays
    /// so when it has as many ops again as the checkpoint covers.
    #[tokio::test(flavor = "multi_thread")]
    async fn a_checkpoint_of_a_newer_database_is_ignored() {
        let dir = tempfile::tempdir().unwrap();
        let (id, file) = album(dir.path(), &["one"]).await;
        let db = dir.path().join("home/calotype.db");
        let yesterday = std::fs::read(&db).unwrap();
        let (handle, running) = start(dir.path());
        add(&handle, id, "two").await;
        stop((handle, running)).await;
        let today = std::fs::read(&file).unwrap();
        std::fs::write(&db, &yesterday).unwrap();
        let words = |all: &[&str]| all.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>();
        assert_eq!(seen(dir.path(), id).await, (words(&["one"]), true));
        let (handle, running) = start(dir.path());
        add(&handle, id, "new").await;
        stop((handle, running)).await;
        std::fs::write(&file, &today).unwrap();
        assert_eq!(seen(dir.path(), id).await, (words(&["one", "new"]), true));
    }

    /// An op rots on the disk under a checkpoint that has it. The start does not see it; the thread that reads on does,
    /// says so, and writes the op anew. Nothing is lost, so the device goes on as the one it was.
    #[tokio::test(flavor = "multi_thread")]
    async fn damaged_ops_are_repaired_from_the_checkpoint() {
        let dir = tempfile::tempdir().unwrap();
        let (id, file) = album(dir.path(), &["one", "two"]).await;
        let db = dir.path().join("home/calotype.db");
        edit(&db, |bytes| {
            // Damage every copy of the text: a page that was divided keeps one that nobody reads.
            for at in 0..bytes.len() - 6 {
                bytes[at] ^= u8::from(&bytes[at..at + 6] == b"oneone");
            }
        });
        let (handle, running) = start(dir.path());
        let mut notices = handle.notices();
        let life = handle
            .with(|node| {
                node.check_unread_ops();
                node.incarnation
            })
            .await
            .unwrap();
        let told = tokio::time::timeout(std::time::Duration::from_secs(60), notices.recv()).await;
        let Notice { news, .. } = told.expect("nobody looked").unwrap();
        assert!(matches!(&news, News::Warning { text } if text.starts_with("1 damaged")), "{news:?}");
        stop((handle, running)).await;
        let home = store::Home::open(&dir.path().join("home"), std::time::Duration::from_secs(10)).unwrap();
        assert!(Db::open(&home).unwrap().0.verify().unwrap().is_clean());
        drop(home);
        platform::scratch::remove_file(&file).unwrap();
        let (handle, running) = start(dir.path());
        let same = handle.with(move |node| (words(node, id), node.incarnation)).await.unwrap();
        assert_eq!(same, (vec!["one".to_owned(), "two".to_owned()], life));
        stop((handle, running)).await;
    }
}
