//! What a user's computers tell each other about the albums that phones or watched folders add to (docs/internals/protocol.md §22).
//!
//! A phone uploads through one computer, while another may share its album. The first hears of a member or a link only at the next
//! sync, so it cannot rely on that news. Instead it leaves a note in the album, and from then on each of the user's computers asks
//! before it shares that album.
//!
//! | key of the note | what it says |
//! |---|---|
//! | `phones` | The album is set up for phones. This outlasts a connection, because the next phone goes to the same album. |
//! | `unheard DEVICE` | That computer may have shared the album before it had the note `phones`. It removes this note itself. |
//! | `agreed ID` | The user has agreed that this member, link or seat of an invitation gets what the phones add. |
//! | `seat ID UNTIL` | The writer has an invitation code with this seat. Nothing else in an album tells of a code. |

use crdt::id::{InviteId, PublicKey};
use crdt::note::{Field, Note, NoteView};
use node::account::program_versions::asks_about_phones;
use node::invitations::links::seats_of_own_codes;

use super::Agreement;
use crate::changes::link_notes::{SET_UP_FOR_PHONES, UNHEARD};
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

fn other_computers(node: &Snapshot) -> impl Iterator<Item = PublicKey> {
    let in_use = node
        .my_devices()
        .filter(|(device, known)| !node.is_device_revoked(&known.certificate.user(), device));
    in_use.map(|(device, _)| *device)
}

fn has_other_computers(node: &Snapshot) -> bool {
    other_computers(node).next().is_some()
}

fn unheard_key(computer: PublicKey) -> String {
    format!("{UNHEARD}{}", computer.hex())
}

fn is_unheard(node: &Snapshot, album: &Album, computer: PublicKey) -> bool {
    own_notes(node, album).iter().any(|view| view.note.key == unheard_key(computer))
}

/// Whether another of the user's computers may have shared the album, with no reason to ask about phones.
pub fn may_be_shared_unasked(node: &Snapshot, album: &Album) -> bool {
    has_other_computers(node) && !is_set_up(node, album)
}

/// Whether the album may have an audience that is not known here. The note `phones` alone does not end that doubt, because it
/// binds a computer only from the moment when it arrives there.
pub(super) fn may_be_shared_elsewhere(node: &Snapshot, album: &Album) -> bool {
    may_be_shared_unasked(node, album)
        || other_computers(node).any(|computer| is_unheard(node, album, computer))
}

/// Whether a phone may add to the album through another of the user's computers.
pub fn may_be_fed_elsewhere(node: &Node, album: &Album) -> bool {
    // A phone follows its album to a successor, which has no note at first.
    let archives = node.archives_of(album.id()).into_iter().filter_map(|id| node.engine.album(&id));
    for album in archives.chain([album]) {
        for view in own_notes(node, album).iter().filter(|view| view.note.key == SET_UP_FOR_PHONES) {
            // A computer that has the album from a vault may never have met the one that wrote the note. One that was restored
            // from a backup writes as another actor, but is the same computer.
            let writer = album.signer_of(&view.id.header).map(|(_, computer)| computer);
            if has_other_computers(node) || writer != node.device() {
                return true;
            }
        }
    }
    false
}

/// Those to whom the user has agreed on any computer.
pub(super) fn agreed_in_notes(node: &Snapshot, album: &Album) -> Agreement {
    let text_of = |view: NoteView| view.note.key.strip_prefix(AGREED).map(str::to_owned);
    let texts: Vec<String> = own_notes(node, album).into_iter().filter_map(text_of).collect();
    texts.into()
}

/// The ids of the open seats of the codes that the user's other computers have made.
pub(super) fn seats_elsewhere(node: &Node, album: &Album) -> Vec<InviteId> {
    let taken = album.invited_by();
    let open_seat = |view: NoteView| {
        let (seat, until) = view.note.key.strip_prefix(SEAT)?.split_once(' ')?;
        let seat = InviteId::from_hex(seat)?;
        let is_open = clock_ms() < until.parse().ok()? && !taken.contains_key(&seat);

        // The code of a revoked computer lets nobody in, and that computer can no longer remove its note.
        let (user, computer) = album.signer_of(&view.id.header)?;
        let works = is_open && !node.is_device_revoked(&user, &computer);

        (works && !node.engine.is_own_actor(&view.id.actor)).then_some(seat)
    };
    own_notes(node, album).into_iter().filter_map(open_seat).collect()
}

