//! The failure of a request, in words and as one of a few codes.

use std::any::Any;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{Cause, Reason};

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
    /// What to do about it. May be empty. Its commands have [marks](crate::marks).
    pub hint: String,
    /// How long to wait before trying again, in milliseconds, if trying again can help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_ms: Option<u64>,
    /// The reply for the part that was done, for example of a batch, or of a sync that ran out of time.
    #[serde(skip)]
    pub reply: Option<Attachment>,
    /// A question whose answer would let the request go on.
    #[serde(skip)]
    pub question: Option<Attachment>,
    /// For scripts and the gallery. This and `cause` are boxed, to keep every `Result` small.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<Box<Reason>>,
    /// For our own code. It crosses the control socket in an [`Answer`](crate::Answer), and is in no other JSON.
    #[serde(skip)]
    pub cause: Option<Box<Cause>>,
}

impl Failure {
    pub fn new(code: Code, message: impl Into<String>, hint: impl Into<Hint>) -> Self {
        let Hint { text: hint, cause } = hint.into();
        let cause = cause.map(Box::new);

        Self {
            code,
            message: message.into(),
            hint,
            retry_after_ms: None,
            reply: None,
            question: None,
            reason: None,
            cause,
        }
    }

    /// A request was cut short because the node is ending.
    pub fn shutting_down(hint: &str) -> Self {
        Self::new(Code::Unreachable, "calotype is shutting down here", hint).caused_by(Cause::ShuttingDown)
    }

    #[must_use]
    pub fn because(self, reason: Reason) -> Self {
        Self { reason: Some(Box::new(reason)), ..self }
    }

    #[must_use]
    pub fn caused_by(self, cause: Cause) -> Self {
        Self { cause: Some(Box::new(cause)), ..self }
    }

    /// The reason to show. A failure that carries a reply has none, as a reason's text says that nothing was done.
    pub fn reason(&self) -> Option<&Reason> {
        self.reason.as_deref().filter(|_| !self.has_reply())
    }

    pub fn cause(&self) -> Option<&Cause> {
        self.cause.as_deref()
    }

    /// Whether a part of the work was done, so that the failure carries a reply.
    pub fn has_reply(&self) -> bool {
        self.reply.is_some()
    }

    /// Whether the hint suggests a name that is like the one that was typed.
    pub fn suggests_name(&self) -> bool {
        match self.cause() {
            Some(Cause::SimilarName) => true,
            Some(Cause::NoAccount { has_similar_name }) => *has_similar_name,
            _ => self.misspelling().is_some(),
        }
    }

    /// The word that was typed, and the one that the hint suggests for it.
    pub fn misspelling(&self) -> Option<(&str, &str)> {
        match self.cause()? {
            Cause::Misspelt { typed, meant } => Some((typed.as_str(), meant.as_str())),
            Cause::NoImage { name, similar_name } => Some((name.as_str(), similar_name.as_deref()?)),
            _ => None,
        }
    }
}

/// A value that a failure carries, of a type that only the crates of commands know. The box halves the pointer, to keep every
/// `Result` small.
#[derive(Debug, Clone)]
pub struct Attachment(Arc<Box<dyn Any + Send + Sync>>);

impl Attachment {
    pub fn new(value: impl Any + Send + Sync) -> Self {
        Attachment(Arc::new(Box::new(value)))
    }

    /// The value, if it is of this type.
    pub fn get<T: Any>(&self) -> Option<&T> {
        (**self.0).downcast_ref()
    }
}

/// An attachment equals only its own clones.
impl PartialEq for Attachment {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

/// The hint of a new failure. Any text is one.
#[derive(Debug)]
pub struct Hint {
    pub text: String,
    /// Becomes the cause of the failure.
    pub cause: Option<Cause>,
}

impl<Text: Into<String>> From<Text> for Hint {
    fn from(text: Text) -> Self {
        Self { text: text.into(), cause: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_with_a_reply_shows_no_reason() {
        let failure = Failure::new(Code::Partial, "", "").because(Reason::EmptyFile);
        assert_eq!(failure.reason(), Some(&Reason::EmptyFile));

        let partial = Failure { reply: Some(Attachment::new(())), ..failure };
        assert_eq!(partial.reason(), None);
    }
}
