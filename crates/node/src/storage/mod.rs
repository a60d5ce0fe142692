//! What the node keeps on its disk, and how the bytes of images get there and to others.

pub mod blobs;
pub mod checkpoint;
pub mod declined;
pub mod delivery;
pub mod disk_room;
pub(crate) mod small_blobs;
pub mod unlisted;
