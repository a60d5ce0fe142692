//! The built-in table of towns, and the town at a position. crates/features/search/find/places/README.md has its origin and licence.
//!
//! The file is deflated. It begins with numbers in LEB128: how many towns there are, then four columns with a number for each.
//!
//! | column | what |
//! |---|---|
//! | key | its *band* of latitude × 360,000 + its steps east of the date line, as the difference to the key before |
//! | north | its steps north of the band's edge |
//! | size | the square root of its population |
//! | country | the number of its country |
//!
//! A *step* is 0.001°. Lines of text follow, one for each town and then for each country: the name and other names, between tabs.

use std::cmp::Reverse;
use std::io::Read as _;

use super::position::{Area, KM_PER_DEGREE, Position};
use crate::words::fold;

const TABLE: &[u8] = include_bytes!("../../places/towns.deflate");
pub(super) const STEPS_PER_DEGREE: f64 = 1000.0;
const STEPS_AROUND: u32 = 360_000;
const BAND_STEPS: u32 = 250;

/// A town *reaches* as many km as the square root of its population, divided by this: Rome 10 km, a town of 20,000 people 1 km.
const SIZE_PER_KM: f64 = 150.0;
/// No town reaches farther.
const REACH_KM_MAX: f64 = 34.0;
/// A position that no town reaches belongs to the nearest one within this distance.
const NEAREST_KM_MAX: f64 = 25.0;
/// Few towns reach farther than this; they are called *cities*. Only they are looked at from farther away.
const NEAR_KM: f64 = 3.0;

/// All towns of 1,000 people or more. They take 6 MB.
pub struct Towns {
    /// By their keys.
    rows: Vec<Row>,
    /// Each with its band, sorted.
    cities: Vec<(u32, TownId)>,
    text: String,
    /// Where each line of the text starts, and where the last one ends.
    line_starts: Vec<u32>,
}

struct Row {
    key: u32,
    size: u16,
    north: u8,
    country: u8,
}

impl Row {
    fn reach_km(&self) -> f64 {
        f64::from(self.size) / SIZE_PER_KM
    }

    fn position(&self) -> Position {
        let north = self.key / STEPS_AROUND * BAND_STEPS + u32::from(self.north);
        let degrees =
            |steps: u32, origin: f64| (f64::from(steps) - origin * STEPS_PER_DEGREE) / STEPS_PER_DEGREE;
        Position { latitude: degrees(north, 90.0), longitude: degrees(self.key % STEPS_AROUND, 180.0) }
    }
}

/// Stands for a town of the table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TownId(u32);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct CountryId(pub(super) u8);

/// The towns by which people know a position. Often they are the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Whereabouts {
    /// The most populous one that reaches the position: Rome, for the Colosseum.
    pub town: TownId,
    /// The nearest one, which may be a quarter of the other: Celio.
    pub nearest: TownId,
}

/// What the table says of a town.
#[derive(Debug, Clone, Copy)]
pub struct Town<'a> {
    /// What it is called.
    pub names: Names<'a>,
    /// What its country is called.
    pub country: Names<'a>,
    /// Its middle.
    pub position: Position,
}

/// The names of a town, a region or a country.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Names<'a>(pub(super) &'a str);

impl<'a> Names<'a> {
    /// The one that is shown, which is the English one if there is any.
    pub fn shown(self) -> &'a str {
        self.all().next().unwrap_or_default()
    }

    /// That one, and then those in other languages.
    pub fn all(self) -> impl Iterator<Item = &'a str> {
        self.0.split('\t')
    }

    /// For each name with which a folded text begins, the words after it.
    pub fn rests(self, folded: &str) -> impl Iterator<Item = &str> {
        let rests = self.all().filter_map(move |name| folded.strip_prefix(&fold(name)));
        rests.filter(move |rest| rest.len() < folded.len() && (rest.is_empty() || rest.starts_with(' ')))
    }
}

impl Towns {
    /// Unpacks the table, which takes some tens of milliseconds.
    pub fn load() -> Self {
        Self::read().expect("the built-in table is well formed")
    }

    fn read() -> Option<Self> {
        let bytes = inflate(TABLE)?;
        let mut rest = bytes.iter();
        let mut numbers = std::iter::from_fn(|| read_leb128(&mut rest));
        let count = numbers.next()? as usize;
        let mut column = || numbers.by_ref().take(count).collect::<Vec<u32>>();
        let (key_steps, norths, sizes, countries) = (column(), column(), column(), column());
        let mut key = 0;
        let row = |at: usize| {
            key += key_steps[at];
            Row { key, north: norths[at] as u8, size: sizes[at] as u16, country: countries[at] as u8 }
        };
        let rows: Vec<Row> = (0..count).map(row).collect();
        let cities = rows.iter().zip(0..).filter(|(row, _)| row.reach_km() > NEAR_KM);
        let cities = cities.map(|(row, number)| (row.key / STEPS_AROUND, TownId(number))).collect();
        let text = str::from_utf8(rest.as_slice()).ok()?.to_owned();
        let line_ends = text.bytes().zip(1..).filter_map(|(byte, end)| (byte == b'\n').then_some(end));
        let line_starts = std::iter::once(0).chain(line_ends).collect();
        Some(Self { rows, cities, text, line_starts })
    }

