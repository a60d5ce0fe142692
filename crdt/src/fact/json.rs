//! Reads and writes the JSON of *facts*, the single statements of which an album consists (docs/internals/protocol.md §2). For
//! example: `{"kind":"rating","image":"…","stars":4,"at":1700000000000}`.
//!
//! Reading takes two steps: first the key `kind` alone, then the whole text as the struct of that kind, whose values
//! are checked. A malformed *member fact*, one that decides who may do what, is an error. Any other fact that cannot be
//! read becomes [`Fact::Opaque`] and is kept, since a newer program may have written it.

use serde::{Deserialize, Deserializer, Serialize};

use super::{AcceptRun, Called, Fact, FactError, Image, Preview, Role, Shape, Version};
use crate::id::{ActorId, AlbumSeed, BlobHash, Digest, HeaderRef, InviteId, PublicKey, UserId};
use crate::limits::{
    ACCEPT_ENTRIES_MAX, ACCEPT_RUN_MAX, CHAT_BYTES_MAX, LATE_PREVIEW_BYTES_MAX, NAME_BYTES_MAX, STARS_MAX,
};
use crate::name;
use crate::note::{Field, Note};
use crate::text::{self, Object};

#[derive(Deserialize, Serialize)]
struct Kind {
    kind: String,
}

/// Declares a serde struct for each kind of fact. `XJson { a: u64; b: String = "read_b" }` has the keys `kind` and `a`,
/// and the optional key `b`, which the function `read_b` reads and which is left out if it is `None`. The keys stand in
/// the order of docs/internals/protocol.md §2, in which they are written.
macro_rules! json_forms {
    ($($Name:ident {
        $($key:ident: $type:ty),*
        $(; $($optional:ident: $of:ty = $read:literal),*)?
    })*) => {$(
        #[derive(Serialize, Deserialize)]
        struct $Name {
            #[serde(skip_deserializing)]
            kind: &'static str,
            $($key: $type,)*
            $($(#[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = $read)]
            $optional: Option<$of>,)*)?
        }
    )*};
}

json_forms! {
    GenesisJson { rules: u64, random: AlbumSeed, name: String, by: String, at: u64 }
    GrantJson { user: UserId, role: Role, name: String, at: u64; invite: InviteId = "if_readable" }
    RoleJson { user: UserId, role: Role, at: u64 }
    AcceptJson { ops: Vec<(ActorId, u64, HeaderRef, u64)>, at: u64 }
    RevokeJson { device: PublicKey, at: u64 }
    AlbumJson { name: String, at: u64 }
    PreviewJson { image: BlobHash, hash: BlobHash, size: u64, at: u64 }
    RatingJson { image: BlobHash, stars: u64, at: u64 }
    ChatJson { text: String, at: u64 }
    CalledJson { called: String, at: u64 }
    PurgeJson { image: BlobHash, at: u64; expired: bool = "text::non_null" }
    ExpiryJson { after: u64, at: u64 }
    NoteJson {
        field: Field, at: u64;
        image: BlobHash = "text::non_null", key: String = "text::non_null", value: String = "text::non_null"
    }
    CommentJson { image: BlobHash, comment: String, at: u64 }
    ImageJson {
        name: String, hash: BlobHash, size: u64, at: u64;
        media: String = "text::non_null", width: u32 = "text::non_null", height: u32 = "text::non_null",
        taken: String = "text::non_null", damaged: bool = "text::non_null", preview: Preview = "text::non_null_object",
        source: BlobHash = "text::non_null", recipe: String = "text::non_null", pixel_engine: String = "text::non_null",
        encoder: String = "text::non_null", pixels: Digest = "text::non_null"
    }
}

pub(super) fn read_fact(json: &str) -> Result<Fact, FactError> {
    let Object(Kind { kind }) = text::read(json).map_err(|e| FactError::Form(e.to_string()))?;
    // These are the `MEMBER_KINDS`, of which a malformed fact is refused. Any other malformed fact is kept as opaque.
    let member_fact = match kind.as_str() {
        "genesis" => read_genesis(json),
        "grant" => read_grant(json),
        "role" => read_role(json),
        "accept" => read_accept(json),
        "revoke" => read_json(json).map(|RevokeJson { device, at, .. }| Fact::Revoke { device, at }),
        _ => return Ok(read_content(&kind, json).unwrap_or(Fact::Opaque { kind })),
    };
    member_fact.map_err(|why| FactError::Member { kind, why })
}

fn read_genesis(json: &str) -> Result<Fact, String> {
    let GenesisJson { rules, random, name, by, at, .. } = read_json(json)?;
    if rules != 1 {
        return Err(format!("rules {rules}, this program knows 1"));
    }
    Ok(Fact::Genesis { random, name: checked_label(name)?, by: checked_label(by)?, at })
}

fn read_grant(json: &str) -> Result<Fact, String> {
    let GrantJson { user, role, name, at, invite, .. } = read_json(json)?;
    match role {
        Role::None | Role::Owner => Err(format!("role {role}")),
        _ => Ok(Fact::Grant { user, role, name: checked_label(name)?, at, invite }),
    }
}

