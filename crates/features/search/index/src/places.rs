//! Where the photos of an album were taken. The index has the files' positions, and `find::places` the names. An [`Atlas`] joins the
//! two for one scope; it is made when it is asked for, and kept while it is used.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt;
use std::sync::{Arc, LazyLock};

use crate::Finding;
use crdt::Album;
use crdt::id::BlobHash;
use crdt::story::Undos;
use find::places::{Address, Gazetteer, Level, Names, Town};
pub use find::places::{Area, Position};
use find::words::fold;
use messages::{Code, Failure};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};

use node::common::blocking;
use node::photos::Kept;
use node::photos::photo::Photo;
use node::photos::scope::{Marks, Scope, marks, newest_first};
use node::run::{Handle, Snapshot};
use node::stacks;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    /// Far from any town it is the region, or else the country.
    pub town: String,
    pub country: String,
}

impl Place {
    fn of(gazetteer: &Gazetteer, address: &Address) -> Self {
        let (town, country) = gazetteer.shown(address);
        Self { town: town.to_owned(), country: country.to_owned() }
    }
}

/// As [`Atlas::files_at`] takes it.
impl fmt::Display for Place {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}, {}", self.town, self.country)
    }
}

/// A place with the photos that an album has of it.
#[derive(Debug, Clone, PartialEq)]
pub struct PlaceCount {
    pub place: Place,
    /// Of the town; without one, of the photo.
    pub position: Position,
    /// A stack counts once.
    pub images: usize,
    /// The newest.
    pub photo: BlobHash,
}

/// A town on a map.
#[derive(Debug, Clone, PartialEq)]
pub struct TownLabel {
    pub name: String,
    pub position: Position,
}

/// Gives the number that a file has in a search, unless the search does not look at it.
pub(super) type NumberOf<'a> = dyn Fn(&BlobHash) -> Option<u32> + 'a;

/// The tables are unpacked at their first use, so an album without positions never pays for them.
type LazyTowns = LazyLock<Gazetteer>;

#[derive(Default)]
pub(crate) struct KeptPlaces {
    towns: Kept<(), LazyTowns>,
    /// With the marks of the albums' entries and of the camera facts.
    atlas: Kept<(Marks, u64), Atlas>,
}

fn towns(handle: &Handle) -> Arc<LazyTowns> {
    handle.feature::<Finding>().caches.places.towns.get_or((), || LazyTowns::new(Gazetteer::load))
}

/// The place of each position; `None` on the open sea.
pub async fn places_at(handle: &Handle, positions: Vec<Option<Position>>) -> Vec<Option<Place>> {
    let towns = towns(handle);
    blocking(move || {
        let place = |position: Option<Position>| {
            let position = position?;
            Some(Place::of(&towns, &towns.at(position)?))
        };
        positions.into_iter().map(place).collect()
    })
    .await
}

/// The atlas of a scope, by the camera facts that the index has now.
pub async fn atlas(handle: &Handle, scope: impl Into<Scope>) -> Result<Arc<Atlas>, Failure> {
    scope.into().read(handle, current_atlas).await
}

/// This blocks.
pub(super) fn current_atlas(node: &Snapshot, albums: &[&Album]) -> Arc<Atlas> {
    let (finding, towns) = (&node.handle.feature::<Finding>(), towns(&node.handle));
    let cameras = &finding.index.cameras;
    finding.caches.places.atlas.get_or((marks(albums, Album::entries_mark), cameras.mark()), || {
        let (noted, mut in_files) = (NotedPlaces::of(albums), HashMap::new());
        cameras
            .for_each(|row| in_files.extend(row.value.and_then(|facts| Some((row.file, facts.position?)))));
        let has_positions = !(noted.0.is_empty() && in_files.is_empty());
        let files = if has_positions { files_of(node, albums) } else { Vec::new() };
        Atlas::new(&files, &noted, &in_files, towns)
    })
}

/// The positions that an album's notes give.
#[derive(Default)]
pub struct NotedPlaces(HashMap<BlobHash, (f64, f64)>);

