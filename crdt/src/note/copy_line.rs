//! A *copy line* says of a duplicate that was removed which copy has stayed in its place. It is stored as a comment, but nobody has
//! said it, so [`crate::Album::comments`] leaves it out.

use super::{Field, Note};
use crate::id::BlobHash;

/// How a copy line begins if a person chose the copy that stays, and if the program did.
const OPENINGS: [&str; 2] = ["Removed in favour of the copy ", "Removed in favour of the better copy "];

/// What a copy line says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CopyLine {
    /// The copy that stays.
    pub kept: BlobHash,
    /// Whether the program found it to be the better one.
    pub is_better: bool,
}

impl CopyLine {
    /// The text of the comment.
    pub fn text(self) -> String {
        format!("{}{}", OPENINGS[usize::from(self.is_better)], self.kept.hex())
    }

    /// `None` for any other note.
    pub fn of(note: &Note) -> Option<Self> {
        Self::read(note.value.as_deref().filter(|_| note.field == Field::Comment)?)
    }

    /// `None` for any other comment.
    pub fn read(text: &str) -> Option<Self> {
        [false, true].into_iter().find_map(|is_better| {
            Some(Self {
                kept: BlobHash::from_hex(text.strip_prefix(OPENINGS[usize::from(is_better)])?)?,
                is_better,
            })
        })
    }
}
