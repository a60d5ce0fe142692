//! The stored values that several folders of the node use.

use crate::space::{IfUnreadable, Single, Space};
use crdt::id::Incarnation;

/// The id under which this home writes its ops. A new one is always safe.
pub(crate) const INCARNATION: Single<Incarnation> =
    Space::plain("node", IfUnreadable::Remade).under(b"incarnation");

/// Says whether a database descends from that of a backup. `store::backup` compares it.
pub const LINEAGE: Single<Vec<u8>> =
    Space::plain(store::backup::LINEAGE.0, IfUnreadable::Absent).under(store::backup::LINEAGE.1);
