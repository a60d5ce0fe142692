//! Turns the errors of several crates into the [`Failure`] that a user sees: an error code, the error's own message, and a hint
//! what to do about it. The errors come from decoding, filtering and encoding pictures, and from the store on the disk.

use std::borrow::Cow;
use std::fmt::Display;
use std::io::ErrorKind;

use codec::{ClipError, CodecError, EncodeError, Inexact};
use filters::{FilterError, RecipeError};
use store::{BlobError, CommitError, OpenError};

use crate::DecodeError;
pub use crate::read_file::{read_failure, read_file, read_head, read_picture_file};
use messages::{Cause, Code, Failure};

/// The way out if a folder of the home, such as `blobs`, is a link to another disk. Files are stored by renaming them, which works
/// only within one disk.
pub(crate) const SPLIT_HOME_HINT: &str = "a folder of the home is linked to another disk, but all of it has to be on one: end calotype, \
                                   put the folder back in place of its link, move the whole home to that disk, and name it with --home";

/// An error with a code and a remedy.
pub trait ExplainedError: Display {
    /// The error code, and a hint of one line that says what to do.
    fn explain(&self) -> (Code, Cow<'static, str>);

    fn code(&self) -> Code {
        self.explain().0
    }

    fn hint(&self) -> String {
        self.explain().1.into_owned()
    }

    /// What code that reacts to this error has to know besides its code.
    fn failure_cause(&self) -> Option<Cause> {
        None
    }

    fn failure(&self) -> Failure {
        let cause = self.failure_cause().map(Box::new);
        Failure { cause, ..Failure::new(self.code(), self.to_string(), self.hint()) }
    }

    /// The same failure, with the name of a file or picture before the message.
    fn failure_of(&self, what: impl Display) -> Failure {
        Failure { message: format!("{what}: {self}"), ..self.failure() }
    }
}

impl ExplainedError for CodecError {
    fn explain(&self) -> (Code, Cow<'static, str>) {
        let code = match self {
            CodecError::NotAnImage { .. } | CodecError::Unsupported { .. } | CodecError::OnlyKept { .. } => {
                Code::NotAnImage
            }
            CodecError::TooLarge { .. }
            | CodecError::ClipTooLong { .. }
            | CodecError::FileTooLarge { .. } => Code::TooLarge,
            CodecError::Damaged { .. } => Code::Damaged,
        };
        (code, CodecError::hint(self).into())
    }
}

impl ExplainedError for DecodeError {
    fn failure_cause(&self) -> Option<Cause> {
        matches!(self, DecodeError::Time).then_some(Cause::OutOfTime)
    }

    fn explain(&self) -> (Code, Cow<'static, str>) {
        let distrust = "save it again with a program that you trust it with, and add that";
        match self {
            DecodeError::File(error) => error.explain(),
            // The decoder exceeded its limits, so the file counts as too large.
            DecodeError::Memory | DecodeError::Time => (Code::TooLarge, distrust.into()),
            DecodeError::Disbelieved(_) => (Code::Damaged, distrust.into()),
            DecodeError::Killed(_) | DecodeError::NotStarted(_) => {
                (Code::Internal, "end other programs and try again".into())
            }
        }
    }
}

impl ExplainedError for RecipeError {
    fn explain(&self) -> (Code, Cow<'static, str>) {
        (Code::Usage, RecipeError::hint(self).into())
    }
}

impl ExplainedError for FilterError {
    fn explain(&self) -> (Code, Cow<'static, str>) {
        (Code::Usage, "`calotype filters -v` lists filters and ranges".into())
    }
}

impl ExplainedError for EncodeError {
    fn explain(&self) -> (Code, Cow<'static, str>) {
        match self {
            EncodeError::Side { .. } => (Code::TooLarge, "write a .png, or resize it first".into()),
            _ => (Code::Internal, "please report this".into()),
        }
    }
}

impl ExplainedError for ClipError {
    fn explain(&self) -> (Code, Cow<'static, str>) {
        match self {
            ClipError::Encode(EncodeError::Side { .. }) => (Code::TooLarge, "resize it first".into()),
            ClipError::Encode(error) => error.explain(),
            ClipError::Io(error) if error.kind() == ErrorKind::StorageFull => {
                (Code::DiskFull, "free some space and try again".into())
            }
            ClipError::Io(error) if error.kind() == ErrorKind::FileTooLarge => {
                (Code::TooLarge, "cut it shorter, or scale it down".into())
            }
            ClipError::Io(_) => (Code::Denied, "choose a file that you may write".into()),
        }
    }
}

/// This machine failed its self-test: it computes other pixels than the peers that would check a filtered picture.
impl ExplainedError for Inexact {
    fn explain(&self) -> (Code, Cow<'static, str>) {
        let hint = "nothing was made, since nobody could make it again: try another build or computer, and please report this";
        (Code::Internal, hint.into())
    }
}

impl ExplainedError for BlobError {
    fn explain(&self) -> (Code, Cow<'static, str>) {
        let (code, hint) = match self {
            BlobError::DiskFull { .. } => (Code::DiskFull, "free some space and try again"),
            BlobError::TooLarge { .. } => (Code::TooLarge, "scale it down, or save it in a smaller format"),
            BlobError::Io { source, .. } if source.kind() == ErrorKind::CrossesDevices => {
                (Code::Internal, SPLIT_HOME_HINT)
            }
            _ => (Code::Internal, "check the disk and the folder's permissions, then try again"),
        };
        (code, hint.into())
    }
}

impl ExplainedError for CommitError {
    fn explain(&self) -> (Code, Cow<'static, str>) {
        let (code, hint) = match self {
            CommitError::DiskFull { .. } => {
                (Code::DiskFull, "free some space and try again; nothing was changed")
            }
            CommitError::Busy { .. } => {
                (Code::Busy, "wait until it is done, or end it, and try again; nothing was changed")
            }
            CommitError::TooLarge { .. } => (Code::TooLarge, "do it in smaller parts; nothing was changed"),
            CommitError::Stopped { .. } => (
                Code::Internal,
                "the disk cannot be trusted: check it, run `calotype fsck`, then start calotype again",
            ),
        };
        (code, hint.into())
    }
}

impl ExplainedError for OpenError {
    fn explain(&self) -> (Code, Cow<'static, str>) {
        let (code, hint) = match self {
            OpenError::DiskFull { .. } => (Code::DiskFull, "free some space and try again"),
            OpenError::Busy { .. } => (Code::Busy, "wait until it is done, or end it, and try again"),
            OpenError::Newer { .. } => (Code::Damaged, "use that newer calotype"),
            _ => (Code::Damaged, "`calotype fsck` keeps what can be read; peers send the rest"),
        };
        (code, hint.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_full_disk_asks_for_space() {
        let full = BlobError::DiskFull { path: "blobs".into(), needed: 1 };
        assert_eq!((full.code(), full.hint().contains("space")), (Code::DiskFull, true));
        for other in [
            BlobError::Corrupt { hash: [0; 32] },
            BlobError::TooLarge { path: "blobs".into(), bytes: 1 },
            BlobError::Io { path: "blobs".into(), source: ErrorKind::PermissionDenied.into() },
        ] {
            assert!(!other.hint().contains("space"), "{other}");
        }
    }
}
