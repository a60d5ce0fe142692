//! The file that makes a place a vault. Without it nothing is written: the place may be an empty mount point.

use crdt::id::{AlbumId, Digest, VaultId};

const OPENING: &str = "calotype vault 1 ";

/// Says which vault this is. Only those who know an album's id can tell that it is that album's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Marker {
    /// The vault.
    pub id: VaultId,
    tag: Digest,
}

impl Marker {
    /// Where it lies.
    pub const PATH: &str = "README.txt";
    /// Most bytes that are read of it.
    pub const BYTES_MAX: u64 = 64 << 10;

    /// The marker of an album's vault.
    pub fn new(id: VaultId, album: AlbumId) -> Marker {
        Marker {
            id,
            tag: Digest(blake3::derive_key("calotype 1 vault marker", &[&id.0[..], &album.0].concat())),
        }
    }

    /// Whether the vault is this album's.
    pub fn is_of(&self, album: AlbumId) -> bool {
        *self == Marker::new(self.id, album)
    }

    /// The file's text.
    pub fn text(&self) -> String {
        format!(
            "This folder holds a photo album, encrypted by the program calotype.\n\
             Do not change or delete anything in it. You may copy it as a whole.\n\
             A member gets the album back with their 24 recovery words:\n\n    \
             calotype recover NAME --vault THIS-FOLDER\n\n{OPENING}{} {}\n",
            self.id.hex(),
            self.tag.hex()
        )
    }

    /// Reads the file. People may have added notes to it.
    pub fn parse(bytes: &[u8]) -> Option<Marker> {
        let text = String::from_utf8_lossy(bytes);
        let mut words = text.split_once(OPENING)?.1.split_whitespace();
        Some(Marker { id: VaultId::from_hex(words.next()?)?, tag: Digest::from_hex(words.next()?)? })
    }
}
