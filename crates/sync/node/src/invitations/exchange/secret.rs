//! The cryptography of an exchange between a *joiner*, who has typed a code, and the *responder*, who answers for that code
//! (docs/internals/protocol.md §11).
//!
//! The key exchange SPAKE2 has given both sides the same key, if they began with the same code. With it they *seal* (encrypt and
//! authenticate) their three texts: offer, claim and answer. Each side also signs the *transcript*, a hash of how this exchange
//! began, which ties its device key to this one exchange.

use central::proto::Bytes;
use chacha20poly1305::aead::{Aead as _, KeyInit as _};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use crdt::id::{PublicKey, Signature};
use crdt::keys::{Domain, KeyPair, verify};
use serde::Serialize;
use serde::de::DeserializeOwned;
use zeroize::Zeroizing;

use super::texts::{from_json, to_json};
use crate::invitations::MessageError;
use crate::invitations::invite_words::SpokenCode;

/// The names of the two sides, in SPAKE2 and in front of the text that each signs.
pub(super) const JOINER_NAME: &str = "calotype 1 joiner";
pub(super) const RESPONDER_NAME: &str = "calotype 1 responder";
/// The first bytes that go into the transcript's hash.
const TRANSCRIPT_PREFIX: &[u8] = b"calotype 1 transcript\n";
/// The contexts from which the keys of the three sealed texts are derived.
pub(super) const OFFER_CONTEXT: &str = "calotype 1 code offer";
pub(super) const CLAIM_CONTEXT: &str = "calotype 1 code claim";
pub(super) const ANSWER_CONTEXT: &str = "calotype 1 code answer";

/// What both sides share after the first two messages, if they began with the same code.
pub(super) struct SharedSecret {
    /// The key that SPAKE2 gives.
    key: Zeroizing<Vec<u8>>,
    /// A hash of the code and both SPAKE2 messages.
    pub(super) transcript: [u8; 32],
}

impl SharedSecret {
    pub(super) fn new(
        code: &SpokenCode,
        key: Vec<u8>,
        joiner_message: &[u8],
        responder_message: &[u8],
    ) -> Self {
        let mut hasher = blake3::Hasher::new();
        for part in [TRANSCRIPT_PREFIX, code.to_string().as_bytes(), joiner_message, responder_message] {
            hasher.update(part);
        }
        Self { key: Zeroizing::new(key), transcript: *hasher.finalize().as_bytes() }
    }

    /// Each context has its own key, which seals one message only, so the nonce may be the same.
    fn cipher(&self, context: &str) -> XChaCha20Poly1305 {
        let material = Zeroizing::new([&self.key[..], &self.transcript].concat());
        XChaCha20Poly1305::new(&blake3::derive_key(context, &material).into())
    }

    pub(super) fn seal<T: Serialize>(&self, context: &str, value: &T) -> Bytes {
        let sealed = self.cipher(context).encrypt(&XNonce::default(), &to_json(value)[..]);
        Bytes(sealed.expect("a message far below the cipher's limit"))
    }

    pub(super) fn open<T: DeserializeOwned>(&self, context: &str, sealed: &Bytes) -> Result<T, MessageError> {
        let text = self.cipher(context).decrypt(&XNonce::default(), &sealed.0[..]);
        from_json(&text.map_err(|_| MessageError::WrongWords)?)
    }

    /// The text that a side signs. It begins with the side's name, so that neither can pass off the other's signature
    /// as its own.
    fn signed_text(&self, side: &str) -> Vec<u8> {
        [side.as_bytes(), &self.transcript].concat()
    }

    pub(super) fn sign(&self, side: &str, device: &KeyPair) -> Signature {
        device.sign(Domain::Code, &self.signed_text(side))
    }

    pub(super) fn check(&self, side: &str, device: &PublicKey, sig: &Signature) -> Result<(), MessageError> {
        let is_valid = verify(device, Domain::Code, &self.signed_text(side), sig);
        if is_valid { Ok(()) } else { Err(MessageError::BadSignature) }
    }
}
