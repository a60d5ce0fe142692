//! Facts that came from another album and keep their first author (docs/internals/protocol.md, Carried facts).
//!
//! Nobody can sign for somebody else. So the op that brings such facts begins with a *label*, which says whose they are. They are
//! *copied* if a member took single photos along, and *inherited* if this album continues the other one.
//!
//! Older programs take them for the writer's own. So, like purges, all of this is a matter of the view: verdicts, digests and
//! checkpoints are the same with and without it.
//!
//! | module | job |
//! |---|---|
//! | `format` | the texts of labels, of others' stars and of withdrawals |
//! | `view` | whose a fact is, and what it first said |
//! | `tables` | hides what was withdrawn or carried twice |
//! | `writing` | puts labels into drafts, and turns removals into withdrawals |
//! | `plan` | what a successor still lacks |
//! | `late_purges` | what it still has of the photos that a user purged in the old album |
//! | `claims` | compares labels with the album that the facts came from |

mod claims;
pub(crate) mod format;
mod late_purges;
mod plan;
mod tables;
mod view;
mod writing;

pub use late_purges::LatePurges;
pub use plan::{Carrying, Plan, Scope};
pub(crate) use tables::Carried;
pub use writing::Copies;
