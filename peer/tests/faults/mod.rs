//! The program under faults: real processes that are killed, stopped, moved, copied, flooded, lied to and left alone. The
//! long forms are the same tests with the numbers of their environment variables (docs/internals/reliability.md).

mod backup;
mod central;
mod children;
mod floods;
mod full_disk;
pub(crate) mod helpers;
mod homes;
mod kills;
mod rescue;
#[cfg(target_os = "linux")]
mod rest;
mod shared_disk;
mod stage;
mod together;
mod too_old;
mod watchdog;
