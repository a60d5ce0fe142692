//! Vaults on bad days. scripts/vault has the tests that need a server, a released program or a false clock.

mod damage;
