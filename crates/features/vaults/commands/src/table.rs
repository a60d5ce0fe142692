//! The commands of this crate. Within a group, the help lists them in this order.

use commands_core::command::{Entry, Group};

use crate::{add_library, add_vault, for_household, list_vaults, rehearse, remove_vault, trust_vault};

pub static COMMANDS: &[Entry] = &[
    Entry::typed::<add_vault::Arguments>("add-vault", Group::Disk),
    Entry::request::<add_vault::AddVault>(),
    Entry::request::<add_library::AddLibrary>(),
    Entry::request::<for_household::PassOnVaults>(),
    Entry::command::<list_vaults::Vaults>(Group::Disk),
    Entry::typed::<rehearse::Arguments>("rehearse", Group::Disk),
    Entry::request::<rehearse::Rehearse>(),
    Entry::command::<remove_vault::RemoveVault>(Group::Disk),
    Entry::request::<trust_vault::TrustVault>(),
];
