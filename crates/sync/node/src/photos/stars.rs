//! The stars of many photos at once, and the user's stars in albums that a photo has left.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use crdt::Album;
use crdt::id::{BlobHash, UserId};

use super::photo::add_rating;
use super::scope::{Marks, marks};
use super::{Kept, Photos};
use crate::run::Snapshot;

/// [`Photos::ratings`] for all files at once. It takes one pass over each album, while asking for each file takes one over all albums.
#[derive(Debug, PartialEq)]
pub struct MergedRatings(pub(super) HashMap<BlobHash, BTreeMap<UserId, u8>>);

impl MergedRatings {
    pub fn of(photos: &Photos<'_>) -> Self {
        let mut by_file: HashMap<BlobHash, BTreeMap<UserId, u8>> = HashMap::new();
        for album in &photos.albums {
            for file in album.files() {
                album.ratings(&file).for_each(|rating| add_rating(by_file.entry(file).or_default(), rating));
            }
        }

        if let Some((me, left)) = photos.node.user().zip(photos.stars_left_behind()) {
            for (file, stars) in &left.0 {
                by_file.entry(*file).or_default().entry(me).or_insert(*stars);
            }
        }
        MergedRatings(by_file)
    }
}

/// The user's stars for files that were removed from their album, or whose album was deleted. Another album may still have such a
/// photo, and its heart must stay. Writing the stars there would show them to other people.
pub(crate) struct StarsLeftBehind(pub(super) HashMap<BlobHash, u8>);

pub(crate) type KeptStars = Kept<Marks, StarsLeftBehind>;

impl StarsLeftBehind {
    pub(super) fn current(node: &Snapshot) -> Arc<Self> {
        let albums: Vec<&Album> = albums_with_own_stars(node).collect();

        node.handle.stars_left_behind.get_or(marks(&albums, Album::received), || {
            let mut by_file = HashMap::new();
            for (album, me) in albums.iter().filter_map(|album| Some((album, node.user()?))) {
                let is_deleted = album.is_deleted();
                for file in album.files_rated_by(&me).filter(|file| is_deleted || !album.has_file(file)) {
                    let stars = album.ratings(&file).find(|(user, _)| *user == me).map_or(0, |it| it.1);
                    let most = by_file.entry(file).or_insert(stars);
                    *most = stars.max(*most);
                }
            }
            StarsLeftBehind(by_file)
        })
    }
}

/// The albums in which stars that are left behind still count: those in which the user can take them back.
pub fn albums_with_own_stars(node: &Snapshot) -> impl Iterator<Item = &Album> {
    let entered = node.engine.albums().filter(|album| node.entered_albums.contains(&album.id()));
    entered.filter(|album| node.is_listed_in(album))
}
