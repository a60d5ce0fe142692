//! The form in which peers pass on revocations and ops about members: the request `shut-out`, and the farewell of a refused link
//! (docs/internals/protocol.md §12). Each proof can be checked without the album's history.

use crdt::Album;
use crdt::id::{AlbumId, UserId};
use crdt::keys::{Certificate, Revocation};
use crdt::member_ops::{MEMBER_OP_BYTES_MAX, MemberOp, UncheckedOp};
use serde::{Deserialize, Serialize};

/// How every such request begins.
pub(super) const OPENING: &str = r#"{"v":1,"do":"shut-out","#;
/// Most proofs in one message. With [`OP_BYTES_MAX`] they fit into a frame even if each byte of their ops has to be escaped.
pub(super) const PROOFS_MAX: usize = 24;
/// Longest op in a [`Removal`]. Those that calotype writes for a removal have about a fifth of that.
const OP_BYTES_MAX: usize = 4 * 1024;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Proof {
    Revocation(Revocation),
    Removal(Removal),
    /// Any op about members.
    #[serde(rename = "member-op")]
    MemberOp(UncheckedOp),
}

/// The op that removed a member, with the certificate of the device that signed it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Removal {
    pub(super) album: AlbumId,
    pub(super) user: UserId,
    op: String,
    pub(super) by: Certificate,
}

/// What the receiver of a proof makes of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Verdict {
    /// Its subject gets nothing from this device. For an op about members: the device has it.
    Taken,
    /// The member was let in again afterwards.
    Outdated,
    /// The device cannot use it yet. It is to be sent again when the device asks about that album.
    Later,
    /// It is forged, or does not count by this device's copy of the album.
    #[serde(other)]
    Ignored,
}

impl Proof {
    /// Whether it is signed by the key that it names. Whether that key may remove anybody is for the album to say.
    pub fn is_signed(&self) -> bool {
        match self {
            Proof::Revocation(revocation) => revocation.is_valid(),
            _ => self.signed_op().is_some(),
        }
    }

    /// The op about members that it carries, if that passes its check.
    pub(super) fn signed_op(&self) -> Option<MemberOp> {
        match self {
            Proof::Removal(removal) => removal.check(),
            Proof::MemberOp(op) => op.clone().check(),
            Proof::Revocation(_) => None,
        }
    }

    /// How many of a message's [`PROOFS_MAX`] places it takes. `None` if it is too long.
    pub(super) fn places(&self) -> Option<usize> {
        match self {
            Proof::Removal(removal) if removal.op.len() > OP_BYTES_MAX => None,
            Proof::MemberOp(text) if text.op.len() > MEMBER_OP_BYTES_MAX => None,
            Proof::MemberOp(text) => Some(text.op.len().div_ceil(OP_BYTES_MAX).max(1)),
            _ => Some(1),
        }
    }
}

impl Removal {
    /// The proof for a former member of this album.
    pub fn of(album: &Album, user: UserId) -> Option<Removal> {
        let (op, by) = album.removal_of(&user)?;
        Removal::by_op(album.id(), user, UncheckedOp { op: op.bytes().to_owned(), by })
    }

    /// `None` if the op is too long.
    pub(super) fn by_op(
        album: AlbumId,
        user: UserId,
        UncheckedOp { op, by }: UncheckedOp,
    ) -> Option<Removal> {
        (op.len() <= OP_BYTES_MAX).then_some(Removal { album, user, op, by })
    }

    /// `None` unless the op is signed by that device, belongs to that album, and removes that user.
    pub(crate) fn check(&self) -> Option<MemberOp> {
        let op = UncheckedOp { op: self.op.clone(), by: self.by.clone() }.check()?;

        let removes_user = op.changes.iter().any(|change| change.user == self.user && change.is_removal());
        (op.album == self.album && removes_user).then_some(op)
    }
}

