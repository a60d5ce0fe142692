//! What the gallery reads to find photos: the hits of a search (`hits`), and the places and marks of its map (`map`, `clusters`).
//! The page asks for these by its commands, which no guest can give.

mod clusters;
mod hits;
mod map;

pub use self::clusters::MapBox;
pub(crate) use self::hits::FindHits;
pub use self::hits::HitList;
pub use self::map::{MapCluster, MapMarks, MapPlace, MapTown, PlaceOverview};
pub(crate) use self::map::{MapPlaces, MapWindow};
