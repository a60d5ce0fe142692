//! What a user's computers tell each other about the albums that phones add to (docs/internals/protocol.md §22).
//!
//! A phone uploads through one computer, while another may share its album. The first hears of a member or a link only at the next
//! sync, and of an invitation code only when somebody joins. So it cannot rely on that news. Instead it leaves a note in the album, and
//! from then on each of the user's computers asks before it shares that album.

use crdt::note::{Note, NoteView};
use node::vaults::open_seats;

use crate::prelude::*;

/// The key of the note that an album is set up for phones. It outlasts a connection, because the next phone goes to the same album.
const SET_UP: &str = "phones";
/// The key of the note that its computer has made an invitation to such an album.
const INVITED: &str = "invited";

/// The user's own notes with this key.
fn find(node: &Snapshot, album: &Album, key: &str) -> Vec<NoteView> {
    let mut notes = album.notes_about_phones();
    notes.retain(|view| view.note.key == key && Some(view.user) == node.user());
    notes
}

fn is_set_up(node: &Snapshot, album: &Album) -> bool {
    !find(node, album, SET_UP).is_empty()
}

fn is_noted_elsewhere(node: &Node, album: &Album, key: &str) -> bool {
    find(node, album, key).iter().any(|view| !node.engine.is_own_actor(&view.id.actor))
}

fn has_other_computers(node: &Snapshot) -> bool {
    node.my_devices().any(|(device, known)| !node.is_device_revoked(&known.certificate.user(), device))
}

/// Whether another of the user's computers may have shared the album, with no reason to ask about phones.
pub fn may_be_shared_unasked(node: &Snapshot, album: &Album) -> bool {
    has_other_computers(node) && !is_set_up(node, album)
}

/// Whether another of the user's computers has made an invitation to the album.
pub(super) fn has_invitation_elsewhere(node: &Node, album: &Album) -> bool {
    is_noted_elsewhere(node, album, INVITED)
}

/// Whether a phone may add to the album through another of the user's computers.
pub fn may_be_fed_elsewhere(node: &Node, album: &Album) -> bool {
    // A computer that has the album from a vault may never have met the one that wrote the note.
    is_noted_elsewhere(node, album, SET_UP) || (has_other_computers(node) && is_set_up(node, album))
}

/// Makes the user's other computers ask before they share the album with this id.
pub async fn set_up_for_phones(node: &Handle, album: String) -> Result<()> {
    write_if(node, album.clone(), SET_UP, |node, album| !is_set_up(node, album)).await?;
    note_invitations(node, album).await
}

/// Keeps the user's other computers from taking the album for a private one, if an invitation to it is open here.
pub async fn note_invitations(node: &Handle, album: String) -> Result<()> {
    let is_needed = |node: &Node, album: &Album| {
        let is_noted = find(node, album, INVITED).iter().any(|view| node.engine.is_own_actor(&view.id.actor));
        !is_noted && is_set_up(node, album) && !open_seats(node, album).is_empty()
    };
    write_if(node, album, INVITED, is_needed).await
}

async fn write_if(
    node: &Handle,
    album: String,
    key: &'static str,
    is_needed: fn(&Node, &Album) -> bool,
) -> Result<()> {
    let write = move |node: &mut Node| {
        let album = node.album(Some(&album))?;
        if !is_needed(node, album) {
            return Ok(None);
        }

        let note = Note::about_phones(key, clock_ms());
        edit_by(node, Origin::Background, album.id(), vec![note.into()], Vec::new())
    };
    wait_until_stored(node.with(write).await??).await
}
