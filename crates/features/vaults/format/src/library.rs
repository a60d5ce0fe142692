//! A *library* is a place with a vault for each album of an account, each in a folder of its own. This is the file at its top.

use crdt::id::{AlbumId, Digest, UserId, VaultId};

const OPENING: &str = "calotype library 1 ";
/// Most accounts that a marker names.
const USERS_MAX: usize = 64;

/// Says which library a place is. Without it no folder is made there: the place may be an empty mount point.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LibraryMarker {
    /// The library's random number.
    pub id: VaultId,
    /// One for each account that keeps all of its albums here. A tag does not tell the storage's owner whose it is.
    user_tags: Vec<Digest>,
}

impl LibraryMarker {
    /// Where it lies. The name is not that of a vault's marker, since the place itself may be one album's vault.
    pub const PATH: &str = "calotype.txt";

    /// The marker of a library that nobody uses yet.
    pub fn new(id: VaultId) -> LibraryMarker {
        LibraryMarker { id, user_tags: Vec::new() }
    }

    fn tag_of(&self, user: &UserId) -> Digest {
        Digest(blake3::derive_key("calotype 1 library user", &[&self.id.0[..], &user.0].concat()))
    }

    /// Whether this user keeps all albums here. A member who recovers one shared album from the place does not.
    pub fn is_used_by(&self, user: &UserId) -> bool {
        self.user_tags.contains(&self.tag_of(user))
    }

    /// Notes that this user keeps all albums here.
    pub fn add_user(&mut self, user: &UserId) {
        if !self.is_used_by(user) {
            self.user_tags.insert(0, self.tag_of(user));
            self.user_tags.truncate(USERS_MAX);
        }
    }

    /// The id of an album's vault in this library. In hex it is also the name of its folder. All computers derive the same
    /// one without asking the storage, and it says nothing about the album.
    pub fn vault_of(&self, album: AlbumId) -> VaultId {
        let hash = blake3::derive_key("calotype 1 library vault", &[&self.id.0[..], &album.0].concat());
        VaultId(hash.as_chunks().0[0])
    }

    /// The file's text.
    pub fn text(&self) -> String {
        let tags: String = self.user_tags.iter().map(|tag| tag.hex() + "\n").collect();

        format!(
            "The folders here hold photo albums, encrypted by the program calotype.\n\
             Do not change or delete anything in them. You may copy this folder as a whole.\n\
             You get all albums back with your 24 recovery words:\n\n    \
             calotype recover NAME --vault THIS-FOLDER\n\n{OPENING}{}\n{tags}",
            self.id.hex()
        )
    }

    /// Reads the file. People may have added notes to it.
    pub fn parse(bytes: &[u8]) -> Option<LibraryMarker> {
        let text = String::from_utf8_lossy(bytes);
        let (_, rest) = text.split_once(OPENING)?;

        let mut words = rest.split_whitespace();
        let id = VaultId::from_hex(words.next()?)?;
        let user_tags = words.filter_map(Digest::from_hex).take(USERS_MAX).collect();

        Some(LibraryMarker { id, user_tags })
    }
}
