//! The four messages by which somebody uses a *code*: a number and some words that let a person into an album, or a new machine
//! into an account (docs/internals/protocol.md §11). The *joiner* has typed the code; the *responder* is a device that knows it.
//!
//! SPAKE2, a password-authenticated key exchange, turns the code into a key that both sides share only if they have the same code.
//! Everything after that is *sealed*: encrypted and authenticated under this key (`secret.rs`). `texts.rs` has the contents. This
//! file makes and checks the messages of both sides; the callers send them, usually through the *central*, the server for accounts.
//!
//! | | from | content |
//! |---|---|---|
//! | 1 | [`Joiner`] | its SPAKE2 message |
//! | 2 | [`Responder`] | its SPAKE2 message, and an [`Offer`]: what the code leads to |
//! | 3 | joiner ([`OpenedOffer`]) | a [`Claim`]: who joins |
//! | 4 | responder | an [`Answer`]: the joiner is let in, or why not |
//!
//! The joiner's first message stands for one guess, no matter who answers it and how often. It can be repeated after a
//! lost connection, so it is made from a seed that the joiner keeps.

mod secret;
mod texts;

use central::proto::{Bytes, MailboxKind};
use crdt::id::Digest;
use crdt::keys::{Certificate, KeyPair};
use rand::{CryptoRng, RngCore, SeedableRng as _};
use spake2::{Ed25519Group, Identity, Password, Spake2};
use zeroize::Zeroizing;

use self::secret::{ANSWER_CONTEXT, CLAIM_CONTEXT, JOINER_NAME, OFFER_CONTEXT, RESPONDER_NAME, SharedSecret};
use self::texts::{FORMAT_VERSION, SealedMessage, SecondMessage, from_json, to_json};
use super::MessageError;
use super::invite_words::SpokenCode;

pub use self::texts::{AlbumOffer, Answer, Claim, Offer, Person, Refusal};

/// What a code leads to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CodeTarget {
    /// The joiner becomes a member of this album.
    Album(AlbumOffer),
    /// The joiner's machine becomes a device of this person's account.
    Account(Person),
}

/// The side that typed a code, before the second message.
pub struct Joiner {
    code: SpokenCode,
    seed: Zeroizing<[u8; 32]>,
}

/// The joiner's side after the second message.
pub struct OpenedOffer {
    shared_secret: SharedSecret,
    /// Whether the code leads to an album or to an account.
    kind: MailboxKind,
    /// Who answers.
    pub cert: Certificate,
    /// The central's key, as the device that answers sees it.
    pub central: Digest,
    pub target: CodeTarget,
}

impl Joiner {
    /// `seed` determines the first message. To repeat a guess, use the same seed.
    pub fn new(code: SpokenCode, seed: [u8; 32]) -> Self {
        Self { code, seed: Zeroizing::new(seed) }
    }

    /// Begins SPAKE2 with the joiner's message.
    fn start(&self) -> (Spake2<Ed25519Group>, Vec<u8>) {
        let (joiner, responder) = identities();
        let rng = rand_chacha::ChaCha20Rng::from_seed(*self.seed);
        Spake2::start_a_with_rng(&Password::new(self.code.to_string()), &joiner, &responder, rng)
    }

    pub fn first_message(&self) -> Vec<u8> {
        let (_, first_message) = self.start();
        first_message
    }

    /// Reads the second message of a code of this kind. Fails with [`MessageError::WrongWords`] if the other side has
    /// another code or somebody in between changed a message, which look the same. Other errors mean that the message is
    /// malformed, wrongly signed or for another purpose.
    pub fn read_offer(&self, kind: MailboxKind, second_message: &[u8]) -> Result<OpenedOffer, MessageError> {
        let message: SecondMessage = from_json(second_message)?;
        let (spake2, first_message) = self.start();
        let key = spake2.finish(&message.pake.0).map_err(|_| MessageError::WrongWords)?;
        let shared_secret = SharedSecret::new(&self.code, key, &first_message, &message.pake.0);
        let offer: Offer = shared_secret.open(OFFER_CONTEXT, &message.sealed)?;
        if offer.v != FORMAT_VERSION {
            return Err(MessageError::Malformed);
        }
        if !offer.cert.is_valid() {
            return Err(MessageError::BadSignature);
        }
        shared_secret.check(RESPONDER_NAME, &offer.cert.device, &offer.sig)?;
        let target = match (kind, offer.album, offer.account) {
            (MailboxKind::Album, Some(album), None) => CodeTarget::Album(album),
            (MailboxKind::Device, None, Some(account)) => CodeTarget::Account(account),
            _ => return Err(MessageError::WrongKind),
        };
        Ok(OpenedOffer { shared_secret, kind, cert: offer.cert, central: offer.central, target })
    }
}

