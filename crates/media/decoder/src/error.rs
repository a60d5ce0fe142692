//! Why a decoder process gave no picture.
//!
//! While this process talks to a decoder, a failure is an [`AnswerFailure`]. The caller then ends the decoder, and
//! [`AnswerFailure::into_error`] makes the [`DecodeError`] that users of this crate see. It takes two steps because a closed
//! pipe does not say why the decoder ended: only the exit status does.

use std::process::ExitStatus;

use codec::CodecError;
use platform::process::{Killed, why_killed};

use crate::wire;

/// Why there is no picture.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error(transparent)]
    File(#[from] CodecError),
    #[error("the decoder was killed (memory): it needed more than the size of the picture explains")]
    Memory,
    #[error("the decoder was killed (time): no picture came within its limit")]
    Time,
    #[error("the decoder was killed ({0})")]
    Killed(String),
    /// The answer broke the protocol or the limits, so a hostile file may have taken over the decoder.
    #[error("the decoder cannot be believed: it gave {0}")]
    Disbelieved(&'static str),
    #[error("the decoder does not start: {0}")]
    NotStarted(String),
}

/// Why a decoder did not finish its answer.
pub(crate) enum AnswerFailure {
    /// The decoder closed its pipe. Its exit status says why.
    DecoderEnded,
    /// The decoder took too long.
    TimedOut,
    /// The decoder reported an error, or its answer cannot be true.
    Error(DecodeError),
}

impl From<std::io::Error> for AnswerFailure {
    fn from(_: std::io::Error) -> AnswerFailure {
        AnswerFailure::DecoderEnded
    }
}

/// A check of an answer fails with a text that says what the decoder sent, such as "a size outside the limits".
impl From<&'static str> for AnswerFailure {
    fn from(what: &'static str) -> AnswerFailure {
        AnswerFailure::Error(DecodeError::Disbelieved(what))
    }
}

impl From<wire::SentError> for AnswerFailure {
    fn from(error: wire::SentError) -> AnswerFailure {
        AnswerFailure::Error(CodecError::from(error).into())
    }
}

impl AnswerFailure {
    /// The error for a decoder that has ended with this exit status.
    pub(crate) fn into_error(self, status: Option<ExitStatus>) -> DecodeError {
        match self {
            AnswerFailure::Error(error) => error,
            AnswerFailure::TimedOut => DecodeError::Time,
            AnswerFailure::DecoderEnded => error_of_status(status),
        }
    }
}

/// The error for a decoder that ended in the middle of its answer, from its exit status.
fn error_of_status(status: Option<ExitStatus>) -> DecodeError {
    let Some(status) = status else {
        return DecodeError::Killed("it cannot be said how".to_owned());
    };
    match why_killed(status) {
        Some(Killed::Time) => DecodeError::Time,
        Some(Killed::Memory) => DecodeError::Memory,
        Some(Killed::Otherwise(how)) => DecodeError::Killed(how),
        None => DecodeError::Killed(format!("it gave up, {status}")),
    }
}
