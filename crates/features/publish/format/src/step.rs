//! The kinds of work that give the files of an item, and the sources under which the ledger knows those files.

use crdt::id::BlobHash;

use crate::{Purpose, Source};

/// Work that gives one or two files of an item.
///
/// `file` is the album's file from which they are made, and `turn` the degrees by which its picture is turned.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs, reason = "the fields are described with the type and its variants")]
pub enum Step {
    /// The small and the large picture.
    Pictures { file: BlobHash, turn: u16, pixels: u64 },
    /// A small picture, where there is no better.
    Preview { file: BlobHash, turn: u16 },
    /// A small picture from the preview that this computer has made of `file`, in place of the album's outdated one.
    RenewedPreview { file: BlobHash, turn: u16 },
    /// A copy that browsers can play. `format` is ffmpeg's name for the container of `file`.
    Film { file: BlobHash, format: &'static str },
    /// The file itself. People's names are blanked in it, unless it is sent `with_names`.
    /// When that changes it gets another `edition`, so that what was sent before is deleted.
    Original { file: BlobHash, with_names: bool, edition: u16 },
}

impl Step {
    /// The album's file that it reads.
    pub fn file(self) -> BlobHash {
        let (Step::Pictures { file, .. }
        | Step::Preview { file, .. }
        | Step::RenewedPreview { file, .. }
        | Step::Film { file, .. }
        | Step::Original { file, .. }) = self;
        file
    }

    /// The files that it gives.
    pub fn sources(self) -> Vec<(Purpose, Source)> {
        let (purposes, variant): (&[Purpose], u16) = match self {
            Step::Pictures { turn, .. } => (&[Purpose::Small, Purpose::Large], turn),
            Step::Preview { turn, .. } | Step::RenewedPreview { turn, .. } => (&[Purpose::Small], turn),
            Step::Film { .. } => (&[Purpose::Film], 0),
            Step::Original { edition, .. } => (&[Purpose::Original], edition),
        };
        let hash = self.file().hex();
        purposes.iter().map(|purpose| (*purpose, format!("{} {purpose:?} {variant}", &hash[..32]))).collect()
    }
}
