//! The keys of users and devices, and what they sign (Ed25519).
//!
//! A user is known by a *root key*. It signs a certificate for the key of each of the user's devices. Devices sign all
//! that happens day by day. A signature counts for one purpose only, its *domain*.

use ed25519_dalek::{Signer as _, SigningKey, VerifyingKey};
use serde::{Deserialize, Serialize};

use crate::id::{ActorId, Incarnation, PublicKey, Signature, UserId};

/// What a signature is for. The domain's text goes in front of the signed bytes, so that a signature made for one
/// purpose is worth nothing for another. Each text ends in a newline and names its version.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Domain {
    /// The header of an *op*, a member's edit of an album.
    Op,
    /// A device certificate, signed by the user's root.
    Certificate,
    /// A device's answer to the challenge of a *central*, the server for accounts and invites.
    Session,
    /// A list of an album's members for the central, signed by a device.
    AlbumList,
    /// The revocation of a device, signed by the user's root.
    Revocation,
    /// An invite's text, signed by the device that invites.
    Invite,
    /// The transcript of the exchange by which two devices meet over a short code, signed by each of them.
    Code,
    /// What a member does on an album's *stage*, where the connected members vote on a style for an image, signed by
    /// the device.
    Stage,
    /// A log file of a vault, signed by the device that wrote it.
    VaultLog,
    /// A guest's wish to be let in, signed by the key of an invitation link.
    VaultClaim,
    /// The naming of an album's heir, signed by the owner's root.
    HandOver,
}

impl Domain {
    /// The text in front of the signed bytes.
    pub(crate) const fn prefix(self) -> &'static str {
        match self {
            Domain::Op => "calotype 1 op\n",
            Domain::Certificate => "calotype 1 device certificate\n",
            Domain::Session => "calotype 1 central session\n",
            Domain::AlbumList => "calotype 1 album list\n",
            Domain::Revocation => "calotype 1 device revocation\n",
            Domain::Invite => "calotype 1 invite\n",
            Domain::Code => "calotype 1 code\n",
            Domain::Stage => "calotype 1 stage\n",
            Domain::VaultLog => "calotype 1 vault log\n",
            Domain::VaultClaim => "calotype 1 vault claim\n",
            Domain::HandOver => "calotype 1 hand-over\n",
        }
    }

    /// What is signed: `domain ‖ bytes`.
    fn message(self, bytes: &[u8]) -> Vec<u8> {
        [self.prefix().as_bytes(), bytes].concat()
    }
}

/// An Ed25519 key pair; the secret half is wiped when dropped (`ed25519-dalek`'s `zeroize`).
#[derive(Clone)]
pub struct KeyPair(SigningKey);

impl KeyPair {
    /// From 32 secret bytes, drawn by the caller (this crate has no random source).
    pub fn from_seed(seed: &[u8; 32]) -> Self {
        Self(SigningKey::from_bytes(seed))
    }

    /// The 32 secret bytes.
    pub fn seed(&self) -> zeroize::Zeroizing<[u8; 32]> {
        zeroize::Zeroizing::new(self.0.to_bytes())
    }

    /// The public half.
    pub fn public(&self) -> PublicKey {
        PublicKey(self.0.verifying_key().to_bytes())
    }

    /// The secret half as an X25519 key. It opens what was sealed for the [`sealing_key`] of the public half. It is
    /// safe to sign and to open with one key (ePrint 2021/509).
    pub fn opening_key(&self) -> zeroize::Zeroizing<[u8; 32]> {
        zeroize::Zeroizing::new(self.0.to_scalar_bytes())
    }

    /// A secret that only the holders of these two keys know (X25519 of both). `None` where `other` is not a key.
    pub fn agree(&self, other: &PublicKey) -> Option<zeroize::Zeroizing<[u8; 32]>> {
        let other = VerifyingKey::from_bytes(&other.0).ok().filter(|key| !key.is_weak())?;
        let shared = other.to_montgomery().mul_clamped(self.0.to_scalar_bytes());
        Some(zeroize::Zeroizing::new(shared.to_bytes()))
    }

    /// Signs `domain ‖ bytes`.
    pub fn sign(&self, domain: Domain, bytes: &[u8]) -> Signature {
        Signature(self.0.sign(&domain.message(bytes)).to_bytes())
    }
}

/// Whether `signature` over `domain ‖ bytes` is `key`'s. Always the strict rule (`verify_strict`: canonical
/// encodings, no small-order keys), never a batch, so that all peers agree on every signature.
pub fn verify(key: &PublicKey, domain: Domain, bytes: &[u8], signature: &Signature) -> bool {
    let Ok(key) = VerifyingKey::from_bytes(&key.0) else { return false };
    let signature = ed25519_dalek::Signature::from_bytes(&signature.0);
    key.verify_strict(&domain.message(bytes), &signature).is_ok()
}

/// The X25519 form of an Ed25519 public key, by which others seal messages for its holder. `None` where the bytes are
/// not a key.
pub fn sealing_key(key: &PublicKey) -> Option<[u8; 32]> {
    let key = VerifyingKey::from_bytes(&key.0).ok()?;
    (!key.is_weak()).then(|| key.to_montgomery().to_bytes())
}

/// User id = BLAKE3(root public key), keyed for this purpose.
pub fn user_id(root: &PublicKey) -> UserId {
    UserId(blake3::derive_key("calotype 1 user id", &root.0))
}

