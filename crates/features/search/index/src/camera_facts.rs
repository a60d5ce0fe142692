//! Where and with which camera some photos were taken, for `get-metadata` and `info`. Only their own files are read.

use crate::index;
use crate::index::Kind;
pub use crate::places::Place;
use crate::places::{NotedPlaces, places_at};

use crdt::id::{AlbumId, BlobHash};
use serde::{Deserialize, Serialize};

use node::ProgressSender;
use node::common::blocking;
use node::images::view::ImageEntry;
use node::run::{Handle, Node};

/// From so many files on, the whole album is read, with progress.
const FILES_WITH_PROGRESS: usize = 1_000;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PlaceAndCamera {
    /// `null` if the file has no position, or none near a town, or if that is not known here yet.
    pub place: Option<Place>,
    /// Latitude and longitude, in degrees.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub position: Option<(f64, f64)>,
    /// Maker and model.
    pub camera: Option<String>,
}

/// Place and camera of each image. One that has no position is where the top of its stack is.
pub async fn read(
    node: &Handle,
    album: AlbumId,
    images: &[ImageEntry],
    progress_sender: &ProgressSender,
) -> Vec<PlaceAndCamera> {
    let file_and_top = |image: &ImageEntry| {
        let top = image.stack.as_ref().map_or(&image.hash, |place| &place.top);
        [&image.hash, top].map(|hash| hash.0)
    };
    let pairs: Vec<[BlobHash; 2]> = images.iter().map(file_and_top).collect();
    let mut files = pairs.concat();
    files.sort_unstable();
    files.dedup();
    // What else is known of the images is shown even if the index cannot be written, as on a full disk.
    let _ = match files.len() {
        0 => return Vec::new(),
        1..FILES_WITH_PROGRESS => index::update_files(node, album, Kind::Camera, files.clone()).await,
        _ => index::update(node, album, Kind::Camera, progress_sender).await.map(drop),
    };
    let wanted = files.clone();
    let read_notes = move |node: &mut Node| Some(NotedPlaces::of_files(node.engine.album(&album)?, &wanted));
    let noted = node.with(read_notes).await.ok().flatten().unwrap_or_default();
    let index = index::of(node);
    let read_rows = move || {
        let rows = index.cameras.get(&files);
        let facts = |file: &BlobHash| rows[files.binary_search(file).ok()?].as_ref()?.value.as_ref();
        let position = |file: &BlobHash| facts(file)?.position;
        let of_pair = |[file, top]: &[BlobHash; 2]| {
            (noted.position([*file, *top], position), facts(file).and_then(|facts| facts.camera.clone()))
        };
        pairs.iter().map(of_pair).unzip()
    };
    let (positions, cameras): (Vec<_>, Vec<_>) = blocking(read_rows).await;
    let places = places_at(node, positions.clone()).await;
    let degrees = positions.into_iter().map(|position| position.map(|it| (it.latitude(), it.longitude())));
    let all = places.into_iter().zip(degrees).zip(cameras);
    all.map(|((place, position), camera)| PlaceAndCamera { place, position, camera }).collect()
}
