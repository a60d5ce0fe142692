//! Where the photos of an album were taken. The index has the files' positions, and `find::places` the towns. An [`Atlas`] joins the
//! two for one album; it is made when it is asked for, and kept while it is used.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;
use std::sync::{Arc, LazyLock};

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use crdt::story::Undos;
pub use find::places::{Area, Position};
use find::places::{Names, Town, TownId, Towns, Whereabouts};
use find::words::fold;
use messages::{Code, Failure};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};

use super::Kept;
use super::index::{self, CameraFacts, Table};
use crate::blobs::blocking;
use crate::run::{Handle, Node};
use crate::stacks;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    pub town: String,
    pub country: String,
}

impl Place {
    fn of(town: Town<'_>) -> Self {
        Self { town: town.names.shown().to_owned(), country: town.country.shown().to_owned() }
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
    /// Of the town.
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

/// The table is unpacked at its first use, so an album without positions never pays for it.
type LazyTowns = LazyLock<Towns>;

#[derive(Default)]
pub(crate) struct KeptPlaces {
    towns: Kept<(), LazyTowns>,
    /// With its album, and the marks of the album's entries and of the camera facts.
    atlas: Kept<(AlbumId, u64, u64), Atlas>,
}

fn towns(handle: &Handle) -> Arc<LazyTowns> {
    let kept = &handle.finding.caches.places.towns;
    kept.get(&()).unwrap_or_else(|| {
        let towns = Arc::new(LazyTowns::new(Towns::load));
        kept.set((), towns.clone());
        towns
    })
}

/// The place of each position; `None` far from any town.
pub async fn places_at(handle: &Handle, positions: Vec<Option<Position>>) -> Vec<Option<Place>> {
    let towns = towns(handle);
    blocking(move || {
        let place = |position: Option<Position>| {
            let position = position?;
            Some(Place::of(towns.get(towns.at(position)?.town)))
        };
        positions.into_iter().map(place).collect()
    })
    .await
}

/// The atlas of an album, by the camera facts that the index has now.
pub async fn atlas(handle: &Handle, album: AlbumId) -> Result<Arc<Atlas>, Failure> {
    let (index, towns) = (index::of(handle), towns(handle));
    let entries_mark = super::read_album(handle, album, |_, album| album.entries_mark()).await?;
    let (kept, state) = (&handle.finding.caches.places.atlas, (album, entries_mark, index.cameras.mark()));
    if let Some(atlas) = kept.get(&state) {
        return Ok(atlas);
    }
    let (files, noted) =
        super::read_album(handle, album, |node, album| (files_of(node, album), NotedPlaces::of(album)))
            .await?;
    let atlas = Arc::new(blocking(move || Atlas::new(&files, &noted, &index.cameras, towns)).await);
    kept.set(state, atlas.clone());
    Ok(atlas)
}

/// The positions that an album's notes give.
#[derive(Default)]
pub struct NotedPlaces(HashMap<BlobHash, (f64, f64)>);

impl NotedPlaces {
    fn of(album: &Album) -> Self {
        Self(album.places().collect())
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
fn files_of(node: &Node, album: &Album) -> Vec<(BlobHash, Standing)> {
    let stacks = stacks::current(node, album);
    let standing = |file| stacks.top_above(&file).map_or(Standing::Photo, Standing::Beneath);
    let live = album.files_by_date(None).into_iter().map(|dated| (dated.file, standing(dated.file)));
    live.chain(album.removed_files(Undos::Count).into_iter().map(|file| (file, Standing::Removed))).collect()
}

/// Where the files of an album were taken, and with which cameras. Its methods may take a while: do not call them on the loop.
pub struct Atlas {
    towns: Arc<LazyTowns>,
    /// The files that have a position, the newest first.
    located: Vec<Located>,
    /// Where each file is in that list.
    numbers: HashMap<BlobHash, usize>,
    files_by_camera: BTreeMap<String, Vec<BlobHash>>,
}

struct Located {
    file: BlobHash,
    position: Position,
    whereabouts: Option<Whereabouts>,
    /// Whether it stands for its stack in lists and on the map.
    is_shown: bool,
}

impl Atlas {
    fn new(
        files: &[(BlobHash, Standing)],
        noted: &NotedPlaces,
        cameras: &Table<CameraFacts>,
        towns: Arc<LazyTowns>,
    ) -> Self {
        let (mut positions, mut files_by_camera) = (HashMap::new(), BTreeMap::<_, Vec<_>>::new());
        cameras.for_each(|row| {
            let CameraFacts { position, camera } = row.value.unwrap_or_default();
            positions.extend(position.map(|position| (row.file, position)));
            if let Some(camera) = camera {
                files_by_camera.entry(camera).or_default().push(row.file);
            }
        });
        let locate = |&(file, standing): &(BlobHash, Standing)| {
            let in_file = |file: &BlobHash| positions.get(file).copied();
            let top = if let Standing::Beneath(top) = standing { Some(top) } else { None };
            let of_top = top.and_then(|top| noted.position([top; 2], in_file));
            let position = noted.position([file, top.unwrap_or(file)], in_file)?;
            let is_shown = standing != Standing::Removed && of_top.is_none();
            Some(Located { file, position, whereabouts: towns.at(position), is_shown })
        };
        let located: Vec<Located> = files.par_iter().filter_map(locate).collect();
        let numbers = located.iter().map(|located| located.file).zip(0..).collect();
        Self { towns, located, numbers, files_by_camera }
    }

    pub fn place_of(&self, file: &BlobHash) -> Option<Place> {
        let whereabouts = self.located[*self.numbers.get(file)?].whereabouts?;
        Some(Place::of(self.towns.get(whereabouts.town)))
    }

    /// The photos that have a position, the newest first.
    pub fn photos(&self) -> impl Iterator<Item = (BlobHash, Position)> + '_ {
        self.located.iter().filter(|located| located.is_shown).map(|located| (located.file, located.position))
    }

    /// Those with the most photos first. Towns of one name in one country are one place, as they are for [`Atlas::files_at`].
    pub fn places(&self) -> Vec<PlaceCount> {
        let mut by_names = BTreeMap::new();
        for located in self.located.iter().filter(|located| located.is_shown) {
            let Some(town) = located.whereabouts.map(|it| self.towns.get(it.town)) else { continue };
            let none_yet = || PlaceCount {
                place: Place::of(town),
                position: town.position,
                images: 0,
                photo: located.file,
            };
            by_names.entry((town.names.shown(), town.country.shown())).or_insert_with(none_yet).images += 1;
        }
        let mut places: Vec<PlaceCount> = by_names.into_values().collect();
        places.sort_by_key(|place| Reverse(place.images));
        places
    }

    /// The files of a town, of a country, or of both, as in `Rome, Italy`, by any of their names. Removed files are among them.
    /// Fails: `not_found` if no town and no country of the world has this name.
    pub fn files_at(&self, typed: &str) -> Result<BTreeSet<BlobHash>, Failure> {
        let (folded, by_whereabouts) = (fold(typed), self.files_by_whereabouts());
        let files_where = |is_meant: &dyn Fn(TownId, TownId) -> bool| -> BTreeSet<BlobHash> {
            let meant = by_whereabouts.iter().filter(|(it, _)| is_meant(it.town, it.nearest));
            meant.flat_map(|(_, files)| files).copied().collect()
        };
        // A place of the list gives just the photos that are counted there.
        let mut files = files_where(&|town, _| fold(&Place::of(self.towns.get(town)).to_string()) == folded);
        if files.is_empty() {
            let towns: BTreeSet<TownId> =
                by_whereabouts.keys().flat_map(|it| [it.town, it.nearest]).collect();
            let meant: BTreeSet<TownId> =
                towns.into_iter().filter(|town| self.towns.get(*town).is_called(&folded)).collect();
            files = files_where(&|town, nearest| meant.contains(&town) || meant.contains(&nearest));
        }
        if files.is_empty() && !typed.splitn(2, ',').all(|name| self.towns.has_name(name)) {
            let names: Vec<String> =
                self.places().into_iter().flat_map(|it| [it.place.town, it.place.country]).collect();
            let hint = terminal::did_you_mean(typed, &names, "/places lists where the photos were taken");
            return Err(Failure::new(Code::NotFound, format!("no town or country {typed:?}"), hint));
        }
        Ok(files)
    }

    /// The most populous towns of an area, whether photos were taken there or not.
    pub fn towns_in(&self, area: Area, limit: usize) -> Vec<TownLabel> {
        let label =
            |town: Town<'_>| TownLabel { name: town.names.shown().to_owned(), position: town.position };
        self.towns.largest_in(area, limit).into_iter().map(label).collect()
    }

    /// The names of each town and each country that has files, with these files.
    pub(super) fn files_by_names(&self) -> BTreeMap<Names<'_>, Vec<BlobHash>> {
        let mut by_names = BTreeMap::<_, Vec<_>>::new();
        for (whereabouts, files) in self.files_by_whereabouts() {
            let (town, nearest) = (self.towns.get(whereabouts.town), self.towns.get(whereabouts.nearest));
            for names in BTreeSet::from([town.names, nearest.names, town.country]) {
                by_names.entry(names).or_default().extend(&files);
            }
        }
        by_names
    }

    /// It has the files of other albums too.
    pub(super) fn files_by_camera(&self) -> &BTreeMap<String, Vec<BlobHash>> {
        &self.files_by_camera
    }

    fn files_by_whereabouts(&self) -> BTreeMap<Whereabouts, Vec<BlobHash>> {
        let mut by_whereabouts = BTreeMap::<_, Vec<_>>::new();
        for located in &self.located {
            if let Some(whereabouts) = located.whereabouts {
                by_whereabouts.entry(whereabouts).or_default().push(located.file);
            }
        }
        by_whereabouts
    }
}
