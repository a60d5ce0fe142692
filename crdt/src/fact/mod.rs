//! Facts: the single statements of which an album consists, such as "this image is in it", "I give that image 4 stars"
//! or "this user may add images" (docs/internals/protocol.md §2). They travel as JSON inside *ops*, the signed edits of the
//! members.
//!
//! *Member facts* decide who may do what, so an op with a malformed one is refused. All other facts are *content*. If
//! this program cannot read one, it keeps it as [`Fact::Opaque`] and does not show it.

mod json;

use serde::{Deserialize, Serialize};

use crate::id::{ActorId, AlbumSeed, BlobHash, Digest, HeaderRef, InviteId, PublicKey, UserId};
use crate::note::{Field, Note};
pub(crate) use json::{checked_image, is_camera_time};
use json::{read_fact, write_fact};

/// The line of chat by which a member quits an album. It is a part of the protocol.
pub const QUIT_LINE: &str = "I have quit this album. Please remove me from its members.";
/// The owner's quit line. Older programs learn of a deletion only by this.
pub const OWNERS_QUIT_LINE: &str = "I have deleted this album. Keep your copy if you like.";

/// One statement of an op.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fact {
    /// The album begins.
    Genesis {
        /// Makes the album's id unique.
        random: AlbumSeed,
        /// The album's first name.
        name: String,
        /// The owner's name, a label.
        by: String,
        /// Author's clock, ms since 1970.
        at: u64,
    },
    /// Lets a user in. It gives a role only to ops whose author had received it.
    Grant {
        /// Who.
        user: UserId,
        /// Viewer, contributor or curator.
        role: Role,
        /// The user's name, a label.
        name: String,
        /// Author's clock, ms since 1970.
        at: u64,
        /// The invite it answers.
        invite: Option<InviteId>,
    },
    /// Changes or ends a membership. It is a *limit*: the user's ops that its author had not received count with at most
    /// this role. Unless the role is none, it is a grant too.
    Role {
        /// Who.
        user: UserId,
        /// None, viewer, contributor or curator.
        role: Role,
        /// Author's clock, ms since 1970.
        at: u64,
    },
    /// Lets ops count that a limit or a revocation has left without effect.
    Accept {
        /// The ops.
        ops: Vec<AcceptRun>,
        /// Author's clock, ms since 1970.
        at: u64,
    },
    /// A user's root key revokes one of the user's devices.
    Revoke {
        /// The device.
        device: PublicKey,
        /// Author's clock, ms since 1970.
        at: u64,
    },
    /// The album's settings.
    Album {
        /// The album's name.
        name: String,
        /// Author's clock, ms since 1970.
        at: u64,
    },
    /// An image or a version of one.
    Image(Image),
    /// A preview of a file whose entry has none.
    Preview {
        /// The file that it shows.
        image: BlobHash,
        /// The small JPEG.
        preview: Preview,
        /// Author's clock, ms since 1970.
        at: u64,
    },
    /// A user's stars for an image's bytes.
    Rating {
        /// The file rated.
        image: BlobHash,
        /// 0–5. 0 stars are a vote too.
        stars: u8,
        /// Author's clock, ms since 1970.
        at: u64,
    },
    /// A line of chat.
    Chat {
        /// The line, as written: to be cleaned for display.
        text: String,
        /// Author's clock, ms since 1970.
        at: u64,
    },
    /// What its author wants to be called.
    Called(Called),
    /// Asks all members to delete an image for good ([`crate::purge`]).
    Purge {
        /// Its file.
        image: BlobHash,
        /// Author's clock, ms since 1970.
        at: u64,
        /// Whether the owner's device wrote this by itself, because the trash expired.
        expired: bool,
    },
    /// The owner's devices purge what has been in the trash for a time.
    Expiry {
        /// That time, in milliseconds.
        after: u64,
        /// Author's clock, ms since 1970.
        at: u64,
    },
    /// A caption, a tag, a comment or the like ([`crate::note`]).
    Note(Note),
    /// The album has a vault.
    Vault(Box<crate::vault::Vault>),
    /// An invitation link is open.
    Invite(crate::vault::Invite),
    /// Content that this program cannot read: a kind that a later version added, or keys that do not fit their kind.
    Opaque {
        /// The kind it names.
        kind: String,
    },
}

/// An entry of the album.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Image {
    /// Name as added, in normal form.
    pub name: String,
    /// The file.
    pub hash: BlobHash,
    /// The file's length in bytes.
    pub size: u64,
    /// Author's clock, ms since 1970.
    pub at: u64,
    /// Media type and size in pixels. An entry that was added by name, hash and size alone has none.
    pub shape: Option<Shape>,
    /// `YYYY-MM-DDTHH:MM:SS`, the camera's local time.
    pub taken: Option<String>,
    /// The file decodes only in part.
    pub damaged: bool,
    /// A small JPEG of it.
    pub preview: Option<Preview>,
    /// If it is a *version*, an edit of another image: what it was made from and how.
    pub version: Option<Box<Version>>,
}

impl Image {
    /// An entry that has only a name, a file and the file's size in bytes. `at` is the author's clock.
    pub fn classic(name: &str, hash: BlobHash, size: u64, at: u64) -> Image {
        Image {
            name: name.to_owned(),
            hash,
            size,
            at,
            shape: None,
            taken: None,
            damaged: false,
            preview: None,
            version: None,
        }
    }
}

