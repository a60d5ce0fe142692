//! What the node keeps on its disk, and how the bytes of images get there and to others.

pub mod blobs;
pub mod checkpoint;
pub(crate) mod copied_home;
pub mod delivery;
pub mod disk_room;
pub mod fsck;
pub(crate) mod incarnation;
pub mod missing;
pub(crate) mod small_blobs;
pub(crate) mod stored_state;
