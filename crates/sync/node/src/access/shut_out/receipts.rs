//! Keeps track of the computers on which a removal or a revocation has taken effect, for the computer on which it was typed.
//!
//! A computer counts once it has said so (`exchange`), or has shown that it has the album's op: by a comparison of the album, by an
//! op of its own that builds on it, or by a visit in a vault.
//!
//! In a large album a computer has only a few links, and never hears from the others. So those are counted apart, and not named.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::space::{IfUnreadable, Space};
use crdt::Album;
use crdt::id::{AlbumId, PublicKey, UserId};
use engine::{RemovalEffect, Standing};
use serde::{Deserialize, Serialize};
use store::Db;

use super::Subject;
use crate::health::jobs::DAY_MS;
use crate::run::{Node, Snapshot, clock_ms};

/// The database's space of the receipts, by their subjects as JSON.
pub(crate) const RECEIPTS: Space<Subject, Receipt> = Space::json("shut-out-receipts", IfUnreadable::Absent);
/// For so long a receipt is kept. A computer that is gone for good would otherwise be named for ever.
const KEPT_MS: u64 = 30 * DAY_MS;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Receipt {
    at_ms: u64,
    heard: BTreeSet<PublicKey>,
}

/// How far the news of a removal or a revocation has come among the members' computers that this one knows.
#[derive(Debug, Clone)]
pub struct Progress {
    pub subject: Subject,
    /// This computer included.
    pub heard_count: usize,
    pub unheard: Vec<PublicKey>,
    /// The members of whom no computer is known here, so that none can be known to have heard.
    pub unseen_members: Vec<UserId>,
    /// How many further computers of large albums get the news from those that have heard.
    pub indirect_count: usize,
}

pub(super) fn load(db: &Db) -> Result<BTreeMap<Subject, Receipt>, store::ReadError> {
    Ok(RECEIPTS.try_scan(db, &())?.into_iter().collect())
}

/// As a key, a subject is stored as JSON.
impl crate::space::Plain for Subject {
    fn write(&self, bytes: &mut Vec<u8>) {
        serde_json::to_writer(bytes, self).expect("plain data has a JSON text");
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        serde_json::from_slice(std::mem::take(bytes)).ok()
    }
}

impl Subject {
    /// Whether the album's own ops shut the subject out.
    fn is_recorded_in(self, album: &Album) -> bool {
        match self {
            Subject::Device(user, device) => album.device_revoked(&user, &device),
            Subject::Member(id, user) => album.id() == id && !album.lists(&user),
        }
    }
}

impl Snapshot {
    /// The albums in use, and that of a removal also if it has become an archive.
    fn albums_about(&self, subject: Subject) -> impl Iterator<Item = &Album> {
        self.engine.all_albums().filter(move |album| {
            self.engine.shelf(&album.id()).is_none()
                || matches!(subject, Subject::Member(id, _) if id == album.id())
        })
    }

    /// The members who could still send something to the subject, in the albums that `is_counted` chooses.
    fn members_to_hear(&self, subject: Subject, is_counted: impl Fn(AlbumId) -> bool) -> BTreeSet<UserId> {
        let is_concerned = |album: &&Album| match subject {
            Subject::Device(user, _) => album.lists(&user),
            Subject::Member(id, _) => album.id() == id,
        };

        let mut members = BTreeSet::new();
        for album in self.albums_about(subject).filter(is_concerned).filter(|album| is_counted(album.id())) {
            members.extend(self.engine.members(album).roles().into_keys());
        }
        members
    }

    /// The other computers of those members and of this user.
    fn computers_to_hear(&self, members: &BTreeSet<UserId>) -> impl Iterator<Item = PublicKey> {
        let known = self.known_devices.values().map(|known| &known.certificate);
        let of_members = known.filter(move |certificate| {
            let user = certificate.user();

            (Some(user) == self.user() || members.contains(&user))
                && Some(certificate.device) != self.device()
                && !self.is_device_revoked(&user, &certificate.device)
        });
        of_members.map(|certificate| certificate.device)
    }

    /// A recovered computer knows no computer of a member who has never written to an album.
    fn unseen_among(&self, mut members: BTreeSet<UserId>) -> Vec<UserId> {
        for known in self.known_devices.values() {
            members.remove(&known.certificate.user());
        }
        members.into_iter().filter(|user| Some(*user) != self.user()).collect()
    }

    /// The devices whose copies of an album are known to shut the subject out.
    fn devices_with_op(&self, subject: Subject) -> BTreeSet<PublicKey> {
        let mut devices = BTreeSet::new();
        for album in self.albums_about(subject).filter(|album| subject.is_recorded_in(album)) {
            let standings = self.engine.standing(&album.id()).into_iter();
            let equal = standings.filter(|(_, standing)| *standing == Standing::Equal).map(|(peer, _)| peer);
            devices.extend(equal.filter(|device| !self.has_only_looked(album, subject, device)));

            if let Subject::Member(_, user) = subject
                && let Some((removal, _)) = album.removal_of(&user)
            {
                devices.extend(album.devices_that_saw(&removal.hash));
            }
        }
        devices
    }

