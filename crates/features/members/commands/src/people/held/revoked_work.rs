//! Writes the work of the user's revoked computers again, for `held accept` and for the merge of a backup. [`crdt::revoked_work`]
//! decides what that is, and explains the steps.

use std::sync::Arc;

use crdt::HeldCommand;
use crdt::id::HeaderHash;
use crdt::revoked_work::{RepeatedRole, RevokedWork};
use node::access::shut_out::Subject;

use crate::people::membership::RoleChange;
use commands_core::admission::{Way, admit_edit};
use commands_core::prelude::*;

/// What has been repeated.
#[derive(Default)]
pub struct Repeated {
    /// How many photos and versions were added.
    pub added: u64,
    /// How many were moved to the trash.
    pub trashed: u64,
    /// The names of the members who were removed, or given a lower role.
    pub lowered: Vec<String>,
}

pub(super) fn paused_in(node: &Snapshot, id: AlbumId) -> BTreeSet<UserId> {
    let paused = node.engine.exclusions().members.iter();
    paused.filter(|(album, _)| *album == id).map(|(_, user)| *user).collect()
}

/// [`RevokedWork::choose`] for the user of this node.
pub fn choose(
    node: &Snapshot,
    album: &Album,
    commands: &[HeldCommand],
    named: &BTreeSet<HeaderHash>,
) -> RevokedWork {
    let Some(user) = node.user() else { return RevokedWork::default() };
    RevokedWork::choose(album, user, &paused_in(node, album.id()), commands, named)
}

pub async fn repeat(node: &Handle, id: AlbumId, work: RevokedWork) -> Result<Repeated> {
    if work.is_empty() {
        return Ok(Repeated::default());
    }
    let work = Arc::new(work);

    let own_work = Arc::clone(&work);
    let plan_roles =
        move |node: &Snapshot| album_here(node, id).map(|album| own_work.roles(album, &paused_in(node, id)));
    let mut lowered = Vec::new();
    for role in node.read_snapshot(plan_roles).await?? {
        lowered.extend(Box::pin(repeat_role(node, id, role)).await?);
    }

    let own_work = Arc::clone(&work);
    let plan_additions = move |node: &Snapshot| {
        let facts = own_work.additions(album_here(node, id)?);
        let added = facts.iter().filter(|fact| matches!(fact, Fact::Image(_))).count() as u64;
        Ok((added, id, Wish::draft(facts, Vec::new())))
    };
    let (added, edit) = plan_edit(node, Origin::Person, plan_additions).await?;
    admit_edit(node, &Way::Within, edit).await?.write(node).await?;

    let plan_removals = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        let removes = work.removals(album);
        let trashed =
            removes.iter().filter(|id| matches!(album.read_fact(id), Some(Fact::Image(_)))).count() as u64;

        // Only the owner can do that. For other members, `open_commands` tells what they have repeated.
        let is_owner = node.my_role(album) == Role::Owner;
        let accepts = if is_owner { work.accepts(album, clock_ms()) } else { Vec::new() };
        Ok((trashed, id, Wish::draft(accepts, removes)))
    };
    let (trashed, edit) = plan_edit(node, Origin::Person, plan_removals).await?;
    edit.write(node).await?;

    Ok(Repeated { added, trashed, lowered })
}

/// Returns the member's name if their role is lower now.
async fn repeat_role(node: &Handle, id: AlbumId, repeated: RepeatedRole) -> Result<Option<String>> {
    let RepeatedRole { user, role, at, .. } = repeated;

    let write = move |node: &mut Node| {
        let Some(was) = repeated.replaces(album_here(node, id)?, &paused_in(node, id)) else {
            return Ok(None);
        };

        let name = node.stated_name(&user).or(repeated.granted_name).unwrap_or_else(|| node.name_of(&user));
        RoleChange::write_over(node, id, user, name, (was, role), at).map(Some)
    };
    let Some(change) = node.with(write).await?? else { return Ok(None) };

    let is_lowered = change.role < change.was;
    let membership = change.announce(node).await?;
    if role == Role::None {
        node.with(move |node| node.begin_receipt(Subject::Member(id, user))).await?;
    }
    Ok(is_lowered.then_some(membership.user))
}
