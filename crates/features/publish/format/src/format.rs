//! The keys, names and bytes of a published album. All of it is what a browser's WebCrypto has.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use crdt::id::BlobHash;
use data_encoding::HEXLOWER;
use rand::Rng as _;
use ring::{aead, digest, hkdf, pbkdf2};
use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization as _;

use crate::Random;

const VERSION: u8 = 1;
/// As OWASP advises for PBKDF2 with SHA-256.
const PASSWORD_ROUNDS: NonZeroU32 = NonZeroU32::new(600_000).expect("it is not 0");
/// A film begins after one or two pieces, whether or not its host knows `Range`.
pub const FILM_PIECE_BYTES: u64 = 512 << 10;
/// The size of the pieces of all other files.
pub const PIECE_BYTES: u64 = 8 << 20;
/// What sealing adds: nonce and tag.
const SEAL_BYTES: u64 = 12 + 16;
const PADDED_BYTES_MIN: u64 = 1024;

/// The name of the file that a visitor reads first. It leads to all others.
pub const ROOT: &str = "root/main";
/// Stands in while the root is half written.
pub(crate) const SPARE_ROOT: &str = "root/spare";

/// The secrets of one link.
#[derive(Clone, Serialize, Deserialize)]
pub struct Keys {
    link: [u8; 16],
    /// What PBKDF2 made of the password, which is kept nowhere.
    password: Option<[u8; 32]>,
}

impl Keys {
    /// With a password it takes a while.
    pub fn new(password: Option<&str>, random: &mut dyn Random) -> Self {
        let link: [u8; 16] = random.r#gen();
        let stretch = |password: &str| {
            let (password, mut key) = (password.trim().nfc().collect::<String>(), [0; 32]);
            pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, PASSWORD_ROUNDS, &link, password.as_bytes(), &mut key);
            key
        };
        Keys { link, password: password.map(stretch) }
    }

    /// What follows the `#` of the link.
    pub fn fragment(&self) -> String {
        HEXLOWER.encode(&self.link)
    }

    /// Whether visitors need a password beside the link.
    pub fn has_password(&self) -> bool {
        self.password.is_some()
    }

    /// Stands for a photo under this link, and does not tell its hash.
    pub fn item_id(&self, file: &BlobHash) -> String {
        HEXLOWER.encode(&blake3::keyed_hash(&derive(&self.link, "ids"), &file.0).as_bytes()[..8])
    }

    /// How the root begins. By it the page tells a wrong key from a wrong password, and both from a changed file.
    fn head(&self) -> Vec<u8> {
        let rounds = self.password.map_or(0, |_| PASSWORD_ROUNDS.get());
        let (link, password) = (derive(&self.link, "link"), derive(&self.both(), "password"));
        [&[VERSION][..], &rounds.to_be_bytes(), &link[..8], &password[..8]].concat()
    }

    pub(crate) fn seal_root(&self, json: &[u8], random: &mut dyn Random) -> Vec<u8> {
        [self.head(), self.seal(&self.head(), json, random)].concat()
    }

    /// `place` is the name of the piece's file. Nonces are random, so that no crash or restored home repeats one.
    pub fn seal(&self, place: &[u8], plain: &[u8], random: &mut dyn Random) -> Vec<u8> {
        let nonce: [u8; aead::NONCE_LEN] = random.r#gen();
        let padded = padded_bytes(plain.len() as u64);
        let mut sealed = Vec::with_capacity((padded + SEAL_BYTES) as usize);
        sealed.extend_from_slice(&nonce);
        sealed.extend_from_slice(plain);
        sealed.resize(nonce.len() + padded as usize, b' ');
        let (body, nonce) = (&mut sealed[nonce.len()..], aead::Nonce::assume_unique_for_key(nonce));
        let tag = self.cipher().seal_in_place_separate_tag(nonce, aead::Aad::from(place), body);
        sealed.extend_from_slice(tag.expect("a piece is far below the limit of GCM").as_ref());
        sealed
    }

    /// `None` if the root was changed, or sealed with other keys.
    pub fn open_root(&self, root: &[u8]) -> Option<Vec<u8>> {
        self.open(&self.head(), root.strip_prefix(self.head().as_slice())?)
    }

    /// The plain text with its padding.
    pub fn open(&self, place: &[u8], sealed: &[u8]) -> Option<Vec<u8>> {
        let (nonce, body) = sealed.split_first_chunk()?;
        let (nonce, mut body) = (aead::Nonce::assume_unique_for_key(*nonce), body.to_vec());
        Some(self.cipher().open_in_place(nonce, aead::Aad::from(place), &mut body).ok()?.to_vec())
    }

    fn cipher(&self) -> aead::LessSafeKey {
        let key = aead::UnboundKey::new(&aead::AES_256_GCM, &derive(&self.both(), "files"));
        aead::LessSafeKey::new(key.expect("it has 32 bytes"))
    }

    fn both(&self) -> Vec<u8> {
        self.link.iter().chain(self.password.iter().flatten()).copied().collect()
    }
}

