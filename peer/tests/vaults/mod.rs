//! Vaults on bad days. scripts/vault has the tests that need a server, a released program or a false clock.

mod addresses;
mod damage;
#[cfg(target_os = "linux")]
mod servers;
mod rehearsal;
