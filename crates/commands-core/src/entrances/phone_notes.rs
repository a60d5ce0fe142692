//! What a user's computers tell each other about the albums that phones add to (docs/internals/protocol.md §22).
//!
//! A phone uploads through one computer, while another may share its album. The first hears of a member or a link only at the next
//! sync, so it cannot rely on that news. Instead it leaves a note in the album, and from then on each of the user's computers asks
//! before it shares that album.
//!
//! | key of the note | what it says |
//! |---|---|
//! | `phones` | The album is set up for phones. This outlasts a connection, because the next phone goes to the same album. |
//! | `agreed ID` | The user has agreed that this member, link or seat of an invitation gets what the phones add. |
//! | `seat ID UNTIL` | The writer has an invitation code with this seat. Nothing else in an album tells of a code. |

use crdt::note::{Field, Note, NoteView};
use node::vaults::seats_of_own_codes;

use crate::changes::link_notes::SET_UP_FOR_PHONES;
use crate::prelude::*;

const AGREED: &str = "agreed ";
const SEAT: &str = "seat ";

/// Other members have no say about the user's phones.
fn own_notes(node: &Snapshot, album: &Album) -> Vec<NoteView> {
    let mut notes = album.notes_about_phones();
    notes.retain(|view| Some(view.user) == node.user());
    notes
}

fn is_set_up(node: &Snapshot, album: &Album) -> bool {
    own_notes(node, album).iter().any(|view| view.note.key == SET_UP_FOR_PHONES)
}

fn has_other_computers(node: &Snapshot) -> bool {
    node.my_devices().any(|(device, known)| !node.is_device_revoked(&known.certificate.user(), device))
}

/// Whether another of the user's computers may have shared the album, with no reason to ask about phones.
pub fn may_be_shared_unasked(node: &Snapshot, album: &Album) -> bool {
    has_other_computers(node) && !is_set_up(node, album)
}

/// Whether a phone may add to the album through another of the user's computers.
pub fn may_be_fed_elsewhere(node: &Node, album: &Album) -> bool {
    let notes = own_notes(node, album);
    let mut set_ups = notes.iter().filter(|view| view.note.key == SET_UP_FOR_PHONES);

    // A computer that has the album from a vault may never have met the one that wrote the note.
    set_ups.any(|view| has_other_computers(node) || !node.engine.is_own_actor(&view.id.actor))
}

/// The ids of those to whom the user has agreed on any computer.
pub(super) fn agreed_ids(node: &Snapshot, album: &Album) -> Vec<String> {
    let id_of = |view: NoteView| view.note.key.strip_prefix(AGREED).map(str::to_owned);
    own_notes(node, album).into_iter().filter_map(id_of).collect()
}

/// The ids of the open seats of the codes that the user's other computers have made.
pub(super) fn seats_elsewhere(node: &Node, album: &Album) -> Vec<String> {
    let taken: BTreeSet<String> = album.invited_by().keys().map(|seat| seat.hex()).collect();
    let open_seat = |view: NoteView| {
        let (seat, until) = view.note.key.strip_prefix(SEAT)?.split_once(' ')?;
        let is_open = clock_ms() < until.parse().ok()? && !taken.contains(seat);
        (is_open && !node.engine.is_own_actor(&view.id.actor)).then(|| seat.to_owned())
    };
    own_notes(node, album).into_iter().filter_map(open_seat).collect()
}

pub fn is_note_of_seat(fact: &Fact) -> bool {
    matches!(fact, Fact::Note(note) if note.field == Field::Source && note.key.starts_with(SEAT))
}

/// Makes the user's other computers ask before they share the album with this id.
pub async fn set_up_for_phones(node: &Handle, album: String) -> Result<()> {
    let id = album.clone();
    let write = move |node: &mut Node| {
        let album = node.album(Some(&id))?;
        if is_set_up(node, album) {
            return Ok(None);
        }

        let note = Note::about_phones(SET_UP_FOR_PHONES, clock_ms());
        edit_by(node, Origin::Background, album.id(), vec![note.into()], Vec::new())
    };
    wait_until_stored(node.with(write).await??).await?;
    note_sharing(node, album, Vec::new()).await
}

/// Tells the user's other computers which codes are open here, and to whom the user has just agreed. It does nothing unless the album
/// with this id is set up for phones.
pub async fn note_sharing(node: &Handle, album: String, agreed: Vec<String>) -> Result<()> {
    let write = move |node: &mut Node| {
        let Some(album) = node.album(Some(&album)).ok().filter(|album| is_set_up(node, album)) else {
            return Ok(None);
        };

        let seats = seats_of_own_codes(node, album).into_iter();
        let mut new_keys: BTreeSet<String> =
            seats.map(|(seat, until)| format!("{SEAT}{} {until}", seat.hex())).collect();

        // A seat that is noted already needs no new note, and one that has closed loses its note.
        let mut closed = Vec::new();
        for NoteView { id, note, .. } in own_notes(node, album) {
            if note.key.starts_with(SEAT)
                && node.engine.is_own_actor(&id.actor)
                && !new_keys.remove(&note.key)
            {
                closed.push(id);
            }
        }
        if may_be_fed_elsewhere(node, album) {
            new_keys.extend(agreed.iter().map(|id| format!("{AGREED}{id}")));
        }

        let notes = new_keys.iter().map(|key| Note::about_phones(key, clock_ms()).into());
        edit_by(node, Origin::Background, album.id(), notes.collect(), closed)
    };
    wait_until_stored(node.with(write).await??).await
}
