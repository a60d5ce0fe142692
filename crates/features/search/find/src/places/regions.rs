//! The built-in table of regions: states (California), groups of them (Scotland) and landscapes (Bali, the Alps).
//! crates/features/search/find/places/README.md has its origin and licence.
//!
//! The file is deflated. Numbers are in LEB128. A *path* is a count of points, and for each how many steps of 0.001° it is east and
//! north of the one before, in zigzag encoding.
//!
//! | part | what |
//! |---|---|
//! | regions | their count; for each its kind (0 for a state), its group's number plus one, and a path of one point inside it |
//! | outlines | their count; for each its region's number and a path. The smallest come first, so holes need not be stored |
//! | a line | the ISO codes of the countries, in the order of the table of towns, between tabs |
//! | a line for each region | its country's code, its own and its names, between tabs |

use std::collections::HashMap;

use super::outline::{Outline, Point};
use super::position::Position;
use super::table::{CountryId, Names, STEPS_PER_DEGREE, inflate, read_leb128};

const TABLE: &[u8] = include_bytes!("../../places/regions.deflate");
/// Outlines cut off capes, bridges, lakes and islets. These belong to the nearest state within this distance.
const NEAREST_KM_MAX: f64 = 40.0;
/// The side of a cell of the index, in degrees.
const CELL_DEGREES: i16 = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct RegionId(u32);

pub(super) struct Region {
    names: String,
    /// Of ISO 3166-2, as `US-TX`, or empty.
    pub(super) code: String,
    is_state: bool,
    pub(super) country: Option<CountryId>,
    pub(super) group: Option<RegionId>,
    pub(super) middle: Position,
}

impl Region {
    pub(super) fn names(&self) -> Names<'_> {
        Names(&self.names)
    }
}

pub(super) struct Regions {
    regions: Vec<Region>,
    /// Sorted.
    country_codes: Vec<String>,
    outlines: Vec<(RegionId, Outline)>,
    /// The numbers of the outlines in or near each cell.
    cells: HashMap<[i16; 2], Vec<u32>>,
}

impl Regions {
    pub(super) fn read() -> Option<Self> {
        let bytes = inflate(TABLE)?;
        let rest = &mut bytes.iter();
        let heads = (0..read_leb128(rest)?)
            .map(|_| Some((read_leb128(rest)?, read_leb128(rest)?, read_path(rest)?.pop()?)));
        let heads: Vec<_> = heads.collect::<Option<_>>()?;
        let outlines = (0..read_leb128(rest)?)
            .map(|_| Some((RegionId(read_leb128(rest)?), Outline::new(read_path(rest)?))));
        let outlines: Vec<_> = outlines.collect::<Option<_>>()?;
        let mut lines = str::from_utf8(rest.as_slice()).ok()?.lines();
        let country_codes = lines.next()?.split('\t').map(str::to_owned).collect();
        let mut table = Self { regions: Vec::new(), country_codes, cells: index(&outlines), outlines };
        for ((kind, group, [east, north]), line) in heads.into_iter().zip(lines) {
            let mut columns = line.splitn(3, '\t');
            table.regions.push(Region {
                country: table.country(columns.next()?),
                code: columns.next()?.to_owned(),
                names: columns.next()?.to_owned(),
                is_state: kind == 0,
                group: group.checked_sub(1).map(RegionId),
                middle: Position { latitude: in_whole_steps(north), longitude: in_whole_steps(east) },
            });
        }
        Some(table)
    }

    pub(super) fn get(&self, region: RegionId) -> &Region {
        &self.regions[region.0 as usize]
    }

    pub(super) fn all(&self) -> impl Iterator<Item = (RegionId, &Region)> {
        (0..).map(RegionId).zip(&self.regions)
    }

    pub(super) fn country(&self, code: &str) -> Option<CountryId> {
        self.country_codes
            .binary_search_by(|other| other.as_str().cmp(code))
            .ok()
            .map(|number| CountryId(number as u8))
    }

    pub(super) fn code_of(&self, country: CountryId) -> &str {
        &self.country_codes[usize::from(country.0)]
    }

    /// Of the states that `is_possible` allows, the one that a position is in or nearest to.
    pub(super) fn state_at(
        &self,
        position: Position,
        is_possible: impl Fn(&Region) -> bool,
    ) -> Option<RegionId> {
        let states =
            || self.near(position).filter(|(id, _)| self.get(*id).is_state && is_possible(self.get(*id)));
        states().find(|(_, outline)| outline.contains(position)).map(|(id, _)| *id).or_else(|| {
            let distances = states().map(|(id, outline)| (outline.distance_km(position), *id));
            let (km, nearest) = distances.min_by(|(one, _), (other, _)| one.total_cmp(other))?;
            (km <= NEAREST_KM_MAX).then_some(nearest)
        })
    }

    /// The smallest first.
    pub(super) fn landscapes_at(&self, position: Position) -> impl Iterator<Item = RegionId> {
        let around = self
            .near(position)
            .filter(move |(id, outline)| !self.get(*id).is_state && outline.contains(position));
        around.map(|(id, _)| *id)
    }

    fn near(&self, position: Position) -> impl Iterator<Item = &(RegionId, Outline)> {
        let cell = [position.longitude, position.latitude].map(|degrees| cell_of(degrees.floor() as i16));
        self.cells.get(&cell).into_iter().flatten().map(|number| &self.outlines[*number as usize])
    }
}

fn cell_of(degrees: i16) -> i16 {
    degrees.div_euclid(CELL_DEGREES)
}

fn index(outlines: &[(RegionId, Outline)]) -> HashMap<[i16; 2], Vec<u32>> {
    let mut cells = HashMap::<_, Vec<_>>::new();
    for ((_, outline), number) in outlines.iter().zip(0..) {
        let [columns, rows] =
            outline.degrees_around().map(|degrees| cell_of(*degrees.start())..=cell_of(*degrees.end()));
        for column in columns {
            rows.clone().for_each(|row| cells.entry([column, row]).or_default().push(number));
        }
    }
    cells
}

fn in_whole_steps(degrees: f32) -> f64 {
    (f64::from(degrees) * STEPS_PER_DEGREE).round() / STEPS_PER_DEGREE
}

fn read_path(bytes: &mut std::slice::Iter<'_, u8>) -> Option<Vec<Point>> {
    let count = read_leb128(bytes)? as usize;
    let (mut points, mut at) = (Vec::with_capacity(count), [0; 2]);
    for _ in 0..count {
        for steps in &mut at {
            let zigzag = read_leb128(bytes)? as i32;
            *steps += (zigzag >> 1) ^ -(zigzag & 1);
        }
        points.push(at.map(|steps| steps as f32 / STEPS_PER_DEGREE as f32));
    }
    Some(points)
}
