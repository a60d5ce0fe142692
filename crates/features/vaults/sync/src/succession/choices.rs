//! Gives a successor the places and the trust that its archive's vaults had. That happens before the successor's vaults first
//! start, so a kill before it is stored only has it done again.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{AlbumId, UserId};
use engine::{Engine, Shelf};
use vault_format::continuing;

use crate::settings::Settings;
use crate::{Key, Shared, shared_vaults};
use remote::Place;

/// Where a vault goes on.
struct Continued {
    key: Key,
    place: Place,
    /// Whether a library gives the successor this vault anyway.
    is_by_library: bool,
}

impl Continued {
    fn of(old: &Album, (_, id): Key, settings: &Settings, new: AlbumId) -> Self {
        // The other members of a shared vault do not know its library.
        let is_private = !shared_vaults(old).contains_key(&id);

        match settings.library.as_ref().filter(|library| is_private && library.vault_of(old.id()) == id) {
            Some(library) => Continued {
                key: (new, library.vault_of(new)),
                place: library.place_of(new),
                is_by_library: true,
            },
            None => Continued {
                key: (new, continuing::id_in(new, old.id(), id)),
                place: super::continued_place(&settings.place, new),
                is_by_library: false,
            },
        }
    }
}

/// The vaults of all albums, archives and offered successors.
pub(crate) fn wanted_vaults(shared: &Shared, engine: &Engine, me: &UserId) -> BTreeMap<Key, Settings> {
    let followed: BTreeSet<AlbumId> = archives(engine).map(|(_, followed)| followed).collect();
    let mut wanted = BTreeMap::new();

    for album in engine.all_albums() {
        let shelf = engine.shelf(&album.id());
        let has_archives = followed.contains(&album.id());

        let mut vaults = Vec::new();
        if let Some(Shelf::Offered { from }) = shelf {
            // Members who meet only in a vault get the successor from where that goes on. The addresses that the successor
            // itself names are not asked before the user has followed it.
            if let Some(old) = engine.album(&from) {
                for (key, settings) in Settings::all(old, me, &shared.choices, &shared.libraries) {
                    let Continued { key, place, .. } = Continued::of(old, key, &settings, album.id());
                    vaults.push((key, Settings { place, is_trusted: false, link: None, ..settings }));
                }
            }

            let own = Settings::all(album, me, &shared.choices, &BTreeMap::new());
            vaults.extend(own.into_iter().filter(|(_, settings)| settings.place.is_chosen));
        } else {
            vaults = Settings::all(album, me, &shared.choices, &shared.libraries);
        }

        wanted.extend(
            vaults.into_iter().map(|(key, settings)| (key, Settings { shelf, has_archives, ..settings })),
        );
    }
    wanted
}

fn archives(engine: &Engine) -> impl Iterator<Item = (&Album, AlbumId)> {
    engine.shelves().filter_map(|(id, shelf)| match shelf {
        Shelf::Archive { followed } => Some((engine.album(&id)?, followed)),
        _ => None,
    })
}

/// Hands on each vault once, so that what the user changes afterwards stays. Returns the changed choices, in the order in which to
/// store them.
pub(crate) fn hand_on(shared: &mut Shared, engine: &Engine, me: &UserId) -> Vec<Key> {
    let mut changed = Vec::new();

    for (old, followed) in archives(engine) {
        for (key, settings) in Settings::all(old, me, &shared.choices, &shared.libraries) {
            if shared.choices.get(&key).is_some_and(|chosen| chosen.has_gone_on) {
                continue;
            }
            let former = shared.choices.entry(key).or_default();
            former.has_gone_on = true;
            let former = former.clone();

            let continued = Continued::of(old, key, &settings, followed);
            let chosen = shared.choices.entry(continued.key).or_default();
            chosen.has_gone_on = false;
            chosen.used = chosen.used.max(former.used);
            chosen.is_distrusted |= former.is_distrusted;

            // An address that only a curator has named goes on only if the successor names it too.
            if chosen.place.is_none() && continued.place.is_chosen && !continued.is_by_library {
                chosen.place = Some(continued.place.clone());
                chosen.name = settings.name;
                chosen.previews_only = settings.previews_only;
            }

            if former.is_distrusted {
                chosen.trusted = None;
            } else if former.trusted == Some(settings.place.address) && !chosen.is_distrusted {
                chosen.trusted.get_or_insert(continued.place.address);
            }
            changed.extend([continued.key, key]);
        }

        changed.extend(hand_on_removals(shared, old, followed));
    }
    changed
}

/// A vault that the user has removed on this computer must not come back by a library or by the successor's facts.
fn hand_on_removals(shared: &mut Shared, old: &Album, new: AlbumId) -> Vec<Key> {
    let of_libraries =
        shared.libraries.values().map(|library| (library.vault_of(old.id()), library.vault_of(new)));
    let of_facts = shared_vaults(old).into_keys().map(|id| (id, continuing::id_in(new, old.id(), id)));

    let mut pairs: Vec<(Key, Key)> =
        of_libraries.chain(of_facts).map(|(from, to)| ((old.id(), from), (new, to))).collect();
    pairs.retain(|(from, _)| {
        shared.choices.get(from).is_some_and(|chosen| chosen.is_off && !chosen.has_gone_on)
    });

    for (from, to) in &pairs {
        shared.choices.entry(*from).or_default().has_gone_on = true;

        // One that is in use may have the only copy of a photo.
        let chosen = shared.choices.entry(*to).or_default();
        chosen.is_off |= chosen.read.is_none();
    }
    pairs.into_iter().flat_map(|(from, to)| [to, from]).collect()
}
