//! `create-album --members-of`: a new album that starts with the members of an earlier one. They get ordinary grants, as with
//! `add-user`, and the two albums have nothing to do with each other afterwards.

use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NewMember {
    pub user: String,
    pub role: String,
}

/// Names all of them, since each sees whatever is added from now on.
pub(super) fn members_line(members: &[NewMember]) -> String {
    if members.is_empty() {
        return "the earlier album has no other member\n".to_owned();
    }

    let describe = |member: &NewMember| format!("{} ({})", clean(&member.user), clean(&member.role));
    let members: Vec<String> = members.iter().map(describe).collect();
    format!("its other members are {}\n", members.join(", "))
}

/// Gives these users their roles in the new album, as one command.
pub(super) async fn let_in(
    node: &Handle,
    id: AlbumId,
    members: Vec<(UserId, String, Role)>,
) -> Result<Vec<NewMember>> {
    let at = clock_ms();
    let mut grants = Vec::new();
    let mut new_members = Vec::new();
    for (user, name, role) in members {
        new_members.push(NewMember { user: name.clone(), role: role.to_string() });
        grants.push(Fact::Grant { user, role, name, at, invite: None });
    }

    let write_grants = move |node: &mut Node| edit_by(node, Origin::Person, id, grants, Vec::new());
    wait_until_stored(node.with(write_grants).await??).await?;
    Ok(new_members)
}

/// Each with the name and the role for the new album. Nobody becomes a curator unasked, since curators can let others in.
pub(super) fn other_members(node: &Node, label: &str) -> Result<Vec<(UserId, String, Role)>> {
    let album = node.album(Some(label))?;

    // Whoever is out of an album no longer learns who else was removed from it.
    rights::require_role_even_if_deleted(node, album, Role::Viewer)?;

    let mut members = Vec::new();
    for (user, role) in node.engine.members(album).roles() {
        if Some(user) != node.user() {
            let name = album.name_of(&user).unwrap_or_else(|| node.name_of(&user));
            members.push((user, name, role.min(Role::Contributor)));
        }
    }

    members.sort_by(|one, other| one.1.cmp(&other.1));
    Ok(members)
}
