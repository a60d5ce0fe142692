//! Runs small simulated worlds and the scenarios kept as files. Also tests the tools for them. `../slow` has the large worlds.

#![allow(clippy::disallowed_methods, reason = "the checks compare copies, and so ask them for roles")]
#![allow(clippy::unwrap_used)]

mod custody;
mod keep;
mod members;
mod scenarios;
mod tools;
