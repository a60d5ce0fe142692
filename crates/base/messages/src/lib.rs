//! The messages between the node (the running peer) and the programs that ask it, such as the prompt and the gallery.
//!
//! They talk over the control socket, a local socket of the node, with one JSON object on each line. A program sends a
//! [`RequestLine`], and the node sends [`Answer`]s. Both are of the same version, so these lines may change in every release. The
//! types of requests and replies are in the crates of commands, so they are type parameters here.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod cause;
mod failure;
pub mod marks;
mod message_line;
mod news;
mod reason;

use serde::{Deserialize, Serialize};

pub use cause::Cause;
pub use failure::*;
pub use marks::ELSEWHERE;
pub use message_line::{MessageLine, SentOp};
pub use news::*;
pub use reason::Reason;

/// A password within a request. `Debug` does not show it, and its memory is wiped when it is dropped.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, zeroize::Zeroize, zeroize::ZeroizeOnDrop)]
#[serde(transparent)]
pub struct Secret(pub String);

impl Secret {
    /// In characters. The gallery's `forms.js` has the same number, as it answers while a password is typed.
    pub const ADVISED_LENGTH: usize = 8;

    /// What somebody is told who has chosen this password.
    pub fn remark(&self) -> Option<&'static str> {
        let is_short = self.0.chars().count() < Self::ADVISED_LENGTH;
        is_short.then_some("a password this short is easy to guess; use several words")
    }
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(…)")
    }
}

/// The version of calotype, which all our crates share.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// One line on the control socket, sent to the node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RequestLine<Request> {
    /// The door's [`VERSION`]. A node of another one refuses the line, since it would ignore the flags that it does not know.
    pub version: String,
    /// This key must not be called `request`. Nodes up to 0.1.3 check no version, and would carry that out.
    pub call: Request,
}

/// One line on the control socket, sent by the node. A reply or a failure ends the request. The request `watch` gets a
/// stream of notices.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Answer<ReplyHead = (), Question = ()> {
    /// The request was read, and is being carried out. If a node ends before it sends this, it has done nothing of the
    /// request.
    Accepted,
    Progress(Progress),
    /// The next line has the reply's own keys, as `--json` prints them.
    Reply(ReplyHead),
    /// As `Reply`, for the part that was done. The failure follows.
    PartialReply(ReplyHead),
    /// The failure for those who cannot be asked follows.
    Question(Question),
    Failure(#[serde(with = "cause")] Failure),
    Notice(Notice),
    /// For `net --follow`.
    Message(Box<MessageLine>),
}
