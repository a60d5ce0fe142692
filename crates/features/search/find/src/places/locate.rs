//! The position of a place that somebody names: `Rome`, `Paris, Texas`, `Bali`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::{Address, Gazetteer, Names, Position};
use crate::words::fold;

/// Of namesakes the heaviest comes first. A town weighs the square root of its population, so a region is like 500,000 people.
const REGION_WEIGHT: u16 = 700;
/// A town of this weight stands for the region of the same name around it: Salzburg.
const SEAT_WEIGHT_MIN: u16 = 140;

/// A place that a name may mean.
#[derive(Debug, Clone, PartialEq)]
pub struct Located {
    /// The middle of a town or a region; for a country, that of its largest town.
    pub position: Position,
    /// In full: `Paris, Texas, United States`.
    pub name: String,
}

impl Gazetteer {
    /// The places with a name, the likeliest first. Regions and a country may follow the name. It reads all names.
    pub fn locate(&self, typed: &str) -> Vec<Located> {
        let folded = fold(typed);
        let (mut found, mut with_seat, mut largest_towns) = (Vec::new(), BTreeSet::new(), BTreeMap::new());
        // A name in another language counts half: Granada is a town before it is Grenada.
        let mut add = |names: Names<'_>, position, weight: u16, around: &[&str]| {
            let mut parts = [&[names.shown()], around].concat();
            parts.dedup();
            let weight = if folded.starts_with(&fold(names.shown())) { weight } else { weight / 2 };
            found.push((weight, Located { position, name: parts.join(", ") }));
        };
        for (id, size) in self.towns.sizes() {
            let town = self.towns.get(id);
            let largest = largest_towns.entry(self.towns.country_of(id)).or_insert((size, id));
            *largest = (size, id).max(*largest);
            let Some(address) = self.address_if_called(town.names, town.position, &folded) else { continue };
            let state =
                address.regions.first().map_or(town.country, |state| self.regions.get(*state).names());
            add(town.names, town.position, size, &[state.shown(), town.country.shown()]);
            if size >= SEAT_WEIGHT_MIN {
                with_seat.extend(address.regions);
            }
        }
        for (_, region) in self.regions.all().filter(|(id, _)| !with_seat.contains(id)) {
            if let Some(address) = self.address_if_called(region.names(), region.middle, &folded) {
                add(region.names(), region.middle, REGION_WEIGHT, &[self.shown(&address).1]);
            }
        }
        for town in largest_towns.into_values().map(|(_, town)| self.towns.get(town)) {
            if town.country.rests(&folded).any(str::is_empty) {
                let weight = if fold(town.country.shown()) == folded { u16::MAX } else { REGION_WEIGHT };
                add(town.country, town.position, weight, &[]);
            }
        }
        found.sort_by_key(|(weight, _)| Reverse(*weight));
        let mut names = BTreeSet::new();
        found.into_iter().map(|(_, place)| place).filter(|place| names.insert(place.name.clone())).collect()
    }

    fn address_if_called(&self, names: Names<'_>, position: Position, folded: &str) -> Option<Address> {
        names.rests(folded).find_map(|rest| self.at(position).filter(|address| self.lies_in(address, rest)))
    }
}
