//! How the central server refuses a request: an answer has a [`Failure`] under the key `error`.

use crdt::keys::Revocation;
use serde::{Deserialize, Serialize};

/// The hint of a [`Failure`] if nobody can do anything about it.
pub(crate) const NO_HINT: &str = "";

/// Begins the hint that names an account with a similar name. Clients recognise that hint by it, so it must not change.
pub const SIMILAR_NAME_HINT: &str = "did you mean";

/// Why a request was refused, as a code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Code {
    /// The client has not proved who it is.
    Auth,
    /// There is nothing with that name or id, or the user may not see it.
    NotFound,
    /// The user may not do this.
    Denied,
    /// This device was revoked by its user's root key.
    Revoked,
    /// Something with that name or id exists already.
    Exists,
    /// The request is wrong.
    Usage,
    /// Try again later: see `retry_after_ms`.
    Busy,
    /// The central itself failed, or sent a code that only later releases know.
    #[serde(other)]
    Internal,
}

/// Why a request was refused, and what to do about it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct Failure {
    /// The reason as a code.
    pub code: Code,
    /// What and why, for people.
    pub message: String,
    /// What to do next, for people.
    #[serde(default)]
    pub hint: String,
    /// How long to wait before trying again, in milliseconds, if trying again can help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_ms: Option<u64>,
    /// For [`Code::Revoked`]: the revocation, signed by the root. It is the proof, because a central cannot revoke a
    /// device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revocation: Option<Box<Revocation>>,
}

impl Failure {
    /// A refusal without a time to wait.
    pub fn new(code: Code, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { code, message: message.into(), hint: hint.into(), retry_after_ms: None, revocation: None }
    }

    /// The refusal of a request that only a faulty program sends, so that no hint would help.
    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self::new(Code::Usage, message, NO_HINT)
    }

    /// A refusal that asks the client to try again after this time.
    pub(crate) fn busy(message: &str, hint: &str, retry_after_ms: u64) -> Self {
        Self { retry_after_ms: Some(retry_after_ms), ..Self::new(Code::Busy, message, hint) }
    }
}
