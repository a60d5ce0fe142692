//! How a released command gets a new flag, and a released reply a new JSON key.
//!
//! Other programs build and take apart the structs of released requests and replies, so these cannot get another field. What is
//! added travels beside them instead, in an envelope:
//!
//! ```text
//! door → node   {"extended": {"flags": AddedFlags, "request": Request}}
//! node → door   {"extended": {"keys": AddedKeys, "reply": Reply}}
//! ```
//!
//! A node that does not know the envelope, or one of the flags in it, refuses the whole request. Only a request in an envelope
//! gets a reply in one, so older doors see what they always saw. `registry/extended.rs` is the node's side, and CONTRIBUTING.md
//! has the steps.

pub(crate) mod carried;
pub(crate) mod editing;
mod flags;
pub(crate) mod kept;
mod keys;
pub(crate) mod links;
pub(crate) mod rating;
pub(crate) mod safety;
pub mod succession;

pub use flags::{AddedFlags, ExtendedRequest};
pub(crate) use flags::{OnlyCopies, ROOM_OF_ALL};
pub(crate) use keys::nobody_note;
pub use keys::{AddedKeys, ExtendedReply};
pub use safety::{ImageSafety, PersonsReport, SafetyCaution, SafetyCautionKind};
