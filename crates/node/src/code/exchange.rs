//! The four messages of a code (docs/protocol.md §11), both sides. SPAKE2 turns the code into a key that both sides
//! share only if they have the same code. Everything after that is sealed under this key.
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

use central::proto::{Bytes, MailboxKind};
use chacha20poly1305::aead::{Aead as _, KeyInit as _};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use crdt::fact::Role;
use crdt::id::{AlbumId, Digest, PublicKey, Signature};
use crdt::keys::{Certificate, Domain, KeyPair, verify};
use rand::{CryptoRng, RngCore, SeedableRng as _};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use spake2::{Ed25519Group, Identity, Password, Spake2};
use zeroize::Zeroizing;

use super::MessageError;
use super::invite_words::SpokenCode;

/// Version of the sealed texts.
const FORMAT_VERSION: u64 = 1;
/// The names of the two sides, in SPAKE2 and in front of the text that each signs.
const JOINER_NAME: &str = "calotype 1 joiner";
const RESPONDER_NAME: &str = "calotype 1 responder";
/// The first bytes that go into the transcript's hash.
const TRANSCRIPT_PREFIX: &[u8] = b"calotype 1 transcript\n";
/// The contexts from which the keys of the three sealed texts are derived.
const OFFER_CONTEXT: &str = "calotype 1 code offer";
const CLAIM_CONTEXT: &str = "calotype 1 code claim";
const ANSWER_CONTEXT: &str = "calotype 1 code answer";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    /// Any text: only the key says who it is.
    pub name: String,
    /// The root key.
    pub root: PublicKey,
}

/// The album that a code leads into.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlbumOffer {
    pub id: AlbumId,
    pub name: String,
    pub owner: Person,
    /// The joiner's role in it.
    pub role: Role,
    /// Who invited.
    pub by: Person,
}

/// The sealed text of the second message: whoever answers says what the code is for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    v: u64,
    /// The central's key, as the device that answers sees it. All zeros if that device has reached no central, as is possible
    /// when a guest comes across the internet.
    pub central: Digest,
    /// Who answers.
    pub cert: Certificate,
    sig: Signature,
    /// For kind `album`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub album: Option<AlbumOffer>,
    /// For kind `device`: whose account it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<Person>,
}

/// What a code leads to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CodeTarget {
    /// The joiner becomes a member of this album.
    Album(AlbumOffer),
    /// The joiner's machine becomes a device of this person's account.
    Account(Person),
}

/// The sealed text of the third message: who joins.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    v: u64,
    /// The central's key as the joiner sees it.
    pub central: Digest,
    /// For kind `album`: the joiner's device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cert: Option<Certificate>,
    /// For kind `device`: the key to be certified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<PublicKey>,
    /// Name of the account; for kind `device`, of the new machine.
    pub name: String,
    sig: Signature,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    /// A word of docs/errors.md.
    pub code: String,
    pub message: String,
}

/// The sealed text of the fourth message.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    v: u64,
    /// For kind `album`: the addresses of the device that answers. The joiner's membership is durable by then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub addresses: Option<Vec<String>>,
    /// For kind `device`: the new device's certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cert: Option<Certificate>,
    /// For kind `device`: the root's seed, sealed under the password. It comes with every certificate; the new machine refuses
    /// an answer without it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sealed_root: Option<Bytes>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<Refusal>,
}

impl Answer {
    /// The answer to a joiner whose membership is durable.
    pub fn granted(addresses: Vec<String>) -> Self {
        Self { v: FORMAT_VERSION, addresses: Some(addresses), ..Self::default() }
    }

    /// The answer to a new machine of the account.
    pub fn certified(cert: Certificate, sealed_root: Option<Bytes>) -> Self {
        Self { v: FORMAT_VERSION, cert: Some(cert), sealed_root, ..Self::default() }
    }

    pub fn refused(code: &str, message: &str) -> Self {
        let refused = Refusal { code: code.to_owned(), message: message.to_owned() };
        Self { v: FORMAT_VERSION, refused: Some(refused), ..Self::default() }
    }
}

/// The second message as JSON: the responder's SPAKE2 message, and the sealed [`Offer`].
#[derive(Serialize, Deserialize)]
struct SecondMessage {
    pake: Bytes,
    #[serde(rename = "box")]
    sealed: Bytes,
}

/// The third or fourth message as JSON: a sealed [`Claim`] or [`Answer`].
#[derive(Serialize, Deserialize)]
struct SealedMessage {
    #[serde(rename = "box")]
    sealed: Bytes,
}

/// What both sides share after the first two messages, if they began with the same code.
struct SharedSecret {
    /// The key that SPAKE2 gives.
    key: Zeroizing<Vec<u8>>,
    /// A hash of the code and both SPAKE2 messages.
    transcript: [u8; 32],
}

impl SharedSecret {
    fn new(code: &SpokenCode, key: Vec<u8>, joiner_message: &[u8], responder_message: &[u8]) -> Self {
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

    fn seal<T: Serialize>(&self, context: &str, value: &T) -> Bytes {
        let sealed = self.cipher(context).encrypt(&XNonce::default(), &to_json(value)[..]);
        Bytes(sealed.expect("a message far below the cipher's limit"))
    }

    fn open<T: DeserializeOwned>(&self, context: &str, sealed: &Bytes) -> Result<T, MessageError> {
        let text = self.cipher(context).decrypt(&XNonce::default(), &sealed.0[..]);
        from_json(&text.map_err(|_| MessageError::WrongWords)?)
    }

    /// The text that a side signs. It begins with the side's name, so that neither can pass off the other's signature
    /// as its own.
    fn signed_text(&self, side: &str) -> Vec<u8> {
        [side.as_bytes(), &self.transcript].concat()
    }

    fn sign(&self, side: &str, device: &KeyPair) -> Signature {
        device.sign(Domain::Code, &self.signed_text(side))
    }

    fn check(&self, side: &str, device: &PublicKey, sig: &Signature) -> Result<(), MessageError> {
        let is_valid = verify(device, Domain::Code, &self.signed_text(side), sig);
        if is_valid { Ok(()) } else { Err(MessageError::BadSignature) }
    }
}

/// The identities of the joiner and the responder in SPAKE2.
fn identities() -> (Identity, Identity) {
    (Identity::new(JOINER_NAME.as_bytes()), Identity::new(RESPONDER_NAME.as_bytes()))
}

fn to_json<T: Serialize>(value: &T) -> Vec<u8> {
    serde_json::to_vec(value).expect("plain data has a JSON text")
}

fn from_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, MessageError> {
    serde_json::from_slice(bytes).map_err(|_| MessageError::Malformed)
}

/// The side that typed a code, before the second message.
pub struct Joiner {
    code: SpokenCode,
    seed: Zeroizing<[u8; 32]>,
}

/// The joiner's side after the second message.
pub struct OpenedOffer {
    shared_secret: SharedSecret,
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
    pub fn make_answer(self, answer: &Answer) -> Vec<u8> {
        to_json(&SealedMessage { sealed: self.shared_secret.seal(ANSWER_CONTEXT, answer) })
    }
}

#[cfg(test)]
mod tests;
