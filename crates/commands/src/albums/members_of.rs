//! `create-album --members-of`: a new album that starts with the members of an earlier one. They get ordinary grants, as with
//! `add-user`, and the two albums have nothing to do with each other afterwards.

use super::create_album::{CreateAlbum, create};
use super::entering::EnteredAlbum;
use crate::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CreateWithMembers {
    pub(crate) create: CreateAlbum,
    /// The earlier album, by name or id.
    pub(crate) members_of: String,
}

/// The added key of `create-album --members-of`.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct LetInKey {
    #[serde(skip_serializing_if = "Option::is_none")]
    let_in: Option<Vec<NewMember>>,
}

#[derive(Serialize, Deserialize)]
struct NewMember {
    user: String,
    role: String,
}

impl ReplyKeys for LetInKey {}

impl LetInKey {
    /// Names all of them, since each sees whatever is added from now on.
    pub(super) fn line(&self) -> Option<String> {
        let describe = |member: &NewMember| format!("{} ({})", clean(&member.user), clean(&member.role));
        let members: Vec<String> = self.let_in.as_ref()?.iter().map(describe).collect();

        if members.is_empty() {
            return Some("the earlier album has no other member\n".to_owned());
        }
        Some(format!("its other members are {}\n", members.join(", ")))
    }
}

impl Command for CreateWithMembers {
    const ACCESS: Access = Access::Paired;
    // The new album is empty, and no phone feeds it.
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    fn changes(&self) -> bool {
        true
    }

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let CreateWithMembers { create: CreateAlbum { name }, members_of } = self;

        // This comes first, so that a mistyped name leaves no album behind.
        let members = node.with(move |node| other_members(node, &members_of)).await??;
        let id = create(node, &name).await?;

        let at = clock_ms();
        let mut grants = Vec::new();
        let mut let_in = Vec::new();
        for (user, name, role) in members {
            let_in.push(NewMember { user: name.clone(), role: role.to_string() });
            grants.push(Fact::Grant { user, role, name, at, invite: None });
        }

        let write_grants = move |node: &mut Node| edit_by(node, Origin::Person, id, grants, Vec::new());
        wait_until_stored(node.with(write_grants).await??).await?;
        central::announce_members(node, id).await;

        let entered = node.with(move |node| EnteredAlbum::read(node, id)).await??;
        let reply = Reply::Entered(EnteredAlbum { created: true, ..entered });
        Ok(reply.with_keys(&LetInKey { let_in: Some(let_in) }))
    }
}

/// Each with the name and the role for the new album. Nobody becomes a curator unasked, since curators can let others in.
fn other_members(node: &Node, label: &str) -> Result<Vec<(UserId, String, Role)>> {
    let album = node.album(Some(label))?;

    // Whoever is out of an album no longer learns who else was removed from it.
    rights::require_role_even_if_deleted(node, album, Role::Viewer)?;

    let mut members = Vec::new();
    for member in album.members() {
        let user = member.user;
        if member.role > Role::None && Some(user) != node.user() && !node.is_paused(album.id(), user) {
            let name = album.name_of(&user).unwrap_or_else(|| node.name_of(&user));
            members.push((user, name, member.role.min(Role::Contributor)));
        }
    }

    members.sort_by(|one, other| one.1.cmp(&other.1));
    Ok(members)
}
