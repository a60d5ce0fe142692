//! Tests the program as people use it: each test has a [`World`] with homes, a central and files, and types commands there.
//!
//! ```no_run
//! let world = testkit::World::new();
//! let _peers = world.trip(&["alice", "bob"]);
//! world.image("lake.bmp", 1);
//! world.home("alice").ok(&["add-image", "lake.bmp"]);
//! world.sync(&["alice", "bob"]);
//! assert_eq!(world.home("bob").names(), ["lake.bmp"]);
//! ```
//!
//! Each command and each peer is a whole node in the test's process. They talk over loopback, and store on the disk. A test that kills
//! or measures a peer begins with [`World::with_processes`]. [`Home::with_periods`] and [`Home::later`] save it the waiting.

#![cfg(unix)]
#![allow(missing_docs, reason = "only our tests use it; a clear name needs no comment")]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

// Runs the program.
pub mod central;
mod control;
mod home;
mod in_process;
pub mod namespace;
pub mod offers;
pub mod output;
pub mod periods;
mod program;
mod pty;
pub mod socket;
mod system;
pub mod terminal;
mod up;
mod waiting;
mod world;

// Files to add.
pub mod clips;
pub mod coloured_photos;
pub mod films;
pub mod formats;
mod pictures;
pub mod places;

// What the stories of several features have in common.
pub mod accounts;
pub mod heirs;
pub mod liar;
pub mod members;
pub mod set_ups;
pub mod share;
pub mod stacks;
pub mod vaults;
pub mod viewer;

#[path = "../../../../proptests/readers/mod.rs"]
mod readers;
#[path = "../../../../scripts/lib/skip.rs"]
mod skip;

pub use control::{Control, one_digest};
pub use home::{Home, Run};
pub use pictures::{bitmap, bmp};
pub use program::{program, test_processes_of};
pub use system::lan_address;
pub use up::Up;
pub use waiting::{PATIENCE, wait_eagerly, wait_for};
pub use world::{World, copy, number};
