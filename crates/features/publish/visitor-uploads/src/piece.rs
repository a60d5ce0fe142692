//! The bytes of a piece. It uses only what the WebCrypto of old phones has: ECDH on P-256, HKDF-SHA-256 and AES-GCM.
//!
//! ```text
//! version (1) | the sender's one-time public key (65) | sealed JSON | sealed content, only in the piece of a file
//! └──────────────────────── the head: 4,096 bytes ────────────────┘
//! ```
//!
//! The head is sealed by itself, so that the publisher learns what a piece belongs to without downloading all of it.

use p256::elliptic_curve::point::AffineCoordinates as _;
use p256::elliptic_curve::sec1::ToSec1Point as _;
use p256::{PublicKey, SecretKey};
use publish_format::Random;
use rand::Rng as _;
use ring::{aead, hkdf};
use serde::{Deserialize, Serialize};

use crate::is_hex;

pub(crate) const VERSION: u8 = 1;
/// The size of a head, and so of a piece with words.
pub const HEAD_BYTES: usize = 4096;
/// The size of each piece of a file.
pub const FILE_PIECE_BYTES: usize = 1 << 20;
/// How much of its file a piece holds. The last one is filled up with zeros.
pub const CONTENT_BYTES: usize = FILE_PIECE_BYTES - HEAD_BYTES - TAG_BYTES;

/// The version and the public key.
const PREFIX_BYTES: usize = 1 + 65;
const TAG_BYTES: usize = 16;
const JSON_BYTES: usize = HEAD_BYTES - PREFIX_BYTES - TAG_BYTES;
const KEY_INFO: &[u8] = b"calotype answers 1";
/// Each key seals one piece, so its two nonces can be fixed.
const HEAD_NONCE: u8 = 0;
const CONTENT_NONCE: u8 = 1;
/// It bounds what is kept of an unfinished file. The album has a stricter rule for names.
const NAME_BYTES_MAX: usize = 256;

/// What a piece says of itself. Nothing in it is vouched for, except that its writer has the link.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Head {
    /// 16 random hex digits, which all pieces of one answer share.
    pub id: String,
    /// Who has sent it.
    pub sender: Sender,
    /// What it brings.
    #[serde(flatten)]
    pub deed: Deed,
}

/// A visitor's browser.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Sender {
    /// 32 random hex digits that the browser keeps. Only who knows them can take its comments back.
    pub secret: String,
    /// What the visitor has typed.
    pub name: String,
}

/// What a piece brings.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Deed {
    /// A part of a photo or film.
    File {
        /// The file's name.
        name: String,
        /// The size of the whole file.
        size: u64,
        /// Which of its pieces this is, from 0.
        index: u64,
    },
    /// A comment or a heart.
    Words(Words),
}

/// A comment or a heart, or the wish to take one back.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Words {
    /// The id under which the link shows the photo.
    pub item: String,
    /// `None` is a heart.
    #[serde(default)]
    pub text: Option<String>,
    /// Whether the sender's own comment with this text, or their heart, is to go.
    #[serde(default)]
    pub take_back: bool,
    /// It grows with each answer of a sender, and orders those that the storage got in the same second.
    #[serde(default)]
    pub number: u64,
}

/// What a sender needs to seal a piece. Only those who have the link can read it.
pub struct Lock {
    /// The publisher's public key, as an uncompressed point.
    pub key: Vec<u8>,
    /// Without it, knowing the key is not enough to write a piece that opens.
    pub salt: [u8; 32],
}

impl Lock {
    /// Seals a piece as a visitor's page does. `None` if the key is no point of the curve, or the JSON or the content is too long.
    pub fn seal(&self, json: &[u8], content: Option<&[u8]>, random: &mut dyn Random) -> Option<Vec<u8>> {
        let own_key = new_key(random);
        let mut piece = vec![VERSION];
        piece.extend(own_key.public_key().to_sec1_point(false).as_bytes());
        let cipher = cipher(&own_key, &self.key, &self.salt, &piece)?;

        let mut append = |plain: &[u8], length: usize, filler: u8, number: u8| {
            let mut sealed = plain.to_vec();
            sealed.append(&mut vec![filler; length.checked_sub(plain.len())?]);
            cipher.seal_in_place_append_tag(nonce(number), aead::Aad::empty(), &mut sealed).ok()?;
            piece.append(&mut sealed);
            Some(())
        };
        append(json, JSON_BYTES, b' ', HEAD_NONCE)?;
        if let Some(content) = content {
            append(content, CONTENT_BYTES, 0, CONTENT_NONCE)?;
        }
        Some(piece)
    }
}

