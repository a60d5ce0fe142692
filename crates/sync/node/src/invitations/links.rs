//! Which invitation links of an album are open, and which seats of links and codes are free.

use crdt::Album;
use crdt::fact::Role;
use crdt::id::{InviteId, PublicKey, UserId};
use crdt::vault::Stated;
use engine::Members;

use super::invite::{CannotAnswer, Invite, check_may_answer};
use super::{own_codes, seats};
use crate::run::{Node, clock_ms};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkState {
    Open,
    Used,
    Closed,
    Expired,
}

/// An invitation link, as the album knows it.
pub struct InviteLink {
    pub stated: Stated<crdt::vault::Invite>,
    pub state: LinkState,
    /// Who came in by it.
    pub users: Vec<UserId>,
    pub invite: Invite,
}

impl InviteLink {
    /// By this people cancel it. It has more digits than the number of a code.
    pub fn number(key: &PublicKey) -> u32 {
        1_000_000 + u32::from_le_bytes(key.0.as_chunks().0[0]) % 9_000_000
    }
}

/// All links that were made for an album, as its copy has them. Nobody gets in by one of the [`distrusted_links`].
pub fn links_of(album: &Album) -> Vec<InviteLink> {
    #[expect(
        clippy::disallowed_methods,
        reason = "a member who has not heard the news still takes the link for open"
    )]
    let members = Members::without_news(album);
    links_among(members)
}

/// The keys of the links that are open by the copy, and not by all that this computer has heard.
pub fn distrusted_links(node: &Node, album: &Album) -> Vec<PublicKey> {
    let open_keys = |links: Vec<InviteLink>| -> Vec<PublicKey> {
        let open = links.into_iter().filter(|link| link.state == LinkState::Open);
        open.map(|link| link.stated.fact.key).collect()
    };
    let trusted = open_keys(links_among(node.engine.members(album)));

    let mut keys = open_keys(links_of(album));
    keys.retain(|key| !trusted.contains(key));
    keys
}

fn links_among(members: Members<'_>) -> Vec<InviteLink> {
    let album = members.album();
    let links = album.invite_links().into_iter().map(|stated| {
        let (fact, author) = (stated.fact, &stated.author);
        let id = InviteId(fact.key.0.as_chunks().0[0]);
        let invite =
            Invite::new(id, (album.id(), fact.role), String::new(), fact.until).for_people(fact.seats.into());
        let users = seats::joined_users(album, &id, invite.uses);
        // A removed guest still has the link, and would read on by it.
        let is_sound = stated.is_live && users.iter().all(|user| members.may(user, Role::Viewer));
        let state = match check_may_answer(&invite, author, members, &author.user(), clock_ms()) {
            _ if users.len() >= usize::from(fact.seats) => LinkState::Used,
            Ok(()) if is_sound => LinkState::Open,
            Err(CannotAnswer::Expired) => LinkState::Expired,
            _ => LinkState::Closed,
        };
        InviteLink { stated, state, users, invite }
    });
    links.collect()
}

/// The free seats of this home's open codes for an album, each with the time at which it expires.
pub fn seats_of_own_codes(node: &Node, album: &Album) -> Vec<(InviteId, u64)> {
    let taken = album.invited_by();
    let mut free_seats = Vec::new();

    for code in own_codes::all(node).into_iter().filter(|code| code.album == album.id() && code.is_open()) {
        let seats = seats::seat_ids(&code.id, code.uses).into_iter();
        free_seats.extend(seats.filter(|seat| !taken.contains_key(seat)).map(|seat| (seat, code.until)));
    }
    free_seats
}

/// The free seats of an album's open invitation links, and of this home's open codes for it.
pub fn open_seats(node: &Node, album: &Album) -> Vec<InviteId> {
    let links = links_of(album).into_iter().filter(|link| link.state == LinkState::Open);
    let of_links = links.flat_map(|link| seats::seat_ids(&link.invite.id, link.invite.uses));
    let of_codes = seats_of_own_codes(node, album).into_iter().map(|(seat, _)| seat);

    let taken = album.invited_by();
    of_links.filter(|seat| !taken.contains_key(seat)).chain(of_codes).collect()
}
