//! The error type of this program: a code, a message and a hint, as its user sees them.

use decoder::explain::ExplainedError;
use jobs::DbError;
use jobs::queue::LeaseError;
use messages::{Code, Failure};

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

#[derive(Debug, Clone)]
pub(crate) struct Error(pub Failure);

/// Makes an error. Call it as `error::new`.
pub(crate) fn new(code: Code, message: impl Into<String>, hint: impl Into<String>) -> Error {
    Failure::new(code, message, hint).into()
}

/// Makes an error for a bug in this program.
pub(crate) fn internal(message: impl Into<String>) -> Error {
    new(Code::Internal, message, "please report this")
}

/// Makes an error from one of the libraries for pictures and files. Their hints are for people who have an album, so most are
/// replaced.
pub(crate) fn explained(error: &impl ExplainedError) -> Error {
    let failure = error.failure();
    let hint = match failure.code {
        Code::NotAnImage => "use JPEG, PNG, HEIC, WebP, GIF or TIFF; for a video MP4, MOV, MKV, WebM or AVI",
        Code::TooLarge => "scale it down, or cut it shorter",
        Code::Damaged => "copy it again from where it came, or save it again",
        Code::Usage => "change the recipe",
        _ => &failure.hint,
    };
    new(failure.code, &failure.message, hint)
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Error {
        // The libraries mark the commands of calotype in their hints, and no door spells them here.
        Error(Failure { hint: messages::marks::without_marks(&failure.hint), ..failure })
    }
}

impl From<DbError> for Error {
    fn from(error: DbError) -> Error {
        let (code, hint) = match error {
            DbError::Full => (Code::DiskFull, "free some space and try again; nothing was changed"),
            DbError::Away(_) => (Code::Busy, "try again in a moment"),
            DbError::Setup { hint, .. } => (Code::Unreachable, hint),
            DbError::Failed(_) => (Code::Internal, "please report this"),
        };
        new(code, error.to_string(), hint)
    }
}

impl From<LeaseError> for Error {
    fn from(lease_error: LeaseError) -> Error {
        match lease_error {
            // By this code `worker_connection` knows a result that comes too late.
            LeaseError::Late => new(Code::Exists, lease_error.to_string(), ""),
            LeaseError::Db(error) => error.into(),
        }
    }
}

impl From<sound::Error> for Error {
    fn from(error: sound::Error) -> Error {
        use sound::Error as SoundError;
        let (code, hint) = match error {
            SoundError::Io(error) => return error.into(),
            SoundError::NotAudio(_) => (
                Code::Damaged,
                "use MP3, FLAC, WAV, AIFF, OGG (Vorbis) or M4A in stereo; Opus, WebM and others are read if ffmpeg is installed",
            ),
            SoundError::Damaged(_) => (Code::Damaged, "download or copy it again, or convert it first"),
            SoundError::TooLong(_) => (Code::TooLarge, "split it into shorter ones"),
            SoundError::Models(_) => {
                (Code::Usage, "docs/lab/sound.md says which inputs and outputs a model must have")
            }
            SoundError::Mismatch(_) => (Code::Internal, "please report this"),
        };
        new(code, error.to_string(), hint)
    }
}

impl From<std::io::Error> for Error {
    fn from(error: std::io::Error) -> Error {
        let is_disk_full =
            matches!(error.kind(), std::io::ErrorKind::StorageFull | std::io::ErrorKind::QuotaExceeded);
        let (code, hint) = if is_disk_full {
            (Code::DiskFull, "free some space and try again")
        } else {
            (Code::Internal, "")
        };
        new(code, error.to_string(), hint)
    }
}