fn read_role(json: &str) -> Result<Fact, String> {
    let RoleJson { user, role, at, .. } = read_json(json)?;
    match role {
        Role::Owner => Err(format!("role {role}")),
        _ => Ok(Fact::Role { user, role, at }),
    }
}

fn read_accept(json: &str) -> Result<Fact, String> {
    let AcceptJson { ops, at, .. } = read_json(json)?;
    if ops.len() > ACCEPT_ENTRIES_MAX {
        return Err(format!("{} entries", ops.len()));
    }
    let runs = ops.into_iter().map(|(actor, seq, header, count)| AcceptRun { actor, seq, header, count });
    let runs: Vec<AcceptRun> = runs.collect();
    if let Some(run) = runs.iter().find(|run| run.count == 0 || run.count > ACCEPT_RUN_MAX) {
        return Err(format!("a run of {}", run.count));
    }
    Ok(Fact::Accept { ops: runs, at })
}

/// Reads any other fact and checks its values. `None` if it is malformed, or of a kind that this program does not know.
fn read_content(kind: &str, json: &str) -> Option<Fact> {
    match kind {
        "album" => {
            let AlbumJson { name, at, .. } = read_json(json).ok()?;
            let is_in_normal_form = name::album_name(&name).is_ok_and(|normal| normal == name);
            is_in_normal_form.then_some(Fact::Album { name, at })
        }
        "image" => read_image(json),
        "preview" => {
            let PreviewJson { image, hash, size, at, .. } = read_json(json).ok()?;
            let preview = Preview { hash, size };
            (1..=LATE_PREVIEW_BYTES_MAX).contains(&size).then_some(Fact::Preview { image, preview, at })
        }
        "rating" => {
            let RatingJson { image, stars, at, .. } = read_json(json).ok()?;
            (stars <= STARS_MAX).then_some(Fact::Rating { image, stars: stars as u8, at })
        }
        "chat" => read_chat(json).or_else(|| read_comment(json)).or_else(|| read_called(json)),
        "note" => read_note(json),
        "vault" => read_json(json).ok().map(Fact::Vault),
        "invite" => read_json(json).ok().map(Fact::Invite),
        "purge" => {
            let PurgeJson { image, at, expired, .. } = read_json(json).ok()?;
            Some(Fact::Purge { image, at, expired: expired == Some(true) })
        }
        "expiry" => read_json(json).ok().map(|ExpiryJson { after, at, .. }| Fact::Expiry { after, at }),
        _ => None,
    }
}

fn read_chat(json: &str) -> Option<Fact> {
    let ChatJson { text, at, .. } = read_json(json).ok()?;
    (text.len() <= CHAT_BYTES_MAX).then_some(Fact::Chat { text, at })
}

/// A comment has no key `text`. So older programs do not take it for a line of chat, which they would prune in time.
fn read_comment(json: &str) -> Option<Fact> {
    let CommentJson { image, comment, at, .. } = read_json(json).ok()?;
    checked_note(Note::of_file(image, Field::Comment, Some(comment), at))
}

fn read_called(json: &str) -> Option<Fact> {
    let CalledJson { called, at, .. } = read_json(json).ok()?;
    (called.len() <= NAME_BYTES_MAX).then_some(Fact::Called(Called { at, name: called }))
}

fn read_note(json: &str) -> Option<Fact> {
    let NoteJson { image, field, key, value, at, .. } = read_json(json).ok()?;
    // A comment is of the kind `chat`.
    if field == Field::Comment {
        return None;
    }
    checked_note(Note { image, field, key: key.unwrap_or_default(), value, at })
}

fn checked_note(note: Note) -> Option<Fact> {
    note.is_well_formed().then_some(Fact::Note(note))
}

/// In JSON the keys of a [`Shape`] and of a [`Version`] stand flat among the others. Each group is there whole or not
/// at all.
fn read_image(json: &str) -> Option<Fact> {
    let image: ImageJson = read_json(json).ok()?;
    let shape = match (image.media, image.width, image.height) {
        (None, None, None) => None,
        (Some(media), Some(width), Some(height)) => Some(Shape { media, width, height }),
        _ => return None,
    };
    let version = match (image.source, image.recipe, image.pixel_engine, image.encoder, image.pixels) {
        (None, None, None, None, None) => None,
        (Some(source), Some(recipe), Some(pixel_engine), Some(encoder), Some(pixels)) => {
            Some(Box::new(Version { source, recipe, pixel_engine, encoder, pixels }))
        }
        _ => return None,
    };
    // The key is written only when it is true.
    if image.damaged == Some(false) {
        return None;
    }
    let ImageJson { name, hash, size, at, taken, damaged, preview, .. } = image;
    let damaged = damaged.is_some();
    checked_image(Image { name, hash, size, at, shape, taken, damaged, preview, version })
}

