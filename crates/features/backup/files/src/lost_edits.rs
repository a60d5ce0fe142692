//! Keeps a backup from dropping edits (*ops*) that the home has lost. They are given back to the home, or the backup is refused.

use std::collections::BTreeSet;
use std::time::Duration;

use crdt::id::{AlbumId, HeaderHash};
use messages::{Code, Failure};
use node::common::stored::LINEAGE;
use store::backup::NewBackup;
use store::{Db, Hash};

use crate::explain;
use node::albums::{has_quit, was_ever_quit};
use node::common::blocking;
use node::run::{Handle, Node, Snapshot};

/// The node's loop takes this many ops at once.
const OPS_PER_TURN: usize = 64;
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Gives the database a lineage if it has none, by which a later backup sees that it is still the same one. Blocks.
pub(super) fn begin_lineage(db: &Db) {
    if matches!(LINEAGE.try_value(db), Ok(None)) {
        let value = node::random_bytes::<16>().to_vec();

        // A backup has to work also if the home's disk is full.
        let _ = db.commit_wait(vec![LINEAGE.set(&value)]);
    }
}

/// Compares the database that was just added with the earlier state. Returns the albums of which the home has lost ops.
/// Fails: `damaged` if it has lost a whole album.
pub(super) async fn find(
    handle: &Handle,
    mut backup: NewBackup,
    dir: &str,
) -> Result<(NewBackup, Vec<AlbumId>), Failure> {
    let dir = dir.to_owned();

    let compare = move |node: &Snapshot| {
        refuse_lost_albums(node, &backup.albums_left_out().map_err(explain)?, &dir)?;

        let mut incomplete = Vec::new();
        for id in backup.albums_with_ops_left_out().map_err(explain)?.into_iter().map(AlbumId) {
            if is_given_up(node, id) {
                backup.give_up_album(id.0);
            } else {
                incomplete.push(id);
            }
        }
        Ok::<_, Failure>((backup, incomplete))
    };
    handle.read_snapshot(compare).await?
}

/// Whether the user has quit an album, and nothing of it has come back since.
fn is_given_up(node: &Snapshot, id: AlbumId) -> bool {
    let is_here = node.engine.album(&id).is_some_and(crdt::Album::has_genesis);
    has_quit(node, &id) || (was_ever_quit(node, &id) && !is_here)
}

/// An album leaves a home only by a quit. If the backup has another one that the home lacks, then the home has lost its database, or
/// was restored from an older backup. The backup may have the last copy of that album.
fn refuse_lost_albums(node: &Snapshot, left_out: &[Hash], dir: &str) -> Result<(), Failure> {
    let lost_count = left_out.iter().filter(|id| !was_ever_quit(node, &AlbumId(**id))).count() as u64;
    if lost_count == 0 {
        return Ok(());
    }
    Err(refusal(dir, &terminal::human::count(lost_count, "album", "albums")))
}

/// `what` the backup in `dir` has, and the home has not.
pub(super) fn refusal(dir: &str, what: &str) -> Failure {
    let message = format!("the backup in {dir} has {what} that this home has lost, so it is left unchanged");
    let hint = "to get all back, run `calotype restore-backup` with that folder; or back up into a new one";
    Failure::new(Code::Damaged, message, hint)
}

/// Hands an album the ops of the earlier state that it lacks, and waits until it has stored them. Returns their number.
pub(super) async fn give_back(
    handle: &Handle,
    backup: NewBackup,
    id: AlbumId,
) -> Result<(NewBackup, u64), Failure> {
    let (backup, earlier_ops) = blocking(move || {
        let ops = backup.earlier_ops(&id.0);
        (backup, ops)
    })
    .await;
    let earlier_ops = earlier_ops.map_err(explain)?;

    let choose = move |node: &Snapshot| {
        let Some(album) = node.engine.album(&id) else { return Vec::new() };

        let mut seen = BTreeSet::new();
        let lacking = earlier_ops
            .into_iter()
            .filter(|(hash, _)| !album.knows(&HeaderHash(*hash)) && seen.insert(*hash));
        lacking.filter_map(|(_, bytes)| String::from_utf8(bytes).ok()).collect::<Vec<String>>()
    };
    let texts = handle.read_snapshot(choose).await?;

    store_ops(handle, id, &texts).await?;
    Ok((backup, texts.len() as u64))
}

/// Hands ops to an album, and waits until it has stored them.
pub(super) async fn store_ops(handle: &Handle, id: AlbumId, texts: &[String]) -> Result<(), Failure> {
    // The engine verifies them like those of a vault, and passes them on to the members.
    for turn in texts.chunks(OPS_PER_TURN) {
        let turn = turn.to_vec();
        let receive = move |node: &mut Node| {
            let now = node.now();
            node.engine.receive_without_peer(now, id, turn);
            node.carry_out();
        };
        handle.with(receive).await?;
    }

    while !handle.with(move |node| node.engine.is_durable(id)).await? {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
