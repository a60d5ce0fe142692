//! Writes what `crdt::carry` plans. A plan is a pass over two albums, so this file also remembers how far an archive was read.

use crdt::carry::{Carrying, Scope};
use crdt::op::Op;
use engine::{OWNERS_QUIT_LINE, QUIT_LINE};
use node::space::{IfUnreadable, Space};

use crate::{late_purges, removals};
use commands_core::admission::{Way, admit_edit};
use commands_core::prelude::*;

/// The database's space for the [`Mark`] of each archive.
pub(crate) const CARRIED: Space<AlbumId, Option<Mark>> =
    Space::json("succession-carried", IfUnreadable::Remade);
/// Most plans of one call. Two are written as a rule, but the old album may keep changing.
const PLANS_MAX: usize = 4;

/// The user's own changes were carried as far as this.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) struct Mark {
    to: AlbumId,
    /// The user's role there. With a higher one more may be carried.
    role: Role,
    /// The number of the archive's ops.
    received: u64,
}

/// Carries what `to` lacks. Returns the number of photos.
pub(super) async fn carry(node: &Handle, from: AlbumId, to: AlbumId, scope: Scope) -> Result<u64> {
    let plan = move |node: &Snapshot| {
        // What the user has written after going back to `from` must not reach the members of `to`. It arrives behind that choice,
        // so the check has to read the same snapshot as the plan.
        if scope == Scope::Own && !node::succession::is_still_chosen(node, to) {
            return Ok(((0, None, Vec::new()), to, Wish::Draft(crdt::Draft::default())));
        }

        let writer = node.user().ok_or_else(|| edit_failure(EditError::NoUser))?;
        let (old, successor) = (album_here(node, from)?, album_here(node, to)?);
        let skips_line = &|line: &str| line == QUIT_LINE || line == OWNERS_QUIT_LINE;

        let plan = Carrying { from: old, to: successor, writer, scope, now: clock_ms(), skips_line }.plan();
        let mark = Mark { to, role: node.my_role(successor), received: old.received() };
        let removed = removals::in_draft(successor, &plan.draft);
        Ok(((plan.photos as u64, Some(mark), removed), to, Wish::Draft(plan.draft)))
    };

    let mut carried = 0;
    for _ in 0..PLANS_MAX {
        let ((photos, mark, removed), edit) = plan_edit(node, Origin::Background, plan).await?;
        if photos > 0 {
            forget_other_marks(node, from, to).await?;
        }
        let edit = admit_edit(node, &Way::Within, edit).await?;
        if Box::pin(edit.write(node)).await?.is_none() {
            node.commit(CARRIED.put(&from, &mark)).await?;
            break;
        }
        carried += photos;
        removals::announce(node, to, removed).await?;
    }
    Ok(carried)
}

/// The user may have removed in one archive a photo that another is about to bring. So the others have to be read again.
async fn forget_other_marks(node: &Handle, from: AlbumId, to: AlbumId) -> Result<()> {
    let archives = node.with(move |node| node.archives_of(to)).await?;

    for other in archives.into_iter().filter(|archive| *archive != from) {
        node.commit(CARRIED.put(&other, &None)).await?;
    }
    Ok(())
}

/// Carries the user's own changes, if the archive has got any since the last time.
pub(super) async fn carry_late_changes(node: &Handle, archive: AlbumId, followed: AlbumId) -> Result<()> {
    let read_marks = move |node: &mut Node| -> Result<(Option<Mark>, Mark)> {
        let stored = CARRIED.get(node.db(), &archive).flatten();
        let role = node.my_role(album_here(node, followed)?);
        let now = Mark { to: followed, role, received: album_here(node, archive)?.received() };

        Ok((stored, now))
    };
    let (last, now) = node.with(read_marks).await??;
    if last == Some(now) {
        return Ok(());
    }

    if let Some(last) = last.filter(|it| (it.to, it.role) == (now.to, now.role) && it.received < now.received)
    {
        let is_due = move |node: &Snapshot| {
            album_here(node, archive)
                .map(|old| old.ops_after(last.received as usize).any(|op| concerns_user(node, old, &op)))
        };
        if !node.read_snapshot(is_due).await?? {
            return node.commit(CARRIED.put(&archive, &Some(now))).await;
        }
    }

    // Carrying stores the mark, so it comes second: a crash in between must not lose a purge.
    Box::pin(late_purges::repeat(node, archive, followed)).await?;
    carry(node, archive, followed, Scope::Own).await?;
    late_purges::warn_of_the_rest(node, followed).await
}

/// Whether an op is a change of the user's, or may have let one count that was on hold.
fn concerns_user(node: &Snapshot, archive: &Album, op: &Op) -> bool {
    let first_fact = crdt::FactId { actor: op.header.actor, seq: op.header.first, header: op.hash };
    let is_own = archive.author_of(&op.hash) == node.user() && !archive.is_about_succession(&first_fact);

    is_own || op.facts.iter().any(|text| text.fact.is_member())
}
