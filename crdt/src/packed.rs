//! The compact form in which an album keeps its *facts* (an image, a rating, a line of chat …) in memory. [`write()`]
//! makes it, and [`Packed`] reads it, single values without the others.
//!
//! Facts travel as signed JSON, so the album must be able to give each back byte for byte. An image, a rating or a note whose
//! JSON is in the *canonical* spelling, the one that this program writes, is kept as its values alone: writing them
//! gives the same text. Any other fact keeps its text.
//!
//! ```text
//! image, canonical     class ‖ keys ‖ size ‖ at ‖ shape? ‖ taken? ‖ preview's size? ‖ version?
//! image, otherwise     class ‖ keys ‖ text
//! rating, canonical    class ‖ file hash ‖ stars ‖ at
//! note, canonical      class ‖ note's keys ‖ at
//! note, otherwise      class ‖ note's keys ‖ text
//! anything else        class ‖ text
//!
//! keys                 flags ‖ file hash ‖ preview's hash? ‖ name
//! note's keys          file hash ‖ field ‖ key ‖ value, empty where there is none
//! ```
//! The class is a byte: a [`Class`], and the bit [`HAS_TEXT`]. The flags say which of the parts with `?` are there.
//! `at` is the author's clock. Numbers take as few bytes as they need, and a string has its length in front.
//!
//! Checkpoints, the saved copies of an album's memory, hold these bytes. So a change of the layout needs a new version
//! in `checkpoint::MAGIC`.

use std::borrow::Cow;

use crate::canonical_reader::Reader;
use crate::carry::format::OthersStars;
use crate::fact::{Fact, Image, Preview, Role, Shape, Version};
use crate::id::{BlobHash, Digest};
use crate::note::table::THE_ALBUM;
use crate::note::{Field, Note};
use crate::view::Outline;

/// The kind of a fact, as far as lookup tables and rights tell kinds apart. The numbers stand in checkpoints.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    Other = 0,
    Image = 1,
    Rating = 2,
    Chat = 3,
    /// Sets the album's name.
    Album = 4,
    /// Decides who may do what.
    Member = 5,
    Note = 6,
}

/// Bit of the first byte: the fact's text is kept.
const HAS_TEXT: u8 = 0x80;
/// Bit of an image's flags: it has a [`Shape`].
const SHAPE: u8 = 1;
/// Bit of an image's flags: it has `taken`.
const TAKEN: u8 = 2;
/// Bit of an image's flags: the file is damaged.
const DAMAGED: u8 = 4;
/// Bit of an image's flags: it has a preview.
const PREVIEW: u8 = 8;
/// Bit of an image's flags: it is a version of another image.
const VERSION: u8 = 16;
/// Media types that are kept as one byte: their index in this list + 1. The byte 0 stands before any other type, which
/// is written out.
const MEDIA_TYPES: [&str; 6] =
    ["image/jpeg", "image/png", "image/webp", "image/gif", "image/bmp", "image/tiff"];

/// Bytes of one fact, as [`write`] made them.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Packed<'a>(pub(crate) &'a [u8]);

/// Appends a fact. `canonical` says that `text` is its canonical spelling.
pub(crate) fn write(out: &mut Vec<u8>, fact: &Fact, canonical: bool, text: &str) {
    match fact {
        Fact::Image(image) => {
            out.push(Class::Image as u8 | if canonical { 0 } else { HAS_TEXT });
            write_image_keys(out, image);
            if canonical {
                write_image_rest(out, image);
                return;
            }
        }
        Fact::Rating { image, stars, at } if canonical => {
            out.push(Class::Rating as u8);
            out.extend(image.0);
            out.push(*stars);
            write_number(out, *at);
            return;
        }
        Fact::Note(note) => {
            out.push(Class::Note as u8 | if canonical { 0 } else { HAS_TEXT });
            out.extend(note.image.unwrap_or(THE_ALBUM).0);
            out.push(note.field as u8);
            write_text(out, &note.key);
            write_text(out, note.value.as_deref().unwrap_or_default());
            if canonical {
                write_number(out, note.at);
                return;
            }
        }
        _ => {
            // The class follows from the kind's name, so a rating that cannot be read is removed like any other
            // rating.
            let class = match fact.kind() {
                "rating" => Class::Rating,
                "chat" => Class::Chat,
                "album" => Class::Album,
                _ if fact.is_member() => Class::Member,
                _ => Class::Other,
            };
            out.push(class as u8 | HAS_TEXT);
        }
    }
    out.extend(text.as_bytes());
}

