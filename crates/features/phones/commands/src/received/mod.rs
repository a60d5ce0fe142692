//! The rules for the files that a connection sends, beyond those of `add-image`.
//!
//! | module | decides |
//! |---|---|
//! | `stated` | which date and tags a file gets from its client |
//! | `again` | what becomes of a file that comes a second time: whole, or with its place |
//! | `identity` | under which hashes an album may know a file |
//! | `warnings` | when a person is told that a connection's photos do not arrive |

pub(super) mod again;
pub(crate) mod identity;
pub(super) mod warnings;
