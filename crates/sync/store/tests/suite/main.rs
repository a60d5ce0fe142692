//! The store from outside: real files, killed processes, full and torn disks.

#![allow(clippy::unwrap_used, reason = "tests")]
#![allow(clippy::disallowed_methods, reason = "tests delete their own files")]

mod aside;
mod backup;
mod blobs;
mod cache_table;
mod calls;
mod common;
mod db;
mod films;
#[cfg(target_os = "linux")] // It mounts small disks.
mod full;
mod home;
mod kill;
mod lent;
#[cfg(target_os = "linux")] // It mounts a file as a disk.
mod power_cut;
mod refused;
mod siblings;
#[path = "../../../../../scripts/lib/skip.rs"]
mod skip;
mod torn;