impl NotedPlaces {
    fn of(albums: &[&Album]) -> Self {
        // A photo that is only in trashes has no album that speaks for it.
        let counts = |album: &Album, file: BlobHash| {
            let photo = Photo::among(albums, file);
            albums.len() == 1
                || photo.holders().next().is_none()
                || photo.album_of_place().is_some_and(|newest| newest.id() == album.id())
        };
        let mut places = HashMap::new();
        for album in albums {
            places.extend(album.places().filter(|(file, _)| counts(album, *file)));
        }
        Self(places)
    }

    /// Only those of these files.
    pub fn of_files(album: &Album, files: &[BlobHash]) -> Self {
        Self(files.iter().filter_map(|file| Some((*file, album.place(file)?))).collect())
    }

    /// Where a file was taken, given with the top of its stack. A note counts before what is in a file, and a file before its top.
    pub fn position(
        &self,
        file_and_top: [BlobHash; 2],
        in_file: impl Fn(&BlobHash) -> Option<Position>,
    ) -> Option<Position> {
        match file_and_top.iter().find_map(|file| self.0.get(file)) {
            Some((latitude, longitude)) => Position::new(*latitude, *longitude),
            None => file_and_top.iter().find_map(in_file),
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Standing {
    Photo,
    /// It lies in the stack of this photo.
    Beneath(BlobHash),
    /// It is in the trash, where `--place` selects too.
    Removed,
}

/// The newest first.
fn files_of(node: &Snapshot, albums: &[&Album]) -> Vec<(BlobHash, Standing)> {
    let mut live = Vec::new();
    for album in albums {
        let stacks = stacks::current(node, album);
        let standing = |file| stacks.top_above(&file).map_or(Standing::Photo, Standing::Beneath);
        live.extend(album.files_by_date(None).into_iter().map(|dated| (dated, standing(dated.file))));
    }
    live.sort_by_key(|(dated, _)| newest_first(dated));
    let live = live.into_iter().map(|(dated, standing)| (dated.file, standing));
    let removed = albums.iter().flat_map(|album| album.removed_files(Undos::Count));
    live.chain(removed.map(|file| (file, Standing::Removed))).collect()
}

/// Where the files of an album were taken. Its methods may take a while: do not call them on the loop.
pub struct Atlas {
    towns: Arc<LazyTowns>,
    /// The files that have a position, the newest first.
    located: Vec<Located>,
    /// The places in that list, in the order of their files.
    by_file: Vec<u32>,
}

struct Located {
    file: BlobHash,
    position: Position,
    address: Option<Address>,
    /// Whether it stands for its stack in lists and on the map.
    is_shown: bool,
}

impl Atlas {
    fn new(
        files: &[(BlobHash, Standing)],
        noted: &NotedPlaces,
        positions: &HashMap<BlobHash, Position>,
        towns: Arc<LazyTowns>,
    ) -> Self {
        let locate = |&(file, standing): &(BlobHash, Standing)| {
            let in_file = |file: &BlobHash| positions.get(file).copied();
            let top = if let Standing::Beneath(top) = standing { Some(top) } else { None };
            let of_top = top.and_then(|top| noted.position([top; 2], in_file));
            let position = noted.position([file, top.unwrap_or(file)], in_file)?;
            let is_shown = standing != Standing::Removed && of_top.is_none();
            Some(Located { file, position, address: towns.at(position), is_shown })
        };
        let mut located: Vec<Located> = files.par_iter().filter_map(locate).collect();
        let mut seen = HashSet::with_capacity(located.len());
        located.retain(|located| seen.insert(located.file));
        let mut by_file = Vec::from_iter(0..located.len() as u32);
        by_file.sort_by_cached_key(|at| located[*at as usize].file);
        Self { towns, located, by_file }
    }

    pub fn place_of(&self, file: &BlobHash) -> Option<Place> {
        let located = |at: &u32| &self.located[*at as usize];
        let found = self.by_file.binary_search_by_key(file, |at| located(at).file).ok()?;
        Some(Place::of(&self.towns, located(&self.by_file[found]).address.as_ref()?))
    }

    /// The photos that have a position, the newest first.
    pub fn photos(&self) -> impl Iterator<Item = (BlobHash, Position)> + '_ {
        self.located.iter().filter(|located| located.is_shown).map(|located| (located.file, located.position))
    }

    /// Those with the most photos first. Towns of one name in one country are one place, as they are for [`Atlas::files_at`].
    pub fn places(&self) -> Vec<PlaceCount> {
        let mut by_names = BTreeMap::new();
        for located in self.located.iter().filter(|located| located.is_shown) {
            let Some(address) = &located.address else { continue };
            let none_yet = || PlaceCount {
                place: Place::of(&self.towns, address),
                position: self.towns.town_position(address).unwrap_or(located.position),
                images: 0,
                photo: located.file,
            };
            by_names.entry(self.towns.shown(address)).or_insert_with(none_yet).images += 1;
        }
        let mut places: Vec<PlaceCount> = by_names.into_values().collect();
        places.sort_by_key(|place| Reverse(place.images));
        places
    }

    /// The names of all towns, regions and countries that have photos.
    pub fn names(&self) -> Vec<String> {
        let addresses: BTreeSet<_> =
            self.located.iter().filter(|it| it.is_shown).flat_map(|it| &it.address).collect();
        let mut names = BTreeSet::new();
        for address in addresses {
            let around = self.towns.parts(address).into_iter().filter(|(level, _)| *level != Level::Town);
            names.extend(around.map(|(_, names)| names.shown()).chain([self.towns.shown(address).0]));
        }
        names.into_iter().map(str::to_owned).collect()
    }

    /// The files of a town, a region or a country, by any of its names; those of what it lies in may follow, as in `Paris, Texas`.
    /// Removed files are among them.
    /// Fails: `not_found` if no place of the world has this name.
    pub fn files_at(&self, typed: &str) -> Result<BTreeSet<BlobHash>, Failure> {
        let (folded, by_address) = (fold(typed), self.files_by_address());
        let files_where = |is_meant: &dyn Fn(&Address) -> bool| {
            let meant = by_address.iter().filter(|(address, _)| is_meant(address));
            Some(meant.flat_map(|(_, files)| files).copied().collect::<BTreeSet<_>>())
                .filter(|files| !files.is_empty())
        };
        let is_called = |address: &Address, levels: &[Level]| {
            let parts = self.towns.parts(address).into_iter().filter(|(level, _)| levels.contains(level));
            parts.flat_map(|(_, names)| names.rests(&folded)).any(|rest| self.towns.lies_in(address, rest))
        };
        // A place of the list gives just the photos that are counted there, and Salzburg is the town before it is the state.
        let files = files_where(&|address| fold(&Place::of(&self.towns, address).to_string()) == folded)
            .or_else(|| files_where(&|address| is_called(address, &[Level::Town, Level::Country])))
            .or_else(|| files_where(&|address| is_called(address, &[Level::Region])))
            .unwrap_or_default();
        if files.is_empty() && !typed.splitn(3, ',').all(|name| self.towns.has_name(name)) {
            let names = self.names();
            let hint = terminal::did_you_mean(typed, &names, "\0/places lists where the photos were taken");
            return Err(Failure::new(Code::NotFound, format!("no town or country {typed:?}"), hint));
        }
        Ok(files)
    }

    /// The most populous towns of an area, whether photos were taken there or not.
    pub fn towns_in(&self, area: Area, limit: usize) -> Vec<TownLabel> {
        let label =
            |town: Town<'_>| TownLabel { name: town.names.shown().to_owned(), position: town.position };
        self.towns.towns().largest_in(area, limit).into_iter().map(label).collect()
    }

    /// The names of each town, region and country that has files, with the numbers of these.
    pub(super) fn files_by_names(&self, number_of: &NumberOf<'_>) -> BTreeMap<Names<'_>, Vec<u32>> {
        let mut by_names = BTreeMap::<_, Vec<_>>::new();
        for (address, files) in self.files_by_address() {
            let files = Vec::from_iter(files.iter().filter_map(number_of));
            for (_, names) in self.towns.parts(address) {
                by_names.entry(names).or_default().extend(&files);
            }
        }
        by_names
    }

    pub(super) fn southern_files(&self, number_of: &NumberOf<'_>) -> Vec<u32> {
        let southern = self.located.iter().filter(|it| it.position.latitude() < 0.0);
        southern.filter_map(|it| number_of(&it.file)).collect()
    }

    fn files_by_address(&self) -> BTreeMap<&Address, Vec<BlobHash>> {
        let mut by_address = BTreeMap::<_, Vec<_>>::new();
        for located in &self.located {
            if let Some(address) = &located.address {
                by_address.entry(address).or_default().push(located.file);
            }
        }
        by_address
    }
}
