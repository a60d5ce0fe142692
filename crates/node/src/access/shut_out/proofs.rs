//! The form in which peers pass on revocations and removals: the request `shut-out`, and the farewell of a refused link
//! (docs/internals/protocol.md §12). Each proof can be checked without the album's history.

use crdt::Album;
use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, HeaderHash, UserId};
use crdt::keys::{Certificate, Domain, Revocation, verify};
use crdt::op::Op;
use serde::{Deserialize, Serialize};

use super::Subject;

/// How every such request begins.
pub(super) const OPENING: &str = r#"{"v":1,"do":"shut-out","#;
/// Most proofs in one message. With [`OP_BYTES_MAX`] they fit into a frame even if each byte of their ops has to be escaped.
pub(super) const PROOFS_MAX: usize = 24;
/// Longest op that serves as a proof. Those that calotype writes for a removal have about a fifth of that.
const OP_BYTES_MAX: usize = 4 * 1024;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Proof {
    Revocation(Revocation),
    Removal(Removal),
    /// The sender's word that the central's member list has dropped the receiver. It proves nothing, and is only shown to that user.
    /// The list itself is not sent, because it may name members who came later.
    Unlisted {
        album: AlbumId,
        by: UserId,
    },
}

/// The op that removed a member, with the certificate of the device that signed it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Removal {
    pub(super) album: AlbumId,
    pub(super) user: UserId,
    op: String,
    pub(super) by: Certificate,
}

/// What a removal's op says, once its signature is checked.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct SignedRemoval {
    pub(super) hash: HeaderHash,
    pub(super) lamport: u64,
    pub(super) at_ms: u64,
}

/// What the receiver of a proof makes of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Verdict {
    /// Its subject gets nothing from this device.
    Taken,
    /// The member was let in again afterwards.
    Outdated,
    /// It is forged, or does not count by this device's copy of the album.
    #[serde(other)]
    Ignored,
}

impl Proof {
    pub(super) fn subject(&self) -> Option<Subject> {
        match self {
            Proof::Revocation(revocation) => Some(Subject::Device(revocation.user(), revocation.device)),
            Proof::Removal(removal) => Some(Subject::Member(removal.album, removal.user)),
            Proof::Unlisted { .. } => None,
        }
    }

    /// Whether it is signed by the key that it names. Whether that key may remove anybody is for the album to say.
    pub fn is_signed(&self) -> bool {
        match self {
            Proof::Revocation(revocation) => revocation.is_valid(),
            Proof::Removal(removal) => removal.check().is_some(),
            Proof::Unlisted { .. } => false,
        }
    }
}

impl Removal {
    /// The proof for a former member of this album.
    pub fn of(album: &Album, user: UserId) -> Option<Removal> {
        let (op, by) = album.removal_of(&user)?;
        let op = op.bytes().to_owned();

        (op.len() <= OP_BYTES_MAX).then(|| Removal { album: album.id(), user, op, by })
    }

    /// `None` unless the op is signed by that device, belongs to that album, and removes that user.
    pub(super) fn check(&self) -> Option<SignedRemoval> {
        let op = Op::decode(&self.op).ok()?;
        let at_ms = op.facts.iter().find_map(|text| match text.fact {
            Fact::Role { user, role: Role::None, at } if user == self.user => Some(at),
            _ => None,
        })?;

        let is_signed = op.header.album == Some(self.album)
            && self.by.is_valid()
            && verify(&self.by.device, Domain::Op, op.header_text().as_bytes(), &op.sig);
        is_signed.then_some(SignedRemoval { hash: op.hash, lamport: op.header.lamport, at_ms })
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
    let is_too_long =
        |proof: &Proof| matches!(proof, Proof::Removal(removal) if removal.op.len() > OP_BYTES_MAX);

    (proofs.len() <= PROOFS_MAX && !proofs.iter().any(is_too_long)).then_some(proofs)
}

#[cfg(test)]
mod tests {
    use super::super::pauses::tests::{Family, author};
    use super::*;

    #[test]
    fn a_removal_proves_only_what_its_op_says() {
        let mut family = Family::new();
        let carol = family.carol.user();
        assert_eq!(Removal::of(&family.album, carol), None, "she is a member");

        family.remove_carol(50);
        let removal = Removal::of(&family.album, carol).unwrap();
        assert_eq!(removal.check().map(|signed| (signed.lamport, signed.at_ms)), Some((4, 50)));

        let forgeries = [
            Removal { user: family.bob.user(), ..removal.clone() },
            Removal { album: AlbumId([9; 32]), ..removal.clone() },
            Removal { by: family.bob.certificate.clone(), ..removal.clone() },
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
    }
}