fn derive(secret: &[u8], purpose: &str) -> [u8; 32] {
    let (info, mut key) = ([&b"calotype published 1 "[..], purpose.as_bytes()], [0; 32]);
    let extracted = hkdf::Salt::new(hkdf::HKDF_SHA256, &[]).extract(secret);
    extracted
        .expand(&info, hkdf::HKDF_SHA256)
        .and_then(|it| it.fill(&mut key))
        .expect("SHA-256 has 32 bytes");
    key
}

/// Padmé, as in vaults: an exact size would confirm a guessed file.
fn padded_bytes(bytes: u64) -> u64 {
    let bytes = bytes.max(PADDED_BYTES_MIN);
    bytes.next_multiple_of(1 << (bytes.ilog2() - bytes.ilog2().ilog2() - 1))
}

/// Content on the web space, in pieces that are a file each.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Sealed {
    /// The names of the pieces are derived from it.
    pub id: String,
    /// The size of the content in bytes.
    pub size: u64,
    /// How many of those bytes each piece but the last has.
    pub piece: u64,
}

/// One file of a [`Sealed`] content.
pub struct Piece {
    /// Its name on the web space.
    pub name: String,
    /// Its size without padding, nonce and tag.
    pub plain_bytes: u64,
}

impl Sealed {
    /// The id is random, so a name never gets other content.
    pub fn new(size: u64, piece: u64, random: &mut dyn Random) -> Self {
        Sealed { id: HEXLOWER.encode(&random.r#gen::<[u8; 12]>()), size, piece }
    }

    /// The pieces, in the order of the content.
    pub fn pieces(&self) -> Vec<Piece> {
        let piece = |number: u64| {
            let hash = HEXLOWER.encode(
                &digest::digest(&digest::SHA256, format!("{}/{number}", self.id).as_bytes()).as_ref()[..16],
            );
            let plain_bytes = self.piece.min(self.size - number * self.piece);
            Piece { name: format!("{}/{}", &hash[..1], &hash[1..]), plain_bytes }
        };
        (0..self.size.div_ceil(self.piece)).map(piece).collect()
    }

    pub(crate) fn stored_bytes(&self) -> u64 {
        let (whole, rest) = (self.size / self.piece, self.size % self.piece);
        whole * stored_bytes(self.piece) + if rest > 0 { stored_bytes(rest) } else { 0 }
    }
}

pub(crate) fn stored_bytes(plain_bytes: u64) -> u64 {
    padded_bytes(plain_bytes) + SEAL_BYTES
}

/// Whether a name on the web space has the form that pieces have.
pub fn is_piece(name: &str) -> bool {
    let fits = |(at, byte): (usize, u8)| if at == 1 { byte == b'/' } else { byte.is_ascii_hexdigit() };
    name.len() == 33 && name.bytes().enumerate().all(fits)
}

/// What the root says of the album.
#[derive(Clone, Default, Serialize)]
#[allow(missing_docs, reason = "protocol.md §26 describes the fields")]
pub struct Heading {
    pub album: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    pub originals: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub answers: Vec<&'static str>,
}

/// The root of a link that has ended. It has a time in the past too, by which the pages of earlier releases know that.
pub(crate) fn ended_root(serial: u64) -> serde_json::Value {
    serde_json::json!({
        "album": "",
        "originals": false,
        "ended": true,
        "until": "1970-01-01T00:00:00Z",
        "serial": serial,
        "parts": [],
    })
}

#[derive(Serialize)]
pub(crate) struct Root<'a> {
    #[serde(flatten)]
    pub heading: &'a Heading,
    pub serial: u64,
    pub parts: Vec<RootPart>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub chapters: Vec<crdt::order::Section>,
}

#[derive(Serialize)]
pub(crate) struct RootPart {
    pub file: Sealed,
    #[serde(flatten)]
    pub counts: Counts,
}

/// How many items a part has of each month, and from each serial.
#[derive(Serialize)]
pub(crate) struct Counts {
    pub months: Vec<(String, usize)>,
    pub added: Vec<(u64, usize)>,
}

/// All that visitors learn of a photo or film. It has no place, tag, comment or member.
#[derive(Clone, Default, Serialize)]
#[allow(missing_docs, reason = "protocol.md §26 describes the fields")]
pub struct About {
    pub id: String,
    pub name: String,
    pub kind: &'static str,
    pub media: String,
    pub width: u32,
    pub height: u32,
    pub turn: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub taken: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub caption: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub people: Vec<String>,
}

/// An element of a part.
#[derive(Serialize)]
pub(crate) struct Item<'a> {
    #[serde(flatten)]
    pub about: &'a About,
    pub added: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duration_ms: Option<u64>,
    #[serde(flatten)]
    pub files: BTreeMap<Purpose, &'a Sealed>,
}

/// What a file is to its item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Purpose {
    /// The picture in the timeline.
    Small,
    /// The picture in the viewer.
    Large,
    /// A copy of the film that browsers can play.
    Film,
    /// The file that visitors may download.
    Original,
}
