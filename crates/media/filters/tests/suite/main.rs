//! The filters from outside: their golden hashes, their laws, and OpenCV beside them.

#![allow(clippy::unwrap_used, reason = "tests")]

mod adjustments;
mod background;
mod everyday;
mod golden;
mod laws;
mod opencv;
