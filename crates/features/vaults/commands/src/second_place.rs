//! Decides what it means when a vault that is in use turns up at a second place.

use remote::Address;
use remote::Place;
use vault_sync::HasVaults as _;
use vault_sync::Site;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum SecondPlace {
    /// Somebody has copied the vault. Both places are kept up to date.
    Copy,
    /// The new place stands for the old one: a stick has another path, or a server another address.
    Moved,
}

impl SecondPlace {
    /// `is_old_there` says whether the old place still has the vault.
    pub(crate) fn of(old: &Place, is_old_there: bool, new: &Place) -> SecondPlace {
        match (&old.address, &new.address) {
            (Address::Folder(old), Address::Folder(new)) if is_same_folder(old, new) => SecondPlace::Moved,
            (Address::Folder(_), _) if is_old_there => SecondPlace::Copy,
            (Address::Folder(_), Address::Folder(_)) => SecondPlace::Moved,
            // A folder never stands for a server, nor a server for a stick that may only be in a drawer.
            (Address::Folder(_), _) | (_, Address::Folder(_)) => SecondPlace::Copy,
            // This is how a curator takes all members to another provider.
            _ => SecondPlace::Moved,
        }
    }
}

fn is_same_folder(one: &std::path::Path, other: &std::path::Path) -> bool {
    let real_path = |path| platform::dirs::canonical(path).ok();
    real_path(one).is_some_and(|one| Some(one) == real_path(other))
}

/// Gives a site an id of its own if it is a copy of a vault in use. If it replaces that vault instead, returns the old address.
pub async fn keep_both_if_copy(node: &node::run::Handle, site: &mut Site) -> Option<String> {
    let in_use = node.vaults().of(site.album).into_iter().find(|vault| vault.id == site.id)?;
    let old = in_use.place();
    if old.address == site.place().address {
        return None;
    }

    let is_old_there = old.is_folder() && Site::is_at(&old, site.album).await;
    match SecondPlace::of(&old, is_old_there, site.place()) {
        SecondPlace::Copy => {
            site.make_separate();
            None
        }
        SecondPlace::Moved => Some(old.address.to_string()),
    }
}