/// Whether [`write`] keeps a fact of this kind without its text.
pub(crate) fn is_kept_without_text(fact: &Fact) -> bool {
    matches!(fact, Fact::Image(_) | Fact::Rating { .. } | Fact::Note(_))
}

fn write_image_keys(out: &mut Vec<u8>, image: &Image) {
    let flag = |bit: u8, is_set: bool| if is_set { bit } else { 0 };
    out.push(
        flag(SHAPE, image.shape.is_some())
            | flag(TAKEN, image.taken.is_some())
            | flag(DAMAGED, image.damaged)
            | flag(PREVIEW, image.preview.is_some())
            | flag(VERSION, image.version.is_some()),
    );
    out.extend(image.hash.0);
    if let Some(preview) = &image.preview {
        out.extend(preview.hash.0);
    }
    write_text(out, &image.name);
}

fn write_image_rest(out: &mut Vec<u8>, image: &Image) {
    write_number(out, image.size);
    write_number(out, image.at);
    if let Some(shape) = &image.shape {
        match MEDIA_TYPES.iter().position(|media| *media == shape.media) {
            Some(index) => out.push(index as u8 + 1),
            None => {
                out.push(0);
                write_text(out, &shape.media);
            }
        }
        write_number(out, u64::from(shape.width));
        write_number(out, u64::from(shape.height));
    }
    if let Some(taken) = &image.taken {
        write_text(out, taken);
    }
    if let Some(preview) = &image.preview {
        write_number(out, preview.size);
    }
    if let Some(version) = &image.version {
        out.extend(version.source.0);
        out.extend(version.pixels.0);
        for text in [&version.recipe, &version.pixel_engine, &version.encoder] {
            write_text(out, text);
        }
    }
}

/// Writes an integer with seven bits a byte, the lowest first (LEB128).
fn write_number(out: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

fn write_text(out: &mut Vec<u8>, text: &str) {
    write_number(out, text.len() as u64);
    out.extend(text.as_bytes());
}

/// Reads what [`write`] wrote. Missing bytes read as zero, missing texts as empty.
struct Cursor<'a>(&'a [u8]);

impl<'a> Cursor<'a> {
    fn take(&mut self, length: usize) -> &'a [u8] {
        let (taken, rest) = self.0.split_at(length.min(self.0.len()));
        self.0 = rest;
        taken
    }

    fn byte(&mut self) -> u8 {
        self.take(1).first().copied().unwrap_or_default()
    }

    fn hash(&mut self) -> [u8; 32] {
        self.take(32).try_into().unwrap_or_default()
    }

    fn number(&mut self) -> u64 {
        let (mut value, mut shift) = (0, 0);
        loop {
            let byte = self.byte();
            value |= u64::from(byte & 0x7f) << shift;
            shift += 7;
            if byte & 0x80 == 0 || shift > 56 {
                return value;
            }
        }
    }

    fn text(&mut self) -> &'a str {
        let length = self.number() as usize;
        std::str::from_utf8(self.take(length)).unwrap_or_default()
    }

    fn media(&mut self) -> &'a str {
        match self.byte() {
            0 => self.text(),
            code => MEDIA_TYPES.get(usize::from(code) - 1).copied().unwrap_or_default(),
        }
    }

    fn string(&mut self) -> String {
        self.text().to_owned()
    }
}

/// The parts of an image by which indices find it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ImageKeys<'a> {
    pub(crate) name: &'a str,
    pub(crate) hash: BlobHash,
    pub(crate) preview: Option<BlobHash>,
}

/// A note without its time.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NoteKeys<'a> {
    pub(crate) file: BlobHash,
    pub(crate) field: Field,
    pub(crate) key: &'a str,
    pub(crate) value: Option<&'a str>,
}

impl<'a> NoteKeys<'a> {
    /// What competing notes have in common.
    pub(crate) fn slot(self) -> (BlobHash, Field, &'a str) {
        (self.file, self.field, self.key)
    }
}

