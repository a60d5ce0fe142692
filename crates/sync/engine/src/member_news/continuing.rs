//! Decides whether this device follows a successor, and whether it may begin one.
//!
//! An album gets one successor for each heir. With two, the members would stay in the first and the heir would move to the second.
//! So a computer begins one only if it can tell that the user's other computers have not. If it was wrong, the heir's last offer
//! says which of the two is meant.

use std::collections::BTreeSet;

use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, PublicKey};
use crdt::succession::{Following, Step};

use crate::{Engine, Standing};

/// What the shell knows about the user's other computers.
#[derive(Debug, Clone, Default)]
pub struct OwnComputers {
    /// Their keys. Those that have written to the album need not be among them.
    pub known: BTreeSet<PublicKey>,
    /// Those that use the central server which has just listed the user's albums.
    pub at_central: BTreeSet<PublicKey>,
    /// The user's albums that are not here, and that have the old album's name.
    pub namesakes: Vec<AlbumId>,
    /// The successors that do not count, because the user has quit them.
    pub given_up: BTreeSet<AlbumId>,
}

/// Why this computer begins no successor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SecondSuccessor {
    /// The user has this one on another computer.
    Exists(AlbumId),
    /// This computer of the user's may have one, and nobody can tell.
    Unknown(PublicKey),
}

impl Engine {
    /// What the device has to do now about the successors of an album that its user uses.
    pub fn succession_steps(&self, following: &Following<'_>, album: &Album, at_ms: u64) -> Vec<Step> {
        let members = self.members(album);
        let follows_removed_heir = |step: &Step| match step {
            Step::Write { album, .. } => self.album(album).is_some_and(|it| members.doubts_heir_of(it)),
            Step::Fetch { .. } => false,
        };

        let mut steps = following.steps_in(album, &self.proved_successors(album.id()), at_ms);
        steps.retain(|step| !follows_removed_heir(step));
        steps.extend(self.renewed_offer(album, at_ms));
        steps
    }

    /// Offers the user's successor again, if their last offer is of a second one that they do not use.
    fn renewed_offer(&self, album: &Album, at_ms: u64) -> Option<Step> {
        let own = &self.me.as_ref()?.author.certificate;
        let me = own.user();
        let old = self.album(&album.continues()?)?;
        let offers_another = old.offers().iter().any(|offer| offer.by == me && offer.next != album.id());
        if album.owner() != Some(me) || !offers_another {
            return None;
        }

        // The old album has the choices of both computers. By these only one of the two writes, or they would take turns for ever.
        let is_chosen = old.followers().get(&me) == Some(&album.id());
        let would_count = self.members(old).may_from(own, Role::Viewer);
        (is_chosen && would_count)
            .then(|| Step::Write { album: old.id(), statement: old.offer(album, at_ms) })
    }

    /// Checks that the user has no successor of an album, other than the one that is `begun` here.
    pub fn check_only_successor(
        &self,
        old: &Album,
        begun: Option<AlbumId>,
        others: &OwnComputers,
    ) -> Result<(), SecondSuccessor> {
        let me = self.me.as_ref().map(|me| me.author.user());
        let offers = old.offers().into_iter().chain(self.proved_successors(old.id()));
        let own_offers = offers.filter(|offer| Some(offer.by) == me).map(|offer| offer.next);

        let mut successors = own_offers.chain(others.namesakes.iter().copied());
        if let Some(other) = successors.find(|id| Some(*id) != begun && !others.given_up.contains(id)) {
            return Err(SecondSuccessor::Exists(other));
        }

        // A computer offers its successor in the old album, and lists it at its central server.
        let standings = self.standing(&old.id());
        let has_told_all = |device: &PublicKey| {
            others.at_central.contains(device)
                || standings.iter().any(|(peer, standing)| peer == device && *standing == Standing::Equal)
        };
        match self.other_own_devices(old, &others.known).into_iter().find(|device| !has_told_all(device)) {
            Some(device) => Err(SecondSuccessor::Unknown(device)),
            None => Ok(()),
        }
    }

    /// The user's other devices that are not revoked.
    fn other_own_devices(&self, album: &Album, known: &BTreeSet<PublicKey>) -> BTreeSet<PublicKey> {
        let Some(own) = self.me.as_ref().map(|me| &me.author.certificate) else { return BTreeSet::new() };
        let user = own.user();

        let writers = album.certificates().filter(|it| it.root == own.root).map(|it| it.device);
        let mut devices: BTreeSet<PublicKey> = writers.chain(known.iter().copied()).collect();

        // The root key signs revocations as if it were a device.
        devices.retain(|device| *device != own.device && *device != own.root);
        devices.retain(|device| {
            !album.device_revoked(&user, device) && !self.exclusions.devices.contains(&(user, *device))
        });
        devices
    }
}
