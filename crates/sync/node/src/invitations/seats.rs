//! An invitation code for several people has one *seat* for each of them (docs/internals/protocol.md §11 and the central server call it a
//! place). A seat allows one guess at the code's words, and lets one person in. Seats are tracked in two places:
//!
//! * Guesses: this node keeps a [`SeatNote`] for each seat at which it has answered a guess (`take_seat`).
//! * People: each membership in the album names the id of the seat that it used (`find_free_seat`).
//!
//! `uses` is the number of people that a code is for.

use central::proto::{MailboxEntry, MailboxState};
use crdt::Album;
use crdt::id::{Digest, InviteId, UserId};

use super::answer::{SEAT_NOTES, SeatNote, TakenSeat};
use super::invite::Invite;
use super::own_codes::OwnCode;
use crate::news;
use crate::run::Node;
use messages::News;

/// The context from which the ids of seats are derived.
const ID_CONTEXT: &str = "calotype 1 invite place";

/// The ids of an invite's seats. If there is only one, it has the invite's id.
pub(crate) fn seat_ids(invite: &InviteId, uses: u32) -> Vec<InviteId> {
    let derive_id = |index: u32| {
        let hash = blake3::derive_key(ID_CONTEXT, &[&invite.0[..], &index.to_le_bytes()].concat());
        let mut id = [0; 16];
        id.copy_from_slice(&hash[..16]);
        InviteId(id)
    };
    if uses == 1 { vec![*invite] } else { (0..uses).map(derive_id).collect() }
}

/// Takes a seat for a joiner's first message, of which `message_hash` is the hash: the one that this message has already,
/// or a free one. Returns `None` if there is none, or if the code has ended. The seat is taken at once, so that two
/// people who knock at the same moment get two.
pub(crate) fn take_seat(
    node: &mut Node,
    invite: &Invite,
    message_hash: Digest,
) -> Result<Option<TakenSeat>, store::ReadError> {
    if read_note(node, &invite.id)?.is_some_and(|note| note.is_over) {
        return Ok(None);
    }
    let mut free_seat = None;
    for id in seat_ids(&invite.id, invite.uses) {
        match read_note(node, &id)? {
            Some(note) if note.first_message == message_hash => {
                return Ok((!note.is_over).then_some(TakenSeat { id, note }));
            }
            Some(_) => {}
            None => free_seat = free_seat.or(Some(id)),
        }
    }
    let note = SeatNote { first_message: message_hash, is_over: false, until: invite.until };
    Ok(free_seat.map(|id| {
        node.codes.unsaved_notes.insert(id, note.clone());
        TakenSeat { id, note }
    }))
}

/// How many seats of an invite are free, as far as this home knows.
pub(crate) fn count_free(node: &Node, invite: &InviteId, uses: u32) -> u32 {
    let is_free = |id: &InviteId| matches!(read_note(node, id), Ok(None));
    seat_ids(invite, uses).iter().filter(|id| is_free(id)).count() as u32
}

/// The note on a seat. If it is malformed, the seat counts as ended.
fn read_note(node: &Node, id: &InviteId) -> Result<Option<SeatNote>, store::ReadError> {
    if let Some(note) = node.codes.unsaved_notes.get(id) {
        return Ok(Some(note.clone()));
    }
    SEAT_NOTES.try_get(node.db(), id)
}

/// The users who joined by an invite, the first one first, including those whose membership is not valid yet.
pub fn joined_users(album: &Album, invite: &InviteId, uses: u32) -> Vec<UserId> {
    album.invited_in_order(&seat_ids(invite, uses))
}

/// The seat by which to let a user in: one that no membership in this album has taken. The search starts at a seat that
/// depends on the user, so that two devices without a connection seldom choose the same one for two people.
pub(crate) fn find_free_seat(album: &Album, invite: &Invite, user: &UserId) -> Option<InviteId> {
    let (users_by_seat, mut seats) = (album.invited_by(), seat_ids(&invite.id, invite.uses));
    let first = usize::from(user.0[0]) % seats.len();
    seats.rotate_left(first);
    seats.into_iter().find(|seat| !users_by_seat.contains_key(seat))
}

/// Tells the user once about each person who joined by a code for several people, and about each wrong guess. Returns
/// whether nothing is left to tell.
pub(crate) fn report_joined(node: &Node, code: &mut OwnCode, mailbox: &MailboxEntry) -> bool {
    let (Some(album), Some(seats)) = (node.engine.album(&code.album), mailbox.places) else {
        return false;
    };
    if !node.handle.has_watchers() {
        return false;
    }
    let (album_name, number) = (Some(album.name().to_owned()), code.number);
    for user in joined_users(album, &code.id, code.uses) {
        if !code.reported_users.contains(&user) {
            code.reported_users.push(user);
            news::report(node, album_name.clone(), News::CodeUsed { number, user: node.name_of(&user) });
        }
    }
    if code.reported_wrong_guesses < seats.burnt {
        code.reported_wrong_guesses = seats.burnt;
        let left = seats.of.saturating_sub(seats.used).saturating_sub(seats.burnt);
        news::report(node, album_name, News::CodeBurnt { number, left });
    }
    // A new membership comes from the device that answered, perhaps a moment later.
    let has_ended = !matches!(mailbox.state, MailboxState::Open | MailboxState::Taken);
    has_ended && code.reported_users.len() >= seats.used as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seats_have_ids_of_their_own() {
        let invite = InviteId([7; 16]);
        assert_eq!(seat_ids(&invite, 1), [invite]);
        let three = seat_ids(&invite, 3);
        assert_eq!((three.len(), &three[..2]), (3, &seat_ids(&invite, 2)[..]));
        assert!(!three.contains(&invite) && three[0] != three[1]);
        assert_eq!(three[0].hex(), "a447e08172ef00d91fdd96aacad595dc");
    }
}
