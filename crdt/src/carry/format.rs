//! The three kinds of text that carrying adds. Each counts only in the spelling that is written here, and reads as
//! [`Fact::Opaque`], as it does in older programs. Its `kind` is chosen for the role that those ask of its writer.

use crate::canonical_reader::Reader;
use crate::fact::Fact;
use crate::id::{AlbumId, BlobHash, HeaderHash, HeaderRef, UserId};
use crate::limits::{FACTS_PER_OP_MAX, NAME_BYTES_MAX, STARS_MAX};

const INHERITED: &str = r#"{"kind":"chat","was":"#;
const COPIED: &str = r#"{"kind":"copied","was":"#;
const STARS: &str = r#"{"kind":"rating","of":"#;
const WITHDRAWAL: &str = r#"{"kind":"chat","withdraws":"#;
/// How a line of chat begins.
pub(super) const CHAT_LINE: &str = r#"{"kind":"chat","text":"#;
/// In a draft, this says that the following facts are the writer's own again. It is not written.
pub(crate) const END_OF_LABEL: &str = "{}";

/// The first fact of an op whose other facts are somebody else's, or came from another album.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Label {
    /// Their first author.
    pub(crate) user: UserId,
    /// That user's name, since they need not be a member here.
    pub(crate) name: String,
    pub(crate) way: Way,
    /// The writer's clock, ms since 1970.
    pub(crate) at: u64,
}

/// How facts came into the album.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Way {
    /// From the album with this [`source_tag`].
    Copied { from: HeaderRef },
    Inherited {
        /// How often these facts had been restored or added again in the old album.
        again: u64,
        /// Whether they were in its trash.
        is_removed: bool,
    },
}

impl Way {
    pub(super) const INHERITED: Way = Way::Inherited { again: 0, is_removed: false };
}

/// Names the album `from` to those members of `to` who have it. The others learn nothing of its id.
pub(super) fn source_tag(from: AlbumId, to: AlbumId) -> HeaderRef {
    HeaderHash(blake3::derive_key("calotype 1 copied from", &[from.0, to.0].concat())).short()
}

impl Label {
    pub(super) fn new(user: UserId, name: &str, way: Way, at: u64) -> Label {
        let mut name = name.replace(|c: char| c.is_control() || matches!(c, '"' | '\\'), "");
        name.truncate(name.floor_char_boundary(NAME_BYTES_MAX));
        Label { user, name, way, at }
    }

    pub(crate) fn is_inherited(&self) -> bool {
        matches!(self.way, Way::Inherited { .. })
    }

    pub(super) fn is_of_trash(&self) -> bool {
        matches!(self.way, Way::Inherited { is_removed: true, .. })
    }

    /// What stands before a comment or a line of chat, so that older programs show whose it is.
    pub(super) fn quote(&self) -> String {
        format!("{} wrote: ", self.name)
    }

    pub(super) fn to_text(&self) -> String {
        let Label { user, name, at, .. } = self;
        match self.way {
            Way::Copied { from } => {
                format!(r#"{COPIED}"{user}","name":"{name}","from":"{from}","at":{at}}}"#)
            }
            Way::Inherited { again, is_removed } => {
                let removed = if is_removed { r#","removed":true"# } else { "" };
                format!(r#"{INHERITED}"{user}","name":"{name}","again":{again}{removed},"at":{at}}}"#)
            }
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<Label> {
        let is_copied = reader.expect(COPIED).is_some();
        if !is_copied {
            reader.expect(INHERITED)?;
        }

        let user = UserId(reader.bytes()?);
        let name = reader.key(r#","name":"#, Reader::string).filter(|name| name.len() <= NAME_BYTES_MAX)?;
        let way = if is_copied {
            Way::Copied { from: HeaderRef(reader.key(r#","from":"#, Reader::bytes)?) }
        } else {
            let again = reader.key(r#","again":"#, Reader::integer)?;
            Way::Inherited { again, is_removed: reader.expect(r#","removed":true"#).is_some() }
        };
        Some(Label { user, name: name.to_owned(), way, at: reader.author_clock()? })
    }
}

/// The stars of the user whom the op's label names. Older programs would count an ordinary rating as the writer's.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OthersStars {
    pub(crate) image: BlobHash,
    pub(crate) stars: u8,
    pub(crate) at: u64,
}

impl OthersStars {
    pub(super) fn to_text(self) -> String {
        let OthersStars { image, stars, at } = self;
        format!(r#"{STARS}"{image}","stars":{stars},"at":{at}}}"#)
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Option<OthersStars> {
        let image = BlobHash(reader.key(STARS, Reader::bytes)?);
        let stars = reader.key(r#","stars":"#, Reader::integer).filter(|stars| *stars <= STARS_MAX)?;
        Some(OthersStars { image, stars: stars as u8, at: reader.author_clock()? })
    }
}

/// Its writer takes out facts that somebody else has written in their name. The rights allow no removal of these.
pub(super) struct Withdrawal {
    pub(super) op: HeaderHash,
    /// The facts' places in that op.
    pub(super) indices: Vec<u16>,
}

impl Withdrawal {
    pub(super) fn to_text(&self) -> String {
        let indices: Vec<String> = self.indices.iter().map(u16::to_string).collect();
        format!(r#"{WITHDRAWAL}"{}","facts":[{}]}}"#, self.op, indices.join(","))
    }

    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Withdrawal> {
        let op = HeaderHash(reader.key(WITHDRAWAL, Reader::bytes)?);
        reader.expect(r#","facts":"#)?;
        let indices = reader.list(FACTS_PER_OP_MAX, |reader| u16::try_from(reader.integer()?).ok())?;
        reader.expect("}").map(|()| Withdrawal { op, indices })
    }
}

/// Whether the text that comes next begins like a label or like others' stars.
pub(crate) fn comes_next(reader: &Reader<'_>) -> bool {
    [INHERITED, COPIED, STARS].iter().any(|start| reader.rest().starts_with(start.as_bytes()))
}

/// Reads such a text for the fast reader of ops. A successor album consists of ops that have them.
pub(crate) fn read_as_opaque(reader: &mut Reader<'_>) -> Option<Fact> {
    let kind = if reader.rest().starts_with(STARS.as_bytes()) {
        OthersStars::read(reader).map(|_| "rating")?
    } else if Label::read(reader)?.is_inherited() {
        "chat"
    } else {
        "copied"
    };
    Some(Fact::Opaque { kind: kind.to_owned() })
}
