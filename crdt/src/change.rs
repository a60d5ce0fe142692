//! What an album tells its caller after it has received an *op*, a member's signed edit. From this come the news that
//! people read.
//!
//! An op adds and removes *facts* (an image, a rating …). It is *valid* if its author had the right to write it, and
//! otherwise *held*: kept, but without effect. That can change when an op about roles arrives late. A fact is *live* if
//! its op is valid and no valid op removes it.

use crate::album::FactId;
use crate::fact::Role;
use crate::id::{HeaderHash, UserId};

/// One change of the album's state. Each receipt reports the difference between before and after, not the steps in
/// between.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// A fact became live.
    Live {
        /// The fact.
        id: FactId,
    },
    /// A fact is no longer live: it was removed, or its op is now held. An entry that a purge hides is reported so too.
    Dead {
        /// The fact.
        id: FactId,
    },
    /// An op became valid.
    Valid {
        /// The op.
        header: HeaderHash,
    },
    /// An op is held. Either it was valid before, or it is new and has facts or removes.
    Held {
        /// The op.
        header: HeaderHash,
    },
    /// A member's present role changed.
    Role {
        /// The member.
        user: UserId,
        /// The role before.
        before: Role,
        /// The role now.
        after: Role,
    },
    /// The album's name changed.
    Renamed {
        /// The name before.
        before: String,
        /// The name now.
        after: String,
    },
}
