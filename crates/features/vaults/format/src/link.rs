//! Invitation links, and the claim by which a guest asks to be let in.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use crdt::id::{AlbumId, PublicKey, Signature};
use crdt::keys::{Certificate, Domain, KeyPair, verify};
use serde::{Deserialize, Serialize};

const SCHEME: &str = "calotype:";
const VERSION: u8 = 1;
/// Tells a link that was cut or changed on its way.
const CHECK_BYTES: usize = 4;

/// All that a guest needs to read an album. It has no `Debug`, as it is a secret.
#[derive(Clone, PartialEq, Eq)]
pub struct Link {
    /// The album.
    pub album: AlbumId,
    /// Of the key that the fact `invite` makes a reader.
    pub seed: [u8; 32],
    /// As in the fact `vault`.
    pub address: String,
    /// As in the fact `vault`.
    pub credentials: Vec<String>,
}

impl Link {
    /// Whether a text has a link in it, whole or not.
    pub fn is_meant(text: &str) -> bool {
        Link::after_scheme(text).is_some()
    }

    /// The version makes the first digit an A, which tells a link from a host of that name with a port.
    fn after_scheme(text: &str) -> Option<&str> {
        let rest = &text[text.to_ascii_lowercase().find(SCHEME)? + SCHEME.len()..];
        rest.starts_with('A').then_some(rest)
    }

    /// The link as one word.
    pub fn text(&self) -> String {
        let place =
            serde_json::to_vec(&(&self.address, &self.credentials)).expect("plain data has a JSON text");
        let mut bytes = [&[VERSION][..], &self.album.0, &self.seed, &place].concat();
        bytes.extend(&blake3::hash(&bytes).as_bytes()[..CHECK_BYTES]);
        format!("{SCHEME}{}", URL_SAFE_NO_PAD.encode(bytes))
    }

    /// Reads a link, also one that a mail program has wrapped or put in brackets.
    pub fn parse(text: &str) -> Option<Link> {
        let digits =
            Link::after_scheme(text)?.bytes().filter(|it| it.is_ascii_alphanumeric() || b"-_".contains(it));
        let bytes = URL_SAFE_NO_PAD.decode(digits.collect::<Vec<u8>>()).ok()?;
        let (bytes, check) = bytes.split_last_chunk::<CHECK_BYTES>()?;
        let rest =
            bytes.strip_prefix(&[VERSION]).filter(|_| blake3::hash(bytes).as_bytes().starts_with(check))?;
        let (album, rest) = rest.split_first_chunk()?;
        let (seed, place) = rest.split_first_chunk()?;
        let (address, credentials) = serde_json::from_slice(place).ok()?;
        Some(Link { album: AlbumId(*album), seed: *seed, address, credentials })
    }
}

/// Shows that the writer of a log file has a link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// The link's key.
    pub link: PublicKey,
    /// What the guest wants to be called.
    pub name: String,
    sig: Signature,
}

impl Claim {
    /// Signs with the link's key.
    pub fn new(link: &KeyPair, album: AlbumId, guest: &Certificate, name: String) -> Claim {
        Claim { link: link.public(), sig: link.sign(Domain::VaultClaim, &signed(album, guest, &name)), name }
    }

    /// Whether it was made for this guest.
    pub fn is_of(&self, album: AlbumId, guest: &Certificate) -> bool {
        verify(&self.link, Domain::VaultClaim, &signed(album, guest, &self.name), &self.sig)
    }
}

fn signed(album: AlbumId, guest: &Certificate, name: &str) -> Vec<u8> {
    [&album.0, &guest.root.0, &guest.device.0, name.as_bytes()].concat()
}
