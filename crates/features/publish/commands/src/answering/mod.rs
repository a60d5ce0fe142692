//! Links that take answers: photos, films, comments and hearts that visitors write into the link's storage
//! (docs/internals/protocol.md §27). The format and the work with the storage are in `visitor-uploads`; here is what needs a node.
//!
//! `terms` says what a link takes. `intake` visits its storage, and `recipient` adds what has come by the rules for guests. From
//! then on it belongs to the album, where any member finds it with `list_answers`.

pub(super) mod intake;
pub(super) mod key;
pub mod list_answers;
pub(super) mod outside_album;
mod own_answers;
mod recipient;
pub mod sending_test;
pub(super) mod terms;
pub mod waiting_photos;

pub use recipient::is_visitor;