/// An image of which the keys have been read.
struct ImageStart<'a> {
    flags: u8,
    keys: ImageKeys<'a>,
    /// Stands before the other values, or before the text.
    rest: Cursor<'a>,
}

impl<'a> Packed<'a> {
    pub(crate) fn class(self) -> Class {
        match self.0.first().map_or(0, |first| first & !HAS_TEXT) {
            1 => Class::Image,
            2 => Class::Rating,
            3 => Class::Chat,
            4 => Class::Album,
            5 => Class::Member,
            6 => Class::Note,
            _ => Class::Other,
        }
    }

    pub(crate) fn is_member(self) -> bool {
        self.class() == Class::Member
    }

    /// The role needed to remove this fact. `is_own` says whether the user who removes it also wrote it.
    pub(crate) fn remove_need(self, is_own: bool) -> Role {
        match self.class() {
            Class::Album => Role::Owner,
            _ if !is_own => Role::Curator,
            Class::Rating | Class::Chat => Role::Viewer,
            Class::Note if self.read_note_start().0.field == Field::Comment => Role::Viewer,
            _ => Role::Contributor,
        }
    }

    fn has_text(self) -> bool {
        self.0.first().is_some_and(|first| first & HAS_TEXT != 0)
    }

    /// Whether only the values are kept, as writing them gives the text.
    pub(crate) fn is_without_text(self) -> bool {
        !self.has_text()
    }

