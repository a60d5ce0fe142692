//! Says which facts of a revoked computer may be written again, and which of them the album has no need of any more.
//!
//! Facts that say something about the same thing, such as all captions of one photo, share a *slot*. A repeated fact keeps the time
//! that it stated at first. So it is recognised later, and does not outrank what was decided in the meantime.

use std::collections::BTreeMap;

use crate::fact::{Fact, OWNERS_QUIT_LINE, QUIT_LINE};
use crate::id::{BlobHash, UserId};
use crate::note::{Field, YES};
use crate::{Album, FactId, HeldChange};

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Slot {
    Entry(BlobHash),
    Preview(BlobHash),
    Stars(BlobHash),
    Note(Option<BlobHash>, Field, String),
    /// Comments and lines of chat replace nothing, so each has a slot of its own.
    Remark(Option<BlobHash>, u64, String),
    AlbumName,
    NameToShow,
    Member(UserId),
}

/// The slot of a fact, and the time that it states. `None` for what is never repeated, because a thief could destroy or leak an
/// album with it: purges, the trash's expiry, deleting and quitting, vaults and links.
pub(super) fn slot_of(fact: &Fact) -> Option<(Slot, u64)> {
    Some(match fact {
        Fact::Image(image) => (Slot::Entry(image.hash), image.at),
        Fact::Preview { image, at, .. } => (Slot::Preview(*image), *at),
        Fact::Rating { image, at, .. } => (Slot::Stars(*image), *at),
        Fact::Note(note) => match note.field {
            Field::Deleted | Field::Published => return None,
            Field::Comment => (Slot::Remark(note.image, note.at, note.value.clone()?), note.at),
            field => (Slot::Note(note.image, field, note.key.clone()), note.at),
        },
        Fact::Chat { text, .. } if text == QUIT_LINE || text == OWNERS_QUIT_LINE => {
            return None;
        }
        Fact::Chat { text, at } => (Slot::Remark(None, *at, text.clone()), *at),
        Fact::Album { at, .. } => (Slot::AlbumName, *at),
        Fact::Called(called) => (Slot::NameToShow, called.at),
        Fact::Grant { user, at, .. } | Fact::Role { user, at, .. } => (Slot::Member(*user), *at),
        _ => return None,
    })
}

/// The photo whose shown picture a change chooses.
pub(super) fn edited_photo(change: &HeldChange) -> Option<BlobHash> {
    match &change.fact {
        Fact::Note(note) if note.field == Field::Top && !change.is_removal => note.image,
        _ => None,
    }
}

/// Whether a fact only says how its own command came about, and so would be wrong in another one.
pub(super) fn is_about_its_command(fact: &Fact) -> bool {
    match fact {
        Fact::Note(note) => note.field == Field::Source && note.value.as_deref() == Some(YES),
        Fact::Accept { .. } | Fact::Opaque { .. } => true,
        _ => false,
    }
}

/// The facts that count in an album or once did, each with its time, for the slots of some held changes.
pub(super) struct Rivals<'a> {
    album: &'a Album,
    by_slot: BTreeMap<Slot, Vec<(FactId, u64)>>,
    purges: BTreeMap<BlobHash, Vec<FactId>>,
}

impl<'a> Rivals<'a> {
    /// The changes have to be those of one user. It reads the whole album.
    pub(super) fn of(album: &'a Album, changes: &[HeldChange]) -> Self {
        let user = changes.first().and_then(|change| album.author_of(&change.op));
        let slots = changes.iter().filter_map(|change| slot_of(&change.fact));
        let mut by_slot: BTreeMap<Slot, Vec<_>> = slots.map(|(slot, _)| (slot, Vec::new())).collect();

        let removed = album.tombstones().into_iter().map(|tombstone| tombstone.id);
        for id in removed.chain(album.live_facts()) {
            let Some((slot, at)) = album.read_fact(&id).as_ref().and_then(slot_of) else { continue };

            let is_per_member = matches!(slot, Slot::Stars(_) | Slot::NameToShow);
            if let Some(rivals) = by_slot.get_mut(&slot)
                && (!is_per_member || album.author_of(&id.header) == user)
            {
                rivals.push((id, at));
            }
        }

        let mut purges: BTreeMap<BlobHash, Vec<FactId>> = BTreeMap::new();
        for purge in album.purges() {
            purges.entry(purge.file).or_default().push(purge.id);
        }
        Rivals { album, by_slot, purges }
    }