    /// What the table says of a town.
    pub fn get(&self, town: TownId) -> Town<'_> {
        let row = self.row(town);
        Town {
            names: self.line(town.0 as usize),
            country: self.country(CountryId(row.country)),
            position: row.position(),
        }
    }

    pub(super) fn country_of(&self, town: TownId) -> CountryId {
        CountryId(self.row(town).country)
    }

    pub(super) fn country(&self, country: CountryId) -> Names<'_> {
        self.line(self.rows.len() + usize::from(country.0))
    }

    /// Each town with the square root of its population.
    pub(super) fn sizes(&self) -> impl Iterator<Item = (TownId, u16)> {
        (0..).map(TownId).zip(self.rows.iter().map(|row| row.size))
    }

    /// The towns of a position, among those that are possible; `None` far from any.
    pub(super) fn at_among(
        &self,
        position: Position,
        is_possible: impl Fn(TownId) -> bool,
    ) -> Option<Whereabouts> {
        // Over these distances the Earth is flat enough.
        let km_per_degree_east = KM_PER_DEGREE * position.latitude.to_radians().cos();
        let distance_squared = |town: TownId| {
            let other = self.row(town).position();
            let east = (other.longitude - position.longitude).abs();
            (east.min(360.0 - east) * km_per_degree_east).powi(2)
                + ((other.latitude - position.latitude) * KM_PER_DEGREE).powi(2)
        };
        let around = |km: f64| {
            let (height, width) = (km / KM_PER_DEGREE, (km / km_per_degree_east).min(90.0));
            let wrapped = |longitude: f64| (longitude + 180.0).rem_euclid(360.0) - 180.0;
            Area {
                south: position.latitude - height,
                west: wrapped(position.longitude - width),
                north: position.latitude + height,
                east: wrapped(position.longitude + width),
            }
        };
        let nearest_within = |km: f64| {
            let towns = self.in_bands_of(around(km)).map(|town| (distance_squared(town), town));
            let towns = towns.filter(|(distance, town)| *distance <= km * km && is_possible(*town));
            towns.min_by(|(one, _), (other, _)| one.total_cmp(other)).map(|(_, town)| town)
        };
        let nearest = nearest_within(NEAR_KM).or_else(|| nearest_within(NEAREST_KM_MAX));
        let candidates =
            self.in_bands_of(around(NEAR_KM)).chain(self.cities_in_bands_of(around(REACH_KM_MAX)));
        let reaching = candidates.filter(|town| {
            distance_squared(*town) <= self.row(*town).reach_km().powi(2) && is_possible(*town)
        });
        // A city does not reach across a border: Kehl is not in France.
        let has_same_country =
            |town: &TownId| nearest.is_none_or(|near| self.row(near).country == self.row(*town).country);
        let town = reaching.filter(has_same_country).max_by_key(|town| self.row(*town).size).or(nearest)?;
        Some(Whereabouts { town, nearest: nearest.unwrap_or(town) })
    }

    /// The most populous towns in an area, the largest first.
    pub fn largest_in(&self, area: Area, limit: usize) -> Vec<Town<'_>> {
        let inside = self.in_bands_of(area).filter(|town| area.contains(self.row(*town).position()));
        let mut by_size: Vec<_> = inside.map(|town| (Reverse(self.row(town).size), town)).collect();
        if limit < by_size.len() {
            by_size.select_nth_unstable(limit);
            by_size.truncate(limit);
        }
        by_size.sort_unstable();
        by_size.into_iter().map(|(_, town)| self.get(town)).collect()
    }

    /// Whether any town or country is called so. It reads all names.
    pub fn has_name(&self, typed: &str) -> bool {
        let typed = fold(typed);
        self.text.split(['\t', '\n']).any(|name| !name.is_empty() && fold(name) == typed)
    }

    /// The towns in an area, and some that are a little north or south of it.
    fn in_bands_of(&self, area: Area) -> impl Iterator<Item = TownId> {
        let steps =
            |longitude: f64| (((longitude + 180.0) * STEPS_PER_DEGREE).round() as u32).min(STEPS_AROUND - 1);
        let (west, after_east) = (steps(area.west), steps(area.east) + 1);
        let stretches = match area.west > area.east {
            true => [(west, STEPS_AROUND), (0, after_east.min(west))],
            false => [(west, after_east), (0, 0)],
        };
        let first_from = |key: u32| self.rows.partition_point(|row| row.key < key) as u32;
        let band_keys = (band_of(area.south)..=band_of(area.north)).map(|band| band * STEPS_AROUND);
        let keys = band_keys.flat_map(move |key| stretches.map(|(start, end)| key + start..key + end));
        let keys = keys.filter(|keys| !keys.is_empty());
        keys.flat_map(move |keys| first_from(keys.start)..first_from(keys.end)).map(TownId)
    }

    /// The cities at the latitudes of an area, all around the Earth.
    fn cities_in_bands_of(&self, area: Area) -> impl Iterator<Item = TownId> {
        let (first, last) = (band_of(area.south), band_of(area.north));
        let cities = &self.cities[self.cities.partition_point(|(band, _)| *band < first)..];
        cities.iter().take_while(move |(band, _)| *band <= last).map(|(_, city)| *city)
    }

    fn row(&self, town: TownId) -> &Row {
        &self.rows[town.0 as usize]
    }

    fn line(&self, number: usize) -> Names<'_> {
        Names(&self.text[self.line_starts[number] as usize..self.line_starts[number + 1] as usize - 1])
    }
}