pub fn is_note_of_seat(fact: &Fact) -> bool {
    matches!(fact, Fact::Note(note) if note.field == Field::Source && note.key.starts_with(SEAT))
}

/// What the user's other computers may have done with an album so far.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum AlbumPast {
    /// They may have shared it.
    Unknown,
    /// It has just been made here.
    Empty,
}

/// Makes the user's other computers ask before they share the album with this id.
pub async fn set_up_for_phones(node: &Handle, album: Hex<AlbumId>, past: AlbumPast) -> Result<()> {
    let write = move |node: &mut Node| {
        let album = node.album(Some(&album.hex()))?;
        if is_set_up(node, album) {
            return Ok(None);
        }

        // A computer that does not ask may share even a new album. It answers once it has been upgraded.
        let may_share =
            |computer: &PublicKey| past == AlbumPast::Unknown || !asks_about_phones(node, computer);
        let mut keys = vec![SET_UP_FOR_PHONES.to_owned()];
        keys.extend(other_computers(node).filter(may_share).map(unheard_key));

        let notes = keys.iter().map(|key| Note::about_phones(key, clock_ms()).into());
        edit_by(node, Origin::Background, album.id(), notes.collect(), Vec::new())
    };
    wait_until_stored(node.with(write).await??).await?;
    note_sharing(node, album, Agreement::default()).await
}

/// Answers in each album in which the user's other computers wait to hear from this one.
pub(super) async fn answer_other_computers(node: &Handle) -> Result<()> {
    let find_waiting = |node: &mut Node| {
        let is_waiting = |album: &&Album| node.device().is_some_and(|own| is_unheard(node, album, own));
        node.engine.albums().filter(is_waiting).map(|album| album.id().into()).collect::<Vec<Hex<AlbumId>>>()
    };
    for album in node.with(find_waiting).await? {
        // An album that takes no note now does not hold up the others.
        let _ = note_sharing(node, album, Agreement::default()).await;
    }
    Ok(())
}

/// Tells the user's other computers which codes are open here, and to whom the user has just agreed. It does nothing unless the album
/// with this id is set up for phones.
pub async fn note_sharing(node: &Handle, album: Hex<AlbumId>, agreed: Agreement) -> Result<()> {
    let write = move |node: &mut Node| {
        let Some(album) = node.album(Some(&album.hex())).ok().filter(|album| is_set_up(node, album)) else {
            return Ok(None);
        };

        let seats = seats_of_own_codes(node, album).into_iter();
        let mut new_keys: BTreeSet<String> =
            seats.map(|(seat, until)| format!("{SEAT}{} {until}", seat.hex())).collect();

        let mut outdated = Vec::new();
        for NoteView { id, note, .. } in own_notes(node, album) {
            // A seat that is noted already needs no new note, and one that has closed loses its note.
            let is_own_seat = note.key.starts_with(SEAT) && node.engine.is_own_actor(&id.actor);
            let has_closed = is_own_seat && !new_keys.remove(&note.key);

            // Whoever gets this edit also has all that was done here before it, so nothing is unheard any more.
            let is_answered = node.device().is_some_and(|own| note.key == unheard_key(own));
            if has_closed || is_answered {
                outdated.push(id);
            }
        }
        if may_be_fed_elsewhere(node, album) {
            new_keys.extend(Vec::from(agreed).iter().map(|text| format!("{AGREED}{text}")));
        }

        let notes = new_keys.iter().map(|key| Note::about_phones(key, clock_ms()).into());
        edit_by(node, Origin::Background, album.id(), notes.collect(), outdated)
    };
    wait_until_stored(node.with(write).await??).await
}