/// Writes a message. The caller keeps to the limit on the number of proofs.
pub fn encode_proofs(proofs: &[Proof]) -> Vec<u8> {
    let proofs = serde_json::to_string(proofs).expect("plain data has a JSON text");
    format!(r#"{OPENING}"proofs":{proofs}}}"#).into_bytes()
}

/// Reads a message, and checks its limits but no signature.
pub fn decode_proofs(message: &[u8]) -> Option<Vec<Proof>> {
    #[derive(Deserialize)]
    struct Message {
        proofs: Vec<Proof>,
    }

    let Message { proofs } = serde_json::from_slice(message).ok()?;
    let places: usize = proofs.iter().map(Proof::places).sum::<Option<usize>>()?;

    (places <= PROOFS_MAX).then_some(proofs)
}

#[cfg(test)]
mod tests {
    use crdt::fact::{Fact, Role};
    use crdt::id::{AlbumSeed, Incarnation};
    use crdt::keys::KeyPair;
    use crdt::{Author, Draft};

    use super::*;

    fn author(person: u8) -> Author {
        let (root, device) = (KeyPair::from_seed(&[person; 32]), KeyPair::from_seed(&[!person; 32]));
        let certificate = Certificate::issue(&root, &device.public());
        Author { certificate, device, incarnation: Incarnation([person; 16]) }
    }

    #[test]
    fn a_removal_proves_only_what_its_op_says() {
        let (alice, bob, carol) = (author(1), author(2), author(3).user());
        let (mut album, _) = Album::create(&alice, AlbumSeed([0; 16]), "trip", "alice", 10).unwrap();
        let draft = |fact| Draft { facts: vec![fact], removes: Vec::new() };

        let grant =
            Fact::Grant { user: carol, role: Role::Viewer, name: "carol".into(), at: 10, invite: None };
        album.author(&alice, draft(grant)).unwrap();
        assert_eq!(Removal::of(&album, carol), None, "she is a member");

        album.author(&alice, draft(Fact::Role { user: carol, role: Role::None, at: 50 })).unwrap();
        let removal = Removal::of(&album, carol).unwrap();
        assert_eq!(removal.check().map(|op| op.by), Some(alice.user()));

        let forgeries = [
            Removal { user: bob.user(), ..removal.clone() },
            Removal { album: AlbumId([9; 32]), ..removal.clone() },
            Removal { by: bob.certificate.clone(), ..removal.clone() },
            Removal {
                by: Certificate { root: author(9).certificate.root, ..removal.by.clone() },
                ..removal.clone()
            },
            Removal { op: removal.op.replace(r#""at":50"#, r#""at":51"#), ..removal.clone() },
        ];
        for forgery in forgeries {
            assert_ne!(forgery, removal);
            assert_eq!(forgery.check(), None, "{forgery:?}");
        }
    }

    #[test]
    fn a_message_at_the_limits_is_read_and_one_beyond_them_is_refused() {
        let by = author(1).certificate;
        let message = |count: usize, op_bytes: usize| {
            let removal = Removal {
                album: AlbumId([1; 32]),
                user: by.user(),
                op: "\"".repeat(op_bytes),
                by: by.clone(),
            };
            encode_proofs(&vec![Proof::Removal(removal); count])
        };

        let longest = message(PROOFS_MAX, OP_BYTES_MAX);
        assert!(longest.len() <= net::limits::REQUEST_FRAME_BYTES_MAX);
        assert_eq!(decode_proofs(&longest).unwrap().len(), PROOFS_MAX);

        assert_eq!(decode_proofs(&message(PROOFS_MAX + 1, 1)), None);
        assert_eq!(decode_proofs(&message(1, OP_BYTES_MAX + 1)), None);
        assert_eq!(decode_proofs(&longest[..longest.len() - 1]), None);

        let member_ops = |count: usize, op_bytes: usize| {
            encode_proofs(&vec![
                Proof::MemberOp(UncheckedOp { op: "\"".repeat(op_bytes), by: by.clone() });
                count
            ])
        };
        assert_eq!(decode_proofs(&member_ops(6, MEMBER_OP_BYTES_MAX)).unwrap().len(), 6);
        assert_eq!(decode_proofs(&member_ops(7, MEMBER_OP_BYTES_MAX)), None);
        assert_eq!(decode_proofs(&member_ops(1, MEMBER_OP_BYTES_MAX + 1)), None);
    }
}