pub(super) fn write_fact(fact: &Fact) -> String {
    match fact.clone() {
        Fact::Genesis { random, name, by, at } => {
            text::write(&GenesisJson { kind: "genesis", rules: 1, random, name, by, at })
        }
        Fact::Grant { user, role, name, at, invite } => {
            text::write(&GrantJson { kind: "grant", user, role, name, at, invite })
        }
        Fact::Role { user, role, at } => text::write(&RoleJson { kind: "role", user, role, at }),
        Fact::Accept { ops, at } => {
            let ops = ops.into_iter().map(|run| (run.actor, run.seq, run.header, run.count)).collect();
            text::write(&AcceptJson { kind: "accept", ops, at })
        }
        Fact::Revoke { device, at } => text::write(&RevokeJson { kind: "revoke", device, at }),
        Fact::Album { name, at } => text::write(&AlbumJson { kind: "album", name, at }),
        Fact::Preview { image, preview: Preview { hash, size }, at } => {
            text::write(&PreviewJson { kind: "preview", image, hash, size, at })
        }
        Fact::Rating { image, stars, at } => {
            text::write(&RatingJson { kind: "rating", image, stars: u64::from(stars), at })
        }
        Fact::Chat { text, at } => text::write(&ChatJson { kind: "chat", text, at }),
        Fact::Called(Called { at, name }) => text::write(&CalledJson { kind: "chat", called: name, at }),
        Fact::Purge { image, at, expired } => {
            text::write(&PurgeJson { kind: "purge", image, at, expired: expired.then_some(true) })
        }
        Fact::Expiry { after, at } => text::write(&ExpiryJson { kind: "expiry", after, at }),
        Fact::Note(Note { image: Some(image), field: Field::Comment, value: Some(comment), at, .. }) => {
            text::write(&CommentJson { kind: "chat", image, comment, at })
        }
        Fact::Note(Note { image, field, key, value, at }) => {
            let key = Some(key).filter(|key| !key.is_empty());
            text::write(&NoteJson { kind: "note", field, at, image, key, value })
        }
        Fact::Vault(vault) => text::write(&vault),
        Fact::Invite(invite) => text::write(&invite),
        Fact::Opaque { kind } => text::write(&Kind { kind }),
        Fact::Image(image) => text::write(&ImageJson::from(image)),
    }
}

impl From<Image> for ImageJson {
    fn from(image: Image) -> Self {
        let (media, width, height) = match image.shape {
            Some(shape) => (Some(shape.media), Some(shape.width), Some(shape.height)),
            None => Default::default(),
        };
        let (source, recipe, pixel_engine, encoder, pixels) = match image.version.map(|version| *version) {
            Some(v) => {
                (Some(v.source), Some(v.recipe), Some(v.pixel_engine), Some(v.encoder), Some(v.pixels))
            }
            None => Default::default(),
        };
        ImageJson {
            kind: "image",
            name: image.name,
            hash: image.hash,
            size: image.size,
            at: image.at,
            media,
            width,
            height,
            taken: image.taken,
            damaged: image.damaged.then_some(true),
            preview: image.preview,
            source,
            recipe,
            pixel_engine,
            encoder,
            pixels,
        }
    }
}

/// Reads a fact of a known kind. An error has the JSON reader's words.
fn read_json<'a, T: Deserialize<'a>>(json: &'a str) -> Result<T, String> {
    text::read::<Object<T>>(json).map(|object| object.0).map_err(|e| e.to_string())
}

/// Reads a key that was added to the format later. Older programs take any value for it, so a value that cannot be
/// read must not refuse the op here.
fn if_readable<'de, T: Deserialize<'de>, D: Deserializer<'de>>(from: D) -> Result<Option<T>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Value<T> {
        Readable(T),
        Other(serde::de::IgnoredAny),
    }
    Ok(match Value::deserialize(from)? {
        Value::Readable(value) => Some(value),
        Value::Other(_) => None,
    })
}

/// Checks a name in a member fact, by its length alone. Unicode tables grow with the years, and must not decide
/// whether an op is received. Readers show the name through [`name::clean_for_display`].
fn checked_label(name: String) -> Result<String, String> {
    if name.is_empty() || name.len() > NAME_BYTES_MAX {
        return Err(format!("a name of {} bytes", name.len()));
    }
    Ok(name)
}

/// Checks what the types of an image's keys do not ensure: the form of its name and of `taken`.
pub(crate) fn checked_image(image: Image) -> Option<Fact> {
    let is_in_normal_form = name::image_name(&image.name).is_ok_and(|normal| normal == image.name);
    (is_in_normal_form && image.taken.as_deref().is_none_or(is_camera_time)).then_some(Fact::Image(image))
}

/// Whether a text has the shape `YYYY-MM-DDTHH:MM:SS`. The numbers themselves are not checked.
pub(crate) fn is_camera_time(text: &str) -> bool {
    const SHAPE: &[u8; 19] = b"0000-00-00T00:00:00";
    text.len() == SHAPE.len()
        && text.bytes().zip(SHAPE).all(|(byte, wanted)| match wanted {
            b'0' => byte.is_ascii_digit(),
            separator => byte == *separator,
        })
}
