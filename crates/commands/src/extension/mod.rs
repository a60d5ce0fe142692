//! The envelope in which a released command gets a new flag, and a released reply a new JSON key.
//!
//! Other programs build and take apart the structs of released requests and replies, so these cannot get another field. What is
//! added travels beside them instead:
//!
//! ```text
//! door → node   {"extended": {"flags": {…}, "request": Request}}
//! node → door   {"extended": {"keys": {…}, "reply": Reply}}
//! ```
//!
//! The envelope only carries JSON fields, and does not know what they mean. A command declares its flags as a struct in its own
//! file (`TakesFlags`), and its keys too ([`ReplyKeys`]). RECIPES.md has the steps.
//!
//! A node that does not know the envelope, or one of the flags in it, refuses the whole request. Only a request in an envelope
//! gets a reply in one, so older doors see what they always saw. `registry/extended.rs` opens the envelope in the node.

mod fields;
mod flags;
mod keys;
mod parsed_line;

pub use flags::{AddedFlags, ExtendedRequest, FlagReceiver};
pub(crate) use flags::{TakesFlags, arguments_of, takes_flags};
pub use keys::{AddedKeys, ExtendedReply, ReplyKeys};
pub use parsed_line::ParsedLine;
