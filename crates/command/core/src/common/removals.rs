//! Finds the albums from which `remove-user` removes somebody. The command and its question about last copies both go by this.

use super::named::{albums_in_use, find_member, find_member_of_any};
use crate::prelude::*;
use crate::selection::all_albums::ALL_ALBUMS;

/// The member who has this name, and the albums that they are to be removed from. There is at least one.
pub fn find_removals(node: &Snapshot, label: Option<&str>, name: &str) -> Result<(UserId, Vec<AlbumId>)> {
    if label != Some(ALL_ALBUMS) {
        let album = node.album(label)?;
        rights::require_role(node, album, Role::Curator)?;

        let user = find_member(node, album, name)?.user;
        may_remove(node, album, user)?;
        return Ok((user, vec![album.id()]));
    }

    let albums = albums_in_use(node);
    let Some(user) = find_member_of_any(node, &albums, name)? else {
        let members = albums.iter().flat_map(|album| album.listed_users());
        let names: Vec<String> = members.map(|user| node.name_of(&user)).collect();

        let message = format!("no member {name:?} in any of your albums");
        let hint = did_you_mean(name, &names, "\0/members --album NAME lists the members of an album");
        return Err(Failure::new(Code::NotFound, message, hint));
    };

    let theirs: Vec<&Album> = albums.into_iter().filter(|album| album.lists(&user)).collect();
    let allowed: Vec<AlbumId> =
        theirs.iter().filter(|album| may_remove(node, album, user).is_ok()).map(|album| album.id()).collect();
    if allowed.is_empty() {
        may_remove(node, theirs[0], user)?;
    }
    Ok((user, allowed))
}

#[expect(clippy::disallowed_methods, reason = "the album judges the removal by the role in its copy")]
pub fn may_remove(node: &Snapshot, album: &Album, user: UserId) -> Result<()> {
    rights::require_role_for_change(node, album, album.role_of(&user), Role::None)
}