    /// Whether a held fact has been repeated already, or something else was decided without the revoked computer.
    pub(super) fn is_outdated(&self, change: &HeldChange) -> bool {
        let album = self.album;
        let Some((slot, held_at)) = slot_of(&change.fact) else { return true };
        let is_unseen = |id: &FactId| !album.sees(&change.op, &id.header);

        let mut unseen = self.by_slot.get(&slot).into_iter().flatten().filter(|(id, _)| is_unseen(id));
        match slot {
            // A photo that was removed or purged here stays away.
            Slot::Entry(file) => {
                let is_purged = self.purges.get(&file).is_some_and(|purges| purges.iter().any(is_unseen));
                album.has_file(&file) || is_purged || unseen.next().is_some()
            }
            // A removal wins against all that was done without knowing of it.
            Slot::Member(_) => unseen.any(|(id, at)| *at >= held_at && self.is_answer(id, change)),
            _ => unseen.any(|(id, at)| *at == held_at || (*at > held_at && album.is_fact_live(id))),
        }
    }

    /// Whether this user has written a held fact again, knowing of it.
    pub(super) fn is_repeated_by(&self, user: UserId, change: &HeldChange) -> bool {
        let album = self.album;
        let rivals = slot_of(&change.fact).and_then(|(slot, _)| self.by_slot.get(&slot));

        rivals.into_iter().flatten().any(|(id, _)| {
            album.author_of(&id.header) == Some(user)
                && album.sees(&id.header, &change.op)
                && album.read_fact(id).as_ref() == Some(&change.fact)
        })
    }

    /// Whether a held edit of a photo would replace one that the revoked computer had not seen. A repeated choice of a picture has
    /// seen all others, so it would not merge with that edit, and could uncover what that has hidden.
    pub(super) fn is_edited_meanwhile(&self, change: &HeldChange) -> bool {
        let Some((slot, held_at)) = slot_of(&change.fact) else { return false };
        let rivals = self.by_slot.get(&slot).into_iter().flatten();
        let unseen: Vec<_> = rivals.filter(|(id, _)| !self.album.sees(&change.op, &id.header)).collect();

        let is_repeated = unseen.iter().any(|(_, at)| *at == held_at);
        !is_repeated && unseen.iter().any(|(id, _)| self.album.is_fact_live(id))
    }

    /// Whether the owner, or the user of the revoked computer, has written a fact knowing of the revocation.
    fn is_answer(&self, id: &FactId, change: &HeldChange) -> bool {
        let Some((user, device)) = self.album.signer_of(&change.op) else { return false };
        let author = self.album.author_of(&id.header);

        (author == Some(user) || author == self.album.owner())
            && self.album.sees_revocation(&id.header, &user, &device)
    }

    /// The live fact that a held removal means: the one that it names, or the repetition of that. `None` if somebody has removed
    /// it already, so that what was restored since stays.
    pub(super) fn target_of(&self, removal: &HeldChange) -> Option<FactId> {
        let album = self.album;
        if album.is_valid(&removal.id.header) == Some(true) {
            return Some(removal.id).filter(|id| album.is_fact_live(id));
        }

        // The removed facts come first among the rivals.
        let (slot, _) = slot_of(&removal.fact)?;
        let mut rivals = self.by_slot.get(&slot)?.iter().map(|(id, _)| *id);
        let repetition = rivals.find(|id| {
            !album.sees(&removal.op, &id.header) && album.read_fact(id).as_ref() == Some(&removal.fact)
        });
        repetition.filter(|id| album.is_fact_live(id))
    }
}