/// A member's *name to show*. Of two, the greater counts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Called {
    /// When it was chosen: author's clock, ms since 1970. It is the same in all albums.
    pub at: u64,
    /// As written, and to be checked before it is shown. Empty: none.
    pub name: String,
}

/// Type and size of an image.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shape {
    /// Media type, `image/jpeg`.
    pub media: String,
    /// Pixels across, after orientation.
    pub width: u32,
    /// Pixels down, after orientation.
    pub height: u32,
}

/// A preview's file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preview {
    /// The file.
    pub hash: BlobHash,
    /// Its length in bytes.
    pub size: u64,
}

/// How a version came about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    /// The source's file.
    pub source: BlobHash,
    /// The steps of the recipe, as canonical text.
    pub recipe: String,
    /// Decoder and kernels that made the pixels.
    pub pixel_engine: String,
    /// Encoder that made the file.
    pub encoder: String,
    /// Hash of the decoded pixels.
    pub pixels: Digest,
}

/// Consecutive ops of one device that an accept names: the op at (actor, seq, header) and the `count` − 1 before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AcceptRun {
    /// The id under which the device writes.
    pub actor: ActorId,
    /// The last sequence number that the newest op takes.
    pub seq: u64,
    /// First bytes of the newest one's header hash.
    pub header: HeaderRef,
    /// How many ops, from 1.
    pub count: u64,
}

/// What a member may do; each role may do all that the ones below may.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase", try_from = "String")]
pub enum Role {
    /// Nothing: no member, or removed.
    None,
    /// Rate and chat.
    Viewer,
    /// Add images, remove own ones.
    Contributor,
    /// Remove images of others. Give and change roles, and accept ops, up to contributor.
    Curator,
    /// Everything. The user who began the album is its owner for ever.
    Owner,
}

impl std::fmt::Display for Role {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(match self {
            Role::None => "none",
            Role::Viewer => "viewer",
            Role::Contributor => "contributor",
            Role::Curator => "curator",
            Role::Owner => "owner",
        })
    }
}

impl TryFrom<String> for Role {
    type Error = String;

    /// Reads a role's word only. Serde's derived reader would take `{"viewer":null}` too.
    fn try_from(word: String) -> Result<Self, String> {
        [Role::None, Role::Viewer, Role::Contributor, Role::Curator, Role::Owner]
            .into_iter()
            .find(|role| role.to_string() == word)
            .ok_or(format!("no role {word:?}"))
    }
}

/// Kinds that decide which ops are valid. A later release may not add one without a new `rules` number in the genesis.
const MEMBER_KINDS: [&str; 5] = ["genesis", "grant", "role", "accept", "revoke"];

/// Why an op is refused for one of its facts.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FactError {
    /// Not an object with a text `kind`.
    #[error("a fact is no object with a kind: {0}")]
    Form(String),
    /// A member fact with missing keys or values that are not allowed.
    #[error("malformed {kind} fact: {why}")]
    Member {
        /// Its kind.
        kind: String,
        /// The reader's words.
        why: String,
    },
}

impl Fact {
    /// Reads a fact's text, which has passed [`crate::text::check`].
    pub fn read(json: &str) -> Result<Fact, FactError> {
        read_fact(json)
    }

    /// Stands in a draft for a fact that has no variant here. Its JSON is written as it is.
    pub fn verbatim(text: String) -> Fact {
        Fact::Opaque { kind: text }
    }

    /// The text of such a fact.
    pub(crate) fn verbatim_text(&self) -> Option<&str> {
        match self {
            Fact::Opaque { kind } if kind.starts_with('{') => Some(kind),
            _ => None,
        }
    }

    /// The `kind` it is written with.
    pub fn kind(&self) -> &str {
        match self {
            Fact::Genesis { .. } => "genesis",
            Fact::Grant { .. } => "grant",
            Fact::Role { .. } => "role",
            Fact::Accept { .. } => "accept",
            Fact::Revoke { .. } => "revoke",
            Fact::Album { .. } => "album",
            Fact::Image(_) => "image",
            Fact::Preview { .. } => "preview",
            Fact::Rating { .. } => "rating",
            Fact::Chat { .. } => "chat",
            Fact::Purge { .. } => "purge",
            Fact::Expiry { .. } => "expiry",
            Fact::Vault(_) => "vault",
            Fact::Invite(_) => "invite",
            // Older programs let a viewer write no other kind than `chat` and `rating`.
            Fact::Note(Note { field: Field::Comment, .. }) | Fact::Called(_) => "chat",
            Fact::Note(_) => "note",
            Fact::Opaque { kind } => kind,
        }
    }

    /// Whether it is a member fact. Such facts are never removed.
    pub fn is_member(&self) -> bool {
        MEMBER_KINDS.contains(&self.kind())
    }

    /// The role that the author of this fact needs. It follows from the kind, and for grants from the role given. So
    /// a rating that cannot be read needs the same role as any other rating.
    pub fn need(&self) -> Role {
        match self {
            Fact::Grant { role, .. } | Fact::Role { role, .. } if *role > Role::Contributor => Role::Owner,
            _ => match self.kind() {
                "grant" | "role" | "accept" => Role::Curator,
                "genesis" | "album" => Role::Owner,
                // A revocation needs no role but the user's root key, which is checked when its op is received.
                "rating" | "chat" | "revoke" => Role::Viewer,
                _ => Role::Contributor,
            },
        }
    }

    /// Canonical text: the keys in the order of docs/internals/protocol.md §2, without white space. An opaque fact is written
    /// as its kind alone.
    pub fn to_text(&self) -> String {
        write_fact(self)
    }
}
