//! How the members learn that somebody has quit.
//!
//! Only curators and the owner may write a `role` fact, and older programs would hold any other. So who quits writes a *quit line*,
//! a chat line with a fixed text. A device that may remove that member then *confirms* it by itself: one op ends the membership
//! and removes the line.

use crdt::fact::{Fact, Role};
use crdt::history::Command;
use crdt::id::{AlbumId, UserId};
use crdt::{Album, Change};
use engine::{QUIT_LINE, Standing, confirm_quits, quits_to_confirm};

use crate::news;
use crate::run::{Node, Origin, clock_ms};

/// For how many milliseconds a confirmation waits while the quitter is linked. Members do not answer a former member, and the
/// quitter has to see first that the line has arrived.
const GRACE_MS: u64 = 5_000;
/// Of more changes than this at once, none is read: the chat is searched instead.
const CHANGES_READ_MAX: usize = 256;

/// Whether a command confirmed a quit line. No command that people type changes a role and also removes something.
pub fn confirms_quit(album: &Album, command: &Command) -> bool {
    let is_confirmation = |op: &std::sync::Arc<crdt::op::Op>| {
        !op.header.removes.is_empty()
            && op.facts.first().is_some_and(|text| matches!(text.fact, Fact::Role { role: Role::None, .. }))
    };
    command.op_count() == 1 && album.op(&command.id).is_some_and(is_confirmation)
}

/// Called with the changes that others have made.
pub(super) fn on_changes(node: &mut Node, id: AlbumId, changes: &[Change]) {
    let Some(album) = node.engine.album(&id) else { return };
    let quitter_of = |change: &Change| match change {
        Change::Live { id } => match album.fact(id)?.fact {
            Fact::Chat { text, .. } if text == QUIT_LINE => album.user_of_actor(&id.actor),
            _ => None,
        },
        _ => None,
    };
    let quitters: Vec<UserId> = changes.iter().take(CHANGES_READ_MAX).filter_map(quitter_of).collect();
    let is_own = node.user().is_some_and(|me| quitters.contains(&me));
    if is_own && !node.album_states.quits.contains_key(&id) {
        let (name, argument) = (album.name(), terminal::as_argument(album.name()));
        let text = format!(
            "you have quit {} on another computer; this one keeps its copy until you type \0/quitAlbum {argument}",
            name
        );
        news::report(node, Some(name.to_owned()), messages::News::Warning { text });
    }
    // With a new role this user may be able to confirm a line that is here already.
    let has_new_role = changes.iter().any(|change| matches!(change, Change::Role { .. }));
    if !quitters.is_empty() || has_new_role || changes.len() > CHANGES_READ_MAX {
        let now = node.now();
        node.album_states.unconfirmed.insert(id, now);
        node.album_states.wake.notify_one();
    }
}

/// Confirms the quit lines that are due. Returns whether some still wait.
pub(super) fn confirm_due(node: &mut Node) -> bool {
    for (id, since) in node.album_states.unconfirmed.clone() {
        if node.engine.me().is_some() && confirm_in(node, id, since) {
            node.album_states.unconfirmed.remove(&id);
        }
    }
    node.carry_out();
    !node.album_states.unconfirmed.is_empty()
}

/// Returns whether nothing is left to wait for in this album.
fn confirm_in(node: &mut Node, id: AlbumId, since: u64) -> bool {
    let Some(album) = node.engine.album(&id).filter(|_| !super::has_quit(node, &id)) else {
        return true;
    };
    let (lines, now) = (quits_to_confirm(album, node.my_role(album)), node.now());
    if lines.is_empty() {
        return true;
    }
    let is_linked = node.engine.linked().any(|(_, user)| lines.iter().any(|line| line.user == user));
    // Another curator may have confirmed the line long ago, and have let the user in again.
    #[expect(
        clippy::disallowed_fields,
        reason = "a curator who has lost the role since may have confirmed it too"
    )]
    let is_up_to_date = album.members().filter(|member| member.role >= Role::Curator).count() == 1
        || node.engine.standing(&id).iter().any(|(_, standing)| *standing == Standing::Equal);
    if now < since + GRACE_MS && (is_linked || !is_up_to_date) {
        return false;
    }
    let confirmation = confirm_quits(album, &lines, clock_ms());
    if let Err(error) = node.write_draft(Origin::Background, id, &confirmation) {
        tracing::info!(%error, "a member who has quit is not removed");
    }
    true
}
