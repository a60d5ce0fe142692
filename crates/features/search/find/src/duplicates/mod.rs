//! Finds the copies of a photo that were shrunk, encoded again, turned or mirrored. `fingerprint` sums a picture up in 256 bits,
//! and `groups` finds those whose bits are nearly the same. So are those of two tickets, which `look` tells apart by their pixels.

mod fingerprint;
mod gamut;
mod groups;
mod look;
mod plane;
mod spectrum;

pub use fingerprint::{DISTANCE_MAX, Fingerprint};
pub use groups::groups;
pub use look::{Likeness, Look, Sketch};
pub use plane::Turn;

#[cfg(test)]
mod tests;
