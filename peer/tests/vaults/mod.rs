//! Vaults on bad days. scripts/vault has the tests that need a server, a released program or a false clock.

mod account;
mod addresses;
mod damage;
mod rehearsal;
#[cfg(target_os = "linux")]
mod servers;
