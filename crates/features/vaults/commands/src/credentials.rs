//! Who gets the credentials of a vault. They enter an album only by `add-vault --share`. From then on they are in its signed
//! history, which every member gets in any role, also after the vault was removed. So letting somebody in asks first.

use remote::Place;
use vault_sync::HasVaults as _;

use commands_core::common::named::find_member;
use commands_core::prelude::*;

/// What the members are told of a vault's place, in the words of its fact. `None` leaves them with what they have `known`.
pub(super) fn place_for_members(
    place: &Place,
    known: Option<&crdt::vault::Vault>,
    share: bool,
) -> Option<(String, Vec<String>)> {
    let (address, credentials) = place.to_state();

    // A copy on a stick, or this computer's own way to the storage, is of no use to the others.
    if known.is_some_and(|known| known.address != address) && !place.address.is_public() {
        return None;
    }

    // Of a folder they learn neither the path nor a secret.
    let tells_nothing_new = place.is_folder() || known.is_some_and(|known| has_login_of(known, place));
    (share || tells_nothing_new).then_some((address, credentials))
}

/// Whether a fact states this address with this login.
pub(super) fn has_login_of(fact: &crdt::vault::Vault, place: &Place) -> bool {
    let stated = Place::stated(&fact.address, &fact.credentials);
    stated.is_some_and(|it| it.address == place.address && it.credentials.is_same_login(&place.credentials))
}

/// A vault whose credentials every member of an album has.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SharedCredentials {
    pub album: String,
    pub vault: String,
    /// Whether they are only in the album's history.
    pub removed: bool,
}

impl SharedCredentials {
    pub(super) fn in_album(node: &Snapshot, album: &Album) -> Vec<Self> {
        let own_places: Vec<Place> = node.handle.vaults().all().iter().map(|vault| vault.place()).collect();

        // Of the facts about one vault, the last live one counts, or else the last of all.
        let mut facts = album.vaults();
        facts.sort_by_key(|stated| stated.is_live);
        let last_facts: BTreeMap<_, _> = facts.into_iter().map(|stated| (stated.fact.id, stated)).collect();

        let mut found = Vec::new();
        for stated in last_facts.into_values() {
            let Some(place) = Place::stated(&stated.fact.address, &stated.fact.credentials) else { continue };

            // Only the provider knows whether a removed login still works. That the user has replaced it here is the best sign.
            let replaces_it = |own: &Place| own.address == place.address && !has_login_of(&stated.fact, own);
            let is_outdated = !stated.is_live && own_places.iter().any(replaces_it);

            if place.credentials.has_login() && !is_outdated {
                let vault = crdt::name::clean_for_display(&stated.fact.name);
                found.push(SharedCredentials {
                    album: album.name().to_owned(),
                    vault,
                    removed: !stated.is_live,
                });
            }
        }
        found.sort();
        found
    }

    pub(super) fn line(&self) -> String {
        let (album, vault) =
            (shorten(&self.album, IMAGE_NAME_COLUMNS), shorten(&self.vault, CHOSEN_NAME_COLUMNS));
        let which = if self.removed { "the removed vault" } else { "the vault" };
        format!("every member of {album} gets the credentials of {which} {vault}\n")
    }
}

/// The credentials that a new member of an album would get.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CredentialList {
    pub shared: Vec<SharedCredentials>,
}

impl CredentialList {
    /// `None` if there are none, and where the command refuses by itself: for a wrong album, or a role that is too low.
    pub fn for_newcomer(node: &Snapshot, album_label: Option<&str>, name: Option<&str>) -> Option<Self> {
        let album = node.album(album_label).ok()?;
        rights::require_role(node, album, Role::Curator).ok()?;

        let member = name.and_then(|name| find_member(node, album, name).ok());
        let is_newcomer = member.is_none_or(|member| node.is_paused(album.id(), member.user));
        let shared = SharedCredentials::in_album(node, album);
        (is_newcomer && !shared.is_empty()).then_some(CredentialList { shared })
    }
}

impl Show for CredentialList {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let lines: String = self.shared.iter().map(SharedCredentials::line).collect();
        let danger =
            "until you change them at the provider, they open all that this login opens, and can delete it\n";
        (lines + danger).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLOUD: &str = "https://cloud.example.org/dav/trip";

    fn place(address: &str, secret: &str) -> Place {
        Place::stated(address, &["ann".to_owned(), secret.to_owned()]).unwrap()
    }

    fn fact_of(place: &Place) -> crdt::vault::Vault {
        let (address, credentials) = place.to_state();
        let id = crdt::id::VaultId([0; 16]);
        crdt::vault::Vault { id, name: String::new(), address, credentials, previews_only: false, at: 0 }
    }

    #[test]
    fn without_share_the_members_learn_no_address_and_no_login() {
        let addresses = [CLOUD, "https://other.example.org/dav", "http://192.168.1.2/dav"];
        let places = Vec::from_iter(addresses.iter().flat_map(|it| [place(it, "one"), place(it, "two")]));

        for typed in &places {
            assert_eq!(place_for_members(typed, None, false), None);
            assert_eq!(place_for_members(typed, None, true), Some(typed.to_state()));

            for known in &places {
                let told = place_for_members(typed, Some(&fact_of(known)), false);
                assert_eq!(told, (known == typed).then(|| known.to_state()));
            }
        }
    }
}