/// The id under which a device writes to albums: the first 16 bytes of BLAKE3(user id ‖ device key ‖ incarnation),
/// keyed for this purpose. The *incarnation* is a random number that changes when a copy of the device's database shows
/// up.
pub fn actor_id(user: &UserId, device: &PublicKey, incarnation: &Incarnation) -> ActorId {
    let bytes = [&user.0[..], &device.0, &incarnation.0].concat();
    let hash = blake3::derive_key("calotype 1 actor id", &bytes);
    ActorId(hash.as_chunks().0[0])
}

/// The root key's statement that a device belongs to its user: a signature over `root ‖ device` (64 bytes).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Certificate {
    /// The user's root key.
    pub root: PublicKey,
    /// The device's key.
    pub device: PublicKey,
    /// The root's signature.
    pub sig: Signature,
}

impl Certificate {
    /// Signs `device` with `root`.
    pub fn issue(root: &KeyPair, device: &PublicKey) -> Self {
        let bytes = [root.public().0, device.0].concat();
        Self { root: root.public(), device: *device, sig: root.sign(Domain::Certificate, &bytes) }
    }

    /// Whether the root really signed this device.
    pub fn is_valid(&self) -> bool {
        let bytes = [self.root.0, self.device.0].concat();
        verify(&self.root, Domain::Certificate, &bytes, &self.sig)
    }

    /// The user it speaks of.
    pub fn user(&self) -> UserId {
        user_id(&self.root)
    }
}

/// The root key's statement that a device no longer belongs to its user: a signature over `root ‖ device` (64 bytes).
/// The central and the peers refuse such a device. Which of its past edits still count is decided in each album, by
/// `revoke` facts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Revocation {
    /// The user's root key.
    pub root: PublicKey,
    /// The device's key.
    pub device: PublicKey,
    /// The root's signature.
    pub sig: Signature,
}

impl Revocation {
    /// Signs `device` away with `root`.
    pub fn issue(root: &KeyPair, device: &PublicKey) -> Self {
        let bytes = [root.public().0, device.0].concat();
        Self { root: root.public(), device: *device, sig: root.sign(Domain::Revocation, &bytes) }
    }

    /// Whether the root really signed it, for another key than the root itself.
    pub fn is_valid(&self) -> bool {
        let bytes = [self.root.0, self.device.0].concat();
        self.root != self.device && verify(&self.root, Domain::Revocation, &bytes, &self.sig)
    }

    /// The user it speaks of.
    pub fn user(&self) -> UserId {
        user_id(&self.root)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_holds_for_its_domain_only() {
        let pair = KeyPair::from_seed(&[7; 32]);
        let sig = pair.sign(Domain::Op, b"{}");
        assert!(verify(&pair.public(), Domain::Op, b"{}", &sig));
        assert!(!verify(&pair.public(), Domain::Session, b"{}", &sig));
        assert!(!verify(&pair.public(), Domain::Op, b"{} ", &sig));
        assert!(!verify(&KeyPair::from_seed(&[8; 32]).public(), Domain::Op, b"{}", &sig));
    }

    #[test]
    fn nothing_is_sealed_for_a_key_that_anybody_opens() {
        assert!(sealing_key(&KeyPair::from_seed(&[7; 32]).public()).is_some());
        let mut weak = [0; 32];
        weak[0] = 1;
        assert_eq!(sealing_key(&PublicKey(weak)), None);
        assert_eq!(sealing_key(&PublicKey([2; 32])), None, "no point of the curve");
    }

    #[test]
    fn a_certificate_binds_both_keys() {
        let (root, device) = (KeyPair::from_seed(&[1; 32]), KeyPair::from_seed(&[2; 32]));
        let good = Certificate::issue(&root, &device.public());
        assert!(good.is_valid());
        assert!(!Certificate { device: root.public(), ..good.clone() }.is_valid());
        assert!(!Certificate { root: device.public(), ..good }.is_valid());
    }

    /// The signature of a certificate revokes nothing. Only the root revokes devices, and never itself.
    #[test]
    fn a_revocation_is_the_roots_own_word() {
        let (root, device) = (KeyPair::from_seed(&[1; 32]), KeyPair::from_seed(&[2; 32]));
        let good = Revocation::issue(&root, &device.public());
        assert!(good.is_valid());
        let of_certificate = Certificate::issue(&root, &device.public()).sig;
        for wrong in [
            Revocation { sig: of_certificate, ..good.clone() },
            Revocation { device: PublicKey([3; 32]), ..good.clone() },
            Revocation { root: device.public(), ..good },
            Revocation::issue(&root, &root.public()),
        ] {
            assert!(!wrong.is_valid());
        }
    }

    #[test]
    fn a_weak_key_verifies_nothing() {
        // The identity point as key and as R, and s = 0. By the lax rule of RFC 8032 this is a valid signature of any
        // text.
        let (mut weak, mut signature) = ([0; 32], [0; 64]);
        (weak[0], signature[0]) = (1, 1);
        let lax = ed25519_dalek::Signature::from_bytes(&signature);
        let key = VerifyingKey::from_bytes(&weak).unwrap();
        assert!(ed25519_dalek::Verifier::verify(&key, b"x", &lax).is_ok());
        assert!(!verify(&PublicKey(weak), Domain::Op, b"x", &Signature(signature)));
    }
}
