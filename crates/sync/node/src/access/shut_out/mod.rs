//! Collects and passes on the news of who is shut out: revoked devices, and removed members (docs/internals/protocol.md §12).
//!
//! An album's ops are the only judge of edits. But they reach a computer only through another member, and until then it would go on
//! sending photos to whoever its old copy names. So the same news also travels without the album, from the central or any peer, and
//! always with a signature:
//!
//! | news | effect | file |
//! |---|---|---|
//! | a revocation | the device is shut out of all albums, permanently | `revocations` |
//! | an op about members | the engine may *pause* a member in that album, or fetch from a new one | `pauses` |
//!
//! The engine turns all of that into one value, [`engine::Exclusions`]. It, the gate, the writer of vaults and the answers to
//! invitations ask only that. `proofs` has the form in which peers pass the news on, and `exchange` does so. `receipts` keeps track
//! of who has heard, and `restored` of the albums that a backup may have taken back to earlier members.

pub(crate) mod exchange;
pub(crate) mod pauses;
mod proofs;
pub(crate) mod receipts;
pub(crate) mod restored;
pub(crate) mod revocations;

pub use revocations::OWN_REVOCATIONS;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::keys::Certificate;
use crdt::member_ops::MemberOp;
use engine::Access;
use serde::{Deserialize, Serialize};
use store::Db;

pub use self::pauses::PausedMember;
pub(crate) use self::pauses::{member_news_write, member_news_writes};
pub use self::proofs::{Proof, Removal, decode_proofs, encode_proofs};
pub use self::receipts::Progress;
pub use self::restored::Recipients;
pub use self::restored::note_restore;
use crate::run::{Node, Snapshot};

/// Who is shut out of what.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Subject {
    Device(UserId, PublicKey),
    Member(AlbumId, UserId),
}

/// All that this computer has heard of revocations and removals. Cheap to clone.
#[derive(Clone, Default)]
pub struct ShutOut {
    revocations: Arc<revocations::Revocations>,
    /// See [`Node::revoked_since`].
    own_times: Arc<BTreeMap<PublicKey, u64>>,
    /// The albums from which the user was told that a signed op removes them.
    told_own_removals: Arc<BTreeSet<AlbumId>>,
    receipts: Arc<BTreeMap<Subject, receipts::Receipt>>,
    restored: Arc<restored::Restored>,
}

impl ShutOut {
    pub fn load(db: &Db) -> Result<Self, store::ReadError> {
        Ok(ShutOut {
            revocations: Arc::new(revocations::Revocations::load(db)?),
            own_times: Arc::new(revocations::load_own_times(db)?),
            told_own_removals: Arc::default(),
            receipts: Arc::new(receipts::load(db)?),
            restored: Arc::new(restored::Restored::load(db)?),
        })
    }

    /// Whether it has the signed revocation of this device. A running node asks [`Snapshot::is_device_revoked`].
    pub fn has_revocation(&self, certificate: &Certificate) -> bool {
        self.revocations.get(&certificate.user(), &certificate.device).is_some()
    }
}

impl Snapshot {
    /// Whether this computer knows that a user has revoked a device, from wherever.
    pub fn is_device_revoked(&self, user: &UserId, device: &PublicKey) -> bool {
        // The exclusions follow an album's op only once that is on the disk.
        self.engine.exclusions().devices.contains(&(*user, *device))
            || self.is_revoked_in_any_album(user, device)
    }

    /// Whether a member is said to be removed from an album whose copy here still has them.
    pub fn is_paused(&self, album: AlbumId, user: UserId) -> bool {
        self.engine.exclusions().members.contains(&(album, user))
    }

    /// Whether a device gets nothing of an album, whatever role its user has in the copy here.
    pub fn is_shut_out(&self, album: AlbumId, certificate: &Certificate) -> bool {
        let user = certificate.user();
        self.is_paused(album, user) || self.is_device_revoked(&user, &certificate.device)
    }
}

impl Node {
    /// Adds the revocations to what the albums say, and tells the engine and the linked peers. The result has the rules for the gate.
    pub(crate) fn renew_exclusions(&mut self, mut access: Access) -> Access {
        access.revoked.extend(self.shut_out.revocations.devices());

        let now = self.now();
        self.engine.set_revoked_devices(now, access.revoked.clone());
        self.follow_member_news();
        exchange::tell_linked_peers(self);
        access
    }

    /// Takes in ops about members, and has the gate follow at once. Returns for each whether it is here now.
    pub(crate) fn take_member_ops(&mut self, ops: &[Arc<MemberOp>]) -> Vec<bool> {
        let now = self.now();
        let are_here = self.engine.take_member_ops(now, ops);

        self.carry_out();
        are_here
    }
}
