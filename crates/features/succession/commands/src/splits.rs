//! Finds the members of an album with whom the user no longer shares it, because they use an earlier or a later album.

use crate::names_of;
use commands_core::common::holders::gone_on_from;
use commands_core::prelude::*;

/// An album that the user uses, and that has a predecessor or a successor.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AlbumSplit {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    /// The members who use another album instead. Neither side gets the other's new photos.
    pub apart: Vec<String>,
    /// How many members besides the user use this album.
    pub together: u64,
    /// Whether its owner took it over without the former owner's consent.
    pub was_taken_over: bool,
    /// The id of the album that this one continues, if the user is still a member there.
    pub way_back: Option<String>,
}

pub(super) fn all(node: &Snapshot) -> Vec<AlbumSplit> {
    let albums = node.engine.albums().filter(|album| !node::albums::has_quit(node, &album.id()));
    albums.filter(|album| album.knows_succession()).filter_map(|album| of_album(node, album)).collect()
}

fn of_album(node: &Snapshot, album: &Album) -> Option<AlbumSplit> {
    let me = node.user()?;
    let members = album.members().filter(|member| member.is_listed());
    let others: Vec<UserId> = members.map(|member| member.user).filter(|user| *user != me).collect();

    let old = album.continues().filter(|old| node.followed(*old) == album.id());
    let old = old.and_then(|old| node.engine.album(&old));

    // A member of the old album stays there until they have made a choice.
    let followers = album.followers();
    let has_stayed = |user: &UserId| {
        !followers.contains_key(user)
            && album.owner() != Some(*user)
            && old.is_some_and(|old| old.lists(user))
    };
    let stayed: Vec<UserId> = others.iter().copied().filter(has_stayed).collect();

    let mut apart = names_of(node, &stayed);
    apart.extend(gone_on_from(node, album).into_iter().flat_map(|gone_on| gone_on.users));
    apart.sort();

    let may_return = |old: &&Album| old.lists(&me) && !node::custody::was_removed_from(node, old);
    Some(AlbumSplit {
        album: album.name().to_owned(),
        album_id: album.id().into(),
        together: others.len().saturating_sub(apart.len()) as u64,
        apart,
        was_taken_over: old.is_some_and(|old| old.heir() != album.owner()),
        way_back: old.filter(may_return).map(|old| old.id().hex()),
    })
}
