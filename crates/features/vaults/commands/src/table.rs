//! All that this crate adds to the program.

use std::sync::Arc;

use commands_core::command::{Entry, FeatureEntry, Group};
use commands_core::prelude::*;
use node::feature::{BoxFuture, Feature, Task};
use node::space::AnySpace;

use crate::{add_library, add_vault, for_household, list_vaults, rehearse, remove_vault, trust_vault};

pub static FEATURE: FeatureEntry = FeatureEntry {
    in_node: &[|_, db| Arc::new(vault_sync::Vaults::load(db)), |_, _| Arc::new(VaultUpkeep)],
    commands: &[
        Entry::typed::<add_vault::Arguments>("add-vault", Group::Disk),
        Entry::request::<add_vault::AddVault>(),
        Entry::request::<add_library::AddLibrary>(),
        Entry::request::<for_household::PassOnVaults>(),
        Entry::command::<list_vaults::Vaults>(Group::Disk),
        Entry::typed::<rehearse::Arguments>("rehearse", Group::Disk),
        Entry::request::<rehearse::Rehearse>(),
        Entry::command::<remove_vault::RemoveVault>(Group::Disk),
        Entry::request::<trust_vault::TrustVault>(),
    ],
};

/// What needs the settings or the words of commands, and so is not in `vault-sync`.
struct VaultUpkeep;

impl Feature for VaultUpkeep {
    fn name(&self) -> &'static str {
        "vault upkeep"
    }

    fn spaces(&self) -> &'static [&'static dyn AnySpace] {
        &[&crate::continued::TOLD]
    }

    fn tasks(&self) -> Vec<Task> {
        vec![Task::Chore(|node| Box::pin(crate::account_files::keep_updating(node)))]
    }

    fn report_health<'a>(&'a self, node: &'a Handle) -> BoxFuture<'a, Result<()>> {
        Box::pin(crate::health::report_all(node))
    }
}