impl OpenedOffer {
    /// The third message, by the joiner's device: its certificate for an album, its key alone for an account.
    ///
    /// The key that seals this message may seal no other text. So whoever repeats the claim for an offer, even after a restart,
    /// must pass the same arguments.
    pub fn make_claim(
        &self,
        central: Digest,
        name: &str,
        device: &KeyPair,
        cert: Option<Certificate>,
    ) -> Vec<u8> {
        let claim = Claim {
            v: FORMAT_VERSION,
            central,
            device: cert.is_none().then(|| device.public()),
            cert,
            name: name.to_owned(),
            sig: self.shared_secret.sign(JOINER_NAME, device),
        };
        to_json(&SealedMessage { sealed: self.shared_secret.seal(CLAIM_CONTEXT, &claim) })
    }

    /// Reads the fourth message.
    pub fn read_answer(&self, fourth_message: &[u8]) -> Result<Answer, MessageError> {
        let message: SealedMessage = from_json(fourth_message)?;
        let answer: Answer = self.shared_secret.open(ANSWER_CONTEXT, &message.sealed)?;
        let is_let_in = match self.kind {
            MailboxKind::Album => answer.addresses.is_some(),
            MailboxKind::Device => answer.cert.is_some(),
        };
        // The joiner is either let in or refused.
        let is_well_formed = answer.v == FORMAT_VERSION && is_let_in != answer.refused.is_some();
        if is_well_formed { Ok(answer) } else { Err(MessageError::Malformed) }
    }
}

/// The side that answers for a code, after the first message.
pub struct Responder {
    shared_secret: SharedSecret,
    kind: MailboxKind,
}

impl Responder {
    /// Takes the first message and makes the second, signed by `device`. `central` is the central's key.
    /// Fails with [`MessageError::WrongWords`] if `first_message` is not one.
    pub fn new<R: RngCore + CryptoRng>(
        code: &SpokenCode,
        first_message: &[u8],
        (target, central): (CodeTarget, Digest),
        (device, cert): (&KeyPair, Certificate),
        rng: R,
    ) -> Result<(Self, Vec<u8>), MessageError> {
        let ((joiner, responder), password) = (identities(), Password::new(code.to_string()));
        let (spake2, own_message) =
            Spake2::<Ed25519Group>::start_b_with_rng(&password, &joiner, &responder, rng);
        let key = spake2.finish(first_message).map_err(|_| MessageError::WrongWords)?;
        let shared_secret = SharedSecret::new(code, key, first_message, &own_message);
        let (kind, album, account) = match target {
            CodeTarget::Album(album) => (MailboxKind::Album, Some(album), None),
            CodeTarget::Account(account) => (MailboxKind::Device, None, Some(account)),
        };
        let sig = shared_secret.sign(RESPONDER_NAME, device);
        let offer = Offer { v: FORMAT_VERSION, central, sig, cert, album, account };
        let sealed = shared_secret.seal(OFFER_CONTEXT, &offer);
        let second_message = to_json(&SecondMessage { pake: Bytes(own_message), sealed });
        Ok((Self { shared_secret, kind }, second_message))
    }

    /// Reads the third message. Fails with [`MessageError::WrongWords`] if the joiner has another code; then the code is
    /// used up.
    pub fn read_claim(&self, third_message: &[u8]) -> Result<Claim, MessageError> {
        let message: SealedMessage = from_json(third_message)?;
        let claim: Claim = self.shared_secret.open(CLAIM_CONTEXT, &message.sealed)?;
        if claim.v != FORMAT_VERSION {
            return Err(MessageError::Malformed);
        }
        let device = match (self.kind, &claim.cert, claim.device) {
            (MailboxKind::Album, Some(cert), None) if cert.is_valid() => cert.device,
            (MailboxKind::Album, Some(_), None) => return Err(MessageError::BadSignature),
            (MailboxKind::Device, None, Some(device)) => device,
            _ => return Err(MessageError::WrongKind),
        };
        self.shared_secret.check(JOINER_NAME, &device, &claim.sig)?;
        Ok(claim)
    }

    /// The fourth message. Its key may seal only one, so there is one for each exchange.
    pub(crate) fn make_answer(self, answer: &Answer) -> Vec<u8> {
        to_json(&SealedMessage { sealed: self.shared_secret.seal(ANSWER_CONTEXT, answer) })
    }
}

/// The identities of the joiner and the responder in SPAKE2.
fn identities() -> (Identity, Identity) {
    (Identity::new(JOINER_NAME.as_bytes()), Identity::new(RESPONDER_NAME.as_bytes()))
}

#[cfg(test)]
mod tests;
