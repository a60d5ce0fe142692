//! The formats, and the rules in a simulated world.
#![allow(clippy::unwrap_used, reason = "tests")]

mod bad_days;
mod damage;
mod formats;
mod world;