    /// Somebody whom an heir has left out without a hand-over is removed nowhere. So a computer goes on sending to them until it
    /// follows, although it may have fetched the successor to show it.
    fn has_only_looked(&self, successor: &Album, subject: Subject, device: &PublicKey) -> bool {
        let is_left_out = matches!(subject, Subject::Member(_, user) if successor.lowered(&user).is_none());
        let has_followed = |user: UserId| successor.followers().get(&user) == Some(&successor.id());

        let user = self.known_devices.get(device).map(|known| known.certificate.user());
        is_left_out && !user.is_some_and(has_followed)
    }

    /// One entry for each removal and revocation that was typed here lately, and still holds.
    pub fn shut_out_progress(&self) -> Vec<Progress> {
        let receipts = self.shut_out.receipts.iter();
        let holding =
            receipts.filter(|(it, receipt)| self.effect_of(**it, receipt) == Some(RemovalEffect::Holds));
        holding.map(|(subject, receipt)| self.progress_of(*subject, receipt)).collect()
    }

    /// The other removals that were typed here lately, and that nobody has undone.
    pub fn void_removals(&self) -> impl Iterator<Item = (AlbumId, UserId, RemovalEffect)> {
        self.shut_out.receipts.iter().filter_map(|(subject, receipt)| {
            let Subject::Member(album, user) = *subject else { return None };
            let effect = self.effect_of(*subject, receipt)?;
            (effect != RemovalEffect::Holds).then_some((album, user, effect))
        })
    }

    fn progress_of(&self, subject: Subject, receipt: &Receipt) -> Progress {
        let with_op = self.devices_with_op(subject);
        let has_heard = |device: &PublicKey| receipt.heard.contains(device) || with_op.contains(device);

        let members = self.members_to_hear(subject, |_| true);
        let (heard, mut unheard): (Vec<_>, Vec<_>) = self.computers_to_hear(&members).partition(has_heard);
        let mut unseen_members = self.unseen_among(members);
        let open_count = unheard.len() + unseen_members.len();

        // Nobody passes the news on until a second computer has it.
        if !heard.is_empty() {
            let near =
                self.members_to_hear(subject, |id| self.engine.large_albums().all(|large| large != id));
            let linked = self.engine.linked().map(|(device, _)| device);
            let direct: BTreeSet<PublicKey> = self.computers_to_hear(&near).chain(linked).collect();

            unheard.retain(|device| direct.contains(device));
            unseen_members.retain(|user| near.contains(user));
        }

        let indirect_count = open_count - unheard.len() - unseen_members.len();
        Progress { subject, heard_count: heard.len() + 1, unheard, unseen_members, indirect_count }
    }

    /// `None` if the receipt is no longer needed.
    fn effect_of(&self, subject: Subject, receipt: &Receipt) -> Option<RemovalEffect> {
        match subject {
            _ if clock_ms().saturating_sub(receipt.at_ms) > KEPT_MS => None,
            Subject::Member(id, user) if !self.left_out.contains(&id) => {
                self.engine.effect_of_own_removal(id, user)
            }
            _ => Some(RemovalEffect::Holds),
        }
    }
}

impl Node {
    /// Begins a receipt, and tells the linked peers. A revocation that is typed again keeps those who have heard.
    pub fn begin_receipt(&mut self, subject: Subject) {
        let earlier = self.shut_out.receipts.get(&subject).filter(|_| matches!(subject, Subject::Device(..)));
        let heard = earlier.map(|receipt| receipt.heard.clone()).unwrap_or_default();
        self.store_receipt(subject, Receipt { at_ms: clock_ms(), heard });

        super::exchange::tell_again(self, subject);
    }

    fn store_receipt(&mut self, subject: Subject, receipt: Receipt) {
        self.queue(RECEIPTS.put(&subject, &receipt));
        Arc::make_mut(&mut self.shut_out.receipts).insert(subject, receipt);
    }

    pub(super) fn note_heard(&mut self, subject: Subject, device: PublicKey) {
        if let Some(mut receipt) = self.shut_out.receipts.get(&subject).cloned()
            && receipt.heard.insert(device)
        {
            self.store_receipt(subject, receipt);
        }
    }

    /// Notes that a device had this very copy of an album when it last wrote to a vault.
    pub fn note_equal_in_vault(&mut self, album: AlbumId, device: PublicKey) {
        let Some(album) = self.engine.album(&album) else { return };
        let recorded = self.shut_out.receipts.keys().copied().filter(|subject| subject.is_recorded_in(album));

        for subject in recorded.collect::<Vec<_>>() {
            self.note_heard(subject, device);
        }
    }

    /// Stores what only the present links show, before one of them ends.
    pub(crate) fn note_what_links_show(&mut self) {
        for (subject, receipt) in self.shut_out.receipts.clone().iter() {
            if self.effect_of(*subject, receipt).is_none() {
                self.queue(RECEIPTS.delete(subject));
                Arc::make_mut(&mut self.shut_out.receipts).remove(subject);
                continue;
            }

            for device in self.devices_with_op(*subject) {
                self.note_heard(*subject, device);
            }
        }
        self.note_answers_after_restore();
    }
}