/// What opens the pieces of one link. It never leaves the publisher's home.
#[derive(Clone, Serialize, Deserialize)]
pub struct Secrets {
    private_key: [u8; 32],
    salt: [u8; 32],
}

impl Secrets {
    /// Draws new ones.
    pub fn new(random: &mut dyn Random) -> Self {
        Secrets { private_key: new_key(random).to_bytes().into(), salt: random.r#gen() }
    }

    /// `None` only if the stored key is damaged.
    pub fn lock(&self) -> Option<Lock> {
        let public_key = SecretKey::from_slice(&self.private_key).ok()?.public_key();
        Some(Lock { key: public_key.to_sec1_point(false).as_bytes().to_vec(), salt: self.salt })
    }

    /// Reads the first [`HEAD_BYTES`] of a piece. `None` if they were not sealed for this link, were changed, or break the format.
    pub fn open_head(&self, piece: &[u8]) -> Option<Head> {
        read_head(&self.cipher_of(piece)?, piece)
    }

    /// Reads the whole piece of a file. Its content comes with the zeros that fill the last piece.
    pub fn open_file_piece(&self, piece: &[u8]) -> Option<(Head, Vec<u8>)> {
        if piece.len() != FILE_PIECE_BYTES {
            return None;
        }

        let cipher = self.cipher_of(piece)?;
        let head = read_head(&cipher, piece)?;
        Some((head, open(&cipher, CONTENT_NONCE, &piece[HEAD_BYTES..])?))
    }

    /// When the sender's device says that the file was last changed, in seconds since 1970.
    pub(crate) fn modified_time(&self, piece: &[u8]) -> Option<u64> {
        let json = open(&self.cipher_of(piece)?, HEAD_NONCE, piece.get(PREFIX_BYTES..HEAD_BYTES)?)?;
        let head: serde_json::Value = serde_json::from_slice(&json).ok()?;
        head["file"]["modified"].as_u64()
    }

    fn cipher_of(&self, piece: &[u8]) -> Option<aead::LessSafeKey> {
        let prefix = piece.get(..PREFIX_BYTES).filter(|prefix| prefix[0] == VERSION)?;
        let own_key = SecretKey::from_slice(&self.private_key).ok()?;
        cipher(&own_key, &prefix[1..], &self.salt, prefix)
    }
}

fn read_head(cipher: &aead::LessSafeKey, piece: &[u8]) -> Option<Head> {
    let json = open(cipher, HEAD_NONCE, piece.get(PREFIX_BYTES..HEAD_BYTES)?)?;
    let head: Head = serde_json::from_slice(&json).ok()?;

    let has_ids = is_hex(&head.id, 16) && is_hex(&head.sender.secret, 32);
    (has_ids && head.sender.name.len() <= NAME_BYTES_MAX).then_some(head)
}

fn new_key(random: &mut dyn Random) -> SecretKey {
    // About one in four billion numbers is too large for the curve.
    loop {
        if let Ok(key) = SecretKey::from_slice(&random.r#gen::<[u8; 32]>()) {
            return key;
        }
    }
}

fn cipher(own_key: &SecretKey, other_key: &[u8], salt: &[u8], prefix: &[u8]) -> Option<aead::LessSafeKey> {
    // This refuses the point at infinity, and points off the curve, by which a sender could find out the private key.
    let other_key = PublicKey::from_sec1_bytes(other_key).ok()?;
    let shared = (other_key.to_projective() * *own_key.to_nonzero_scalar()).to_affine().x();

    let info = [KEY_INFO, prefix];
    let extracted = hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(&shared);
    let key = extracted.expand(&info, &aead::AES_256_GCM).ok()?;
    Some(aead::LessSafeKey::new(key.into()))
}

fn open(cipher: &aead::LessSafeKey, number: u8, sealed: &[u8]) -> Option<Vec<u8>> {
    let mut plain = sealed.to_vec();
    let length = cipher.open_in_place(nonce(number), aead::Aad::empty(), &mut plain).ok()?.len();
    plain.truncate(length);
    Some(plain)
}

fn nonce(number: u8) -> aead::Nonce {
    let mut bytes = [0; aead::NONCE_LEN];
    bytes[aead::NONCE_LEN - 1] = number;
    aead::Nonce::assume_unique_for_key(bytes)
}
