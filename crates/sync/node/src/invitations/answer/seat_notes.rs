//! The notes by which this node allows only one guess at each seat of a code, also across restarts.
//!
//! A code has one *seat* for each person that it is for. The first message of a joiner is a guess at the code's words, and takes a
//! seat (`seats::take_seat`). The note with that message's hash is on disk before the node answers. The same message may come
//! again after a lost connection; any other needs another seat.

use crate::space::{IfUnreadable, Space};
use crdt::id::{Digest, InviteId};
use messages::Failure;
use serde::{Deserialize, Serialize};

use crate::run::{Handle, Node, clock_ms};

/// A seat whose note cannot be read counts as used, so that nobody gets a second guess.
pub(crate) const SEAT_NOTES: Space<InviteId, SeatNote> = Space::json(
    "codes",
    IfUnreadable::Means(|| SeatNote { first_message: Digest([0; 32]), is_over: true, until: 0 }),
);

/// What a node remembers, also after a restart, of a seat for which it answered.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeatNote {
    /// BLAKE3 of the first message, the only one that is answered. All zeros if none came before the seat ended.
    #[serde(rename = "first")]
    pub(crate) first_message: Digest,
    /// Whether this node no longer answers for the seat.
    #[serde(rename = "over")]
    pub(crate) is_over: bool,
    /// When the invite ends, in milliseconds since 1970.
    pub(crate) until: u64,
}

impl SeatNote {
    /// The same note, for a seat for which this node no longer answers.
    pub fn ended(self) -> Self {
        Self { is_over: true, ..self }
    }
}

/// A seat that a first message has taken.
pub struct TakenSeat {
    pub id: InviteId,
    pub note: SeatNote,
}

/// Stores the note on a seat, durably.
pub(crate) async fn store_note(handle: &Handle, seat: InviteId, note: &SeatNote) -> Result<(), Failure> {
    handle.commit(SEAT_NOTES.put(&seat, note)).await
}

/// Makes this node stop answering for an invite, whatever the central says.
pub async fn stop_answering(handle: &Handle, id: InviteId, until: u64) -> Result<(), Failure> {
    store_note(handle, id, &SeatNote { first_message: Digest([0; 32]), is_over: true, until }).await
}

/// Deletes the notes on seats whose invites have ended.
pub(crate) fn forget_expired_seats(node: &Node) {
    for (seat, note) in SEAT_NOTES.scan(node.db(), &()) {
        if note.until < clock_ms() {
            node.queue(SEAT_NOTES.delete(&seat));
        }
    }
}
