//! Decides who is shut out: revoked devices, and members who are said to be removed (docs/internals/protocol.md §12).
//!
//! An album's ops are the only judge of edits. But they reach a computer only through another member, and until then it would go on
//! sending photos to whoever its old copy names. So the same news also travels without the album, always with a signature:
//!
//! | news | comes from | effect | file |
//! |---|---|---|---|
//! | a revocation | the central, any peer | the device is shut out of all albums, permanently | `revocations` |
//! | a member list without somebody | the central | that member is *paused* in that album | `pauses` |
//! | the op that removed somebody | any peer | the same | `pauses` |
//!
//! `Node::renew_exclusions` turns all of that into one value, [`engine::Exclusions`]. The engine, the gate, the writer of vaults
//! and the answers to invitations ask only that. `proofs` has the form in which peers pass the news on, and `exchange` does so.
//! `receipts` keeps track of who has heard, and `restored` of the albums that a backup may have taken back to earlier members.

pub(crate) mod exchange;
mod pauses;
mod proofs;
mod receipts;
mod restored;
mod revocations;

pub(crate) use revocations::OWN_SPACE as OWN_REVOCATIONS_SPACE;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::keys::Certificate;
use engine::{Access, Exclusions};
use serde::{Deserialize, Serialize};
use store::Db;

pub use self::pauses::PausedMember;
pub(crate) use self::pauses::{ListToSend, MemberList};
pub use self::proofs::{Proof, Removal, decode_proofs, encode_proofs};
pub use self::receipts::Progress;
pub use self::restored::Recipients;
pub(crate) use self::restored::note_restore;
use crate::run::{Node, Snapshot};

/// Who is shut out of what.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Subject {
    Device(UserId, PublicKey),
    Member(AlbumId, UserId),
}

/// All that this computer has heard of revocations and removals. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct ShutOut {
    revocations: Arc<revocations::Revocations>,
    pauses: Arc<pauses::Pauses>,
    receipts: Arc<BTreeMap<Subject, receipts::Receipt>>,
    restored: Arc<restored::Restored>,
}

impl ShutOut {
    pub(crate) fn load(db: &Db) -> Result<Self, store::ReadError> {
        Ok(ShutOut {
            revocations: Arc::new(revocations::Revocations::load(db)?),
            pauses: Arc::new(pauses::Pauses::load(db)?),
            receipts: Arc::new(receipts::load(db)?),
            restored: Arc::new(restored::Restored::load(db)?),
        })
    }

    /// Whether it has the signed revocation of this device. A running node asks [`Snapshot::is_device_revoked`].
    pub(crate) fn has_revocation(&self, certificate: &Certificate) -> bool {
        self.revocations.get(&certificate.user(), &certificate.device).is_some()
    }
}

impl Snapshot {
    /// Whether this computer knows that a user has revoked a device, from wherever.
    #[doc(hidden)]
    pub fn is_device_revoked(&self, user: &UserId, device: &PublicKey) -> bool {
        // The exclusions follow an album's op only once that is on the disk.
        self.engine.exclusions().devices.contains(&(*user, *device))
            || self.is_revoked_in_any_album(user, device)
    }

    /// Whether a member is said to be removed from an album whose copy here still has them.
    #[doc(hidden)]
    pub fn is_paused(&self, album: AlbumId, user: UserId) -> bool {
        self.engine.exclusions().members.contains(&(album, user))
    }

    /// Whether a device gets nothing of an album, whatever role its user has in the copy here.
    #[doc(hidden)]
    pub fn is_shut_out(&self, album: AlbumId, certificate: &Certificate) -> bool {
        let user = certificate.user();
        self.is_paused(album, user) || self.is_device_revoked(&user, &certificate.device)
    }

    /// Whether this computer has a signed proof that its own user was removed from an album.
    #[doc(hidden)]
    pub fn was_told_of_removal(&self, album: AlbumId) -> bool {
        self.user().is_some_and(|me| self.is_paused(album, me))
    }
}

impl Node {
    /// Works out again who is shut out, and tells the engine and the linked peers. `access` is what the albums say; the result has
    /// the rules for the gate.
    pub(crate) fn renew_exclusions(&mut self, mut access: Access) -> Access {
        access.revoked.extend(self.shut_out.revocations.devices());
        let members: BTreeSet<(AlbumId, UserId)> = self.judge_pauses(&access.revoked);

        // If the user is out, the links stay open, so that this computer can tell the other members.
        let me = self.user();
        for (album, user) in members.iter().filter(|(_, user)| Some(*user) != me) {
            access.readers.entry(*album).or_default().remove(user);
            access.former.entry(*album).or_default().insert(*user);
        }

        let now = self.now();
        self.engine.set_exclusions(now, Exclusions { devices: access.revoked.clone(), members });
        exchange::tell_linked_peers(self);
        access
    }
}