    pub(crate) fn image_keys(self) -> Option<ImageKeys<'a>> {
        (self.class() == Class::Image).then(|| self.read_image_start().keys)
    }

    /// The file of an image.
    pub(crate) fn file(self) -> BlobHash {
        BlobHash(Cursor(self.0.get(2..).unwrap_or_default()).hash())
    }

    pub(crate) fn note_keys(self) -> Option<NoteKeys<'a>> {
        (self.class() == Class::Note).then(|| self.read_note_start().0)
    }

    /// Whether it is a note of a field, or with a value, that this program does not know.
    pub(crate) fn is_unknown_note(self) -> bool {
        self.class() == Class::Other && matches!(self.fact(), Fact::Opaque { kind } if kind == "note")
    }

    pub(crate) fn note_field(self) -> Option<Field> {
        let number = self.0.get(1 + BlobHash::LEN).filter(|_| self.class() == Class::Note)?;
        Field::ALL.get(usize::from(*number)).copied()
    }

    fn read_note_start(self) -> (NoteKeys<'a>, Cursor<'a>) {
        let mut from = Cursor(self.0.get(1..).unwrap_or_default());
        let file = BlobHash(from.hash());
        let field = Field::ALL.get(usize::from(from.byte())).copied().unwrap_or(Field::Caption);
        let (key, value) = (from.text(), from.text());
        (NoteKeys { file, field, key, value: Some(value).filter(|value| !value.is_empty()) }, from)
    }

    /// When an image was taken, as its entry says.
    pub(crate) fn taken(self) -> Option<Cow<'a, str>> {
        self.outline().taken
    }

    /// Of an image, as its entry says.
    pub(crate) fn outline(self) -> Outline<'a> {
        if self.has_text()
            && let Fact::Image(image) = self.fact()
        {
            return image.into();
        }
        let mut from = Cursor(self.0.get(1..).unwrap_or_default());
        let (flags, file) = (from.byte(), BlobHash(from.hash()));
        let has = |bit: u8| flags & bit != 0;
        let preview = has(PREVIEW).then(|| BlobHash(from.hash()));
        let name_length = from.number() as usize;
        from.take(name_length);
        Outline {
            file,
            size: from.number(),
            at: from.number(),
            media: has(SHAPE).then(|| {
                let (media, _width, _height) = (from.media(), from.number(), from.number());
                media.into()
            }),
            taken: has(TAKEN).then(|| from.text().into()),
            preview: preview.map(|hash| Preview { hash, size: from.number() }),
            is_version: has(VERSION),
        }
    }

    /// Whether an image may be a version. Of an image that is kept as text this is only known once the text is read.
    pub(crate) fn may_be_version(self) -> bool {
        self.has_text() || self.0.get(1).is_some_and(|flags| flags & VERSION != 0)
    }

    /// Whether an image may [lack a preview](Image::lacks_preview). None of the [`MEDIA_TYPES`] does.
    pub(crate) fn may_lack_preview(self) -> bool {
        let is_bare = self.0.get(1).is_some_and(|flags| flags & (SHAPE | PREVIEW) == SHAPE);
        self.has_text()
            || (is_bare && self.outline().media.is_some_and(|media| !MEDIA_TYPES.contains(&&*media)))
    }

    /// The file that a rating is for; `None` for other facts.
    pub(crate) fn rated(self) -> Option<BlobHash> {
        match self.class() {
            Class::Rating if self.is_without_text() => Some(BlobHash(Cursor(self.0.get(1..)?).hash())),
            Class::Rating => self.others_stars().map(|stars| stars.image).or_else(|| match self.fact() {
                Fact::Rating { image, .. } => Some(image),
                _ => None,
            }),
            _ => None,
        }
    }

    pub(crate) fn others_stars(self) -> Option<OthersStars> {
        OthersStars::read(&mut self.reader()?)
    }

    /// A reader for a fact of which nothing but its text is kept.
    pub(crate) fn reader(self) -> Option<Reader<'a>> {
        if !self.has_text() || matches!(self.class(), Class::Image | Class::Note) {
            return None;
        }
        std::str::from_utf8(self.0.get(1..)?).ok().map(Reader::new)
    }

    fn read_image_start(self) -> ImageStart<'a> {
        let mut from = Cursor(self.0.get(1..).unwrap_or_default());
        let flags = from.byte();
        let hash = BlobHash(from.hash());
        let preview = (flags & PREVIEW != 0).then(|| BlobHash(from.hash()));
        let name = from.text();
        ImageStart { flags, keys: ImageKeys { name, hash, preview }, rest: from }
    }

    pub(crate) fn fact(self) -> Fact {
        if self.has_text() {
            let text = self.text();
            if let Some(purge) = Reader::new(&text).purge() {
                return purge;
            }
            // This cannot fail: the text was read before it was kept.
            return Fact::read(&text).unwrap_or(Fact::Opaque { kind: String::new() });
        }
        match self.class() {
            Class::Image => Fact::Image(self.image()),
            Class::Note => {
                let (NoteKeys { file, field, key, value }, mut from) = self.read_note_start();
                let image = (!field.is_of_album()).then_some(file);
                Fact::Note(Note {
                    image,
                    field,
                    key: key.into(),
                    value: value.map(Into::into),
                    at: from.number(),
                })
            }
            // Besides these only ratings are kept without their text.
            _ => {
                let mut from = Cursor(self.0.get(1..).unwrap_or_default());
                Fact::Rating { image: BlobHash(from.hash()), stars: from.byte(), at: from.number() }
            }
        }
    }

    fn image(self) -> Image {
        let ImageStart { flags, keys, rest: mut from } = self.read_image_start();
        let has = |bit: u8| flags & bit != 0;
        // The fields stand in the order in which the values were written, and each reads the next value.
        Image {
            name: keys.name.to_owned(),
            hash: keys.hash,
            size: from.number(),
            at: from.number(),
            shape: has(SHAPE).then(|| Shape {
                media: from.media().to_owned(),
                width: from.number() as u32,
                height: from.number() as u32,
            }),
            taken: has(TAKEN).then(|| from.string()),
            damaged: has(DAMAGED),
            preview: keys.preview.map(|hash| Preview { hash, size: from.number() }),
            version: has(VERSION).then(|| {
                Box::new(Version {
                    source: BlobHash(from.hash()),
                    pixels: Digest(from.hash()),
                    recipe: from.string(),
                    pixel_engine: from.string(),
                    encoder: from.string(),
                })
            }),
        }
    }

    /// The fact's text, as it was received.
    pub(crate) fn text(self) -> Cow<'a, str> {
        if !self.has_text() {
            return Cow::Owned(self.fact().to_text());
        }
        let rest = match self.class() {
            Class::Image => self.read_image_start().rest.0,
            Class::Note => self.read_note_start().1.0,
            _ => self.0.get(1..).unwrap_or_default(),
        };
        Cow::Borrowed(std::str::from_utf8(rest).unwrap_or_default())
    }
}