fn band_of(latitude: f64) -> u32 {
    ((latitude.min(90.0) + 90.0) * STEPS_PER_DEGREE).round() as u32 / BAND_STEPS
}

pub(super) fn inflate(table: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = Vec::with_capacity(2 * table.len());
    flate2::bufread::DeflateDecoder::new(table).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

pub(super) fn read_leb128(bytes: &mut std::slice::Iter<'_, u8>) -> Option<u32> {
    let (mut number, mut shift) = (0, 0);
    loop {
        let byte = bytes.next()?;
        number |= u32::from(byte & 0x7f).checked_shl(shift)?;
        if byte & 0x80 == 0 {
            return Some(number);
        }
        shift += 7;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(towns: &Towns, latitude: f64, longitude: f64) -> Option<String> {
        let town = towns.get(towns.at_among(Position::new(latitude, longitude)?, |_| true)?.town);
        Some(format!("{}, {}", town.names.shown(), town.country.shown()))
    }

    #[test]
    fn a_position_has_the_town_that_people_would_name() {
        let towns = Towns::load();
        for (latitude, longitude, expected) in [
            (41.8902, 12.4922, "Rome, Italy"),
            (41.9031, 12.4663, "Rome, Italy"),
            (48.8584, 2.2945, "Paris, France"),
            (51.5007, -0.1246, "London, United Kingdom"),
            (40.7580, -73.9855, "New York City, United States"),
            (-33.8568, 151.2153, "Sydney, Australia"),
            (-22.9519, -43.2105, "Rio de Janeiro, Brazil"),
            (35.6595, 139.7005, "Tokyo, Japan"),
            (46.0000, 7.7300, "Zermatt, Switzerland"),
            (48.5750, 7.8100, "Kehl, Germany"),
            (78.2300, 15.6000, "Longyearbyen, Svalbard and Jan Mayen"),
        ] {
            assert_eq!(place(&towns, latitude, longitude).as_deref(), Some(expected));
        }
        for (latitude, longitude) in [(30.0, -40.0), (90.0, 180.0), (-90.0, -180.0), (0.001, 0.001)] {
            assert_eq!(place(&towns, latitude, longitude), None);
        }
        let colosseum = towns.at_among(Position::new(41.8902, 12.4922).unwrap(), |_| true).unwrap();
        assert_eq!(towns.get(colosseum.nearest).names.shown(), "Celio");
    }

    #[test]
    fn the_search_by_bands_misses_no_town() {
        let towns = Towns::load();
        assert!(towns.rows.iter().all(|row| row.reach_km() <= REACH_KM_MAX));
        let earth = Area { south: -90.0, west: -180.0, north: 90.0, east: 180.0 };
        let pacific = Area { south: -25.0, west: 170.0, north: -10.0, east: -170.0 };
        for area in [earth, pacific, Area { south: 41.25, west: 12.0, north: 42.1, east: 12.511 }] {
            let inside = towns.rows.iter().filter(|row| area.contains(row.position())).count();
            assert!(inside > 10);
            assert_eq!(towns.largest_in(area, usize::MAX).len(), inside);
        }
    }

    #[test]
    fn the_largest_towns_of_an_area_come_first() {
        let towns = Towns::load();
        let names =
            |area| towns.largest_in(area, 3).iter().map(|town| town.names.shown()).collect::<Vec<_>>();
        assert_eq!(
            names(Area { south: 38.0, west: 8.0, north: 46.0, east: 16.0 }),
            ["Rome", "Milan", "Naples"]
        );
        assert!(names(Area { south: f64::NAN, west: f64::NAN, north: f64::INFINITY, east: 1e30 }).is_empty());
    }

    #[test]
    fn towns_and_countries_have_their_names_in_other_languages() {
        let towns = Towns::load();
        for name in ["roma", "MÜNCHEN", "Wien", "Venezia", "Москва", "東京", "Deutschland", "usa"] {
            assert!(towns.has_name(name), "{name}");
        }
        assert!(!towns.has_name("Xyzzyville") && !towns.has_name(""));
    }
}
