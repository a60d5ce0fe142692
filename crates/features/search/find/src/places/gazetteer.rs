//! The address of a position. Borders decide its country; its state and its town are then looked for in that country alone.

use country_boundaries::{BOUNDARIES_ODBL_180X90, CountryBoundaries, LatLon};

use super::position::Position;
use super::regions::{Region, RegionId, Regions};
use super::table::{CountryId, Names, Towns, Whereabouts};
use crate::words::fold;

/// The borders leave out Antarctica, which by its treaty is all that lies south of this latitude.
const ANTARCTIC_LATITUDE: f64 = -60.0;

/// All built-in tables of places.
pub struct Gazetteer {
    pub(super) towns: Towns,
    pub(super) regions: Regions,
    /// Those of the regions are off by a kilometre or more, which is too much for a town on a border.
    borders: CountryBoundaries,
}

/// All that a position lies in. The [`Gazetteer`] has the names.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address {
    towns: Option<Whereabouts>,
    /// The state, its group, and then landscapes.
    pub(super) regions: Vec<RegionId>,
    pub(super) country: CountryId,
}

/// A kind of part of an address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Level {
    /// A town, or a quarter of one.
    Town,
    /// A state, an island or another landscape.
    Region,
    /// A country, or a territory with a code of its own.
    Country,
}

impl Gazetteer {
    /// Unpacks the tables, which takes about a tenth of a second.
    pub fn load() -> Self {
        Self {
            towns: Towns::load(),
            regions: Regions::read().expect("the built-in table is well formed"),
            borders: CountryBoundaries::from_reader(BOUNDARIES_ODBL_180X90)
                .expect("the built-in borders are well formed"),
        }
    }

    /// Its table of towns.
    pub fn towns(&self) -> &Towns {
        &self.towns
    }

    /// `None` on the open sea.
    pub fn at(&self, position: Position) -> Option<Address> {
        let codes = self.codes_at(position);
        let by_borders = self.country_among(&codes);
        // In disputed land the table of towns may name another country than the borders. Such a town keeps its own.
        let towns = self.towns.at_among(position, |town| {
            by_borders.is_none_or(|country| country == self.towns.country_of(town))
                || self.country_among(&self.codes_at(self.towns.get(town).position)) == by_borders
        });
        let country = towns.map(|it| self.towns.country_of(it.town)).or(by_borders);
        let is_in_country = |state: &Region| country.is_none() || state.country == country;
        // The borders know the states of some countries, and then better.
        let state = self.regions.state_at(position, |state| codes.contains(&state.code.as_str()));
        let state = state.or_else(|| self.regions.state_at(position, is_in_country));
        let country = country.or_else(|| self.regions.get(state?).country)?;
        let group = state.and_then(|state| self.regions.get(state).group);
        let regions = state.into_iter().chain(group).chain(self.regions.landscapes_at(position)).collect();
        Some(Address { towns, regions, country })
    }

    /// The names of each part of an address: first its town, if it has one, and last its country.
    pub fn parts(&self, address: &Address) -> Vec<(Level, Names<'_>)> {
        let towns = address.towns.iter().flat_map(|it| [it.town, it.nearest]);
        let mut parts: Vec<_> = towns.map(|town| (Level::Town, self.towns.get(town).names)).collect();
        parts.extend(address.regions.iter().map(|region| (Level::Region, self.regions.get(*region).names())));
        parts.push((Level::Country, self.towns.country(address.country)));
        parts.dedup();
        parts
    }

    /// The names of the first part of an address and of its country.
    pub fn shown(&self, address: &Address) -> (&str, &str) {
        let country = self.towns.country(address.country);
        let town = address.towns.map(|it| self.towns.get(it.town).names);
        let region = address.regions.first().map(|region| self.regions.get(*region).names());
        (town.or(region).unwrap_or(country).shown(), country.shown())
    }

    /// The middle of an address's town.
    pub fn town_position(&self, address: &Address) -> Option<Position> {
        address.towns.map(|it| self.towns.get(it.town).position)
    }

    /// Whether any town, region or country is called so. It reads all names.
    pub fn has_name(&self, typed: &str) -> bool {
        let folded = fold(typed);
        self.towns.has_name(typed)
            || self.regions.all().any(|(_, region)| region.names().rests(&folded).any(str::is_empty))
    }

    /// Whether a folded text has only names and codes of an address's regions and country: `Texas, USA`, `TX`, or nothing.
    pub fn lies_in(&self, address: &Address, folded: &str) -> bool {
        if folded.is_empty() {
            return true;
        }
        let regions = address.regions.iter().map(|region| self.regions.get(*region));
        let regions =
            regions.map(|region| (region.names(), region.code.get("US-".len()..).unwrap_or_default()));
        let country = (self.towns.country(address.country), self.regions.code_of(address.country));
        let mut rests = vec![folded];
        for (names, code) in regions.chain([country]) {
            let shorter: Vec<_> =
                rests.iter().flat_map(|rest| names.rests(rest).chain(Names(code).rests(rest))).collect();
            rests.extend(shorter);
            rests.sort_unstable();
            rests.dedup();
        }
        rests.contains(&"")
    }

    /// Codes of ISO 3166, of the smallest area first: `US-TX`, `US`.
    fn codes_at(&self, position: Position) -> Vec<&str> {
        if position.latitude < ANTARCTIC_LATITUDE {
            return vec!["AQ"];
        }
        LatLon::new(position.latitude, position.longitude).map(|at| self.borders.ids(at)).unwrap_or_default()
    }

    /// ISO 3166 decides where a state's code is not of the country around it: Crimea is `UA-43`.
    fn country_among(&self, codes: &[&str]) -> Option<CountryId> {
        let of_states = codes.iter().filter_map(|code| Some(code.split_once('-')?.0));
        let mut countries = of_states.filter(|country| !codes.contains(country)).chain(codes.iter().copied());
        countries.find_map(|code| self.regions.country(code))
    }
}
