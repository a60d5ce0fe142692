//! The gallery's map: the list of an album's places, and the marks and towns in the part that is in sight.
//!
//! Effects of `MapPlaces`, `MapWindow`: none.

use std::cmp::Reverse;
use std::sync::Arc;

use node::stacks::ShownVersion;
use search_index::index::Kind;
use search_index::places;
use search_index::places::{Atlas, Place};

use super::clusters::{MapBox, Point, cell_of, clusters};
use commands_core::prelude::*;
use commands_core::selection::all_albums::{Meant, Shelf};

/// Most marks in one answer; the fullest come first. A screen of 3840 by 2160 pixels has room for 1,600.
const MARKS_MAX: usize = 2_000;
/// How many of the largest towns in sight are looked at, and the side of the square in which one of them is named, in pixels.
const TOWNS_MAX: usize = 2_000;
const TOWN_ROOM: f64 = 110.0;
/// Towns are named from this level on. Below it the countries need the room.
const TOWNS_LEVEL_MIN: u8 = 4;

/// Asks for the places of an album. Positions that were not read yet are read first.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct MapPlaces {
    pub limit: Option<usize>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct PlaceOverview {
    /// Those with the most photos first.
    pub places: Vec<MapPlace>,
    /// How many places there are.
    pub total: u64,
    /// How many photos have a position.
    pub placed: u64,
    /// Of how many files this machine does not know yet whether they have one.
    pub unread: u64,
    pub bounds: Option<MapBox>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MapPlace {
    pub town: String,
    pub country: String,
    pub count: u64,
    pub cover: MapCover,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct MapWindow {
    pub level: u8,
    pub window: MapBox,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct MapMarks {
    pub clusters: Vec<MapCluster>,
    /// The largest first.
    pub towns: Vec<MapTown>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MapCluster {
    pub x: f64,
    pub y: f64,
    pub count: u64,
    /// Its newest photo.
    pub cover: MapCover,
    /// `Rome and 2 other places`.
    pub title: String,
    pub places: PlaceNames,
    /// Set if all its photos that have a place have this one.
    pub town: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MapTown {
    pub name: String,
    pub x: f64,
    pub y: f64,
}

/// Has the keys of a tile that its picture needs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MapCover {
    pub hash: Hex<BlobHash>,
    pub turn: u16,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shows: Option<ShownVersion>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub album_ids: Vec<Hex<AlbumId>>,
}

/// What a page needs to word the title of a mark in its own language.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PlaceNames {
    /// The two with the most photos.
    pub first: Vec<Place>,
    pub count: u64,
}

impl PlaceNames {
    pub(super) fn of(places: &[Place]) -> Self {
        Self { first: places.iter().take(2).cloned().collect(), count: places.len() as u64 }
    }
}

/// The atlas with all positions that can be had now, and how many files are left to read.
pub(super) async fn full_atlas(
    node: &Handle,
    meant: &Meant,
    progress_sender: &ProgressSender,
) -> Result<(Arc<Atlas>, u64)> {
    let coverage =
        search_index::index::update_scope(node, &meant.scope, Kind::Camera, progress_sender).await?;
    Ok((places::atlas(node, meant.scope.clone()).await?, coverage.waiting()))
}

/// The photos that have a position, the newest first, and where each lies.
pub(super) fn photo_points(atlas: &Atlas) -> (Vec<BlobHash>, Vec<Point>) {
    atlas.photos().map(|(file, position)| (file, Point::from(position))).unzip()
}

/// The places of these files, the most frequent first.
pub(super) fn places_of(atlas: &Atlas, files: impl Iterator<Item = BlobHash>) -> Vec<Place> {
    let mut counts: BTreeMap<Place, usize> = BTreeMap::new();
    for place in files.filter_map(|file| atlas.place_of(&file)) {
        *counts.entry(place).or_default() += 1;
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| Reverse(*count));
    counts.into_iter().map(|(place, _)| place).collect()
}

pub(super) fn title_of(places: &[Place]) -> String {
    match places {
        [] => "Far from any town".to_owned(),
        [place] => place.to_string(),
        [first, second] => format!("{} and {}", first.town, second.town),
        [first, others @ ..] => format!("{} and {} other places", first.town, others.len()),
    }
}

async fn covers(node: &Handle, meant: &Meant, files: Vec<BlobHash>) -> Result<Vec<MapCover>> {
    let cover = |shelf: &Shelf<'_>, file: &BlobHash| {
        let entry = shelf.entry_of(file);
        let album_ids =
            entry.iter().flat_map(|entry| shelf.albums_with(entry)).map(|album| album.id).collect();
        let shows = entry.and_then(|(at, _)| shelf.shown_version(at, *file));
        MapCover { hash: file.into(), turn: shelf.photo(*file).turn(), shows, album_ids }
    };
    meant.read(node, move |shelf| Ok(files.iter().map(|file| cover(shelf, file)).collect())).await
}

impl Command for MapPlaces {
    const NAME: &str = "map-places";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("map-places", |page| {
        Ok(MapPlaces { limit: page.limit(100)? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = PlaceOverview;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let meant = Meant::by(call.node, call.album).await?;
        let (atlas, unread) = full_atlas(call.node, &meant, call.progress).await?;
        let read = move || {
            let (_, points) = photo_points(&atlas);
            (atlas.places(), points.len() as u64, MapBox::around(&points))
        };
        let (mut counts, placed, bounds) = blocking(read).await;
        let total = counts.len() as u64;
        counts.truncate(self.limit.unwrap_or(usize::MAX));
        let covers = covers(call.node, &meant, counts.iter().map(|it| it.photo).collect()).await?;
        let places = counts.into_iter().zip(covers).map(|(it, cover)| MapPlace {
            town: it.place.town,
            country: it.place.country,
            count: it.images as u64,
            cover,
        });
        Ok(PlaceOverview { places: places.collect(), total, placed, unread, bounds })
    }
}

impl Command for MapWindow {
    const NAME: &str = "map-window";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("map-window", |page| {
        Ok(MapWindow { level: page.get("level")?, window: page.get("window")? }
            .in_album(page.album()?)
            .into())
    })];

    type Scope = OfAlbum;
    type Reply = MapMarks;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let Self { level, window } = self;
        let album = call.album;
        let meant = Meant::by(call.node, album).await?;
        let atlas = places::atlas(call.node, meant.scope.clone()).await?;
        let read = move || {
            let (files, points) = photo_points(&atlas);
            let in_sight = clusters(&points, level).into_iter().filter(|it| window.contains(it.at));
            let (marks, newest): (Vec<_>, Vec<_>) = in_sight
                .take(MARKS_MAX)
                .map(|it| {
                    let places = places_of(&atlas, it.members.iter().map(|index| files[*index]));
                    ((it.at, it.members.len() as u64, places), files[it.members[0]])
                })
                .unzip();
            (marks, newest, towns(&atlas, level, window))
        };
        let (marks, newest, towns) = blocking(read).await;
        let marks = marks.into_iter().zip(covers(call.node, &meant, newest).await?);
        let clusters = marks.map(|((Point { x, y }, count, mut places), cover)| {
            let (title, names) = (title_of(&places), PlaceNames::of(&places));
            let town = places.pop().filter(|_| places.is_empty()).map(|place| place.town);
            MapCluster { x, y, count, cover, title, places: names, town }
        });
        Ok(MapMarks { clusters: clusters.collect(), towns })
    }
}

/// The largest town of each part of the window, so that the names spread over all of it.
fn towns(atlas: &Atlas, level: u8, window: MapBox) -> Vec<MapTown> {
    if level < TOWNS_LEVEL_MIN {
        return Vec::new();
    }
    let mut taken = BTreeSet::new();
    let largest = atlas.towns_in(window.in_degrees(), TOWNS_MAX).into_iter();
    let spread = largest.filter_map(|town| {
        let at = Point::from(town.position);
        taken.insert(cell_of(at, level, TOWN_ROOM)).then_some(MapTown { name: town.name, x: at.x, y: at.y })
    });
    spread.collect()
}

impl Show for PlaceOverview {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("places total placed unread bounds"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{} photos in {} places\n", self.placed, self.total).into()
    }
}

impl Show for MapMarks {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("clusters towns"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!("{} clusters, {} towns\n", self.clusters.len(), self.towns.len()).into()
    }
}
