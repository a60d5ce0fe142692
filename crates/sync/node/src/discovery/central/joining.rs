//! Knows whether this user is joining an album with a code right now.
//!
//! The central reports each new membership, and the node passes that on as news: "alice added you to trip". During a join the
//! report is about the album that is just being entered. It may arrive before the node knows which album that is.

use std::sync::{Arc, Weak};

/// Counts the joins that are under way, as weak references. The strong ones are those of snapshots of the node.
#[derive(Clone, Default)]
pub struct Joins(Arc<()>);

/// A join counts as under way until this is dropped.
pub struct JoinUnderWay {
    _counted: Weak<()>,
}

impl Joins {
    /// Notes that a join begins.
    pub fn begin(&self) -> JoinUnderWay {
        JoinUnderWay { _counted: Arc::downgrade(&self.0) }
    }

    pub(super) fn is_any_under_way(&self) -> bool {
        Arc::weak_count(&self.0) > 0
    }
}
