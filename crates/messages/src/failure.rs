//! The failure of a request, in words and as one of a few codes.

use serde::{Deserialize, Serialize};

/// Kinds of failure, which scripts may rely on. docs/reference/errors.md lists them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Code {
    Usage,
    Auth,
    NotFound,
    Denied,
    Unreachable,
    Partial,
    Ambiguous,
    NotAnImage,
    TooLarge,
    Damaged,
    DiskFull,
    Busy,
    Exists,
    Internal,
}

impl Code {
    /// The exit code of a one-shot command that failed with this code.
    pub const fn exit_code(self) -> u8 {
        match self {
            Code::Usage => 2,
            Code::Auth => 3,
            Code::NotFound => 4,
            Code::Denied => 5,
            Code::Unreachable => 6,
            Code::Partial => 7,
            _ => 1,
        }
    }
}

/// What failed, why, and what to do next.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct Failure {
    pub code: Code,
    /// Says what failed and why, with the names and values concerned. Begins in lower case.
    pub message: String,
    /// What to do about it. May be empty.
    pub hint: String,
    /// How long to wait before trying again, in milliseconds, if trying again can help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_ms: Option<u64>,
    /// The reply for the part that was done, for example of a batch, or of a sync that ran out of time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reply: Option<Box<serde_json::Value>>,
}

impl Failure {
    pub fn new(code: Code, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { code, message: message.into(), hint: hint.into(), retry_after_ms: None, reply: None }
    }
}
