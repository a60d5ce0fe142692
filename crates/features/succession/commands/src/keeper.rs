//! What a home does about successions without being asked: it follows a hand-over or the user's other computer, moves what is
//! attached, and carries the user's late changes. All of it follows from the albums, so a crash leaves nothing half done for long.

use node::access::shut_out::Subject;
use node::succession::{self, Moved};

use crate::{carrying, moves};
use albums_commands::albums::heir_warning;
use commands_core::prelude::*;

/// Most rounds of one turn. Following takes two, and a computer that was away for years may follow several times.
const ROUNDS_MAX: usize = 16;

/// It sleeps until an album with a succession changes.
pub(crate) async fn run(node: Handle) {
    let mut warnings = BTreeSet::new();
    loop {
        if let Err(failure) = settle(&node).await {
            tracing::info!("a succession goes on later: {}", failure.message);
        }

        let announce = move |node: &mut Node| heir_warning::announce(node, &warnings);
        warnings = node.with(announce).await.unwrap_or_default();

        node.successions().changed().await;
    }
}

/// Does all that is due now.
pub async fn settle(node: &Handle) -> Result<()> {
    if !node.with(|node| node.engine.all_albums().any(|album| succession::takes_part(node, album))).await? {
        return Ok(());
    }
    let mut moved = node.successions().turn().await;
    Box::pin(settle_in_turn(node, &mut moved)).await
}

/// As [`settle`], for a caller that has the turn.
pub(super) async fn settle_in_turn(node: &Handle, moved: &mut Moved) -> Result<()> {
    succession::quit_archives(node).await?;

    for _ in 0..ROUNDS_MAX {
        succession::switch_albums(node).await?;
        let writes = node.with(succession::take_steps).await?;
        if writes.is_empty() {
            break;
        }
        for durable in writes {
            wait_until_stored(durable).await?;
        }
    }

    // This comes before the photos, so that newcomers hear of a removal first.
    let mut outcome = Box::pin(repeat_removals(node)).await;

    // A user who goes back and forth moves the same things again.
    let pairs = node.with(|node| archives_to_tend(node)).await?;
    moved.retain(|pair| pairs.contains(pair));

    // What one archive brings can make another due again, so they are carried twice. A failure shows the second time.
    for (archive, followed) in &pairs {
        let _ = carrying::carry_late_changes(node, *archive, *followed).await;
    }

    // One album's failure does not hold up the others.
    for (archive, followed) in pairs {
        // This comes first, or a link could show a photo that the user has removed.
        if let Err(failure) = carrying::carry_late_changes(node, archive, followed).await {
            outcome = Err(failure);
        } else if !moved.contains(&(archive, followed))
            && node.with(move |node| succession::is_still_chosen(node, followed)).await?
        {
            let result = Box::pin(moves::move_attachments(node, archive, followed)).await;
            moved.extend(result.is_ok().then_some((archive, followed)));
            outcome = outcome.and(result);
        }
    }
    outcome
}

/// Removes from the successors in use those whom the user has removed from an album before them.
async fn repeat_removals(node: &Handle) -> Result<()> {
    let write_next = |node: &mut Node| {
        let successors = archives_to_tend(node).into_iter().filter_map(|(_, id)| node.engine.album(&id));
        let mut due = successors
            .filter_map(|album| Some((album.id(), node.engine.removals_to_repeat(album).pop_first()?)));
        let (album, user) = due.find(|(album, _)| succession::is_still_chosen(node, *album))?;
        drop(due);

        let removal = Fact::Role { user, role: Role::None, at: clock_ms() };
        Some((album, user, edit_by(node, Origin::Background, album, vec![removal], Vec::new())))
    };

    while let Some((album, user, written)) = node.with(write_next).await? {
        wait_until_stored(written?).await?;
        central::announce_members(node, album).await;
        node.with(move |node| node.begin_receipt(Subject::Member(album, user))).await?;
    }
    Ok(())
}

/// Each archive with the album that is followed instead, if the user may write there.
fn archives_to_tend(node: &Snapshot) -> Vec<(AlbumId, AlbumId)> {
    if !node.signed_in || node.is_revoked() {
        return Vec::new();
    }

    let mut pairs = Vec::new();
    for followed in commands_core::common::named::albums_in_use(node).into_iter().map(Album::id) {
        pairs.extend(node.archives_of(followed).into_iter().map(|archive| (archive, followed)));
    }
    pairs
}
